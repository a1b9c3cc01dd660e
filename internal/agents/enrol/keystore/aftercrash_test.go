package keystore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// commitAdd executes an addition directly, without the writer goroutine.
func (s *Store) commitAdd(t *testing.T, a Addition) error {
	t.Helper()
	o := &op{add: &a}
	s.commit(t.Context(), []*op{o})
	return o.err
}

// kill abandons a store as if its process had been killed.
func (s *Store) kill() {
	s.presence.f.Close()
	s.file.Forget()
}

// An editor leaves the last line without a newline while the store is open. A later
// crash must not cause that line to be removed as a partial write.
func TestOpen_LastLineOfAnEditBeforeTheCrash(t *testing.T) {
	root, dir := newHome(t)
	s, err := Open(root, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.commitAdd(t, newcomer("a", "any")); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(filepath.Join(dir, layout.Keys), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("007 by-hand any bb"); err != nil {
		t.Fatal(err)
	}
	f.Close()
	s.refresh(t.Context()) // reloads the file
	s.refresh(t.Context()) // the file hasn't changed since, so this appends the missing newline
	s.kill()
	s, _ = start(t, root, Options{})
	if _, ok := s.ByID("007"); !ok {
		t.Error("the agent has lost its key")
	}
}

// An editor leaves the last line of client.keys without a newline. The store's first
// addition then fails on a full disk, and the process crashes. The next start must not
// remove that line as a partial write.
func TestOpen_LastLineOfAnEditBeforeAFailedAddition(t *testing.T) {
	root, dir := newHome(t)
	mountSmallDisk(t, dir, 64)
	write(t, dir, layout.Keys, "# "+strings.Repeat("x", 3000)+"\n007 by-hand any bb")
	if err := os.WriteFile(filepath.Join(dir, "etc/ballast"), make([]byte, 64<<10), 0o640); !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	s, err := Open(root, Options{})
	if err != nil {
		t.Fatal(err)
	}
	a := newcomer("a", "any")
	a.Secret = agent.NewSecret(strings.Repeat("s", 2000))
	if err := s.commitAdd(t, a); !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	s.kill()
	s, _ = start(t, root, Options{})
	if _, ok := s.ByID("007"); !ok {
		t.Error("the agent has lost its key")
	}
}

// Ids aren't reused if the newest agents are deleted from the file after a crash.
func TestAdd_NoIDTwiceAfterACrashAndAnEdit(t *testing.T) {
	root, dir := newHome(t)
	s, err := Open(root, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a", "b", "c"} {
		if err := s.commitAdd(t, newcomer(name, "any")); err != nil {
			t.Fatal(err)
		}
	}
	s.refresh(t.Context())
	s.kill()
	write(t, dir, layout.Keys, "001 a any key-of-a\n")
	s, _ = start(t, root, Options{})
	if e := mustAdd(t, s, newcomer("d", "any")); e.ID != "004" {
		t.Errorf("id %s is given twice", e.ID)
	}
}

// A tool changes the keys after a crash. The next store that isn't ShortLived must
// still report the crash, with its original time. Stores opened after that one must
// not.
func TestUnclean_SurvivesAChangeByATool(t *testing.T) {
	for name, change := range map[string]func(*testing.T, *os.Root){
		"a short-lived store": func(t *testing.T, root *os.Root) {
			for _, agent := range []string{"b", "c"} {
				s, stop := start(t, root, Options{ShortLived: true})
				mustAdd(t, s, newcomer(agent, "any"))
				stop()
			}
		},
		"a guard": func(t *testing.T, root *os.Root) {
			g, err := Lock(t.Context(), root)
			if err != nil {
				t.Fatal(err)
			}
			defer g.Release()
			if err := root.WriteFile(layout.Keys, []byte("001 a any aa\n005 e any ee\n"), 0o640); err != nil {
				t.Fatal(err)
			}
		},
	} {
		root, dir := newHome(t)
		write(t, dir, layout.Keys, "001 a any aa\n")
		crashed := time.Now().Add(-time.Hour).Truncate(time.Second)
		if err := os.Chtimes(filepath.Join(dir, layout.Keys), crashed, crashed); err != nil {
			t.Fatal(err)
		}
		markCrashed(t, dir, 1)
		change(t, root)
		for _, want := range []bool{true, false} {
			s, stop := start(t, root, Options{})
			modified, unclean := s.Unclean()
			if unclean != want || want && !modified.Equal(crashed) {
				t.Errorf("%s: unclean is %v, written last %v, want %v, %v", name, unclean, modified, want, crashed)
			}
			stop()
		}
	}
}
