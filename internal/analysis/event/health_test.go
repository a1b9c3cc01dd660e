package event

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// FuzzHealth checks that no text makes a message too long, or changes another field.
func FuzzHealth(f *testing.F) {
	f.Add("a\x00b\n** Alert 1\xff", int64(1<<50))
	f.Add(`","severity":"note`, int64(0))
	f.Add(strings.Repeat("<", 1<<16), int64(1))
	f.Fuzz(func(t *testing.T, text string, since int64) {
		message := Health{HealthBegan, "critical", text, text, text, text, text, time.Unix(since, 0), text, text, text}.Message()
		var e Event
		if err := e.Parse(string(message), time.Time{}, "vm"); err != nil || len(message) > 60000 || !e.DecodeHealth() {
			t.Fatalf("%v: %.200s", err, message)
		}
		keepsSeverity := slices.Contains(e.Dynamic, DynamicField{"cluster_health.severity", "critical"})
		if !keepsSeverity || strings.ContainsAny(e.Full, "\r\n\x00\x1b") {
			t.Errorf("log %.200q, fields %.200q", e.Full, e.Dynamic)
		}
	})
}
