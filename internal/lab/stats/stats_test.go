package stats

import (
	"testing"
	"time"
)

func TestQuantiles(t *testing.T) {
	at := Quantiles([]int{40, 10, 30, 20})
	for q, want := range map[float64]int{0: 10, 0.5: 30, 0.99: 40, 1: 40} {
		if got := at(q); got != want {
			t.Errorf("quantile %v = %d, want %d", q, got, want)
		}
	}
	if got := Quantiles[int](nil)(0.5); got != 0 {
		t.Errorf("median of no samples = %d", got)
	}
}

func TestMilliseconds(t *testing.T) {
	if got := Milliseconds(1236 * time.Microsecond); got != 1.24 {
		t.Errorf("got %v, want 1.24", got)
	}
}
