package list

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// Read parses a list file in any encoding that package textfile supports. It warns
// where Wazuh would read the file differently, and about lines that are probably
// mistakes. The list is nil if the file is rejected.
func Read(file string, data []byte) (*List, rulexml.Problems) {
	var problems rulexml.Problems
	warn := func(line int, text string) {
		problems = append(problems, &rulexml.Problem{File: file, Line: line, Text: text, Warning: true, OwnText: true})
	}
	saved, form, err := textfile.Decode(data)
	damage, _ := errors.AsType[*textfile.Error](err)
	text := textfile.UnixLines(saved)
	switch {
	case damage != nil && saved == "":
		return nil, rulexml.Problems{{File: file, Line: damage.Line, Text: fmt.Sprintf("Can't read the list '%s': %s.", file, damage.Cause)}}
	case damage != nil: // Wazuh uses the undamaged lines, so do the same
		warn(damage.Line, "Entries may be missing: "+damage.Cause+".")
		return Parse(text), problems
	case form.Wide != "":
		warn(1, "The list is in "+form.Wide+", so a 4.7.5 node finds no key in it; save it as UTF-8.")
	case form.Mark:
		warn(1, "The list has a byte-order mark, so a 4.7.5 node misses the first key; save it as UTF-8 without a mark.")
	}
	if strings.Count(text, "\n") != strings.Count(saved, "\n") {
		warn(1, "Lines of the list end in CR, so a 4.7.5 node misses the keys that follow; save it with LF or CRLF.")
	}
	l := Parse(text)
	l.warnOfLines(text, warn)
	return l, problems
}

// warnOfLines issues one warning for each kind of suspicious line, at its first
// occurrence.
func (l *List) warnOfLines(text string, warn func(line int, text string)) {
	var doubts []string
	first, count, number := map[string]int{}, map[string]int{}, 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		if d := l.format.doubt(line, l); d != "" {
			count[d]++
			if count[d] == 1 {
				doubts, first[d] = append(doubts, d), number
			}
		}
	}
	for _, d := range doubts {
		if count[d] == 1 {
			warn(first[d], d)
		} else {
			warn(first[d], fmt.Sprintf("%s The list has %d such lines.", d, count[d]))
		}
	}
}

// keyWithColon matches a line that starts with an IPv6 or MAC address, a URL or a Windows path.
var keyWithColon = lazyregexp.New(`^(?i:(?:[\da-f]{1,4}:)*[\da-f]{0,4}::|(?:[\da-f]{1,4}:){5}|(?:https?|ftp)://|[a-z]:\\)`)

// isBadNetwork reports whether a key only looks like an IPv4 network, as 10.0.0.0/33 does.
func isBadNetwork(key string) bool {
	if !strings.Contains(key, "/") || strings.Count(key, ".") < 2 || strings.Trim(key, "0123456789./") != "" {
		return false
	}
	_, ok := parseNetwork(key)
	return !ok
}

// mayEndInValue reports whether an IPv6 address could also be a shorter one with a value, as
// 2001:db8::1:bad could.
func mayEndInValue(key string) bool {
	_, ok := parseNetwork(key[:max(strings.LastIndexByte(key, ':'), 0)])
	return ok && !strings.Contains(key, "/")
}

// doubt returns a warning about a suspicious line, or "" if the line looks right. With the parsed
// list, which may be nil, it also finds a key that has two values.
func (f Format) doubt(line string, parsed *List) string {
	if IsComment(line) {
		return ""
	}
	key, value, ok := f.Entry(line)
	isBare := ok
	if !ok {
		key, value, ok = split(line)
	}
	first := value
	if parsed != nil {
		first, _ = parsed.Get(key)
	}
	padded := func(text string) bool {
		trimmed := strings.TrimSpace(text)
		return trimmed != "" && trimmed != text && !strings.Contains(line, `"`+text+`"`)
	}
	switch {
	case len(line) > maxLine:
		return fmt.Sprintf("The line is longer than %d bytes, and the rest counts as another line; shorten it.", maxLine)
	case !ok:
		return "The line is left out, because it is no single address or network, and lacks a colon or a closing quote; write KEY: or KEY:VALUE."
	case isBare && !f.isPlain && key == line && mayEndInValue(key):
		return `The whole line counts as an IPv6 address; put the address in double quotes, as in "2001:db8::1":VALUE.`
	case isBare && first == value:
		return ""
	case isBadNetwork(key):
		return "The key is no valid network, and matches no address; write it like 192.0.2.0/24."
	case !utf8.ValidString(line):
		return "The line has bytes of a legacy code page such as Windows-1252 and matches only text in that code page; for logs in UTF-8, save the list as UTF-8."
	case textfile.HasHiddenSpace(key):
		return "The key has a no-break or zero-width space; retype it unless the logs have it too."
	case padded(key) || padded(value):
		return "Blanks around the key or value count as part of it; remove them, or put it in quotes."
	case !isBare && line[0] != '"' && strings.ContainsAny(value, `:/\`) && keyWithColon.MatchString(line):
		return `The key ends at the first colon; put an IPv6 or MAC address, a URL or a Windows path in double quotes, as in "2001:db8::1":VALUE.`
	case first != value:
		return "The line is left out, because an earlier line gives its key another value; remove one of them."
	}
	return ""
}
