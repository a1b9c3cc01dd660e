package status

import (
	"testing"
	"testing/synctest"
	"time"
)

// Overlapping waits are counted once.
func TestStopwatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w Stopwatch
		w.Start()
		time.Sleep(time.Second)
		w.Start()
		time.Sleep(time.Second)
		w.Stop()
		time.Sleep(time.Second)
		if got := w.Total(); got != 3*time.Second {
			t.Errorf("%v while one waits", got)
		}
		w.Stop()
		time.Sleep(time.Second)
		if got := w.Total(); got != 3*time.Second {
			t.Errorf("%v after the wait", got)
		}
	})
}
