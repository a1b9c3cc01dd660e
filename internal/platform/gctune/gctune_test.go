package gctune

import (
	"runtime/debug"
	"sync/atomic"
	"testing"
)

func TestTune_LeavesAnOperatorsChoice(t *testing.T) {
	before := debug.SetGCPercent(100)
	defer debug.SetGCPercent(before)
	t.Setenv("GOGC", "200")
	Tune()
	if got := debug.SetGCPercent(before); got != 100 {
		t.Errorf("%d, want what it was", got)
	}
}

func TestPercentFor(t *testing.T) {
	const mb = 1 << 20
	for heap, want := range map[[2]uint64]int{
		{0, 0}: 800, {mb, mb}: 800, {4 * mb, mb}: 400, {16 * mb, 0}: 100, {32 * mb, 0}: 50, {100 * mb, 90 * mb}: garbagePercent,
		{400 * mb, 50 * mb}: 25, {400 * mb, 10 * mb}: leastPercent,
	} {
		if got := percentFor(heap[0], heap[1]); got != want {
			t.Errorf("%d bytes in use, %d with pointers: %d percent, want %d", heap[0], heap[1], got, want)
		}
	}
}

var burst []byte

func TestRelease_CollectsOnceAfterABurst(t *testing.T) {
	var settled atomic.Uint64
	burst = make([]byte, 2*minRelease)
	burst = nil
	before := read("/gc/cycles/forced:gc-cycles")
	release(&settled)
	release(&settled)
	if forced := read("/gc/cycles/forced:gc-cycles") - before; forced != 1 || settled.Load() > minRelease {
		t.Errorf("%d collections have left %d bytes", forced, settled.Load())
	}
}
