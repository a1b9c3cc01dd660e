package feedsync

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/throttle"
)

func TestImport_PausesOnlyBesideABusyNode(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		for want, analysis := range map[time.Duration]func() time.Duration{
			0:           func() time.Duration { return 0 },
			importPause: func() time.Duration { return time.Since(start) },
		} {
			worker := Worker{supplier: &Supplier{UserPacer: &throttle.Pacer{Analysis: analysis}}}
			began := time.Now()
			since := began
			for range 2 { // the node begins to measure at the first question
				time.Sleep(importTurn)
				Sender(worker.Handle).pauseIfBusy(t.Context(), &since)
			}
			if got := time.Since(began) - 2*importTurn; got != want {
				t.Errorf("the import pauses for %v, want %v", got, want)
			}
		}
	})
}
