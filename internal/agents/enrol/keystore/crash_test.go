package keystore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// A crash may cut an append at any byte. Complete lines are kept, and the partial line,
// which was never acknowledged, is removed. After a clean shutdown an unterminated line
// must come from an editor, so it is kept.
func TestOpen_CutOffAtEveryByte(t *testing.T) {
	const before = "001 a any aa\n"
	const batch = "002 b any bb\n003 c any cc\n"
	for cut := range len(batch) + 1 {
		for _, crashed := range []bool{false, true} {
			root, dir := newHome(t)
			write(t, dir, layout.Keys, before+batch[:cut])
			if crashed {
				markCrashed(t, dir, 1)
			}
			s, stop := start(t, root, Options{})
			if _, unclean := s.Unclean(); unclean != crashed {
				t.Errorf("cut at %d: unclean is %v", cut, unclean)
			}
			e := mustAdd(t, s, newcomer("z", "any"))
			whole := batch[:strings.LastIndexByte(batch[:cut], '\n')+1]
			if !crashed && cut > len(whole) {
				whole = batch[:cut] + "\n"
			}
			wantFile(t, dir, layout.Keys, before+whole+lineText(e))
			want := 0
			if _, err := agent.ReadKeys(strings.NewReader(before+whole), agent.KeyLimits{}, func(k agent.Key) { want = int(k.ID) + 1 }); err != nil {
				t.Fatal(err)
			}
			if got := numericID(e.ID); got != want {
				t.Errorf("cut at %d, crashed %v: id %d, want %d", cut, crashed, got, want)
			}
			stop()
		}
	}
}

// A crash between the two writes of a removal leaves the agent with its key, and without a mark.
func TestOpen_UndoesAnInterruptedRemoval(t *testing.T) {
	root, dir := newHome(t)
	const kept = "003 !c any cc\n003 c any cc\n 01 a any aa\n002 b any bb\n001 !a any aa\n"
	write(t, dir, layout.Keys, kept+"002 !b any bb\n")
	markCrashed(t, dir, 3)
	s, _ := start(t, root, Options{})
	wantFile(t, dir, layout.Keys, kept+"#            \n")
	_, err := s.Remove(t.Context(), "002", false)
	check.Must(t, err)
	wantFile(t, dir, layout.Keys, "003 !c any cc\n003 c any cc\n001 !a any aa\n002 !b any bb\n")
}

