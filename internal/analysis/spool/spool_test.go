package spool

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	os.Exit(m.Run())
}

// rig is a spool with one worker. Messages have the form "SENDER TEXT".
type rig struct {
	*Spool
	t   testing.TB
	o   Options
	log *check.Log
}

func newRig(t testing.TB, limit int64) *rig {
	r := &rig{t: t, log: check.NewLog()}
	r.o = Options{
		Home: t.TempDir(), MaxBytes: limit, Workers: 1, Worker: func([]byte) int { return 0 },
		Sender:  func(m []byte) []byte { return m[:max(0, bytes.IndexByte(m, ' '))] },
		Blocked: new(status.Stopwatch), Health: status.NewBoard(), Log: r.log.Logger(),
	}
	r.o.Losses = eventloss.Open(r.o.Home, r.log.Logger)
	r.restart(nil)
	t.Cleanup(func() { check.Must(t, r.Close()) })
	return r
}

// restart opens the spool again, after meanwhile has run.
func (r *rig) restart(meanwhile func()) {
	r.t.Helper()
	if r.Spool != nil {
		check.Must(r.t, r.Close())
	}
	if meanwhile != nil {
		meanwhile()
	}
	s, err := Open(r.o)
	check.Must(r.t, err)
	r.Spool = s
	check.Must(r.t, s.Recover())
}

// crash opens the spool again without the checkpoint of Close.
func (r *rig) crash(meanwhile func()) {
	r.t.Helper()
	r.commits.close()
	r.restart(meanwhile)
}

func (r *rig) path(name string) string { return filepath.Join(r.o.Home, layout.EventSpoolDir, name) }

func (r *rig) read(path string) []byte {
	r.t.Helper()
	data, err := os.ReadFile(path)
	check.Must(r.t, err)
	return data
}

func (r *rig) add(messages ...string) {
	r.t.Helper()
	for _, m := range messages {
		check.Must(r.t, r.Add(r.t.Context(), []byte(m)))
	}
}

func (r *rig) take(limit int) (messages []string, tickets []Ticket) {
	var b Batch
	r.Take(0, limit, &b)
	for _, e := range b.Events {
		messages, tickets = append(messages, e.Message), append(tickets, e.Ticket)
	}
	return messages, tickets
}

// expect takes and finishes events.
func (r *rig) expect(limit int, want ...string) {
	r.t.Helper()
	got, tickets := r.take(limit)
	check.Must(r.t, r.Commit(tickets, nil, nil))
	if !slices.Equal(got, want) {
		r.t.Fatalf("got %.40q, want %.40q", got, want)
	}
}

func expired() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

func TestTake_TakesTurnsAndSurvivesRestarts(t *testing.T) {
	r := newRig(t, 4<<20)
	r.add("a 1", "a 2", "a 3", "a 4", "a 5", "b 1", "c 1", "b 2")
	r.expect(3, "a 1", "b 1", "c 1")
	r.take(2) // never committed
	r.restart(nil)
	r.add("c 2")
	r.expect(100, "a 2", "a 3", "a 4", "a 5", "b 2", "c 2")
	r.restart(nil)
	r.expect(100)
	if err := r.Add(t.Context(), make([]byte, maxRecord)); !errors.Is(err, ErrTooLong) {
		t.Errorf("a long message: %v", err)
	}
}

// BenchmarkEvent measures an event's way through the spool.
func BenchmarkEvent(b *testing.B) {
	r, message := newRig(b, 1<<30), []byte("a "+strings.Repeat("x", 200))
	var batch Batch
	var tickets []Ticket
	b.ReportAllocs()
	for i := 1; b.Loop(); i++ {
		_ = r.Add(b.Context(), message)
		if i%500 == 0 {
			r.Take(0, 500, &batch)
			for _, e := range batch.Events {
				tickets = append(tickets, e.Ticket)
			}
			check.Must(b, r.Commit(tickets, nil, nil))
			tickets = tickets[:0]
		}
	}
}

func TestOverdue(t *testing.T) {
	r := newRig(t, 4<<20)
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	for _, second := range []int64{10, 30} {
		check.Must(t, r.Spool.add(t.Context(), []byte("a 1"), origin{arrival: at(second).UnixNano()}))
	}
	for _, c := range []struct {
		since, until, due int64
		want              int
	}{{0, 99, 10, 0}, {0, 99, 11, 1}, {0, 10, 99, 0}, {11, 30, 99, 0}, {30, 31, 11, 1}, {31, 99, 99, 0}} {
		if got := r.Overdue(at(c.since), at(c.until), at(c.due)); len(got) != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
