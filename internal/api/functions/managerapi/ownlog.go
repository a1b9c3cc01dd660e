package managerapi

import (
	"encoding/json"
	"regexp"
	"time"

	"testudo/internal/installation/home"
)

// ownLine matches "TIME LEVEL: TEXT" (docs/reference/log-format.md#form-of-a-line).
var ownLine = regexp.MustCompile(`^(\d{4}/\d\d/\d\d \d\d:\d\d:\d\d) (DEBUG2?|INFO|WARNING|ERROR):(.*)$`)

// parseOwnLine parses a line of ownLog, in text or JSON. The description of a JSON line
// is the whole object, so that no detail is lost.
func parseOwnLine(text []byte, zone *time.Location) (logLine, bool) {
	if parts := ownLine.FindSubmatch(text); parts != nil {
		return newLogLine(zone, string(parts[1]), home.Daemon, string(parts[2]), string(parts[3]))
	}
	var record struct {
		Time  time.Time
		Level string
	}
	if json.Unmarshal(text, &record) != nil || record.Level == "" {
		return logLine{}, false
	}
	return newLogLine(time.UTC, record.Time.UTC().Format(logTime), home.Daemon, record.Level, " "+string(text))
}
