// Package list reads CDB lists: text files with one KEY:VALUE per line, in which rules
// look up fields. It also reads public blocklists of addresses and networks.
package list

import (
	"net/netip"
	"strings"

	"testudo/internal/platform/sorted"
)

// List is a parsed, immutable list.
type List struct {
	entries *table
	format  Format
	v4, v6  networks

	networkCount int
	hasRanges    bool // a network has more than one address
	hasOtherKeys bool // a key has no slash
	hasDotted    bool // a key ends in a dot
}

// MaxFileBytes limits the size of a list's file, so that its positions fit into a slot.
const MaxFileBytes = 1 << 30

// maxLine is the maximum line length in bytes. Like Wazuh, Parse treats the rest of a
// longer line as a new line.
const maxLine = 65533

// Parse parses the text of a list. Keys and values may be enclosed in double quotes,
// and can then contain colons. Lines without a colon or with an unclosed quote are
// skipped, unless Format.Entry reads them. If a key repeats, the first entry wins.
func Parse(text string) *List {
	l := &List{entries: newTable(len(text)), format: FormatOf(text)}
	for line := range strings.Lines(text) {
		for len(line) > maxLine {
			l.add(line[:maxLine])
			line = line[maxLine:]
		}
		l.add(line)
	}
	l.indexNetworks()
	return l
}

// add parses a line of the list and stores its key and value. It ignores a malformed line.
func (l *List) add(line string) {
	if end := strings.IndexAny(line, "\r\n\x00"); end >= 0 {
		line = line[:end]
	}
	key, value, ok := l.format.split(line)
	if !ok || !l.entries.add(key, value) {
		return
	}
	if prefix, isNetwork := networkOf(key); isNetwork {
		l.networkCount++
		l.hasRanges = l.hasRanges || !prefix.IsSingleIP()
	}
	l.hasOtherKeys = l.hasOtherKeys || !strings.Contains(key, "/")
	l.hasDotted = l.hasDotted || strings.HasSuffix(key, ".")
}

// split returns the key and the value of a line in Wazuh's form.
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
func (l *List) Size() int {
	return l.entries.text.Cap() + 9*len(l.entries.slots) + l.v4.size() + l.v6.size()
}

// HasRanges reports whether a key is a network of several addresses.
func (l *List) HasRanges() bool { return l.hasRanges }

// Keys returns the keys, sorted.
func (l *List) Keys() []string { return sorted.Strings(l.entries.keys) }

// GetAddress returns the value of the most specific key that covers an address: the same text, a
// network, or a prefix that ends in a dot, such as "10.1." for 10.1.0.0/16.
func (l *List) GetAddress(text string) (value string, ok bool) {
	key, value, ok := l.getDotted(text)
	isExact := ok && key == text
	if isExact || l.networkCount == 0 && !strings.HasPrefix(text, "::") {
		return value, ok
	}
	ip, err := netip.ParseAddr(text)
	family := &l.v6
	switch {
	case err != nil, ip.Is4In6() && ok:
		return value, ok
	case ip.Is4In6():
		return l.GetAddress(ip.Unmap().String())
	case ip.Is4():
		family = &l.v4
	}
	n := family.find(ip)
	if n == nil || ok && 8*strings.Count(key, ".") >= int(n.bits) {
		return value, ok
	}
	return l.entries.valueOf(n.entry), true
}

// getDotted looks up text and then its prefixes that end in a dot, longest first:
// "10.1.2.3", "10.1.2.", "10.1.", "10.". It returns the first entry found.
func (l *List) getDotted(text string) (key, value string, ok bool) {
	if !l.hasOtherKeys && !strings.Contains(text, "/") { // spares a list of networks a cache miss
		return "", "", false
	}
	for {
		if value, ok = l.Get(text); ok {
			return text, value, true
		}
		dot := strings.LastIndexByte(strings.TrimSuffix(text, "."), '.')
		if dot < 0 || !l.hasDotted {
			return "", "", false
		}
		text = text[:dot+1]
	}
}
