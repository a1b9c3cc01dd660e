package long

import (
	"os"
	"time"
)

// AvoidMidnight is for packages whose tests count days, or read or move a log that a node rotates.
// Within two hours of midnight, it moves this process and its children to DaytimeZone. It does
// nothing if the machine has no zone files. Call it in TestMain.
func AvoidMidnight() {
	now := time.Now()
	if now.Hour() >= 2 && now.Hour() < 22 {
		return
	}
	name := DaytimeZone(now)
	if zone, err := time.LoadLocation(name); err == nil {
		time.Local = zone
		_ = os.Setenv("TZ", name) // can't fail: the name and the value are valid
	}
}

// DaytimeZone returns a value for TZ with which now is between 6:00 and 18:00 of its day in UTC.
func DaytimeZone(now time.Time) string {
	if now.UTC().Hour() < 12 {
		return "Etc/GMT-6" // these names count the hours westwards
	}
	return "Etc/GMT+6"
}
