package failoversim

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/platform/logging"
)

// trace collects faults, requests and the nodes' logs in one text.
type trace struct {
	mu    sync.Mutex
	start time.Time
	text  bytes.Buffer

	latest atomic.Int64 // the virtual time of the last line, since start
}

func (t *trace) printf(who, format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.latest.Store(int64(time.Since(t.start)))
	fmt.Fprintf(&t.text, "%8.3f %-6s %s\n", time.Since(t.start).Seconds(), who, fmt.Sprintf(format, args...))
}

// saveTrace writes the trace into a new directory that outlives the test.
func (s *sim) saveTrace() (dir string, err error) {
	if dir, err = os.MkdirTemp("", fmt.Sprintf("failoversim-seed-%d-", s.seed)); err != nil {
		return "", err
	}
	s.trace.mu.Lock()
	defer s.trace.mu.Unlock()
	return dir, os.WriteFile(filepath.Join(dir, "trace.txt"), s.trace.text.Bytes(), 0o600)
}

// logger returns the logger of a process. It passes each line to note, and discards all output
// once the context alive has ended.
func (t *trace) logger(alive context.Context, name string, note func(line []byte)) *slog.Logger {
	w := writerFunc(func(line []byte) {
		if alive.Err() == nil {
			_, line, _ = bytes.Cut(line, []byte(" level=")) // drops the time
			note(line)
			t.printf(name, "%s", bytes.TrimSpace(line))
		}
	})
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: logging.LevelDebug2}))
}

type writerFunc func([]byte)

func (f writerFunc) Write(p []byte) (int, error) {
	f(p)
	return len(p), nil
}
