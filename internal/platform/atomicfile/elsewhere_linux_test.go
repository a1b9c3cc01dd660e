package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

const rule = "etc/rules/rule"

// homeAndVolume returns an installation directory, and a separate directory that contains a
// file named "file".
func homeAndVolume(t *testing.T) (home confine.Dir, volume string) {
	t.Helper()
	dir, volume := t.TempDir(), t.TempDir()
	check.Must(t, os.MkdirAll(dir+"/etc/rules", 0o700), os.MkdirAll(dir+"/"+journalDir, 0o700), os.WriteFile(volume+"/file", []byte("the old text"), 0o600))
	home, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	return home, volume
}

func TestWrite_FollowsLinks(t *testing.T) {
	for target, written := range map[string]string{"file": "file", "hop": "file", "new": "new", "gone/file": ""} {
		home, volume := homeAndVolume(t)
		check.Must(t, os.Symlink("./file", volume+"/hop"), os.Symlink(volume+"/"+target, home.Name()+"/"+rule))
		err := Write(home, rule, []byte("new"), keep)
		if got, _ := os.ReadFile(volume + "/" + written); written != "" && string(got) != "new" || written == "" && !errors.Is(err, confine.ErrBrokenLink) {
			t.Errorf("%s: %q, %v", target, got, err)
		}
		if _, err := os.Readlink(home.Name() + "/" + rule); err != nil {
			t.Errorf("%s: %v", target, err)
		}
	}
}

func TestWrite_RootDistrustsPlantedLinks(t *testing.T) {
	need.Root.Require(t)
	home, volume := homeAndVolume(t)
	at := home.Name() + "/etc/rules/"
	check.Must(t, home.WriteFile("program", nil, 0o700), os.Symlink(volume+"/planted", at+"chained"))
	for link, target := range map[string]string{at + "out": volume + "/file", at + "in": "../../program", at + "new": volume + "/new", volume + "/planted": "file"} {
		check.Must(t, os.Symlink(target, link))
		check.Must(t, os.Lchown(link, 4711, 4711))
	}
	for _, name := range []string{"out", "in", "new", "chained"} {
		for _, err := range []error{Write(home, "etc/rules/"+name, nil, keep), home.WriteFile("etc/rules/"+name, nil, 0o600)} {
			if !errors.Is(err, fs.ErrPermission) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestWrite_Mounts(t *testing.T) {
	const inside = "ATOMICFILE_TEST_MOUNTS"
	if os.Getenv(inside) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestWrite_Mounts$")
		child.Env = append(os.Environ(), inside+"=1")
		child.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		}
		out, err := child.CombinedOutput()
		if child.ProcessState == nil {
			need.UserNamespace.Skip(t, "needs a user namespace")
		} else if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	home, volume := homeAndVolume(t)
	bind := func(from, to string, flags uintptr) {
		if err := errors.Join(syscall.Mount(from, to, "", syscall.MS_BIND, ""), syscall.Mount("", to, "", syscall.MS_BIND|syscall.MS_REMOUNT|flags, "")); err != nil {
			need.UserNamespace.Skip(t, "needs the right to mount")
		}
		t.Cleanup(func() { _ = syscall.Unmount(to, syscall.MNT_DETACH) })
	}
	rules := home.Name() + "/etc/rules"
	check.Must(t, home.WriteFile(rule, nil, 0o600), home.WriteFile("etc/fixed", nil, 0o600))
	bind(volume+"/file", home.Name()+"/etc/fixed", syscall.MS_RDONLY)
	if err := Write(home, "etc/fixed", nil, keep); !strings.Contains(fmt.Sprint(Advice(err, nil)), "read-only mount "+home.Name()+"/etc/fixed;") {
		t.Errorf("read-only: %v", err)
	}
	for _, text := range []string{"a text that is longer than the old one", "short"} { // the second write happens in a read-only directory
		bind(volume+"/file", rules+"/rule", 0)
		check.Must(t, Write(home, rule, []byte(text), keep))
		wantFiles(t, volume, map[string]string{"file": text})
		wantFiles(t, rules, map[string]string{"rule": text})
		wantFiles(t, home.Name()+"/"+journalDir, nil)
		bind(rules, rules, syscall.MS_RDONLY)
	}
}

func TestRecover(t *testing.T) {
	const old, data = "the old text", "NEW TEXT"
	for now, want := range map[string]string{old: old, data: data, "NEW old text": data, data + "text": data, "the \x00\x00\x00\x00": data, "edited later": "edited later"} {
		home, _ := homeAndVolume(t)
		journal := journalDir + "/" + journalPrefix + "0123456789abcdef"
		check.Must(t, home.WriteFile(rule, []byte(now), 0o600), home.WriteFile(journal, []byte(fmt.Sprintf(journalHeader, rule, len(old))+old+data), 0o600))
		if os.Geteuid() == 0 && want != now && home.Chown(journal, 4711, 4711) == nil {
			if _, err := Recover(home.Name()); !errors.Is(err, fs.ErrPermission) {
				t.Errorf("%q: root used a planted journal: %v", now, err)
			}
			check.Must(t, home.Chown(journal, 0, 0))
		}
		notes, err := Recover(home.Name())
		got, _ := home.ReadFile(rule)
		_, left := home.Stat(journal)
		if err != nil || string(got) != want || left == nil || (len(notes) == 0) != (now == old || now == data) {
			t.Errorf("%q: %q, %q, %v", now, got, notes, err)
		}
	}
}
