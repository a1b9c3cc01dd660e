package retry

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

const serverDate = "Wed, 01 Jan 2020 00:00:00 GMT"

var pauseOfValue = map[string]time.Duration{
	"30":                            30 * time.Second,
	"0.5":                           time.Second / 2,
	"1e99":                          MaxAfter,
	"Inf":                           MaxAfter,
	"":                              0,
	"-1":                            0,
	"NaN":                           0,
	"soon":                          0,
	"Wed, 01 Jan 2020 00:02:00 GMT": 2 * time.Minute,
	"Tue, 31 Dec 2019 00:00:00 GMT": 0,
	"Fri, 31 Dec 9999 00:00:00 GMT": MaxAfter,
}

func TestAfter(t *testing.T) {
	for value, want := range pauseOfValue {
		if got := After(http.Header{"Retry-After": {value}, "Date": {serverDate}}); got != want {
			t.Errorf("%q: got %v, want %v", value, got, want)
		}
	}
}

func TestAfter_WithoutTheServersClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		until := time.Now().Add(time.Minute).UTC().Format(http.TimeFormat)
		if got := After(http.Header{"Retry-After": {until}}); got != time.Minute {
			t.Errorf("got %v", got)
		}
	})
}

// FuzzAfter checks that no header asks for a negative pause, or for more than MaxAfter.
func FuzzAfter(f *testing.F) {
	for value := range pauseOfValue {
		f.Add(value, serverDate)
	}
	f.Fuzz(func(t *testing.T, value, date string) {
		header := http.Header{"Retry-After": {value}, "Date": {date}}
		for _, unit := range []time.Duration{time.Millisecond, time.Second} {
			if pause := AfterIn(header, unit); pause < 0 || pause > MaxAfter {
				t.Errorf("the pause is %v", pause)
			}
		}
	})
}
