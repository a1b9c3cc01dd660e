package alertquery

import (
	"fmt"
	"strconv"
	"time"

	"testudo/internal/platform/lazyregexp"
)

var (
	ago   = lazyregexp.New(`^(\d{1,5})([smhdw])$`)
	units = map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour, "w": 7 * 24 * time.Hour}

	timeLayouts = []string{
		time.RFC3339, "2006-01-02T15:04:05-0700", "2006-01-02T15:04Z07:00",
		"2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04",
	}
)

// Period returns the times from since up to, but not including, until. Each is a time before
// now such as "90m" or "7d", a date, or a date with a time, which is in UTC unless it has an
// offset. A date as until includes that day. Empty texts and "all" give the zero time, which
// means no limit.
func Period(since, until string, now time.Time) (from, to time.Time, err error) {
	if from, err = parseTime(since, now, 0); err == nil {
		to, err = parseTime(until, now, 1)
	}
	if err == nil && !to.IsZero() && !from.Before(to) {
		err = fmt.Errorf("the period from %s to %s ends before it begins", since, until)
	}
	return from, to, err
}

// IsRelative reports whether a time of Period counts back from now, as "24h" does.
func IsRelative(text string) bool { return ago.MatchString(text) }

func parseTime(text string, now time.Time, addDays int) (time.Time, error) {
	if text == "" || text == "all" {
		return time.Time{}, nil
	}
	if text == "now" {
		return now, nil
	}
	if m := ago.FindStringSubmatch(text); m != nil {
		n, _ := strconv.ParseInt(m[1], 10, 64) // the pattern admits only digits
		return time.UnixMilli(max(now.UnixMilli()-n*units[m[2]].Milliseconds(), 0)).UTC(), nil
	}
	if day, err := time.Parse(time.DateOnly, text); err == nil && day.Year() >= 1970 {
		return day.AddDate(0, 0, addDays), nil
	}
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil && t.Unix() >= 0 {
			return t.UTC(), nil
		}
	}
	return time.Time{}, fmt.Errorf("%.60q isn't a time; write 90m, 24h, 7d, 2026-05-14 or 2026-05-14T09:30Z", text)
}
