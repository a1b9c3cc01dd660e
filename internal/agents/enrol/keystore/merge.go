package keystore

import (
	"errors"
	"fmt"
	"slices"
)

// Another program may change client.keys while the store commits a batch. The store then
// applies the batch to that program's version, and the next reload commits the edit.

var errEditConflict = errors.New("it concerns an agent that was added or removed at the same moment")

// mergeEdit applies a committed batch to a client.keys that another program has edited
// meanwhile. The batch is the difference between s.t and next. If the edit can't be kept,
// mergeEdit sets s.rejected and leaves the file alone.
func (s *Store) mergeEdit(next *table) error {
	text, err := s.file.read()
	if err != nil {
		return err
	}
	added, deleted := linesNotIn(next, s.t), linesNotIn(s.t, next)
	edit := s.parse(text)
	changed := slices.Concat(added, deleted)
	rest := withoutLines(edit, changed)
	if s.rejected = s.checkMerge(rest, withoutLines(next, added), changed); s.rejected != nil {
		return nil
	}
	defer s.file.forget() // so that the next check reads the edit
	switch {
	case len(deleted) == 0 && len(rest.lines) == len(edit.lines):
		return s.file.append(textOf(added)) // append instead of replacing the file, because an editor may still be writing to it
	case s.file.unterminated:
		s.rejected = fmt.Errorf("%w: the file was cut off while agents were added or removed", ErrRejected)
		return nil
	}
	for _, l := range added {
		rest.add(l)
	}
	return s.file.rewrite(rest)
}

// checkMerge returns the reason why an edit of client.keys can't be merged with a batch, or
// nil. changed holds the lines that the batch adds or deletes. The caller must have removed
// those lines from edit and committed.
func (s *Store) checkMerge(edit, committed *table, changed []line) error {
	if s.unreadable != nil {
		return fmt.Errorf("%w: %w", ErrRejected, s.unreadable)
	}
	for i := range changed {
		for _, of := range []func(*table) *index{byID, byName, byAddress} {
			key := of(edit).key(&changed[i])
			if of(edit).find(edit.lines, key, nil) >= 0 && of(committed).find(committed.lines, key, nil) < 0 {
				return fmt.Errorf("%w: %w", ErrRejected, errEditConflict)
			}
		}
	}
	return s.checkAccident(edit, committed)
}

// linesNotIn returns the lines of t that other lacks. It compares serial numbers, so both
// tables must have been committed to the ledger.
func linesNotIn(t, other *table) []line {
	serials := make(map[uint64]bool, len(other.lines))
	for i := range other.lines {
		serials[other.lines[i].serial] = true
	}
	return slices.DeleteFunc(slices.Clone(t.lines), func(l line) bool { return serials[l.serial] })
}

// withoutLines returns a copy of t without the given lines, which it compares by text.
func withoutLines(t *table, lines []line) *table {
	drop := make(map[string]bool, len(lines))
	for i := range lines {
		drop[lines[i].text] = true
	}
	rest := newTable(len(t.lines))
	for _, l := range t.lines {
		if !drop[l.text] {
			rest.add(l)
		}
	}
	return rest
}
