package spool

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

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

// A flood is held back at its share, and its backlog doesn't keep the events of others on disk.
func TestPace_Flood(t *testing.T) {
	const limit = 4 << 20
	r := newRig(t, limit)
	flood, quiet := "a "+strings.Repeat("x", 1000), "b "+strings.Repeat("y", 1000)
	for r.Pace(expired(), []byte(flood)) == nil {
		r.add(flood, quiet)
		var tickets []Ticket
		for r.HasEventsOf("b") {
			_, more := r.take(1)
			tickets = append(tickets, more...)
		}
		r.add(flood, flood)
		check.Must(t, r.Commit(tickets, nil, nil))
	}
	floods, _ := r.Backlogs(time.Now())
	if len(floods) != 1 || floods[0].Sender != "a" || floods[0].Events*len(flood) < limit/3 || !r.IsOverShare([]byte(flood)) {
		t.Fatalf("backlogs %+v in %+v", floods, r.Statistics())
	}
	if err := r.Pace(expired(), []byte(quiet)); err != nil || r.IsOverShare([]byte(quiet)) {
		t.Fatalf("the quiet sender has to wait: %v", err)
	}
	for r.Add(expired(), []byte(flood)) == nil {
	}
	if r.total > limit || r.total < limit-minSegment {
		t.Errorf("the full spool has %d bytes", r.total)
	}
	resumed := make(chan error)
	go func() { resumed <- r.Pace(t.Context(), []byte(flood)) }()
	for r.Waiting(0) > 0 {
		_, tickets := r.take(100)
		check.Must(t, r.Commit(tickets, nil, nil))
	}
	check.Must(t, <-resumed)
	r.Maintain()
	if r.total > limit/4+2*minSegment || r.used != 0 {
		t.Errorf("the empty spool has %d bytes, and uses %d", r.total, r.used)
	}
}

// Wherever a crash interrupts a commit and the writes after it, the output is in the file
// exactly if the event is finished.
func TestRecover(t *testing.T) {
	const old, alert = "old\n", "alert\n"
	for written := -1; written <= len(alert); written++ {
		r := newRig(t, 4<<20)
		alerts := filepath.Join(r.o.Home, "alerts")
		check.Must(t, r.SaveMemory([]byte("snapshot")))
		r.add("a 1", "a 2")
		segment, memory := r.read(r.path("000000.events")), r.read(r.path("memory.1"))
		_, tickets := r.take(1)
		check.Must(t, r.Commit(tickets, []byte("change"), []Output{{alerts, int64(len(old)), []byte(alert)}}))
		last := r.commits.current.path
		wantText, wantMemory, wantEvents := old+alert, "snapshotchange", []string{"a 2"}
		r.crash(func() {
			check.Must(t, os.WriteFile(r.path("000000.events"), segment, 0o640), os.WriteFile(r.path("memory.1"), memory, 0o640),
				os.WriteFile(alerts, []byte(old+alert[:max(0, written)]), 0o640))
			if written < 0 { // the commit itself is torn
				check.Must(t, os.Truncate(last, int64(len(r.read(last))-1)))
				wantText, wantMemory, wantEvents = old, "snapshot", []string{"a 1", "a 2"}
			}
		})
		r.restart(nil)
		var restored string
		check.Must(t, r.LoadMemory(func(frame []byte) error { restored += string(frame); return nil }))
		if text := string(r.read(alerts)); text != wantText || restored != wantMemory {
			t.Errorf("after %d bytes: the file has %q, the memory %q", written, text, restored)
		}
		r.expect(10, wantEvents...)
	}
}

func TestOpen_Damage(t *testing.T) {
	const second = segmentHeader + recordHeader + len("a 1")
	flip := func(at int) func([]byte) []byte { return func(b []byte) []byte { b[at] ^= 0x10; return b } }
	for name, c := range map[string]struct {
		damage func([]byte) []byte
		want   []string
	}{
		"text":      {flip(second + recordHeader), []string{"a 1", "a 3"}},
		"length":    {flip(second + 6), []string{"a 1", "a 3"}},
		"state":     {flip(second), []string{"a 1", "a 3"}},
		"magic":     {flip(0), []string{"a 1", "a 2", "a 3"}},
		"end":       {flip(len(segmentMagic)), []string{"a 1", "a 2", "a 3"}},
		"truncated": {func(b []byte) []byte { return b[:second+5] }, []string{"a 1"}},
		"empty":     {func([]byte) []byte { return nil }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, 4<<20)
			path := r.path("000000.events")
			r.add("a 1", "a 2", "a 3")
			r.restart(func() { check.Must(t, os.WriteFile(path, c.damage(r.read(path)), 0o640)) })
			r.add("a 4")
			r.expect(10, append(c.want, "a 4")...)
			r.log.Want(t, "is damaged", path)
			if all := r.o.Health.All(); len(all) != 1 || all[0].Name != "spool-damaged" {
				t.Errorf("conditions: %+v", all)
			}
			r.Maintain()
			r.restart(nil)
			if r.Statistics().Damaged > 0 {
				t.Error("the damaged file has stayed")
			}
		})
	}
}

