package keytable

import (
	"hash/maphash"
	"net/netip"
	"strings"
)

// Field names a part of a key line by which lines can be found.
type Field int

// The indexed fields.
const (
	ID      Field = iota // "7" and "007" are equal
	Name                 // the agent's name
	Address              // without a prefix length; all spellings of an IPv6 address are equal, and "any" matches nothing
	fields
)

// of returns the field of a Live line, in canonical form.
func (f Field) of(line string) string {
	for range f {
		_, line, _ = strings.Cut(line, " ")
	}
	line, _, _ = strings.Cut(line, " ")
	if f == Address {
		line = BareAddress(strings.TrimPrefix(line, "!"))
	}
	return f.canonical(line)
}

// canonical returns the form of a value that the index uses, or "" if it isn't indexed.
func (f Field) canonical(value string) string {
	switch {
	case f == ID:
		for len(value) > 1 && value[0] == '0' {
			value = value[1:]
		}
	case f == Address && value == "any":
		return ""
	case f == Address && strings.Contains(value, ":"):
		if a, err := netip.ParseAddr(value); err == nil {
			return a.String()
		}
	}
	return value
}

var seed = maphash.MakeSeed()

// index is a chained hash table of line numbers. It takes about eight bytes per line and has no
// pointers. A wiped line stays in its chain, so callers must check each candidate.
type index struct {
	heads []int32 // for each hash: 1 + number of the last line with that hash, or 0
	next  []int32 // for each line up to the last indexed one: 1 + number of the previous line with the same hash
	count int
}

// newIndex returns an index with room for the given number of lines.
func newIndex(lines int) index {
	heads := 16
	for heads < lines {
		heads *= 2
	}
	return index{heads: make([]int32, heads), next: make([]int32, 0, lines)}
}

// head returns the start of a value's chain. The last two bytes aren't hashed but added like digits,
// so that consecutive ids are neighbours in memory: a walk of all agents then misses the cache rarely.
func (x *index) head(value string) *int32 {
	split, low := max(len(value)-2, 0), uint64(0)
	for i := split; i < len(value); i++ {
		low = 10*low + uint64(value[i])
	}
	return &x.heads[(maphash.String(seed, value[:split])+low)&uint64(len(x.heads)-1)]
}

// add indexes a line. Lines must be added in ascending order.
func (x *index) add(value string, line int) {
	if value == "" {
		return
	}
	head := x.head(value)
	x.next = append(append(x.next, make([]int32, line-len(x.next))...), *head)
	*head = int32(line + 1)
	x.count++
}

// isFull reports whether the chains have become long enough to rebuild the index.
func (x *index) isFull() bool { return x.count > 2*len(x.heads) }

// candidates returns the lines that may have the value, from last to first.
func (x *index) candidates(value string) func(yield func(line int) bool) {
	return func(yield func(int) bool) {
		for line := int(*x.head(value)) - 1; line >= 0 && yield(line); {
			line = int(x.next[line]) - 1
		}
	}
}
