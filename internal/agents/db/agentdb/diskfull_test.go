package agentdb

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/status"
)

// logLines is a slog.Handler that sends each message to a channel.
type logLines chan string

func (l logLines) Enabled(context.Context, slog.Level) bool { return true }
func (l logLines) Handle(_ context.Context, r slog.Record) error {
	l <- r.Level.String() + " " + r.Message
	return nil
}
func (l logLines) WithAttrs([]slog.Attr) slog.Handler { return l }
func (l logLines) WithGroup(string) slog.Handler      { return l }

// A full disk is logged once. Recovery is noticed even if no caller writes.
func TestWriter_ReportsFullDisk(t *testing.T) {
	logged, board := make(logLines, 100), status.NewBoard()
	s := start(t, func(o *Options) { o.Log, o.Health = slog.New(logged), board })
	limitPages(t, s, 0)
	long := strings.Repeat("n", 9000)
	for id := range agent.ID(5) {
		if err := s.InsertAgent(t.Context(), NewAgent{ID: id + 1, Name: long}); err == nil {
			t.Fatal("the limit does not work")
		}
	}
	if line := <-logged; line != "ERROR The agent database cannot be written." || len(logged) > 0 {
		t.Errorf("%q, and %d more", line, len(logged))
	}
	if up := board.All(); len(up) != 1 || up[0].Name != condUnwritable.Name {
		t.Errorf("conditions: %v", up)
	}
	limitPages(t, s, 1000)
	soon := func(context.Context) error {
		s.diskFull.stop()
		s.diskFull.due, s.diskFull.quiet = nil, time.Millisecond
		s.diskFull.arm()
		return nil
	}
	if err := s.runExclusive(t.Context(), soon); err != nil {
		t.Fatal(err)
	}
	if line := <-logged; line != "INFO The agent database can be written again." {
		t.Error(line)
	}
	if err := s.InsertAgent(t.Context(), NewAgent{ID: 1, Name: long}); err != nil {
		t.Error(err)
	}
	if up := board.All(); len(up) != 0 || len(logged) > 0 {
		t.Errorf("conditions: %v, %d more lines", up, len(logged))
	}
}