func TestOpen_LaterFormat(t *testing.T) {
	r := newRig(t, 4<<20)
	check.Must(t, os.WriteFile(r.path("000000.events"), []byte("spool\x00v2 and more"), 0o640))
	if _, err := Open(r.o); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("got %v", err)
	}
}

// Files that are truncated or deleted under a running node neither crash it nor stay in use.
func TestMaintain_Accidents(t *testing.T) {
	r := newRig(t, 4<<20)
	r.add("a 1")
	check.Must(t, os.Truncate(r.path("000000.events"), 0))
	r.expect(10)
	r.log.Want(t, "is damaged")
	r.add("a 2")
	check.Must(t, r.SaveMemory(nil), os.RemoveAll(r.path("")))
	r.Maintain()
	if !r.IsSnapshotDue(1 << 30) {
		t.Error("the memory isn't saved again")
	}
	r.add("a 3")
	r.expect(1, "a 2")
	r.restart(nil)
	r.expect(10, "a 3")
}

func TestAdd_Unwritable(t *testing.T) {
	r := newRig(t, 4<<20)
	check.Must(t, os.RemoveAll(r.path("")), os.WriteFile(r.path(""), nil, 0o640))
	if r.Add(expired(), []byte("a 1")) == nil || r.Pace(expired(), []byte("a 1")) == nil || len(r.o.Health.All()) != 1 {
		t.Errorf("senders don't wait; conditions: %+v", r.o.Health.All())
	}
	check.Must(t, os.Remove(r.path("")))
	r.Maintain()
	r.add("a 2")
	r.expect(10, "a 2")
	if len(r.o.Health.All()) != 0 {
		t.Errorf("conditions: %+v", r.o.Health.All())
	}
}

func TestNotes_SurviveRestarts(t *testing.T) {
	r := newRig(t, 4<<20)
	for i := range 2 {
		check.Must(t, r.AddAt(t.Context(), fmt.Appendf(nil, "a %d", i), "log", []byte{byte('0' + i)}))
	}
	settle := func(answers ...string) (got []string, all []Ticket) {
		_, tickets := r.take(2)
		m := r.Memo()
		for _, ticket := range tickets {
			m.Begin(ticket)
			got = append(got, m.Settle("q", answers[len(got)]), m.Settle("q", answers[len(got)+1]))
			all = append(all, m.Tickets()...)
		}
		return got, all
	}
	settle("1", "2", "3", "4")
	r.restart(nil)
	got, tickets := settle("x", "x", "x", "x")
	check.Must(t, r.Commit(tickets, nil, nil))
	r.ForgetPosition("log", "0")
	r.restart(nil)
	if strings.Join(got, "") != "1234" || r.Positions()["log"] != "1" {
		t.Errorf("answers %q, positions %q", got, r.Positions())
	}
	r.ForgetPosition("log", "1")
	if r.used != 0 {
		t.Errorf("%d bytes stay in use", r.used)
	}
}

