package keytable

import (
	"fmt"
	"io"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/setdiff"
)

// Kind classifies a line of client.keys.
type Kind uint8

// The kinds of lines.
const (
	Live    Kind = iota // an agent's key
	Removed             // the line of a removed agent, whose name starts with '!'
	Comment
	Bad  // a malformed line; it is kept like a comment
	Dead // a wiped, empty or indented line; a compaction drops it
)

// Line is a line of client.keys.
type Line struct {
	At   int    // offset in the text
	Text string // without the newline
	Kind Kind
}

// Format prints a placeholder, because the line contains a key.
func (Line) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

// Key parses the line. The result is zero unless the line is Live or Removed.
func (l Line) Key() agent.Key {
	if l.Kind > Removed {
		return agent.Key{}
	}
	key, _, _ := agent.ParseKey(l.Text)
	return key
}

// Span returns the line's place, for Edit.Wipe.
func (l Line) Span() Span { return Span{l.At, len(l.Text)} }

// wipedPrefix begins each wiped line. It is as long as the shortest key line.
const wipedPrefix = "#      "

// KindOf classifies a line that has no newline.
func KindOf(text string) Kind {
	kind, _ := classify(text)
	return kind
}

func classify(text string) (Kind, error) {
	switch {
	case text == "" || text[0] == ' ' || strings.HasPrefix(text, wipedPrefix) && strings.TrimRight(text, " ") == "#":
		return Dead, nil
	case len(text) > agent.MaxKeyLine:
		return Bad, agent.ErrKeyLineLong
	}
	switch key, ok, err := agent.ParseKey(text); {
	case err != nil:
		return Bad, err
	case !ok:
		return Comment, nil
	case key.Removed:
		return Removed, nil
	}
	return Live, nil
}

// idOf returns the id with which a line begins, or 0.
func idOf(text string) agent.ID {
	word, _, _ := strings.Cut(text, " ")
	id, _ := agent.ParseID(word)
	return id
}

// BucketOf returns the record number under which Text.Sums counts a line.
func BucketOf(text string) int { return int(idOf(text)) % setdiff.Buckets }

// BareAddress returns an address from client.keys without its prefix length.
func BareAddress(address string) string {
	bare, _, _ := strings.Cut(address, "/")
	return bare
}
