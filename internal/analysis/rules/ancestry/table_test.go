package ancestry

import (
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

const dpkg = "/usr/bin/dpkg"

func start(ppid, pid uint32, program string) *Record {
	return &Record{PID: pid, PPID: ppid, Time: time.Unix(1_800_000_000, 0), Programs: Programs{program}, IsStart: true, IsRoot: true}
}

func heapBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestTable_StaysWithinItsLimit(t *testing.T) {
	const limit = 4 << 20
	for name, flood := range map[string]func(i int, e *event.Event, r *Record){
		"processes":  func(i int, e *event.Event, _ *Record) { e.AgentID = strconv.Itoa(i % 100) },
		"agents":     func(i int, e *event.Event, _ *Record) { e.AgentID = strconv.Itoa(i) },
		"hosts":      func(i int, _ *event.Event, r *Record) { r.Node = strconv.Itoa(i) },
		"long paths": func(i int, _ *event.Event, r *Record) { r.Programs[1] = strings.Repeat("x", i%2000) },
	} {
		before := heapBytes()
		table := New(limit)
		for i := range 100_000 {
			e, r := &event.Event{AgentID: "001"}, start(uint32(i+1), uint32(i+2), "/opt/"+strconv.Itoa(i))
			flood(i, e, r)
			if got := table.Add(e, r); len(got) > maxAncestryBytes || !got.Has(r.Programs[0]) {
				t.Fatalf("%s: got the ancestry %q", name, got)
			}
		}
		if used := heapBytes() - before; used > limit*5/4 || table.bytes > limit {
			t.Errorf("%s: the table uses %d bytes, and counts %d", name, used, table.bytes)
		}
	}
}

func TestTable_AFloodEvictsNoOtherAgent(t *testing.T) {
	table := New(1 << 20)
	quiet, loud := &event.Event{AgentID: "001"}, &event.Event{AgentID: "002"}
	table.Add(quiet, start(5, 10, dpkg))
	for pid := range uint32(100_000) {
		table.Add(loud, start(5, 10+pid, "/usr/bin/true"))
	}
	if got := table.Add(quiet, start(10, 11, "/usr/bin/true")); !got.Has(dpkg) {
		t.Errorf("got the ancestry %q", got)
	}
}

func TestTable_ALateRecordIsNoReboot(t *testing.T) {
	table, e := New(1<<20), &event.Event{AgentID: "001"}
	first, late := start(5, 10, dpkg), start(10, 11, "/usr/bin/true")
	first.Serial = 900
	late.Serial = 700
	late.Time = first.Time.Add(-time.Second)
	table.Add(e, first)
	if got := table.Add(e, late); !got.Has(dpkg) {
		t.Errorf("got the ancestry %q", got)
	}
}

// BenchmarkTable_Add adds processes with five ancestors, for so many agents that the table keeps evicting.
func BenchmarkTable_Add(b *testing.B) {
	table := New(8 << 20)
	agents := make([]event.Event, 100)
	for i := range agents {
		agents[i] = event.Event{AgentID: strconv.Itoa(i), Location: "(web) any->/var/log/audit/audit.log"}
		for pid := range uint32(5) {
			table.Add(&agents[i], start(pid+1, pid+2, "/usr/bin/program"+strconv.Itoa(int(pid))))
		}
	}
	r := start(6, 6, "/usr/bin/true")
	for i := 0; b.Loop(); i++ {
		r.PID++
		table.Add(&agents[i%len(agents)], r)
	}
}
