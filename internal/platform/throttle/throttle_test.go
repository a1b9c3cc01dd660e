package throttle

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacer_TakesWhatTheAnalysisCanSpare(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const short, long = 35 * time.Millisecond, time.Second
	for _, c := range []struct {
		priority Priority
		load     float64
		delay    time.Duration
		want     float64
	}{
		{Background, 0, 0, 1},
		{Background, 0.08, 0, 0.6},
		{Background, 0.3, 0, 0.02},
		{Upkeep, 0.3, 0, 0.4},
		{Interactive, 0.3, short, 1},
		{Interactive, 0.9, short, 1},
		{Interactive, 0.3, long, 0.4},
		{Interactive, 0.9, long, 0.25},
		{Interactive, 0, long, 1}, // the events wait for a limit or a disk, not for the processors
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			p := Pacer{
				Priority: c.priority,
				Analysis: func() time.Duration { return time.Duration(c.load * float64(time.Since(start))) },
				Delay:    func() time.Duration { return c.delay },
			}
			const turns = 2000
			for since, i := start, 0; i < turns; i++ {
				time.Sleep(turn)
				p.Rest(t.Context(), &since)
			}

			share := float64(turns*turn) / float64(time.Since(start))
			if share < 0.99*c.want || share > 1.05*c.want || p.IsBusy() != (c.want < 0.5) {
				t.Errorf("%+v: the work gets %v, and IsBusy is %v", c, share, p.IsBusy())
			}
		})
	}
}
