package service

import (
	"fmt"
	"testing"
)

func TestFlush_AlertsAreInTheFile(t *testing.T) {
	home := newHome(t)
	s, _ := start(t, newConfig(home))
	const each = 500
	for round := 1; round <= 5; round++ {
		for i := range each {
			if err := s.Submit(t.Context(), fmt.Appendf(nil, "1:/x%d:Dec 18 21:00:00 h app: user=u%d", i, i)); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := len(readLines(t, home, "logs/alerts/alerts.json")); got != round*each {
			t.Fatalf("%d alerts, want %d", got, round*each)
		}
	}
}
