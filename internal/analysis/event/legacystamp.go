package event

import "strings"

// stamp describes one timestamp format. Its field log is the offset of the text that
// follows the timestamp.
type stamp struct {
	form   form
	size   int // minimum length of the text
	log    int
	header bool // a host and a program name follow the timestamp
	start  int  // the time stamp is text[start:end]
	end    int  // may be left 0; the function complete then sets it to log-1
}

// stamps lists the timestamp formats that Wazuh knows, in the order it tries them. Only
// the fixed characters of a format are compared, so "XXX 29 99:99:99" matches the
// first.
var stamps = complete([]stamp{
	{form: parseForm("??? ?? ??:??:?? "), size: 17, log: 16, header: true},                 // Dec 29 10:00:01 host
	{form: parseForm("????-??-?? ??:??:??,"), size: 24, log: 24, header: true},             // 2015-04-16 21:51:02,805 host
	{form: parseForm("????-??-??T??:??:?????:?? "), size: 33, log: 26, header: true},       // 2007-06-14T15:48:55-04:00 host
	{form: parseForm("????-??-??T??:??:??.??????:"), size: 33, log: 30, header: true},      // 2022-12-19T15:02:53.288+00:00 host
	{form: parseForm("????-??-??T??:??:??.?????????:"), size: 33, log: 33, header: true},   // 2009-05-22T09:36:46.214994-07:00 host
	{form: parseForm("????-??-??T??:??:??."), size: 33, log: 32, header: true},             // any other number of decimals; the fixed offset may cut into the log
	{form: parseForm("#??? ??? ?? ??:??:?? "), size: 21, log: 21, header: true},            // 2015 Dec 29 10:00:01 host
	{form: parseForm("#???-??-?? ??:??:??.??????-???? "), size: 33, log: 32, header: true}, // 2021-04-21 10:16:09.404756-0700 host
	{form: parseForm("#???-??-?? ??:??:??.??????+???? "), size: 33, log: 32, header: true}, // 2021-04-21 10:16:09.404756+0200 host
	{form: parseForm("??? ??? ?? ??:??:?? ???? ? "), size: 28, log: 25},                    // xferlog: Mon Apr 17 18:27:14 2006 1 64.160.42.130
	{form: parseForm("??/??-??:??:??.?????? "), size: 24, log: 23, end: 21},                // snort: 01/28-09:13:16.240702  [**]
	{form: parseForm("??/??/????-??:??:??.?????? "), size: 26, log: 28, end: 26},           // suricata: 01/28/1979-09:13:16.240702  [**]
	{form: parseForm("[??? ??? ?? ??:??:?? ????]"), size: 27, log: 27, start: 1, end: 25},  // apache: [Fri Feb 11 18:06:35 2004] [warn]
})

// shortestStamp is the minimum length of a text with a timestamp.
const shortestStamp = 17

// The macOS system log (asl) and Squid formats need extra parsing to find where the log
// starts.
var (
	asl   = parseForm("[T??? ????.??.?? ??:") // [Time 2006.12.28 15:53:55 UTC] [Facility auth]
	squid = parseForm("1###??????.??# ")      // 1140804070.368  11623
)

func complete(stamps []stamp) []stamp {
	for i := range stamps {
		if stamps[i].end == 0 {
			stamps[i].end = stamps[i].log - 1
		}
	}
	return stamps
}

// form is a template that fixes the characters at some positions of a text.
type form struct {
	length int
	marks  []mark
}

type mark struct {
	position int
	char     byte // '#' for any digit
}

// parseForm parses a template: '?' matches any character, '#' any digit, and other
// characters match themselves.
func parseForm(text string) form {
	f := form{length: len(text)}
	for i := range len(text) {
		if text[i] != '?' {
			f.marks = append(f.marks, mark{i, text[i]})
		}
	}
	return f
}

// fits reports whether the start of text matches the template.
func (f *form) fits(text string) bool {
	if len(text) < f.length {
		return false
	}
	for _, m := range f.marks {
		if c := text[m.position]; c != m.char && (m.char != '#' || !isDigit(c)) {
			return false
		}
	}
	return true
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
func isLower(c byte) bool { return 'a' <= c && c <= 'z' }

func isAlphanumeric(c byte) bool { return isDigit(c) || isLower(c|0x20) }

// inWord marks the characters of host and program names.
var inWord = func() (table [256]bool) {
	for c := range table {
		table[c] = isAlphanumeric(byte(c)) || strings.IndexByte("()-./@_", byte(c)) >= 0
	}
	return table
}()

func wordLength(text string) int {
	n := 0
	for n < len(text) && inWord[text[n]] {
		n++
	}
	return n
}

func digitsLength(text string) int {
	n := 0
	for n < len(text) && isDigit(text[n]) {
		n++
	}
	return n
}

func alphanumericLength(text string) int {
	n := 0
	for n < len(text) && isAlphanumeric(text[n]) {
		n++
	}
	return n
}
