package keytable

import (
	"errors"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
)

// Span is the place of a line, without its newline.
type Span struct{ At, Len int }

// Edit is one change of client.keys. Every node makes the same edits, so their files stay equal.
type Edit struct {
	// Wipe lists key lines in ascending order. Each is overwritten with a comment of its length.
	Wipe []Span
	// Append holds complete lines. Any edit first ends an unterminated last line.
	Append []byte
	// Compact drops the Dead lines. Such an edit does nothing else.
	Compact bool
}

// ErrEdit is returned for an edit that wasn't made for this text.
var ErrEdit = errors.New("the change doesn't fit this copy of client.keys")

// Check returns ErrEdit or home.ErrKeysTooLarge if e can't be applied.
func (t *Text) Check(e Edit) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if e.Compact && len(e.Wipe)+len(e.Append) > 0 {
		return ErrEdit
	}
	for i, s := range e.Wipe {
		if _, ok := t.c.keyAt(s); !ok || i > 0 && s.At <= e.Wipe[i-1].At {
			return ErrEdit
		}
	}
	if lines := view(e.Append); lines != "" && (lines[len(lines)-1] != '\n' || agent.CleanKeys(lines) != lines) {
		return ErrEdit
	}
	if len(e.Append) > 0 && len(t.c.data)+1+len(e.Append) > home.MaxKeysSize {
		return home.ErrKeysTooLarge
	}
	return nil
}

// Apply makes an edit that has passed Check, and records it for EditsSince and ChangedSince.
func (t *Text) Apply(e Edit) {
	var compacted *content
	if e.Compact {
		compacted = t.c.compacted() // slow, so readers must not wait for it
	}
	t.apply(e, compacted)
}

func (t *Text) apply(e Edit, compacted *content) {
	t.mu.Lock()
	defer t.mu.Unlock()
	entry := entry{Edit: e, before: t.c.checksum()}
	if compacted != nil {
		t.c = compacted
	}
	for _, s := range e.Wipe {
		number, _ := t.c.keyAt(s)
		entry.agents = append(entry.agents, t.c.wipe(number))
	}
	first := len(t.c.starts)
	t.c.append(e.Append)
	for number := first; number < len(t.c.starts); number++ {
		if l := t.c.line(number); l.Kind == Live {
			entry.agents = append(entry.agents, idOf(l.Text))
		}
	}
	t.journal.add(entry)
}

// maxJournal bounds the memory of a journal, in bytes. It holds about 20,000 enrolments.
const maxJournal = 4 << 20

// journal holds the latest edits of a Text. They are numbered from 1.
type journal struct {
	entries []entry
	dropped uint64 // number of edits before entries[0]
	bytes   int
}

type entry struct {
	Edit
	before uint64     // the text's checksum before the edit
	agents []agent.ID // the agents whose lines it adds or wipes
}

func (e *entry) size() int { return 100 + len(e.Append) + 24*len(e.agents) }

func (j *journal) add(e entry) {
	j.entries, j.bytes = append(j.entries, e), j.bytes+e.size()
	j.trim(maxJournal)
}

// trim drops the oldest edits until the journal has at most limit bytes.
func (j *journal) trim(limit int) {
	for j.bytes > limit {
		j.bytes -= j.entries[0].size()
		j.entries[0] = entry{}
		j.entries, j.dropped = j.entries[1:], j.dropped+1
	}
}

// EditsSince returns the edits that lead from the text with the given checksum to this one, whose
// checksum it returns too. ok is false if the journal doesn't reach back to such a text.
func (t *Text) EditsSince(checksum uint64) (edits []Edit, now uint64, ok bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if now = t.c.checksum(); now == checksum {
		return nil, now, true
	}
	for i := len(t.journal.entries) - 1; i >= 0; i-- {
		if t.journal.entries[i].before == checksum {
			for _, e := range t.journal.entries[i:] {
				edits = append(edits, e.Edit)
			}
			return edits, now, true
		}
	}
	return nil, now, false
}

// Cursor is a reader's position in the changes of a Table. The zero value has read nothing.
type Cursor struct {
	text   *Text
	number uint64
}

// ChangedSince returns the agents whose lines have changed since c, in ascending order, and the
// cursor for the next call. all is true instead if any agent may have changed: c belongs to another
// Text, or is too old.
func (t *Text) ChangedSince(c Cursor) (agents []agent.ID, all bool, next Cursor) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	j := &t.journal
	next = Cursor{t, j.dropped + uint64(len(j.entries))}
	if c.text != t || c.number < j.dropped {
		return nil, true, next
	}
	for _, e := range j.entries[c.number-j.dropped:] {
		agents = append(agents, e.agents...)
	}
	slices.Sort(agents)
	return slices.Compact(agents), false, next
}
