package keytable

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/setdiff"
)

// Text is the content of client.keys, in the form of agent.CleanKeys. One goroutine may change it
// with Apply while others read it.
type Text struct {
	mu      sync.RWMutex
	c       *content // replaced by a compaction; the old one then never changes again
	journal journal
}

// Format prints a placeholder, because the text contains keys.
func (*Text) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

// Empty returns a Text without lines.
func Empty() *Text { return Of(nil) }

// Of indexes the bytes of another Text. It keeps data, and may change it later.
func Of(data []byte) *Text { return &Text{c: newContent(data)} }

// Filter returns a new Text with the lines of t that keep accepts, followed by the complete lines in more.
func (t *Text) Filter(keep func(Line) bool, more []byte) *Text {
	data := make([]byte, 0, room(t.Summary().Size+len(more)+1))
	for l := range t.Lines() {
		if keep(l) {
			data = append(append(data, l.Text...), '\n')
		}
	}
	return Of(append(data, more...))
}

// Bytes returns a copy of the text.
func (t *Text) Bytes() (data []byte) {
	t.View(func(own []byte, _ uint64) { data = slices.Clone(own) })
	return data
}

// Parse indexes the content of client.keys. It may keep data and change it later. untidy reports
// whether the Text differs from data, which had CRs, extra blanks or the like. The error wraps
// agent.ErrKeysUnreadable.
func Parse(data []byte) (t *Text, untidy bool, err error) {
	if err := agent.CheckKeysEncoding(view(data)); err != nil {
		return nil, false, err
	}
	if clean := agent.CleanKeys(view(data)); clean != view(data) {
		data, untidy = []byte(clean), true
	}
	c := newContent(data)
	if s := c.summary; s.BadLines > 0 && s.Live+s.Removed == 0 {
		return nil, false, agent.LineError{Line: s.Bad[0].Line, Err: fmt.Errorf("%w: %w", agent.ErrKeysUnreadable, s.Bad[0].Err)}
	}
	return &Text{c: c}, untidy, nil
}

// Summary returns the text's counts and checksum.
func (t *Text) Summary() Summary {
	t.mu.RLock()
	defer t.mu.RUnlock()
	s := t.c.summary
	s.Size, s.Unterminated, s.Checksum = len(t.c.data), t.c.isUnterminated(), t.c.checksum()
	return s
}

// Sums returns the sums of the lines that aren't Dead, each under the number BucketOf gives it.
func (t *Text) Sums() *setdiff.Table {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return new(t.c.lines)
}

// View calls f with the bytes of the text and their checksum. f must not change or keep them, and
// blocks Apply while it runs.
func (t *Text) View(f func(data []byte, checksum uint64)) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	f(t.c.data, t.c.checksum())
}

// Find returns the first Live line whose field has the value, and which accept accepts. accept may
// be nil. It must not use the Text or keep its argument.
func (t *Text) Find(f Field, value string, accept func(Line) bool) (found Line, ok bool) {
	if value = f.canonical(value); value == "" {
		return found, false
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	for number := range t.c.indexes[f].candidates(value) {
		if l := t.c.line(number); l.Kind == Live && f.of(l.Text) == value && (accept == nil || accept(l)) {
			found, ok = l, true // an earlier line may follow
		}
	}
	found.Text = strings.Clone(found.Text)
	return found, ok
}

// Key returns an agent's key. Of the lines "7" and "007", the first one counts.
func (t *Text) Key(id agent.ID) (agent.Key, bool) {
	l, ok := t.Find(ID, strconv.Itoa(int(id)), nil)
	return l.Key(), ok
}

// Lines returns the lines that aren't Dead, in order. The loop may use the Text, and may or may not
// see the edits that are made meanwhile.
func (t *Text) Lines() iter.Seq[Line] { return t.LinesFrom(0) }

// LinesFrom is like Lines, but skips the lines that begin before an offset.
func (t *Text) LinesFrom(offset int) iter.Seq[Line] {
	const batch = 512 // lines that are copied while the lock is held
	return func(yield func(Line) bool) {
		t.mu.RLock()
		c, count := t.c, len(t.c.starts)
		first, _ := slices.BinarySearch(c.starts, uint32(offset))
		t.mu.RUnlock()
		var kinds [batch]Kind
		for ; first < count; first += batch {
			t.mu.RLock()
			n := copy(kinds[:], c.kinds[first:count])
			at, last := int(c.starts[first]), c.line(first+n-1)
			rest := string(c.data[at : last.At+len(last.Text)])
			t.mu.RUnlock()
			for _, kind := range kinds[:n] {
				l := Line{At: at, Kind: kind}
				l.Text, rest, _ = strings.Cut(rest, "\n")
				at += len(l.Text) + 1
				if kind != Dead && !yield(l) {
					return
				}
			}
		}
	}
}
