package keystore

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// takeover describes the keys that a newly elected master's store has loaded from the
// ledger, where earlier masters committed them. It doesn't change after Open.
type takeover struct {
	at     time.Time // zero if the store has read its keys from client.keys
	serial uint64    // the highest line.serial among the lines loaded from the ledger

	undelivered []Entry
}

// TookOver returns the time at which Open loaded the earlier masters' keys from the ledger.
// ok is false if the store has no ledger, or if Open filled the ledger from client.keys.
func (s *Store) TookOver() (at time.Time, ok bool) { return s.takeover.at, !s.takeover.at.IsZero() }

// Inherited reports whether the agent with the given id was added before this master was
// elected.
func (s *Store) Inherited(id string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	at := s.t.ids.find(s.t.lines, id, nil)
	return at >= 0 && s.takeover.serial > 0 && s.t.lines[at].serial <= s.takeover.serial
}

// open fills the store: from the ledger if that has the keys, otherwise from client.keys.
func (s *Store) open(alone bool) error {
	if s.o.Ledger != nil && ledger.IsImported(s.o.Ledger, ledger.Keys) {
		if err := s.adopt(); err != nil {
			return fmt.Errorf("write the replicated keys to %s: %w", layout.Keys, err)
		}
		return nil
	}
	if err := s.load(alone); err != nil {
		return fmt.Errorf("read %s: %w", layout.Keys, err)
	}
	if s.o.Ledger == nil {
		return nil
	}
	if s.unreadable != nil {
		return fmt.Errorf("%w; repair the file before it is replicated", s.unreadable)
	}
	changes := append(s.numberLines(s.t.lines), agentrecord.PutHighest(s.highest))
	records := make([]ledger.Record, len(changes))
	for i, c := range changes {
		records[i] = c.Record
	}
	return ledger.Import(context.Background(), s.o.Ledger, ledger.Keys, records)
}

// adopt makes the store and its files match the ledger. Lines that are already in
// client.keys keep their order, so a standby's up-to-date file isn't rewritten.
func (s *Store) adopt() error {
	text, err := s.file.read()
	if err != nil {
		return err
	}
	var parsing sync.WaitGroup // parse in parallel, because the cluster has no master until this finishes
	parsing.Go(func() { s.t, _ = parseTable(text) })
	committed := s.committedLines()
	parsing.Wait()
	s.takeover = takeover{at: time.Now(), serial: s.serial}
	equal := !s.file.missing && !s.file.unterminated && !s.t.untidy
	if absent := matchLines(s.t.lines, committed); len(absent) > 0 || slices.ContainsFunc(s.t.lines, isUncommitted) {
		equal = false
		if err := s.replaceTable(text, absent); err != nil {
			return err
		}
	}
	m, err := readMark(s.root)
	if err != nil { // delete a damaged state file; it is rewritten from the ledger's data below
		if err := s.root.Remove(markPath); err != nil {
			return err
		}
	}
	// Also consider the ids that this node has seen, so that none is reused. They can
	// exceed the ledger's highest id if the ledger was restored from a backup.
	s.highest = min(max(agentrecord.Highest(s.o.Ledger), s.t.highest, m.Highest), maxID)
	if err := s.writeMark(s.highest); err != nil {
		return err
	}
	for i := range s.t.lines {
		if l := &s.t.lines[i]; l.undelivered && l.kind == live {
			s.takeover.undelivered = append(s.takeover.undelivered, l.entry())
		}
	}
	s.cleanTemporary()
	s.emptied.Store(s.t.live == 0)
	s.noteTimes(s.o.rewriteTimestamps(s.root, s.t))
	if equal {
		return nil
	}
	return s.file.rewrite(s.t)
}

// committedLines returns the ledger's lines, oldest first, with only the fields that the
// ledger stores. It sets s.serial.
func (s *Store) committedLines() (lines []line) {
	for r := range s.o.Ledger.All(ledger.Keys) {
		if l, ok := agentrecord.ParseLine(r); ok {
			lines = append(lines, line{text: l.Text.Reveal(), serial: l.Serial, added: l.Added, undelivered: l.Undelivered})
			s.serial = max(s.serial, l.Serial)
		}
	}
	slices.SortFunc(lines, func(a, b line) int { return cmp.Compare(a.serial, b.serial) })
	return lines
}

// replaceTable makes s.t match the ledger. It drops the uncommitted lines and appends
// absent, the ledger's lines that s.t lacks. If a dropped key was added by hand (see
// hasOwnKey), it saves a backup of text, the content of client.keys.
func (s *Store) replaceTable(text string, absent []line) error {
	old, t := s.t, newTable(len(s.t.lines)+len(absent))
	for _, l := range old.lines {
		if !isUncommitted(l) {
			t.add(l)
		}
	}
	for _, record := range absent {
		l := parseLine(record.text)
		l.takeRecord(&record)
		t.add(l)
	}
	s.t = t
	if hasOwnKey(old, t, max(t.highest, agentrecord.Highest(s.o.Ledger))) {
		name, err := s.o.saveUndone(s.root, text)
		if err != nil {
			return err
		}
		s.o.Log.Warn(textReplaced, slog.String("copy", name))
	}
	return nil
}

// hasOwnKey reports whether the local table (own) has a key that no master can have issued.
// That is so if the agent's id is above highest, or if the masters' table has a different
// key for that id. Other keys that the masters' table lacks are ignored, because a master
// may have purged them.
func hasOwnKey(own, masters *table, highest int) bool {
	return slices.ContainsFunc(own.lines, func(l line) bool {
		if l.kind != live || !isUncommitted(l) {
			return false
		}
		if at := masters.ids.find(masters.lines, l.id(), nil); at >= 0 {
			return !masters.lines[at].entry().Secret.Equal(l.entry().Secret)
		}
		return numericID(l.id()) > highest
	})
}

// parseLine parses one line that has no newline.
func parseLine(text string) line {
	key, hasKey, _ := agent.ParseKey(text) // a malformed line is kept as a comment
	return lineOf(agent.KeyLine{Clean: text, Key: key, HasKey: hasKey && len(text) <= maxLine})
}

func isUncommitted(l line) bool { return l.serial == 0 }

// record returns l as the ledger stores it.
func (l *line) record() agentrecord.Line {
	return agentrecord.Line{Serial: l.serial, Added: l.added, Text: agent.NewSecret(l.text), Undelivered: l.undelivered}
}

// takeRecord copies the ledger's fields, except the text, from committed to l.
func (l *line) takeRecord(committed *line) {
	l.serial, l.added, l.undelivered = committed.serial, committed.added, committed.undelivered
}

// matchLines pairs the elements of lines with the committed lines (known) that have the
// same text, and copies their ledger fields with takeRecord. It returns the committed lines
// that found no match.
func matchLines(lines, known []line) (left []line) {
	same := 0
	for ; same < min(len(lines), len(known)) && lines[same].text == known[same].text; same++ {
		lines[same].takeRecord(&known[same])
	}
	lines, known = lines[same:], known[same:]
	byText := make(map[string][]int, len(known)) // maps a text to several positions, because a file may repeat a line
	for i := range known {
		byText[known[i].text] = append(byText[known[i].text], i)
	}
	matched := make([]bool, len(known))
	for i := range lines {
		l := &lines[i]
		if at := byText[l.text]; len(at) > 0 {
			l.takeRecord(&known[at[0]])
			matched[at[0]], byText[l.text] = true, at[1:]
		}
	}
	for i := range known {
		if !matched[i] {
			left = append(left, known[i])
		}
	}
	return left
}
