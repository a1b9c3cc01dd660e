package session

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

// fixture is a session under test, and a scripted peer at the other end.
type fixture struct {
	*Session
	p     *peertest.Peer
	t     *testing.T
	lines *check.Log
	home  string
	as    Hello      // the worker's identity, passed to Establish
	ended chan error // receives the result of Run
}

var worker = Hello{Name: "w1", Cluster: "wazuh", Type: "worker", Version: "4.7.5"}

// newFixture returns a session and its peer. The session is not running yet.
func newFixture(t *testing.T, cfg Config) *fixture {
	t.Helper()
	ours, theirs := memnet.Pipe()
	return newFixtureOver(t, ours, theirs, cfg)
}

func newFixtureOver(t *testing.T, ours, theirs net.Conn, cfg Config) *fixture {
	t.Helper()
	fx := &fixture{t: t, as: worker, lines: check.NewLog(), home: t.TempDir(), ended: make(chan error, 1)}
	root, err := os.OpenRoot(fx.home)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = root.Close() })
	cfg.Key, cfg.Home = peertest.NewKey(t, peertest.Key), root
	if cfg.Log == nil {
		cfg.Log = fx.lines.Logger()
	}
	fx.Session = New(ours, cfg)
	fx.p = peertest.New(t, theirs)
	t.Cleanup(func() { fx.p.Close(); fx.Close(nil) })
	return fx
}

// run establishes the session and runs it until the test ends.
func (fx *fixture) run(register ...func(*Mux)) *fixture {
	mux := NewMux()
	for _, r := range register {
		r(mux)
	}
	fx.Establish(fx.as, mux, fx.lines.Logger())
	go func() { fx.ended <- fx.Run(context.Background()) }()
	fx.t.Cleanup(func() {
		fx.Close(nil)
		<-fx.ended
	})
	return fx
}

// end waits for the session to end and returns the cause.
func (fx *fixture) end() error {
	err := <-fx.ended
	fx.ended <- err // put it back: the cleanup reads it too
	return err
}

// files lists all files in the session's installation directory.
func (fx *fixture) files() (names []string) {
	_ = filepath.WalkDir(fx.home, func(name string, e os.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			rel, _ := filepath.Rel(fx.home, name)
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