// mountSmallDisk mounts a small tmpfs on dir/etc. It skips the test if it can't.
func mountSmallDisk(t *testing.T, dir string, kib int) {
	t.Helper()
	need.Mount.Require(t)
	check.Must(t, unix.Mount("none", filepath.Join(dir, "etc"), "tmpfs", 0, fmt.Sprintf("size=%dk", kib)))
	t.Cleanup(func() {
		if err := unix.Unmount(filepath.Join(dir, "etc"), unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
}

// On a full disk, additions fail without leaving a partial line or losing a key. They
// succeed again when there is space.
func TestAdd_FullDisk(t *testing.T) {
	root, dir := newHome(t)
	mountSmallDisk(t, dir, 64)
	write(t, dir, "etc/ballast", strings.Repeat("x", 40<<10))
	s, stop := start(t, root, Options{SmallFile: 1 << 20})
	var answered strings.Builder
	name := 0
	fillUp := func() {
		t.Helper()
		for {
			name++
			e, err := s.Add(t.Context(), newcomer(fmt.Sprintf("agent-%s-%d", strings.Repeat("n", 100), name), "any"))
			if errors.Is(err, unix.ENOSPC) {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			answered.WriteString(lineText(e))
		}
	}
	fillUp()
	fillUp()
	wantFile(t, dir, layout.Keys, answered.String())
	wantFile(t, dir, layout.AgentTimestamps, stampsOf(s))

	// A removal fails too if it must add a line that marks the agent, and leaves the key as it was.
	first, _ := s.ByID("001")
	if _, err := s.Remove(t.Context(), "001", false); !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	if got, ok := s.ByID("001"); !ok || !got.Same(first) {
		t.Error("the entry is gone, though its line is not")
	}
	wantFile(t, dir, layout.Keys, answered.String())
	if err := os.Remove(filepath.Join(dir, "etc/ballast")); err != nil {
		t.Fatal(err)
	}
	e := mustAdd(t, s, newcomer("space", "any"))
	answered.WriteString(lineText(e))
	wantFile(t, dir, layout.Keys, answered.String())
	if _, err := s.Remove(t.Context(), "001", true); err != nil {
		t.Fatal(err)
	}
	wantFile(t, dir, layout.Keys, strings.TrimPrefix(answered.String(), lineText(first)))
	stop()
	if s, _ = start(t, root, Options{}); s.Len() != numericID(e.ID)-1 {
		t.Error(s.Len())
	}
}

// stampsOf returns the expected content of agents-timestamp.
func stampsOf(s *Store) string {
	var b []byte
	s.Each(func(e Entry) bool {
		b = timestamp(b, e)
		return true
	})
	return string(b)
}

// A disk that is too full for a second copy of the file still takes removals.
func TestCommit_RemovesWithoutRoomForACopy(t *testing.T) {
	root, dir := newHome(t)
	mountSmallDisk(t, dir, 64)
	write(t, dir, layout.Keys, keyLines(400))
	s, err := Open(root, Options{})
	if err != nil {
		t.Fatal(err)
	}
	add := newcomer("new", "any")
	replacing := newcomer("agent-000002", "any")
	old, _ := s.ByID("002")
	replacing.Replace = []Entry{old}
	batch := []*op{{add: &add}, {remove: "001"}, {add: &replacing}}
	s.commit(t.Context(), batch)
	if batch[0].err != nil || batch[1].err != nil || batch[2].err != nil {
		t.Error(batch[0].err, batch[1].err, batch[2].err)
	}
	if _, ok := s.ByName("new"); !ok || s.Len() != 400 {
		t.Error("not added", s.Len())
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// An addition isn't lost if the file is replaced just before the write.
func TestAppend_FileMovedAway(t *testing.T) {
	root, dir := newHome(t)
	write(t, dir, layout.Keys, "001 a any aa\n")
	s, err := Open(root, Options{})
	if err != nil {
		t.Fatal(err)
	}
	// An editor replaces the file between our check and our write.
	write(t, dir, "etc/new", "001 a any aa\n002 b any bb\n")
	if err := os.Rename(filepath.Join(dir, "etc/new"), filepath.Join(dir, layout.Keys)); err != nil {
		t.Fatal(err)
	}
	if err := s.file.Write(keytable.Edit{Append: []byte("002 c any cc\n")}); !errors.Is(err, keytable.ErrMoved) {
		t.Fatal(err)
	}
	add := newcomer("c", "any")
	o := &op{add: &add}
	s.commit(t.Context(), []*op{o})
	if o.err != nil || o.result.ID != "003" {
		t.Error(o.result, o.err)
	}
	// Retrying an addition that was already written returns the same entry.
	if err := s.try(t.Context(), []*op{o}); err != nil || o.result.ID != "003" || s.Len() != 3 {
		t.Error(o.result, o.err, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestSubmit_Bound(t *testing.T) {
	root, _ := newHome(t)
	s, err := Open(root, Options{MaxQueued: 3, CheckInterval: -1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	outcome := make(chan error)
	for n := range 3 {
		go func() {
			_, err := s.Add(ctx, newcomer(fmt.Sprint("a-", n), "any"))
			outcome <- err
		}()
	}
	for s.ops.Len() < 3 {
		runtime.Gosched()
	}
	if _, err := s.Add(t.Context(), newcomer("b", "any")); !errors.Is(err, ErrBusy) {
		t.Error(err)
	}
	cancel()
	for range 3 {
		if err := <-outcome; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	if _, err := s.Add(t.Context(), newcomer("b", "any")); !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	if s.Len() != 0 {
		t.Error("a cancelled operation was executed")
	}
}
