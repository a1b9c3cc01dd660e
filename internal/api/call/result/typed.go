package result

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Time is a timestamp with microsecond precision that is encoded as
// `__wazuh_datetime__`. The encoding includes the UTC offset unless the location is
// NoZone.
type Time time.Time

// NoZone is the location of a time that was received without a time zone. It behaves
// like UTC.
var NoZone = time.FixedZone("no zone", 0)

// maxTime bounds the length of a timestamp, in bytes.
const maxTime = 64

// String returns the time in ISO 8601 format.
func (t Time) String() string {
	at := time.Time(t)
	layout := "2006-01-02T15:04:05"
	if at.Nanosecond()/1000 != 0 {
		layout += ".000000"
	}
	if at.Location() != NoZone {
		layout += "-07:00"
	}
	return at.Format(layout)
}

// MarshalJSON encodes t as a `__wazuh_datetime__` object. It returns an error for years
// outside 1 to 9999.
func (t Time) MarshalJSON() ([]byte, error) {
	if year := time.Time(t).Year(); year < 1 || year > 9999 {
		return nil, fmt.Errorf("encode time: the year %d is out of range", year)
	}
	return json.Marshal(map[string]string{"__wazuh_datetime__": t.String()})
}

// UnmarshalJSON decodes a `__wazuh_datetime__` object.
func (t *Time) UnmarshalJSON(data []byte) error {
	object, err := ReadObject(data, Limits{Bytes: 4 * maxTime, Depth: 2})
	if err != nil {
		return err
	}
	s, err := decodeString(object.Get("__wazuh_datetime__"))
	if err != nil {
		return err
	}
	at, err := ParseTime(s)
	if err != nil {
		return err
	}
	*t = at
	return nil
}

// ParseTime parses an ISO 8601 date. A 'T' or a space may follow, with hours and
// optionally minutes, seconds, a fraction and a zone.
func ParseTime(s string) (Time, error) {
	if len(s) > maxTime {
		return Time{}, undecodable("a time of %d bytes", len(s))
	}
	normal := s
	if len(s) > 10 && s[10] == ' ' {
		normal = s[:10] + "T" + s[11:]
	}
	for _, layout := range []string{"2006-01-02", "2006-01-02T15", "2006-01-02T15:04", "2006-01-02T15:04:05"} {
		if at, err := time.ParseInLocation(layout, normal, NoZone); err == nil {
			return checkTime(at, s)
		}
		if at, err := time.Parse(layout+"Z07:00", normal); err == nil && strings.Contains(layout, "T") {
			return checkTime(at, s)
		}
	}
	return Time{}, undecodable("%q is not a date or time", s)
}

// checkTime truncates a time to microseconds. It rejects the year 0, which MarshalJSON
// can't encode.
func checkTime(at time.Time, s string) (Time, error) {
	if at.Year() < 1 {
		return Time{}, undecodable("%q is not a date or time", s)
	}
	return Time(at.Truncate(time.Microsecond)), nil
}

// Callable names a Python function. It is encoded as a `__callable__` object.
type Callable struct {
	Name     string `json:"__name__"`
	Module   string `json:"__module__"`
	Qualname string `json:"__qualname__"`
	Type     string `json:"__type__"`
}

// maxCallable bounds the length of each field of a Callable, in bytes.
const maxCallable = 256

// Key returns "module.qualname", by which the function is looked up.
func (c Callable) Key() string { return c.Module + "." + c.Qualname }

// MarshalJSON encodes c as a `__callable__` object.
func (c Callable) MarshalJSON() ([]byte, error) {
	type parts Callable
	return json.Marshal(map[string]parts{"__callable__": parts(c)})
}

// UnmarshalJSON decodes a `__callable__` object. All four fields are required and may
// contain only letters, digits and the characters "_.<>". A method's `__wazuh__` member
// is ignored, since the other fields identify the function.
func (c *Callable) UnmarshalJSON(data []byte) error {
	if err := (Limits{Bytes: 64 << 10, Depth: 16}).check(data); err != nil {
		return err
	}
	return c.Split(data)
}

// Split is like UnmarshalJSON, but skips JSON validation. Use it for a part of JSON
// that has already been validated.
func (c *Callable) Split(data []byte) error {
	object, err := members(data)
	if err != nil {
		return err
	}
	parts, err := members(object.Get("__callable__"))
	if err != nil {
		return err
	}
	var got Callable
	for _, part := range []struct {
		name string
		to   *string
	}{{"__name__", &got.Name}, {"__module__", &got.Module}, {"__qualname__", &got.Qualname}, {"__type__", &got.Type}} {
		if *part.to, err = decodeString(parts.Get(part.name)); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
		if !isName(*part.to) {
			return fmt.Errorf("%s: %w", part.name, undecodable("%.80q is not a valid name", *part.to))
		}
	}
	*c = got
	return nil
}

func isName(s string) bool {
	for i := range len(s) {
		c := s[i]
		if (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && c != '_' && c != '.' && c != '<' && c != '>' {
			return false
		}
	}
	return s != "" && len(s) <= maxCallable
}
