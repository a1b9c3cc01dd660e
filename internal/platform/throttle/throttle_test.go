package throttle

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacer_TakesWhatTheAnalysisCanSpare(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		for load, want := range map[float64]float64{0: 1, 0.1: 0.5, 0.3: leastShare} {
			start := time.Now()
			p := Pacer{Analysis: func() time.Duration { return time.Duration(load * float64(time.Since(start))) }}
			const turns = 2000
			for since, i := start, 0; i < turns; i++ {
				time.Sleep(turn)
				p.Rest(t.Context(), &since)
			}
			if share := float64(turns*turn) / float64(time.Since(start)); share < 0.99*want || share > 1.05*want {
				t.Errorf("beside a load of %v, the work gets %v, want %v", load, share, want)
			}
			if isBorderline := want == 0.5; !isBorderline && p.IsBusy() != (want < 0.5) {
				t.Errorf("beside a load of %v, IsBusy is %v", load, p.IsBusy())
			}
		}
	})
}
