package keystore

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
)

// receiveFile replaces client.keys by a rename, as file synchronisation does.
func receiveFile(t *testing.T, dir, content string) {
	t.Helper()
	write(t, dir, "etc/from-master", content)
	if err := os.Rename(filepath.Join(dir, "etc/from-master"), filepath.Join(dir, layout.Keys)); err != nil {
		t.Fatal(err)
	}
}

func learn(t *testing.T, l *Local, id, name string) Entry {
	t.Helper()
	e := newcomer(name, "any").Entry
	e.ID = id
	if err := l.Learn(e); err != nil {
		t.Fatal(err)
	}
	return e
}

// runLocal runs l until the test ends. The returned function triggers a check and waits
// for it.
func runLocal(t *testing.T, l *Local) (runCheck func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- l.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return l.check
}

// old is the content of the master's client.keys before any new agent enrols.
const old = "001 a any aa\n"

// newLocal returns a Local whose client.keys has the content of the constant old, and a
// function that checks the file once.
func newLocal(t *testing.T) (dir string, l *Local, runCheck func()) {
	t.Helper()
	root, dir := newHome(t)
	write(t, dir, layout.Keys, old)
	l = OpenLocal(root, keytable.Open(keytable.File{Home: root}))
	return dir, l, l.check
}

func TestLocal_Expected(t *testing.T) {
	dir, l, runCheck := newLocal(t)
	two := learn(t, l, "002", "b")
	learn(t, l, "003", "c")
	learn(t, l, "004", "d")
	l.Forget("004")
	expect := func(want ...agent.ID) {
		t.Helper()
		if got := slices.Sorted(maps.Keys(l.Expected())); !slices.Equal(got, want) {
			t.Errorf("%v expected, want %v", got, want)
		}
	}
	expect(2, 3)
	receiveFile(t, dir, old+lineText(two))
	runCheck()
	expect(3)
}

func TestLocal_LearnsAndRestores(t *testing.T) {
	dir, l, _ := newLocal(t)
	runCheck := runLocal(t, l)
	two := learn(t, l, "002", "b")
	three := learn(t, l, "003", "c")
	wantFile(t, dir, layout.Keys, old+lineText(two)+lineText(three))
	learn(t, l, "003", "c")
	wantFile(t, dir, layout.Keys, old+lineText(two)+lineText(three)) // no duplicate line

	// The master's old file arrives, then one with only the first of the new keys.
	receiveFile(t, dir, old)
	runCheck()
	wantFile(t, dir, layout.Keys, old+lineText(two)+lineText(three))
	receiveFile(t, dir, old+lineText(two))
	runCheck()
	wantFile(t, dir, layout.Keys, old+lineText(two)+lineText(three))

	// A key that has arrived from the master isn't restored if it is removed later.
	receiveFile(t, dir, old)
	runCheck()
	wantFile(t, dir, layout.Keys, old+lineText(three))
	// A key is restored at most maxRestores times.
	for range maxRestores {
		receiveFile(t, dir, old)
		runCheck()
	}
	wantFile(t, dir, layout.Keys, old)
}

// A key added by Learn isn't restored if the master's file has a higher id, because the
// master must then have removed that agent.
func TestLocal_RemovedBeforeItArrived(t *testing.T) {
	dir, l, runCheck := newLocal(t)
	two := learn(t, l, "002", "b")
	learn(t, l, "003", "c")
	five := learn(t, l, "005", "e")
	for _, later := range []string{"004 d any dd\n", "004 !d any dd\n"} {
		receiveFile(t, dir, old+lineText(two)+later)
		runCheck()
		wantFile(t, dir, layout.Keys, old+lineText(two)+later+lineText(five)) // 005 is restored: the master's file has no higher id
	}
}

// A missing key normally isn't restored if the file has a higher id. But a line that
// the worker has appended itself doesn't count, because it says nothing about how
// recent the master's file is.
func TestLocal_OwnLineIsNoSignOfAge(t *testing.T) {
	dir, l, runCheck := newLocal(t)
	two := learn(t, l, "002", "b")
	three := newcomer("c", "any").Entry
	three.ID = "003"
	l.mu.Lock()
	receiveFile(t, dir, old) // the master's file arrives just before a key is appended
	if _, _, err := l.appendLocked([]Entry{three}); err != nil {
		t.Error(err)
	}
	l.learned["003"] = &learned{entry: three, until: time.Now().Add(learnedTime)}
	l.mu.Unlock()
	runCheck()
	wantFile(t, dir, layout.Keys, old+lineText(three)+lineText(two))
}

func TestLocal_Forget(t *testing.T) {
	root, dir := newHome(t)
	write(t, dir, layout.Keys, "")
	l := OpenLocal(root, keytable.Open(keytable.File{Home: root}))
	runCheck := runLocal(t, l)
	two := learn(t, l, "002", "b")
	learn(t, l, "003", "c")
	l.Forget("003")
	receiveFile(t, dir, old)
	runCheck()
	wantFile(t, dir, layout.Keys, old+lineText(two))
}

// If there is no client.keys yet, a key passed to Learn is added when the file arrives.
func TestLocal_NoFileYet(t *testing.T) {
	root, dir := newHome(t)
	l := OpenLocal(root, keytable.Open(keytable.File{Home: root}))
	runCheck := runLocal(t, l)
	two := learn(t, l, "002", "b")
	receiveFile(t, dir, "001 a any aa")
	runCheck()
	wantFile(t, dir, layout.Keys, old+lineText(two))
}

// No key is lost if the file is replaced during concurrent calls of Learn.
func TestLocal_ManyAtOnce(t *testing.T) {
	dir, l, _ := newLocal(t)
	runCheck := runLocal(t, l)
	var wg sync.WaitGroup
	for n := range 8 {
		wg.Go(func() { learn(t, l, fmt.Sprintf("%03d", n+2), fmt.Sprint("agent-", n)) })
	}
	receiveFile(t, dir, old)
	wg.Wait()
	runCheck()
	if got := liveLines(t, dir); len(got) != 9 {
		t.Errorf("%q", got)
	}
}

func TestLocal_Bound(t *testing.T) {
	root, _ := newHome(t) // there is no client.keys, so nothing is written
	l := OpenLocal(root, keytable.Open(keytable.File{Home: root}))
	for n := range maxLearned + 10 {
		learn(t, l, fmt.Sprint(n+1), "name")
	}
	if len(l.learned) != maxLearned {
		t.Error(len(l.learned))
	}
}

// Ahead is true only while keys added by Learn are the sole difference from the
// master's file.
func TestLocal_Ahead(t *testing.T) {
	dir, l, runCheck := newLocal(t)
	check := func(what string, want bool) {
		t.Helper()
		if l.Ahead() != want {
			t.Errorf("%s: ahead is %v", what, !want)
		}
	}
	check("at first", false)
	two := learn(t, l, "002", "b")
	check("with a key", true)
	receiveFile(t, dir, old)
	check("replaced", false)
	runCheck()
	check("put back", true)
	receiveFile(t, dir, old+two.line("")+"\n")
	runCheck()
	check("the master's file has it", false)
	learn(t, l, "003", "c")
	write(t, dir, layout.Keys, "001 a any forged\n")
	check("changed by somebody else", false)
}
