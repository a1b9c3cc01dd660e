package gctune

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

const (
	// The allowed garbage is twice the memory that the collector has to scan, clamped to these
	// percentages of the live heap. A collection costs in proportion to the memory with
	// pointers, and a large fleet's data has few. With Go's default of 100, a node would use
	// almost twice the memory that it needs.
	//
	// Without a cgroup's limit we set only a percentage, because the collector would thrash if
	// the agent data outgrew a fixed limit.
	leastPercent, garbagePercent = 15, 50

	// quietTime without a collection ends a burst of work, such as a start or a restore.
	quietTime = 3 * time.Second
	// minRelease is the least amount of memory that is worth an extra collection.
	minRelease = 32 << 20

	// minGarbage is the minimum number of bytes allocated between two garbage
	// collections, however small the heap is. Without it a small node would collect
	// every few hundred API requests, and collection would account for a fifth of their
	// cost.
	minGarbage = 16 << 20
)

// Tune makes the process adapt its GC percentage to the size of its live heap, and
// return the memory of a burst of work to the system. It does nothing if GOGC is set.
func Tune() {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(percentFor(minGarbage, minGarbage)) // start as if minGarbage bytes were live, to skip collections of the small initial heap
	adjustAfterCollections()
}

// ReleaseStart returns the memory that only the start of the process has needed: its garbage, and the
// pages of the program that it has touched. Call it once, when the start is over.
func ReleaseStart() error {
	debug.FreeOSMemory()
	return unmapProgram()
}

// adjustAfterCollections updates the GC percentage after each collection. It uses a
// finaliser that re-arms itself on a new object each time it runs.
func adjustAfterCollections() {
	type collected struct{ percent *int } // the pointer keeps it out of Go's tiny allocator, which may skip finalisers
	var settled atomic.Uint64
	quiet := time.AfterFunc(quietTime, func() { release(&settled) })
	var found func(*collected)
	found = func(c *collected) {
		quiet.Reset(quietTime)
		if percent := percentFor(read("/gc/heap/live:bytes"), read("/gc/scan/heap:bytes")); percent != *c.percent {
			*c.percent = percent
			debug.SetGCPercent(percent)
		}
		runtime.SetFinalizer(&collected{c.percent}, found)
	}
	runtime.SetFinalizer(&collected{new(int)}, found)
}

// release returns unused memory to the system, if the heap has outgrown its normal cycle since
// the last call that did so. settled is the heap's size after that call. The runtime alone
// would keep a burst's memory until its next collection, two minutes later on an idle node.
func release(settled *atomic.Uint64) {
	held := func() uint64 {
		return read("/memory/classes/heap/objects:bytes") + read("/memory/classes/heap/unused:bytes") + read("/memory/classes/heap/free:bytes")
	}
	if held() > settled.Load()*(100+read("/gc/gogc:percent"))/100+minRelease {
		debug.FreeOSMemory()
		settled.Store(held())
	}
}

func read(metric string) uint64 {
	sample := []metrics.Sample{{Name: metric}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// percentFor returns the GC percentage for a live heap of this many bytes, of which the
// collector has to scan scanned. It is rounded to steps of 5, so that it rarely changes.
func percentFor(live, scanned uint64) int {
	const step, maxPercent = 5, 800
	garbage := max(minGarbage, min(2*scanned, live*garbagePercent/100))
	percent := int(garbage * 100 / max(live, 1<<20) / step * step)
	return min(max(percent, leastPercent), maxPercent)
}
