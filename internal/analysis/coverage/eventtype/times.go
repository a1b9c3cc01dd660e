package eventtype

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
)

// Periods in seconds.
const (
	// Week is how long an event counts.
	Week = 7 * 24 * 3600
	// Slack is how far a time may lie ahead. A later one stems from a clock that has been set back since.
	Slack = 60
)

// Times holds the arrival of the last event of each type in Unix seconds, or 0.
type Times [Count]uint32

// Set returns the types that have a time.
func (t *Times) Set() (s Set) {
	for i, at := range t {
		if at != 0 {
			s |= 1 << i
		}
	}
	return s
}

// Last returns the latest time of some types, or 0.
func (t *Times) Last(of Set) (last int64) {
	for i := range of.All() {
		last = max(last, int64(t[i]))
	}
	return last
}

// Keep forgets the times outside a period.
func (t *Times) Keep(from, until int64) {
	for i, at := range t {
		if int64(at) < from || int64(at) > until {
			t[i] = 0
		}
	}
}

// Expire forgets the times that aren't in the week before now.
func (t *Times) Expire(now int64) { t.Keep(now-Week, now+Slack) }

// Shift moves all times by some seconds.
func (t *Times) Shift(seconds int64) {
	for i, at := range t {
		if at != 0 {
			t[i] = uint32(int64(at) + seconds)
		}
	}
}

// Merge takes the later time of each type.
func (t *Times) Merge(other *Times) {
	for i, at := range other {
		t[i] = max(t[i], at)
	}
}

// entryBytes is the size of a type's number with its time.
const entryBytes = 5

// MarshalText returns, in base64, each type's number followed by its time in four bytes.
func (t Times) MarshalText() ([]byte, error) {
	packed := make([]byte, 0, len(t)*entryBytes)
	for i, at := range t {
		if at != 0 {
			packed = binary.BigEndian.AppendUint32(append(packed, byte(i)), at)
		}
	}
	return base64.StdEncoding.AppendEncode(nil, packed), nil
}

// UnmarshalText reverses MarshalText. It skips the types of later releases.
func (t *Times) UnmarshalText(text []byte) error {
	packed, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil || len(packed)%entryBytes != 0 {
		return errors.New("the times of the types of events are malformed")
	}
	*t = Times{}
	for ; len(packed) > 0; packed = packed[entryBytes:] {
		if i := Type(packed[0]); i < Count && i.String() != "" {
			t[i] = binary.BigEndian.Uint32(packed[1:])
		}
	}
	return nil
}
