package logtime

import (
	"strconv"
	"strings"
	"time"

	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// Stamp is a time as a log writes it (docs/reference/origins.md#time-stamps).
type Stamp struct {
	year, month, day int // year is 0 if the log leaves it out
	second, nano     int // since midnight
	offset           int // seconds east of UTC
	hasOffset        bool
}

// The range of years. Earlier stamps come from clocks that were never set, and later ones
// overflow a count of nanoseconds.
const (
	minYear = 1971
	MaxYear = 2199
)

// maxStampStart is the offset in a line up to which a time stamp is looked for.
const maxStampStart = 200

// Find returns the time stamp of a log line, a JSON object or a Windows event.
func Find(text string) (Stamp, bool) {
	if strings.HasPrefix(text, "{") {
		if s, ok := jsonStamp(text); ok || !strings.Contains(text, "<Event") {
			return s, ok
		}
	}
	if strings.HasPrefix(text, "<E") || strings.HasPrefix(text, "{") {
		_, rest, _ := strings.Cut(text, " SystemTime=")
		return Parse(strings.TrimLeft(rest, `\"'`))
	}
	if s, ok := ParseEpoch(text); ok {
		return s, true
	}
	for i := range min(len(text), maxStampStart) {
		if !isWordByte(text[i]) || i > 0 && isWordByte(text[i-1]) {
			continue
		}
		if rest, isAudit := strings.CutPrefix(text[i:], "audit("); isAudit {
			return ParseEpoch(rest)
		}
		if s, ok := Parse(text[i:]); ok {
			return s, true
		}
	}
	return Stamp{}, false
}

// timeMembers has the names of JSON members that hold the time of an event, in lower case.
var timeMembers = map[string]bool{
	"@timestamp": true, "timestamp": true, "time": true, "ts": true, "t": true, "datetime": true, "date": true, "_time": true, "$date": true,
	"eventtime": true, "event_time": true, "systemtime": true, "utctime": true, "unixtime": true, "timegenerated": true,
	"creationtime": true, "createddatetime": true, "created_at": true, "published": true, "requestreceivedtimestamp": true,
	"time_local": true, "time_iso8601": true,
}

// utcMembers has the timeMembers that Microsoft's products write in UTC without saying so.
var utcMembers = map[string]bool{"creationtime": true, "utctime": true}

// jsonStamp returns the first of timeMembers that holds a time. Outer members come first.
func jsonStamp(object string) (Stamp, bool) {
	const maxLevels, maxDepth = 3, 1000
	objects := append(make([]string, 0, 8), object)
	for range maxLevels {
		outer := len(objects)
		for _, object := range objects {
			s := jsontext.NewScanner(object, jsontext.Lenient)
			for s.Enter('{'); s.More('}'); {
				name, value := s.Key(), s.Value(maxDepth)
				switch {
				case name == "vulnerability": // its dates are those of a CVE
				case strings.HasPrefix(value, "{"):
					objects = append(objects, value)
				case timeMembers[fold.ToLower(name)]:
					if found, ok := valueStamp(value); ok {
						found.hasOffset = found.hasOffset || utcMembers[fold.ToLower(name)]
						return found, true
					}
				}
			}
		}
		objects = objects[outer:]
	}
	return Stamp{}, false
}

// valueStamp parses a JSON string or number.
func valueStamp(value string) (Stamp, bool) {
	value = strings.ReplaceAll(strings.TrimPrefix(value, `"`), `\/`, "/")
	if s, ok := ParseEpoch(value); ok {
		return s, true
	}
	return Parse(value)
}

// ParseEpoch parses the seconds, milliseconds, microseconds or nanoseconds since 1970 at the start
// of text. It accepts the years 2001 to 2096, so that few other numbers are taken for times.
func ParseEpoch(text string) (Stamp, bool) {
	const digits = len("1772525702")
	n := countDigits(text)
	if n < digits || n > digits+9 || (n-digits)%3 != 0 || text[0] < '1' || text[0] > '3' || n < len(text) && isWordByte(text[n]) {
		return Stamp{}, false
	}
	seconds, _ := strconv.ParseInt(text[:digits], 10, 64) // can't fail
	t, c := time.Unix(seconds, 0).UTC(), cursor(strings.TrimPrefix(text[digits:], "."))
	year, month, day := t.Date()
	s := Stamp{year: year, month: int(month), day: day, hasOffset: true}
	s.second = int(seconds % secondsPerDay)
	s.nano = c.fraction()
	return s, true
}

// Parse parses a date and a time of day at the start of text.
func Parse(text string) (s Stamp, ok bool) {
	c := cursor(text)
	if !c.date(&s) || !c.timeOfDay(&s) {
		return s, false
	}
	c.zone(&s)
	if s.year == 0 {
		c.lateYear(&s)
	}
	if s.year == 0 {
		return s, s.existsIn(2000)
	}
	return s, s.year >= minYear && s.year <= MaxYear && s.existsIn(s.year)
}

// LacksYear reports whether the log has left the year out.
func (s Stamp) LacksYear() bool { return s.year == 0 }

// LacksZone reports whether the log has left the time zone out.
func (s Stamp) LacksZone() bool { return !s.hasOffset }

// Near returns the time of a stamp that has just arrived. zone applies if the stamp lacks one.
func (s Stamp) Near(arrival time.Time, zone *time.Location) time.Time {
	c := Clock{zone: zone, written: arrival.Unix()}
	if s.LacksYear() {
		s.year = c.inferYear(s)
	}
	c.last = c.written // in the hour that repeats, a line is from the current pass
	at, _ := c.Time(s) // can't fail: the year has the day
	return at
}

// existsIn reports whether a year has the stamp's month and day.
func (s Stamp) existsIn(year int) bool {
	return s.month >= 1 && s.month <= 12 && s.day >= 1 &&
		(s.day <= 28 || time.Date(year, time.Month(s.month), s.day, 0, 0, 0, 0, time.UTC).Day() == s.day)
}

// cursor is the unread rest of a text. After a method has returned false, its position is undefined
// unless the method says otherwise.
type cursor string

// date reads a date and the separator before the time.
func (c *cursor) date(s *Stamp) bool {
	switch n := countDigits(string(*c)); {
	case n == 0: // Mar  3, Mar 3 2026, Mar 03, 2026
		if !c.monthName(&s.month) || !c.blanks() || !c.number(&s.day, 1, 2) {
			return false
		}
		c.skip(",")
		return c.blanks() && (countDigits(string(*c)) != 4 || c.number(&s.year, 4, 4) && c.blanks())
	case n == 4: // 2026-03-03, 2026/03/03, 2026 Mar 03
		return c.number(&s.year, 4, 4) && c.skip("-", "/", ".", " ") && (c.number(&s.month, 2, 2) || c.monthName(&s.month)) &&
			c.skip("-", "/", ".", "  ", " ") && c.number(&s.day, 1, 2) && (c.skip("T", "t", " time=", ",time=", "_") || c.blanks())
	case !c.number(&s.day, 1, 2) || !c.skip("/", "-", " "):
		return false
	case c.monthName(&s.month): // 03/Mar/2026:, 03-Mar-2026, 03 Mar 2026
		return c.skip("/", "-", " ") && c.number(&s.year, 4, 4) && c.skip(":", " ")
	}
	// Snort's 03/28- and 03/28/2026-. Other dates of digits alone don't tell the month from the day.
	s.month = s.day
	return c.number(&s.day, 2, 2) && (!c.skip("/") || c.number(&s.year, 4, 4)) && c.skip("-")
}

func (c *cursor) timeOfDay(s *Stamp) bool {
	var hour, minute, second int
	if !c.number(&hour, 1, 2) || !c.skip(":") || !c.number(&minute, 2, 2) || !c.skip(":") || !c.number(&second, 2, 2) {
		return false
	}
	if c.skip(".", ",") {
		s.nano = c.fraction()
	}
	if hour <= 12 && c.skip(" AM ") {
		hour %= 12
	} else if hour <= 12 && c.skip(" PM ") {
		hour = hour%12 + 12
	}
	s.second = hour*3600 + minute*60 + second
	return hour < 24 && minute < 60 && second <= 60
}

// zone reads "Z", "UTC" or an offset, if the text continues with one.
func (c *cursor) zone(s *Stamp) {
	rest := *c
	rest.skip(" ")
	isUTC := rest.skip("UTC", "GMT") || rest == *c && rest.skip("Z", "z")
	offset, hasOffset := rest.offset()
	if (isUTC || hasOffset) && rest.endsWord() {
		*c, s.offset, s.hasOffset = rest, offset, true
	}
}

// offset reads "+01", "+0100" or "+01:00". It doesn't move if it returns false.
func (c *cursor) offset() (seconds int, ok bool) {
	rest, sign := *c, 1
	if rest.skip("-") {
		sign = -1
	} else if !rest.skip("+") {
		return 0, false
	}
	var hours, minutes int
	if rest.number(&hours, 4, 4) {
		hours, minutes = hours/100, hours%100
	} else if !rest.number(&hours, 1, 2) || rest.skip(":") && !rest.number(&minutes, 2, 2) {
		return 0, false
	}
	if hours > 14 || minutes > 59 {
		return 0, false
	}
	*c = rest
	return sign * (hours*3600 + minutes*60), true
}

// lateYear reads the year of "08:15:02 2026" or "08:15:02 CET 2026", if there is one.
func (c *cursor) lateYear(s *Stamp) {
	rest, year := *c, 0
	if !rest.skip(" ") {
		return
	}
	if zone, after, _ := strings.Cut(string(rest), " "); len(zone) <= len("CEST") && strings.HasSuffix(zone, "T") {
		rest = cursor(after)
	}
	if rest.number(&year, 4, 4) && year/100 == 20 && rest.endsWord() {
		s.year = year
	}
}

// endsWord reports whether the preceding text is a whole word, not the start of a host name.
func (c *cursor) endsWord() bool {
	return *c == "" || !isWordByte((*c)[0]) && !strings.ContainsAny(string((*c)[:1]), "-./_")
}

// skip advances over the first of the texts that comes next. It doesn't move if it returns false.
func (c *cursor) skip(texts ...string) bool {
	for _, text := range texts {
		if rest, ok := strings.CutPrefix(string(*c), text); ok {
			*c = cursor(rest)
			return true
		}
	}
	return false
}

func (c *cursor) blanks() (found bool) {
	for c.skip(" ", "\t") {
		found = true
	}
	return found
}

// number reads a number of least to most digits. It doesn't move if it returns false.
func (c *cursor) number(to *int, least, most int) bool {
	n := countDigits(string(*c))
	if n < least || n > most {
		return false
	}
	*to, _ = strconv.Atoi(string((*c)[:n])) // can't fail
	*c = (*c)[n:]
	return true
}

// fraction reads the decimals of a second, and returns them as nanoseconds.
func (c *cursor) fraction() (nano int) {
	n := countDigits(string(*c))
	for i := range 9 {
		nano *= 10
		if i < n {
			nano += int((*c)[i] - '0')
		}
	}
	*c = (*c)[n:]
	return nano
}

// monthName reads an English name or its first three letters. It doesn't move if it returns false.
func (c *cursor) monthName(to *int) bool {
	const names = "janfebmaraprmayjunjulaugsepoctnovdec"
	for i := 0; i < len(names); i += 3 {
		if fold.HasPrefix(string(*c), names[i:i+3]) {
			*to, *c = i/3+1, (*c)[3:]
			c.skip(time.Month(*to).String()[3:])
			return true
		}
	}
	return false
}

func countDigits(text string) (n int) {
	for n < len(text) && text[n]-'0' <= 9 {
		n++
	}
	return n
}

func isWordByte(c byte) bool { return c-'0' <= 9 || c|0x20-'a' <= 'z'-'a' }
