package spool

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/testkit/check"
)

// unsyncable returns a file that takes every write, and fails every sync.
func unsyncable(t *testing.T) *os.File {
	file, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	check.Must(t, err)
	t.Cleanup(func() { file.Close() })
	return file
}

// analyser copies each event to a file, as the alert writer does.
type analyser struct {
	*rig
	alerts    string
	unwritten []byte
}

func newAnalyser(t *testing.T, limit int64) *analyser {
	a := &analyser{rig: newRig(t, limit)}
	a.alerts = filepath.Join(a.o.Home, "alerts")
	check.Must(t, os.WriteFile(a.alerts, nil, 0o640))
	return a
}

func (a *analyser) analyse(limit int, isFinal bool) {
	messages, tickets := a.take(limit)
	start := len(a.unwritten)
	for _, m := range messages {
		a.unwritten = append(a.unwritten, m+"\n"...)
	}
	store := a.Prepare
	if isFinal {
		store, start = a.Commit, 0
	}
	size := len(a.read(a.alerts))
	check.Must(a.t, store(tickets, nil, []Output{{a.alerts, int64(size + start), a.unwritten[start:]}}))
}

func (a *analyser) write() {
	check.Must(a.t, os.WriteFile(a.alerts, append(a.read(a.alerts), a.unwritten...), 0o640))
	a.unwritten = nil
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

// A power failure leaves the segment as it was at any time since its last sync, and cuts or zeroes
// the alerts since the last checkpoint. Every synced event still has exactly one alert.
func TestRecover_PowerFailure(t *testing.T) {
	rapid.Check(t, func(c *rapid.T) {
		a := newAnalyser(t, 4<<20)
		path := a.path("000000.events")
		want := []string{"a 0"}
		a.add(want...)
		check.Must(t, a.Sync())
		versions := [][]byte{a.read(path)}
		syncedAlerts := 0
		for range rapid.IntRange(1, 12).Draw(c, "steps") {
			switch rapid.SampledFrom([]string{"add", "prepare", "commit", "write", "maintain"}).Draw(c, "step") {
			case "add":
				want = append(want, fmt.Sprint("a ", len(want)))
				check.Must(t, a.SyncAfter(func() error { return a.Add(t.Context(), []byte(want[len(want)-1])) }))
				versions = nil
			case "prepare":
				a.analyse(1, false)
			case "commit":
				a.analyse(2, true)
			case "write":
				a.analyse(2, true)
				a.write()
			case "maintain":
				a.Maintain()
				versions, syncedAlerts = nil, len(a.read(a.alerts))
			}
			versions = append(versions, a.read(path))
		}

		alerts := a.read(a.alerts)
		alerts = alerts[:rapid.IntRange(syncedAlerts, len(alerts)).Draw(c, "size")]
		hole := alerts[rapid.IntRange(syncedAlerts, len(alerts)).Draw(c, "hole"):]
		clear(hole[:rapid.IntRange(0, len(hole)).Draw(c, "zeros")])
		segment := versions[rapid.IntRange(0, len(versions)-1).Draw(c, "version")]
		a.crash(func() { check.Must(t, os.WriteFile(path, segment, 0o640), os.WriteFile(a.alerts, alerts, 0o640)) })
		a.unwritten = nil
		a.analyse(100, true)
		a.write()
		if got := string(a.read(a.alerts)); got != strings.Join(want, "\n")+"\n" {
			c.Fatalf("got the alerts %q for the events %q", got, want)
		}
	})
}

func TestCommit_FinishesNothingBeforeItIsOnDisk(t *testing.T) {
	a := newAnalyser(t, 4<<20)
	a.add("a 1", "a 2")
	a.analyse(1, false)
	_, tickets := a.take(1)
	file := a.commits.current.open
	a.commits.current.open = unsyncable(t)
	outputs := []Output{{a.alerts, 0, []byte("a 1\na 2\n")}}
	if err := a.Commit(tickets, nil, outputs); err == nil || a.Statistics().Unfinished != 2 {
		t.Errorf("got %v, and %+v", err, a.Statistics())
	}
	a.commits.current.open = file
	check.Must(t, a.Commit(tickets, nil, outputs))
	if n := a.Statistics().Unfinished; n > 0 {
		t.Errorf("%d events are unfinished", n)
	}
}

func TestCommit_SyncsPositionsFirst(t *testing.T) {
	a := newAnalyser(t, 4<<20)
	check.Must(t, a.AddAt(t.Context(), []byte("a 1"), "log", []byte("1")))
	before := a.syncs.begun
	for range 2 {
		a.analyse(1, true)
		a.add("b 1")
	}
	if syncs := a.syncs.begun - before; syncs != 1 {
		t.Errorf("got %d syncs", syncs)
	}
}

func TestPrepare_KeepsTheRulesMemory(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		r := newRig(t, 4<<20)
		check.Must(t, r.SaveMemory([]byte("0")), r.Prepare(nil, []byte("1"), nil), r.Prepare(nil, []byte("2"), nil))
		if isCommitted {
			check.Must(t, r.Commit(nil, nil, nil))
			r.Maintain()
		}
		r.crash(nil)
		var restored []byte
		check.Must(t, r.LoadMemory(func(frame []byte) error { restored = append(restored, frame...); return nil }))
		if string(restored) != "012" {
			t.Errorf("got %q", restored)
		}
	}
}

