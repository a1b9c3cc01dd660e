// Package peertest helps to test the protocol between nodes. It provides a fake peer
// that speaks raw frames, and a log that tests can inspect.
package peertest

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"testudo/internal/cluster/transport/wire"
)

// Key is the cluster key that a Peer uses by default.
const Key = "0123456789abcdef0123456789ABCDEF"

// NewKey returns the cluster key for text, or fails the test.
func NewKey(t testing.TB, text string) *wire.Key {
	t.Helper()
	key, err := wire.NewKey(text)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// Lines collects log output for tests to inspect.
type Lines struct {
	mu    sync.Mutex
	text  bytes.Buffer
	level slog.LevelVar
}

// NewLines returns an empty log that records all levels.
func NewLines() *Lines {
	l := new(Lines)
	l.SetLevel(slog.LevelDebug)
	return l
}

// Write implements io.Writer.
func (l *Lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *Lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// SetLevel sets the minimum level to record.
func (l *Lines) SetLevel(level slog.Level) { l.level.Set(level) }

// Logger returns a logger that writes to l.
func (l *Lines) Logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: &l.level}))
}

// Count returns the number of occurrences of text in the log.
func (l *Lines) Count(text string) int { return strings.Count(l.String(), text) }

// Want fails the test unless the log contains each of texts.
func (l *Lines) Want(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if l.Count(text) == 0 {
			t.Errorf("the log has no %q:\n%s", text, l)
		}
	}
}
