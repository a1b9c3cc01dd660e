package keystore

import (
	"fmt"
	"io"
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

// kind classifies a line of client.keys.
type kind uint8

const (
	live    kind = iota
	removed      // the line of a removed agent, whose name starts with '!'
	comment      // a comment or any other line that is kept verbatim
)

// line is a line of client.keys. Unless the line is a comment, it records the offset at
// which each field ends; the next field starts one byte later.
type line struct {
	text                                  string // without the newline
	added                                 int64  // enrolment time in Unix seconds; 0 if unknown
	serial                                uint64 // the line's key in the ledger; 0 if the line isn't committed
	idEnd, nameEnd, addressEnd, secretEnd uint16
	kind                                  kind
	undelivered                           bool // the ledger had marked the key as undelivered when the line was committed or loaded
}

// Format prints a placeholder, because the line contains a key.
func (line) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

// lineOf converts a parsed line. A line without a key is kept as a comment.
func lineOf(parsed agent.KeyLine) line {
	if !parsed.HasKey {
		return line{text: parsed.Clean, kind: comment}
	}
	l, key := line{text: parsed.Clean, kind: live}, parsed.Key
	end := len(key.Text) + 1 + len(key.Name)
	if key.Removed {
		l.kind = removed
		end++
	}
	l.idEnd, l.nameEnd = uint16(len(key.Text)), uint16(end)
	if end += 1 + len(key.Address); l.text[l.nameEnd+1] == '!' {
		end++
	}
	l.addressEnd = uint16(end)
	l.secretEnd = uint16(end + 1 + len(key.Secret.Reveal()))
	return l
}

// newLine returns the line of client.keys for e. k must be one of the kinds "live" and
// "removed".
func newLine(e Entry, k kind) line {
	name := e.Name
	if k == removed {
		name = "!" + name
	}
	l := line{text: e.ID + " " + name + " " + e.Address + " " + e.Secret.Reveal(), kind: k}
	if !e.Added.IsZero() {
		l.added = e.Added.Unix()
	}
	l.idEnd = uint16(len(e.ID))
	l.nameEnd = l.idEnd + 1 + uint16(len(name))
	l.addressEnd = l.nameEnd + 1 + uint16(len(e.Address))
	l.secretEnd = uint16(len(l.text))
	return l
}

// id, name and bareAddress return the fields by which a line is indexed. They return ""
// for a comment or the line of a removed agent.

func (l *line) id() string {
	if l.kind != live {
		return ""
	}
	return l.text[:l.idEnd]
}

func (l *line) name() string {
	if l.kind != live {
		return ""
	}
	return l.text[l.idEnd+1 : l.nameEnd]
}

func (l *line) address() string {
	return strings.TrimPrefix(l.text[l.nameEnd+1:l.addressEnd], "!")
}

func (l *line) bareAddress() string {
	if l.kind != live {
		return ""
	}
	if a := l.address(); a != anyAddress {
		return BareAddress(a)
	}
	return ""
}

// entry converts l to an Entry. l must be the line of an agent that hasn't been
// removed.
func (l *line) entry() Entry {
	e := Entry{ID: l.id(), Name: l.name(), Address: l.address(), Secret: agent.NewSecret(l.text[l.addressEnd+1 : l.secretEnd])}
	if l.added != 0 {
		e.Added = time.Unix(l.added, 0)
	}
	return e
}

// table is client.keys in memory. Lines are only appended and never modified, so a
// reader may keep using a copy of the slice while the table grows.
type table struct {
	lines                 []line
	ids, names, addresses index
	live                  int
	highest               int  // highest id, including removed agents
	untidy                bool // the text has formatting errors that agent.CleanKeys repairs
}

func newTable(size int) *table {
	return &table{
		lines:     make([]line, 0, size),
		ids:       newIndex(size, (*line).id),
		names:     newIndex(size, (*line).name),
		addresses: newIndex(0, (*line).bareAddress),
	}
}

func (t *table) add(l line) {
	t.lines = append(t.lines, l)
	t.ids.add(t.lines)
	t.names.add(t.lines)
	t.addresses.add(t.lines)
	if l.kind == live {
		t.live++
	}
	if l.kind != comment {
		t.highest = max(t.highest, numericID(l.text[:l.idEnd]))
	}
}

// parseTable parses a whole client.keys and returns the numbers of its bad lines. The
// table shares the memory of text. Empty and indented lines are dropped.
func parseTable(text string) (t *table, bad []int) {
	t = newTable(strings.Count(text, "\n") + 1)
	for l := range agent.KeyLines(text) {
		t.untidy = t.untidy || l.Clean != strings.TrimSuffix(l.Raw, "\n")
		if l.Clean == "" || l.Clean[0] == ' ' {
			continue
		}
		if l.Err != nil {
			bad = append(bad, l.Number)
		}
		t.add(lineOf(l))
	}
	return t, bad
}

// sameEntries reports whether two tables have the same agents' lines in the same order.
// It ignores comments and removed agents.
func (t *table) sameEntries(o *table) bool {
	if t.live != o.live {
		return false
	}
	at := 0
	for i := range t.lines {
		if t.lines[i].kind != live {
			continue
		}
		for o.lines[at].kind != live {
			at++
		}
		if t.lines[i].text != o.lines[at].text {
			return false
		}
		at++
	}
	return true
}
