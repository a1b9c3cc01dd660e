package status

import (
	"testing"
	"time"
)

func TestLosses(t *testing.T) {
	b := NewBoard()
	l := Losses{Health: b, Condition: warning("lost")}
	now := time.Unix(0, 0)
	for _, step := range []struct {
		after time.Duration
		count uint64
		up    bool
	}{
		{time.Minute, 0, false},
		{time.Minute, 3, true},
		{9 * time.Minute, 3, true},
		{time.Minute, 3, false},
		{time.Hour, 4, true},
		{9 * time.Minute, 5, true},
		{9 * time.Minute, 5, true},
	} {
		now = now.Add(step.after)
		l.Update(now, step.count, func() (string, string) { return "Some are lost.", "Look." })
		if up := len(b.All()) == 1; up != step.up {
			t.Errorf("with %d lost at %v: the condition is up: %v, want %v", step.count, now.Sub(time.Unix(0, 0)), up, step.up)
		}
	}
}
