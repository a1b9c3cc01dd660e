package session

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

// fixture is a session under test, and a scripted peer at the other end.
type table struct {
	*Session
	p     *peertest.Peer
	t     *testing.T
	lines *peertest.Lines
	home  string
	ended chan error // receives the result of Run
}

var worker = Hello{Name: "w1", Cluster: "wazuh", Type: "worker", Version: "4.7.5"}

// newFixture returns a session and its peer. The session is not running yet.
func newTable(t *testing.T, cfg Config) *table {
	t.Helper()
	near, far := memnet.Pipe()
	return newTableOver(t, near, far, cfg)
}

func newTableOver(t *testing.T, ours, theirs net.Conn, cfg Config) *table {
	t.Helper()
	tab := &table{t: t, lines: peertest.NewLines(), home: t.TempDir(), ended: make(chan error, 1)}
	root, err := os.OpenRoot(tab.home)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = root.Close() })
	cfg.Key, cfg.Home = peertest.NewKey(t, peertest.Key), root
	if cfg.Log == nil {
		cfg.Log = tab.lines.Logger()
	}
	tab.Session = New(ours, cfg)
	tab.p = peertest.New(t, theirs)
	t.Cleanup(func() { tab.p.Close(); tab.Close(nil) })
	return tab
}

// run establishes the session and runs it until the test ends.
func (tab *table) run(register ...func(*Mux)) *table {
	mux := NewMux()
	for _, r := range register {
		r(mux)
	}
	tab.Establish(worker, mux, tab.lines.Logger())
	go func() { tab.ended <- tab.Run(context.Background()) }()
	tab.t.Cleanup(func() {
		tab.Close(nil)
		<-tab.ended
	})
	return tab
}

// end waits for the session to end and returns the cause.
func (tab *table) end() error {
	err := <-tab.ended
	tab.ended <- err // for the cleanup
	return err
}

// files lists all files below the home.
func (tab *table) files() (names []string) {
	_ = filepath.WalkDir(tab.home, func(name string, e os.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			rel, _ := filepath.Rel(tab.home, name)
			names = append(names, rel)
		}
		return err
	})
	return names
}

// inBubble runs a test in virtual time.
func inBubble(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, test)
}

// outcome is the result of an asynchronous call.
type outcome[T any] struct {
	value T
	err   error
}

// begin calls f in a goroutine and returns a channel for its result.
func begin[T any](f func() (T, error)) <-chan outcome[T] {
	done := make(chan outcome[T], 1)
	go func() {
		v, err := f()
		done <- outcome[T]{v, err}
	}()
	return done
}
