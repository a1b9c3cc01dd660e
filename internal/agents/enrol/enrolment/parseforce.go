package enrolment

import (
	"encoding/json"
	"math"
	"strconv"
	"time"
)

// readForce parses the replacement rules in a message
// (docs/internals/enrolment-messages.md#the-enrolment-socket). All members are required.
// A flag is set if its value is true or a non-zero number.
func readForce(raw json.RawMessage) (f Force, ok bool) {
	o, _ := readObject(raw)
	if f.Enabled, ok = o.flag("enabled"); !ok {
		return Force{}, false
	}
	if f.KeyMismatch, ok = o.flag("key_mismatch"); !ok {
		return Force{}, false
	}
	value, _ := o.get("disconnected_time")
	disconnected, _ := readObject(value)
	if f.DisconnectedEnabled, ok = disconnected.flag("enabled"); !ok {
		return Force{}, false
	}
	if f.Disconnected, ok = disconnected.duration("value"); !ok {
		return Force{}, false
	}
	f.AfterRegistration, ok = o.duration("after_registration_time")
	return f, ok
}

func (o object) flag(name string) (yes, ok bool) {
	raw, ok := o.get(name)
	n, _ := wholeNumber(raw)
	return isTrue(raw) || n != 0, ok
}

func (o object) duration(name string) (time.Duration, bool) {
	raw, _ := o.get(name)
	return ParseTime(raw)
}

// ParseTime parses a JSON duration in the replacement rules: either a number of seconds
// or a string that ParseInterval accepts. Both are clamped to maxSeconds.
func ParseTime(raw json.RawMessage) (d time.Duration, ok bool) {
	if n, ok := wholeNumber(raw); ok {
		return clampedSeconds(n), true
	}
	interval, ok := text(raw)
	if !ok {
		return 0, false
	}
	d, err := ParseInterval(interval)
	return clampedSeconds(seconds(d)), err == nil
}

// wholeNumber parses a JSON number, drops its fraction and clamps it to 32 bits.
func wholeNumber(raw json.RawMessage) (n int64, ok bool) {
	number, err := strconv.ParseFloat(string(raw), 64)
	if len(raw) == 0 || err != nil && !math.IsInf(number, 0) || raw[0] != '-' && !isDigit(raw[0], 10) {
		return 0, false
	}
	return int64(max(min(number, float64(maxSeconds)), -float64(maxSeconds)-1)), true
}
