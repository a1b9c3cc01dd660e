// Package list reads CDB lists: text files with one KEY:VALUE per line, in which rules
// look up fields.
package list

import (
	"slices"
	"strings"
)

// List is a parsed, immutable list.
type List struct {
	entries *table
}

// MaxFileBytes limits the size of a list's file, so that its positions fit into a slot.
const MaxFileBytes = 1 << 30

// maxLine is the maximum line length in bytes. Like Wazuh, Parse treats the rest of a
// longer line as a new line.
const maxLine = 65533

// Parse parses the text of a list. Keys and values may be enclosed in double quotes,
// and can then contain colons. Lines without a colon or with an unclosed quote are
// skipped. If a key repeats, the first entry wins.
func Parse(text string) *List {
	l := &List{newTable(len(text))}
	for line := range strings.Lines(text) {
		for len(line) > maxLine {
			l.add(line[:maxLine])
			line = line[maxLine:]
		}
		l.add(line)
	}
	return l
}

// add parses a line of the list and stores its key and value. It ignores a malformed line.
func (l *List) add(line string) {
	if end := strings.IndexAny(line, "\r\n\x00"); end >= 0 {
		line = line[:end]
	}
	if key, value, ok := split(line); ok {
		l.entries.add(key, value)
	}
}

// split returns the key and the value of a line.
func split(line string) (key, value string, ok bool) {
	colon, quote := strings.IndexByte(line, ':'), strings.IndexByte(line, '"')
	if colon < 0 {
		return "", "", false
	}
	if quote >= 0 && quote < colon {
		if key, line, ok = strings.Cut(line[quote+1:], `"`); !ok {
			return "", "", false
		}
		if _, value, ok = strings.Cut(line, ":"); !ok {
			return "", "", false
		}
	} else {
		key, value = line[:colon], line[colon+1:]
	}
	if _, quoted, ok := strings.Cut(value, `"`); ok {
		if value, _, ok = strings.Cut(quoted, `"`); !ok {
			return "", "", false
		}
	}
	return key, value, true
}

// Get returns the value of a key. Keys are case-sensitive.
func (l *List) Get(key string) (value string, ok bool) { return l.entries.get(key) }

// Size returns the list's memory in bytes.
func (l *List) Size() int { return l.entries.text.Cap() + 9*len(l.entries.slots) }

// Keys returns the keys, sorted.
func (l *List) Keys() []string { return slices.Sorted(l.entries.keys) }

// GetAddress looks up key and then its prefixes that end in a dot, longest first:
// "10.1.2.3", "10.1.2.", "10.1.", "10.". It returns the first value found.
func (l *List) GetAddress(key string) (value string, ok bool) {
	for {
		if value, ok = l.Get(key); ok {
			return value, true
		}
		dot := strings.LastIndexByte(strings.TrimSuffix(key, "."), '.')
		if dot < 0 {
			return "", false
		}
		key = key[:dot+1]
	}
}
