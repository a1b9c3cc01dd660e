package rule

import (
	"strings"
	"time"
)

// Hours is a range of times of day, both ends included.
type Hours struct {
	From, To int  // hour * 100 + minute
	Outside  bool // inverted: all times outside the range
}

// Has reports whether the time of day of t is in the range.
func (h Hours) Has(t time.Time) bool {
	at := t.Hour()*100 + t.Minute()
	return (h.From <= at && at <= h.To) != h.Outside
}

// ParseHours parses "21:00-22:00", "9pm - 10 pm" or "!9-17". A range that crosses
// midnight, such as 22-6, is stored as "outside 6-22". As in Wazuh, a ! before such a
// range has no effect.
func ParseHours(text string) (Hours, bool) {
	text = strings.TrimLeft(text, " ")
	text, outside := strings.CutPrefix(text, "!")
	from, text, ok := cutTime(strings.TrimLeft(text, " "))
	if !ok {
		return Hours{}, false
	}
	text, ok = strings.CutPrefix(strings.TrimLeft(text, " "), "-")
	if !ok {
		return Hours{}, false
	}
	to, text, ok := cutTime(strings.TrimLeft(text, " "))
	if !ok || strings.Trim(text, " ") != "" {
		return Hours{}, false
	}
	if from > to {
		return Hours{From: to, To: from, Outside: true}, true
	}
	return Hours{From: from, To: to, Outside: outside}, true
}

// cutTime reads a time of day from the start of text, as hour * 100 + minute.
func cutTime(text string) (at int, rest string, ok bool) {
	minute := 0
	hour, rest, ok := cutNumber(text)
	if !ok || hour >= 24 {
		return 0, "", false
	}
	if behind, colon := strings.CutPrefix(rest, ":"); colon {
		if minute, rest, ok = cutNumber(behind); !ok {
			return 0, "", false
		}
	}
	rest = strings.TrimLeft(rest, " ")
	if len(rest) < 2 || !strings.EqualFold(rest[1:2], "m") {
		return hour*100 + minute, rest, true
	}
	half := strings.ToLower(rest[:1])
	if hour == 12 {
		hour = 0
	}
	if half == "p" {
		hour += 12
	}
	return hour*100 + minute, rest[2:], hour < 24 && (half == "a" || half == "p")
}

// cutNumber reads one or two digits from the start of text.
func cutNumber(text string) (number int, rest string, ok bool) {
	rest = strings.TrimLeft(text, "0123456789")
	digits := text[:len(text)-len(rest)]
	for _, d := range digits {
		number = number*10 + int(d-'0')
	}
	return number, rest, len(digits) == 1 || len(digits) == 2
}

// Days is a set of weekdays, a bit for each.
type Days uint8

// Has reports whether the day is in the set.
func (d Days) Has(day time.Weekday) bool { return d>>day&1 != 0 }

const (
	weekdays Days = 0b0111110
	weekends Days = 0b1000001
)

// parseDays parses full or three-letter day names, separated by commas or spaces.
func parseDays(text string) (Days, bool) {
	var days Days
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		day := dayNamed(strings.ToLower(word))
		if day == 0 {
			return 0, false
		}
		days |= day
	}
	return days, days != 0
}

// dayNamed returns the days named by a lower-case word, or 0 if the word is unknown.
func dayNamed(word string) Days {
	switch word {
	case "weekdays":
		return weekdays
	case "weekends":
		return weekends
	}
	for day := time.Sunday; day <= time.Saturday; day++ {
		if name := strings.ToLower(day.String()); word == name || word == name[:3] {
			return 1 << day
		}
	}
	return 0
}
