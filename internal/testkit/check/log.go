package check

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
)

// Log collects log output for a test to inspect. It is safe for concurrent use. The zero
// value is an empty log whose [Log.Logger] records from level Info up.
type Log struct {
	mu    sync.Mutex
	text  strings.Builder
	level slog.LevelVar
}

// NewLog returns an empty log whose [Log.Logger] records from level Debug up.
func NewLog() *Log {
	l := new(Log)
	l.SetLevel(slog.LevelDebug)
	return l
}

// Write appends p to the log. It never fails.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// String returns everything that was written so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Logger returns a logger that writes to l in slog's text format.
func (l *Log) Logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: &l.level}))
}

// SetLevel sets the lowest level that the loggers from [Log.Logger] record.
func (l *Log) SetLevel(level slog.Level) { l.level.Set(level) }

// Count returns how often text occurs in the log.
func (l *Log) Count(text string) int { return strings.Count(l.String(), text) }

// Want marks the test as failed unless the log contains each of texts.
func (l *Log) Want(t testing.TB, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if l.Count(text) == 0 {
			t.Errorf("the log has no %q:\n%s", text, l)
		}
	}
}
