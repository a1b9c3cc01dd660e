package keytable

import (
	"bytes"
	"slices"
	"strings"
	"unsafe"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/setdiff"
)

// MaxID is the highest agent id that enrolment assigns: eight digits.
const MaxID = 99_999_999

// maxBad is the number of malformed lines that Summary.Bad lists.
const maxBad = 100

// Summary describes a Text.
type Summary struct {
	Size, Live, Removed int               // bytes, and lines of the two kinds
	DeadBytes           int               // bytes that a compaction would free
	Highest             int               // highest id up to MaxID, also of removed agents and of lines wiped since the last compaction
	Bad                 []agent.LineError // the first hundred malformed lines
	BadLines            int
	Unterminated        bool // the last line has no newline
	// Checksum is equal for two texts if their bytes are. It is never 0.
	Checksum uint64
}

// content is the bytes of client.keys with their indexes. It has a constant number of pointers,
// so the garbage collector has no work with it.
type content struct {
	data    []byte
	starts  []uint32 // offset of each line
	kinds   []Kind
	indexes [fields]index
	summary Summary       // without Size, Unterminated and Checksum
	lines   setdiff.Table // checksums of the lines that aren't Dead, wherever they are
	places  setdiff.Table // checksums of all lines with their offsets
}

// view returns data as a string without copying it. The string must not outlive a change of data.
func view(data []byte) string { return unsafe.String(unsafe.SliceData(data), len(data)) } //nolint:gosec // see above

// room returns the capacity for a slice of n elements, so that it can grow for a while without a copy.
func room(n int) int { return n + n/8 }

// newContent indexes data, which it keeps.
func newContent(data []byte) *content {
	lines := room(bytes.Count(data, []byte("\n")) + 1)
	c := &content{data: data, starts: make([]uint32, 0, lines), kinds: make([]Kind, 0, lines)}
	c.indexes = [fields]index{ID: newIndex(lines), Name: newIndex(lines), Address: newIndex(0)}
	c.indexFrom(0)
	return c
}

// indexFrom adds the lines that begin at an offset.
func (c *content) indexFrom(at int) {
	for raw := range strings.Lines(view(c.data[at:])) {
		text, number := strings.TrimSuffix(raw, "\n"), len(c.starts)
		kind, err := classify(text)
		c.starts, c.kinds = append(c.starts, uint32(at)), append(c.kinds, kind)
		c.count(at, text, kind, 1)
		at += len(raw)
		s := &c.summary
		switch kind {
		case Bad:
			s.BadLines++
			if len(s.Bad) < maxBad {
				s.Bad = append(s.Bad, agent.LineError{Line: number + 1, Err: err})
			}
		case Live, Removed:
			if id := int(idOf(text)); id <= MaxID {
				s.Highest = max(s.Highest, id)
			}
		}
		for f := ID; f < fields && kind == Live; f++ {
			c.indexes[f].add(f.of(text), number)
			if c.indexes[f].isFull() {
				c.reindex(f, number)
			}
		}
	}
}

// reindex replaces an index with a larger one, of the lines up to last.
func (c *content) reindex(f Field, last int) {
	x := newIndex(2 * c.indexes[f].count)
	for number := range last + 1 {
		if c.kinds[number] == Live {
			x.add(f.of(c.line(number).Text), number)
		}
	}
	c.indexes[f] = x
}

// count adds a line to the sums and counts if n is 1, and removes it if n is -1.
func (c *content) count(at int, text string, kind Kind, n int) {
	change := setdiff.Add[string]
	if n < 0 {
		change = setdiff.Remove[string]
	}
	change(&c.places, at, text)
	switch kind {
	case Dead:
		c.summary.DeadBytes += n * (len(text) + 1)
		return
	case Live:
		c.summary.Live += n
	case Removed:
		c.summary.Removed += n
	}
	change(&c.lines, BucketOf(text), text)
}

// line returns a line by its number. Its text is a view of the data.
func (c *content) line(number int) Line {
	at := int(c.starts[number])
	text, _, _ := strings.Cut(view(c.data[at:]), "\n")
	return Line{At: at, Text: text, Kind: c.kinds[number]}
}

// keyAt returns the number of the key line that occupies exactly the span.
func (c *content) keyAt(s Span) (number int, ok bool) {
	if s.At < 0 || s.At >= len(c.data) {
		return 0, false
	}
	number, ok = slices.BinarySearch(c.starts, uint32(s.At))
	return number, ok && c.kinds[number] <= Removed && len(c.line(number).Text) == s.Len
}

// wipe overwrites a key line with a comment of the same length, and returns the agent's id.
func (c *content) wipe(number int) agent.ID {
	l := c.line(number)
	id := idOf(l.Text)
	c.count(l.At, l.Text, l.Kind, -1)
	copy(c.data[l.At:], wiped(len(l.Text))) // this changes l.Text too
	c.kinds[number] = Dead
	c.count(l.At, l.Text, Dead, 1)
	return id
}

// wiped returns the comment that replaces a line of n bytes.
func wiped(n int) []byte { return append([]byte{'#'}, bytes.Repeat([]byte{' '}, n-1)...) }

func (c *content) isUnterminated() bool { return len(c.data) > 0 && c.data[len(c.data)-1] != '\n' }

// append adds complete lines, and ends an unterminated last line first.
func (c *content) append(lines []byte) {
	if c.isUnterminated() {
		c.data = append(c.data, '\n')
	}
	at := len(c.data)
	c.data = append(c.data, lines...)
	c.indexFrom(at)
}

// compacted returns a copy without the Dead lines.
func (c *content) compacted() *content {
	data := make([]byte, 0, room(len(c.data)-c.summary.DeadBytes+1))
	for number, kind := range c.kinds {
		if kind != Dead {
			data = append(append(data, c.line(number).Text...), '\n')
		}
	}
	return newContent(data)
}

func (c *content) checksum() uint64 { return max(c.places.Total()+uint64(len(c.data)), 1) }
