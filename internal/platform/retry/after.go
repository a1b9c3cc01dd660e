package retry

import (
	"net/http"
	"strconv"
	"time"
)

// MaxAfter bounds the pause that a server can ask for.
const MaxAfter = 24 * time.Hour

// After returns the pause that the header Retry-After of a response asks for, at most MaxAfter. It
// returns 0 if the header is missing or malformed, or if its date has passed. A date is compared with
// the server's own clock, from the header Date.
func After(header http.Header) time.Duration { return AfterIn(header, time.Second) }

// AfterIn is like [After], for a server that counts in another unit than seconds.
func AfterIn(header http.Header, unit time.Duration) time.Duration {
	value := header.Get("Retry-After")
	until, err := http.ParseTime(value)
	if err != nil {
		return ParsePause(value, unit)
	}
	now, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return min(max(until.Sub(now), 0), MaxAfter)
}

// ParsePause reads a positive number of units, which may have a fraction, and returns at most
// MaxAfter. It returns 0 for any other text.
func ParsePause(text string, unit time.Duration) time.Duration {
	if n, err := strconv.ParseFloat(text, 64); err == nil && n > 0 {
		return time.Duration(min(n*float64(unit), float64(MaxAfter)))
	}
	return 0
}