func TestCommit_FilesAreBounded(t *testing.T) {
	const limit, size = 4 << 20, 100 << 10
	a := newAnalyser(t, limit)
	total := func() int { return len(a.read(a.path(commitFiles[0]))) + len(a.read(a.path(commitFiles[1]))) }
	for range 30 {
		a.add("a " + strings.Repeat("x", size))
		a.analyse(1, true)
		a.write()
	}
	if total() > 2*(limit/8+2*size) {
		t.Errorf("without Maintain, the commits take %d bytes", total())
	}
	flood := total()
	for range 3 {
		a.Maintain()
	}
	if total() != flood {
		t.Errorf("a short pause has freed the space: %d of %d bytes are left", total(), flood)
	}
	for range 2 * spareCheckpoints {
		a.Maintain()
	}
	if total() > 2*spareBytes {
		t.Errorf("after the flood, the commits take %d bytes", total())
	}
	a.crash(func() { check.Must(t, os.Truncate(a.alerts, 0)) })
	if alerts := a.read(a.alerts); len(alerts) > 0 {
		t.Errorf("%d bytes of deleted alerts are back", len(alerts))
	}
}

func TestRecover_Version1(t *testing.T) {
	a := newAnalyser(t, 4<<20)
	body := order.AppendUint64(order.AppendUint64(nil, 7), 0)
	body = append(order.AppendUint64(body, 6), "alerts"...)
	body = append(order.AppendUint64(order.AppendUint64(body, 0), 4), "a 1\n"...)
	rest := append(order.AppendUint64(nil, uint64(len(body))), body...)
	commit := append(order.AppendUint32([]byte(commitMagicV1), crc32.Checksum(rest, castagnoli)), rest...)
	leftover := bytes.Clone(commit)
	a.restart(func() { check.Must(t, os.WriteFile(a.path("commit.1"), slices.Concat(commit, leftover), 0o640)) })
	if got := string(a.read(a.alerts)); got != "a 1\n" || len(parseCommits(slices.Concat(commit, leftover))) != 1 {
		t.Errorf("got %q", got)
	}
}

// failSync makes the next sync of the alerts fail, although a sync through any other descriptor succeeds.
func (a *analyser) failSync() {
	target := a.commits.current.targets[a.alerts]
	target.close()
	target.open = unsyncable(a.t.(*testing.T))
}

// A failed sync loses the written outputs, which then read as zeros.
func TestMaintain_RewritesOutputsAfterAFailedSync(t *testing.T) {
	a := newAnalyser(t, 4<<20)
	a.add("a 1", "a 2", "a 3")
	a.analyse(1, true)
	a.write()
	a.failSync()
	aside := a.alerts + ".aside"
	check.Must(t, os.Rename(a.alerts, aside), os.Symlink(a.alerts, a.alerts)) // the repair fails too
	a.Maintain()
	if len(a.o.Health.All()) != 1 {
		t.Fatalf("got the conditions %+v", a.o.Health.All())
	}

	check.Must(t, os.Rename(aside, a.alerts))
	a.analyse(1, true)
	a.write()
	a.analyse(1, true)
	check.Must(t, os.WriteFile(a.alerts, make([]byte, len("a 1\na 2\n")), 0o640))
	a.Maintain()
	a.write()
	if got := string(a.read(a.alerts)); got != "a 1\na 2\na 3\n" || len(a.o.Health.All()) > 0 || a.o.Losses.Latest().Until != 0 {
		t.Errorf("got %q, the conditions %+v, and the loss %v", got, a.o.Health.All(), a.o.Losses.Latest())
	}
}

// A file that can no longer be repaired after a failed sync leaves a gap. Without a failure, it doesn't.
func TestCheckpoint_RecordsWhatItCannotRewrite(t *testing.T) {
	for name, accident := range map[string]func(path string) error{
		"compressed": os.Remove,
		"garbled":    func(path string) error { return os.WriteFile(path, []byte("junk"), 0o640) },
	} {
		for _, hasFailed := range []bool{false, true} {
			a := newAnalyser(t, 4<<20)
			began := time.Now().UnixMilli()
			a.add("a 1")
			a.analyse(1, true)
			a.write()
			if hasFailed {
				a.failSync()
			}
			check.Must(t, accident(a.alerts), a.Checkpoint())
			if lost := a.o.Losses.Latest(); (lost.Until != 0) != hasFailed || lost.From > began {
				t.Errorf("%s, failed sync: %t: got the loss %v", name, hasFailed, lost)
			}
		}
	}
}

// After a failed sync, the page cache can have outputs that the disk lacks.
func TestRecover_WritesOutputsThatSeemComplete(t *testing.T) {
	a := newAnalyser(t, 4<<20)
	a.add("a 1")
	a.analyse(1, true)
	a.write()
	old := time.Now().Add(-time.Hour)
	a.crash(func() { check.Must(t, os.Chtimes(a.alerts, old, old)) })
	info, err := os.Stat(a.alerts)
	check.Must(t, err)
	if got := string(a.read(a.alerts)); got != "a 1\n" || !info.ModTime().After(old) {
		t.Errorf("got %q, last written at %v", got, info.ModTime())
	}
}