func FuzzOpen(f *testing.F) {
	r := newRig(f, 4<<20)
	r.add("a 1", "b 2")
	_, tickets := r.take(1)
	check.Must(f, r.SaveMemory([]byte("snapshot")), r.Commit(tickets, []byte("change"), nil))
	f.Add(r.read(r.path("000000.events"))[:100], r.read(r.path("commit.0")), r.read(r.path("memory.1")))
	f.Fuzz(func(t *testing.T, segment, commit, memory []byte) {
		if bytes.HasPrefix(segment, []byte("spool\x00v")) && !bytes.HasPrefix(segment, []byte(segmentMagic)) {
			return
		}
		r := newRig(t, 4<<20)
		r.restart(func() {
			check.Must(t, os.WriteFile(r.path("000000.events"), segment, 0o640), os.WriteFile(r.path("commit.1"), commit, 0o640),
				os.WriteFile(r.path("memory.1"), memory, 0o640))
		})
		_, tickets := r.take(len(segment))
		check.Must(t, r.LoadMemory(func([]byte) error { return nil }), r.Commit(tickets, nil, nil))
		r.add("a new")
		r.expect(10, "a new")
	})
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

// After a crash, the log names the latest responses of finished events. The other events get
// their responses when they are analysed again.
func TestNoteResponse(t *testing.T) {
	r := newRig(t, 4<<20)
	r.add("a 1", "a 2")
	_, tickets := r.take(2)
	for range 2 * maxResponses {
		check.Must(t, r.NoteResponse(Ticket{}, strings.Repeat("x", markSize)))
	}
	check.Must(t, r.NoteResponse(tickets[0], "committed"), r.NoteResponse(tickets[1], "replayed"), r.Commit(tickets[:1], nil, nil))
	r.restart(nil)
	r.restart(nil)
	check.Must(t, r.NoteResponse(Ticket{}, "expired"))
	r.mark.forget(time.Now().Add(time.Second))
	r.restart(nil)
	check.Must(t, r.NoteResponse(Ticket{}, "stopped"))
	r.NoteStop()
	r.restart(nil)
	if r.log.Count("triggered active responses") != 1 || r.log.Count("x; committed") != 1 || r.log.Count("replayed") > 0 || r.log.Count("stop cleanly") != 3 {
		t.Errorf("the log is:\n%s", r.log)
	}
}

func TestOpen_ReportsDeletion(t *testing.T) {
	r := newRig(t, 4<<20)
	for waiting := range 2 {
		r.add(slices.Repeat([]string{"a 1"}, waiting)...)
		r.NoteStop()
		r.restart(func() { check.Must(t, os.RemoveAll(r.path(""))) })
		if r.log.Count("The spool was deleted") != waiting || r.log.Count("stop cleanly") > 0 {
			t.Errorf("with %d events, the log is:\n%s", waiting, r.log)
		}
	}
}

func TestOpen_ReportsMissingFiles(t *testing.T) {
	for pattern, want := range map[string]int{"none": 0, "*0.events": 1, "*1.events": 1, "*2.events": 1, "*": 3} {
		r := newRig(t, 4<<20)
		r.add(slices.Repeat([]string{"a " + strings.Repeat("x", minSegment)}, 3)...)
		r.restart(nil)
		r.restart(func() {
			files, _ := filepath.Glob(r.path(pattern))
			for _, file := range files {
				check.Must(t, os.Remove(file))
			}
		})
		if r.missing != want || len(r.o.Health.All()) != min(want, 1) || r.Waiting(0) != 3-want {
			t.Errorf("without %s, %d files are missing, and the conditions are %v", pattern, r.missing, r.o.Health.All())
		}
		r.restart(nil)
		if r.missing > 0 {
			t.Errorf("the loss of %s is reported twice", pattern)
		}
	}
}

func TestOpen_MissesNoFileThatItHasDeleted(t *testing.T) {
	r := newRig(t, 1<<20)
	r.add(slices.Repeat([]string{"a " + strings.Repeat("x", minSegment)}, 4)...)
	_, tickets := r.take(4)
	check.Must(t, r.Commit(tickets, nil, nil))
	r.Maintain()
	r.restart(nil)
	if files, _ := filepath.Glob(r.path("*.events")); len(files) == 4 || r.missing > 0 {
		t.Errorf("%d files are left, and %d are missed", len(files), r.missing)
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

// A datagram that has left its socket is analysed once, wherever a crash interrupts its way.
func TestInbox(t *testing.T) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_DGRAM, 0)
	check.Must(t, err)
	defer syscall.Close(ends[0])
	defer syscall.Close(ends[1])
	r, reports := newRig(t, 4<<20), []error{}
	store := func() {
		check.Must(t, r.StoreReceived(t.Context(), t.Context(), func(_ []byte, err error) { reports = append(reports, err) }))
	}
	receive := func(messages ...string) {
		for _, m := range messages {
			_, err := syscall.Write(ends[1], []byte(m))
			check.Must(t, err)
		}
		check.Must(t, r.Receive(uintptr(ends[0])))
	}
	store()
	receive("a 1", "a 2", "a 3")
	r.inbox().storing[0] = r.next // stored, but its slot isn't free yet
	r.add("a 1")
	r.inbox().storing[1] = r.next // not stored yet
	r.restart(nil)
	r.add("b 1") // takes that sequence number
	r.restart(nil)
	store()
	r.restart(nil)
	store()
	r.expect(100, "a 1", "b 1", "a 2", "a 3")

	receive("a before a restart of the machine")
	r.inbox().magic[len(inboxMagic)]++
	r.restart(nil)
	store()
	receive("a damaged")
	check.Must(t, os.Truncate(r.path(inboxFile), 0))
	store()
	r.log.Want(t, "damaged", inboxFile)
	long := "a " + strings.Repeat("x", MaxDatagram)
	receive(long)
	store()
	r.expect(100, long[:MaxDatagram])
	if !slices.Equal(reports, []error{ErrCut}) {
		t.Errorf("got the reports %v", reports)
	}
}
