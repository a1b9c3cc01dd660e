package service

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/testkit/check"
)

func TestService_Tried(t *testing.T) {
	for name, test := range map[string]struct {
		file    string // gets a text that is no ruleset
		running bool
	}{
		"good home":            {"unrelated", true},
		"broken ruleset":       {"ruleset/rules/0001-test.xml", false},
		"socket's place taken": {"queue/sockets/queue/file", false},
	} {
		t.Run(name, func(t *testing.T) {
			home := newHome(t)
			path := filepath.Join(home, test.file)
			check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, []byte("<group"), 0o640))
			s, err := New(newConfig(home))
			check.Must(t, err)
			s.loader.quiet = 0
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error)
			go func() { done <- s.Run(ctx) }()
			<-s.Tried()
			if s.Running() != test.running || (s.Sockets() != nil) != test.running {
				t.Errorf("running: %t, sockets: %d", s.Running(), len(s.Sockets()))
			}
			cancel()
			check.Must(t, <-done, s.Close())
		})
	}
}
