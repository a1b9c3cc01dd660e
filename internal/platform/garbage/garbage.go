// Package garbage adapts the pace of the garbage collector to the size of the live heap.
package garbage

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// garbagePercent is the lowest GOGC value that a node uses.
	//
	// Most of the live heap is agent data, while most garbage comes from large,
	// short-lived synchronisation messages. With Go's default of 100, a node would use
	// almost twice the memory that it needs. At 50 it collects twice as often, which is
	// cheap because the agent data has few pointers.
	//
	// We set a percentage rather than a memory limit, because the collector would
	// thrash if the agent data outgrew a fixed limit, as it might with a million
	// agents.
	garbagePercent = 50

	// minGarbage is the minimum number of bytes allocated between two garbage
	// collections, however small the heap is. Without it a small node would collect
	// every few hundred API requests, and collection would account for a fifth of their
	// cost.
	minGarbage = 16 << 20
)

// Tune makes the process adapt its GC percentage to the size of its live heap.
// It does nothing if GOGC is set.
func Tune() {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(percentFor(minGarbage)) // start as if minGarbage bytes were live, to skip collections of the small initial heap
	adjustAfterCollections()
}

// adjustAfterCollections updates the GC percentage after each collection. It uses a
// finaliser that re-arms itself on a new object each time it runs.
func adjustAfterCollections() {
	type collected struct{ percent *int } // the pointer keeps it out of Go's tiny allocator, which may skip finalisers
	var found func(*collected)
	found = func(c *collected) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		if percent := percentFor(live[0].Value.Uint64()); percent != *c.percent {
			*c.percent = percent
			debug.SetGCPercent(percent)
		}
		runtime.SetFinalizer(&collected{c.percent}, found)
	}
	runtime.SetFinalizer(&collected{new(int)}, found)
}

// percentFor returns the GC percentage for a live heap of this many bytes. It is
// rounded to steps of 25, so that it rarely changes.
func percentFor(live uint64) int {
	const step, maxPercent = 25, 800
	percent := int(minGarbage * 100 / max(live, 1<<20) / step * step)
	return min(max(percent, garbagePercent), maxPercent)
}
