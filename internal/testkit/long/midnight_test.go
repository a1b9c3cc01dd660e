package long

import (
	"testing"
	"time"
	_ "time/tzdata" // for a machine without zone files
)

func TestDaytimeZone_IsSixHoursFromMidnight(t *testing.T) {
	for hour := range 24 {
		now := time.Date(2026, 12, 31, hour, 59, 0, 0, time.UTC)
		zone, err := time.LoadLocation(DaytimeZone(now))
		if err != nil {
			t.Fatal(err)
		}
		if local := now.In(zone); local.Hour() < 6 || local.Hour() >= 18 || local.Day() != now.Day() {
			t.Errorf("%v becomes %v", now, local)
		}
	}
}
