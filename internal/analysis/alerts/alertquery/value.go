package alertquery

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"unsafe"

	"testudo/internal/platform/fold"
)

// Test is a condition, prepared for testing values. It isn't safe for concurrent use.
type Test struct {
	*Expr
	Required []uint64 // see Expr.RequiredWords

	IsIndexed bool // Holds can decide it from the values in Column
	Column    Column

	// needle is in every value that passes, in any case. JSON doesn't escape it, so it is also
	// in the line. It is nil if the condition has no such text.
	needle     *fold.Needle
	fields     []string // Field and its aliases
	covers     []bool   // by Field, with IsIndexed
	isAnyValue bool
	normalised []byte
}

// Key returns a text that only equal tests share.
func (t *Test) Key() string { return fmt.Sprintf("%q %#v", t.fields, *t.Expr) }

func newTest(e *Expr) Test {
	t := Test{Expr: e, fields: []string{e.Field}, Required: e.RequiredWords(), isAnyValue: e.IsAnyValue()}
	escaped := `"\/<>&'`
	if e.Op == HasAccount {
		t.fields = aliases[User]
		escaped += Escapable
	}
	t.findColumn()
	mayBeEscaped := func(r rune) bool { return r < ' ' || r > '~' || strings.ContainsRune(escaped, r) }
	longest := ""
	for _, part := range e.texts() {
		for run := range strings.FieldsFuncSeq(part, mayBeEscaped) {
			if len(run) > len(longest) {
				longest = run
			}
		}
	}
	if longest != "" {
		t.needle = new(fold.NewNeedle(fold.ToLower(longest)))
	}
	return t
}

// view returns b as a string, which is valid until b changes.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) } //nolint:gosec // no caller keeps the result

// concerns reports whether t applies to the values at a path.
func (t *Test) concerns(path string) bool {
	for _, field := range t.fields {
		if path == field || t.isAnyValue && isBelow(path, field) {
			return true
		}
	}
	return t.Field == "" && IsSearched(path)
}

// Passes reports whether a value of t's field satisfies t. HasAccount needs Holds instead.
func (t *Test) Passes(value []byte) bool {
	switch text := view(value); {
	case t.Op == Exact:
		return text == t.Parts[0]
	case t.Op == Range:
		if text == "" || text[0] != '-' && (text[0] < '0' || text[0] > '9') {
			return false
		}
		n, err := strconv.ParseFloat(text, 64)
		return err == nil && t.Min <= n && n <= t.Max
	case t.isAnyValue:
		return true
	case t.needle != nil && !t.needle.In(text):
		return false
	case t.Op == Network && IsText(t.Field):
		return t.containsAddress(text)
	case t.Op == Network:
		return t.isAddress(text)
	}
	t.normalised = Normalise(t.normalised[:0], value)
	if t.Op == Words {
		return containsWords(view(t.normalised), t.Parts)
	}
	return equalsPattern(view(t.normalised), t.Parts)
}

func equalsPattern(text string, parts []string) bool {
	text, ok := strings.CutPrefix(text, parts[0])
	if len(parts) == 1 {
		return ok && text == ""
	}
	for _, part := range parts[1 : len(parts)-1] {
		if ok {
			_, text, ok = strings.Cut(text, part)
		}
	}
	return ok && strings.HasSuffix(text, parts[len(parts)-1])
}

// containsWords reports whether text has the parts in order, with neither the first one's
// start nor the last one's end inside a word.
func containsWords(text string, parts []string) bool {
	at := 0
	for i, part := range parts {
		for part != "" {
			found := strings.Index(text[at:], part)
			if found < 0 {
				return false
			}
			start := at + found
			if at = start + len(part); (i > 0 || !isInsideWord(text, start)) && (i < len(parts)-1 || !isInsideWord(text, at)) {
				break
			}
			at = start + 1
		}
	}
	return true
}

// isAddress reports whether text is an address in t's network, with or without a port.
func (t *Test) isAddress(text string) bool {
	a, _ := ParseAddress(text) // the zero address is in no network
	return t.Prefix.Contains(a)
}

// ParseAddress reads an IP address as logs write it. It drops a port, a zone, and "::ffff:" before
// an IPv4 address.
func ParseAddress(text string) (netip.Addr, bool) {
	if strings.Count(text, ":") < 2 && strings.Count(text, ".") != 3 { // an error would allocate
		return netip.Addr{}, false
	}
	a, err := netip.ParseAddr(text)
	if err != nil {
		withPort, _ := netip.ParseAddrPort(text) // zero after an error
		a = withPort.Addr()
	}
	if strings.Contains(text, ".") {
		a = a.Unmap()
	}
	return a.WithZone(""), a.IsValid()
}

// containsAddress reports whether an address in t's network stands anywhere in text.
func (t *Test) containsAddress(text string) bool {
	is4, separator, least := t.Prefix.Addr().Is4(), ":", 2
	if is4 {
		separator, least = ".", 3
	}
	isOutside := func(r rune) bool {
		return (r < '0' || r > '9') && r != '.' && (is4 || r != ':' && (r|' ' < 'a' || r|' ' > 'f'))
	}
	for run := range strings.FieldsFuncSeq(text, isOutside) {
		if run = strings.Trim(run, "."); strings.Count(run, separator) < least {
			continue
		}
		// The address may be followed by a port or a colon, and may follow a label, as in "IPv6:::1".
		_, afterLabel, _ := strings.Cut(run, ":")
		if t.isAddress(run) || t.isAddress(run[:strings.LastIndex(run, separator)]) || t.isAddress(afterLabel) {
			return true
		}
	}
	return false
}
