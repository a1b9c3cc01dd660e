package fileowner

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"syscall"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

var user = Owner{4711, 4712}

func dirOf(t *testing.T, owner Owner, mode fs.FileMode) string {
	t.Helper()
	need.Root.Require(t)
	dir := shortdir.New(t)
	check.Must(t, os.Chown(dir, owner.UID, owner.GID), os.Chmod(dir, mode))
	return dir
}

func expect(t *testing.T, want Owner, paths ...string) {
	t.Helper()
	for _, path := range paths {
		info, err := os.Lstat(path)
		check.Must(t, err)
		if got := Of(info); got != want {
			t.Errorf("%s belongs to %v, want %v", path, got, want)
		}
	}
}

func TestInherit_EveryKindOfEntry(t *testing.T) {
	dir := dirOf(t, user, 0o750)
	check.Must(t, MkdirAll(dir+"/a/b/", 0o750), Mkdir(dir+"/c", 0o750), WriteFile(dir+"/a/b/file", nil, 0o600))
	file, err := CreateTemp(dir, "")
	check.Must(t, err)
	defer file.Close()
	temporary, err := MkdirTemp(dir, "")
	check.Must(t, err)
	socket, err := net.ListenUnix("unix", &net.UnixAddr{Name: dir + "/socket"})
	check.Must(t, err, AdoptSocket(dir+"/socket"))
	defer socket.Close()
	expect(t, user, dir+"/a", dir+"/a/b", dir+"/c", dir+"/a/b/file", file.Name(), temporary, dir+"/socket")
}

func TestPolicy_ByDirectory(t *testing.T) {
	shared := Owner{GID: user.GID}
	for name, c := range map[string]struct {
		policy Policy
		dir    Owner
		mode   fs.FileMode
		want   Owner
	}{
		"another user's":        {For(user), Owner{7, 7}, 0o755, user},
		"open to the group":     {For(user), shared, 0o770, user},
		"open to all":           {For(user), Owner{}, 0o777, user},
		"root's programs":       {For(user), shared, 0o750, shared},
		"open to another group": {For(user), Owner{GID: 7}, 0o770, shared},
		"a named user":          {By(user), shared, 0o750, user},
		"root, named":           {By(shared), user, 0o750, shared},
	} {
		t.Run(name, func(t *testing.T) {
			dir := dirOf(t, c.dir, c.mode)
			link := dirOf(t, user, 0o750) + "/link" // the real directory counts
			check.Must(t, os.Symlink(dir, link))
			check.Must(t, c.policy.WriteFile(anywhere{}, link+"/file", nil, 0o600), c.policy.Mkdir(anywhere{}, link+"/dir", 0o700))
			expect(t, c.want, dir+"/file", dir+"/dir")
		})
	}
}

func TestInherit_GivesNothingAwayThatExists(t *testing.T) {
	dir := dirOf(t, user, 0o750)
	outside := dirOf(t, Owner{}, 0o750) + "/target"
	check.Must(t, os.WriteFile(dir+"/file", nil, 0o600), os.Mkdir(dir+"/dir", 0o700), os.Symlink(outside, dir+"/link"))
	check.Must(t, WriteFile(dir+"/file", nil, 0o600), MkdirAll(dir+"/dir", 0o700), WriteFile(dir+"/link", nil, 0o600))
	check.Must(t, AdoptSocket(dir+"/file"), AdoptSocket(dir+"/link"))
	expect(t, Owner{}, dir+"/file", dir+"/dir", outside)
}

func TestMkdirAll_FileInTheWay(t *testing.T) {
	file := t.TempDir() + "/file"
	check.Must(t, WriteFile(file, nil, 0o600))
	for _, path := range []string{file, file + "/below"} {
		if err := MkdirAll(path, 0o700); !errors.Is(err, syscall.ENOTDIR) {
			t.Errorf("%s: got %v", path, err)
		}
	}
}
