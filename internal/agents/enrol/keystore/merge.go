package keystore

import (
	"errors"
	"fmt"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
)

// Another program may change client.keys while the store commits a batch. The store then
// applies the batch to that program's version, and the next reload commits the edit.

var errEditConflict = errors.New("it concerns an agent that was added or removed at the same moment")

// mergeEdit applies a committed change to a client.keys that another program has edited
// meanwhile. The store's text has the change already. If the edit can't be kept, mergeEdit sets
// s.rejected and leaves the file alone.
func (s *Store) mergeEdit(c change) error {
	edit, err := s.file.Load(nil)
	switch {
	case errors.Is(err, agent.ErrKeysUnreadable):
		s.rejected = fmt.Errorf("%w: %w", ErrRejected, err)
		return nil
	case err != nil:
		return err
	case edit == nil:
		return keytable.ErrMoved
	}
	changed := map[string]bool{}
	for text := range strings.Lines(string(c.Append)) {
		changed[strings.TrimSuffix(text, "\n")] = true
	}
	for _, l := range c.deleted {
		changed[l.Text] = true
	}
	untouched := true // the edit has none of the changed lines
	committed := s.text().Filter(func(l keytable.Line) bool { return !changed[l.Text] }, nil)
	rest := edit.Filter(func(l keytable.Line) bool {
		untouched = untouched && !changed[l.Text]
		return !changed[l.Text]
	}, nil)
	left := rest.Summary()
	left.Unterminated = edit.Summary().Unterminated
	if s.rejected = checkMerge(rest, committed, changed); s.rejected == nil {
		s.rejected = checkAccident(left, committed.Summary())
	}
	if s.rejected != nil {
		return nil
	}
	defer s.file.Forget() // so that the next check reads the edit
	switch {
	case len(c.deleted) == 0 && untouched:
		return s.file.Write(c.Edit) // append instead of replacing the file, because an editor may still be writing to it
	case left.Unterminated:
		s.rejected = fmt.Errorf("%w: the file was cut off while agents were added or removed", ErrRejected)
		return nil
	}
	rest.Apply(keytable.Edit{Append: c.Append})
	return s.file.Save(rest)
}

// checkMerge returns an error if an edit of client.keys gives another agent the id, name or
// address of one of the changed lines. Neither edit nor committed may have those lines.
func checkMerge(edit, committed *keytable.Text, changed map[string]bool) error {
	for text := range changed {
		if keytable.KindOf(text) != keytable.Live {
			continue
		}
		key := keytable.Line{Text: text}.Key()
		for _, k := range []lookup{{keytable.ID, key.Text}, {keytable.Name, key.Name}, {keytable.Address, keytable.BareAddress(key.Address)}} {
			_, inEdit := find(edit, k.field, k.value, nil)
			if _, before := find(committed, k.field, k.value, nil); inEdit && !before {
				return fmt.Errorf("%w: %w", ErrRejected, errEditConflict)
			}
		}
	}
	return nil
}
