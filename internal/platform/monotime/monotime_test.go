package monotime

import (
	"strings"
	"testing"
	"time"
)

func TestTime_KeepsTheMonotonicReading(t *testing.T) {
	var stored Time
	if got := stored.Load(); !got.IsZero() {
		t.Errorf("the zero value holds %v", got)
	}
	now := time.Now()
	stored.Store(now)
	if got := stored.Load(); !got.Equal(now) || !strings.Contains(got.String(), " m=") {
		t.Errorf("got %v, want %v", got, now)
	}
	if got := Step(now, now.Add(time.Hour)); got != 0 {
		t.Errorf("an hour that passed is a step of %v", got)
	}
}
