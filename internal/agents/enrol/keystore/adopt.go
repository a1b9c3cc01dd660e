package keystore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// takeover describes the keys that a newly elected master's store has found in the ledger, where
// earlier masters committed them. It doesn't change after Open.
type takeover struct {
	at     time.Time // zero if the store has read its keys from client.keys
	serial uint64    // the highest serial number of those lines

	undelivered []Entry
}

// TookOver returns the time at which Open adopted the earlier masters' keys from the ledger.
// ok is false if the store has no ledger, or if Open filled the ledger from client.keys.
func (s *Store) TookOver() (at time.Time, ok bool) { return s.takeover.at, !s.takeover.at.IsZero() }

// Inherited reports whether the agent with the given id was added before this master was
// elected.
func (s *Store) Inherited(id string) bool {
	l, ok := find(s.text(), keytable.ID, id, nil)
	if !ok || s.takeover.serial == 0 {
		return false
	}
	serial := s.o.Committed.serialOf(l.Text, nil)
	return serial > 0 && serial <= s.takeover.serial
}

// open fills the store: from the ledger if that has the keys, otherwise from client.keys.
func (s *Store) open(state keytable.State, alone bool) error {
	if state.Err != nil && !errors.Is(state.Err, agent.ErrKeysUnreadable) {
		return state.Err
	}
	s.t.Store(state.Text)
	if s.o.Ledger != nil && ledger.IsImported(s.o.Ledger, ledger.Keys) {
		if err := s.adopt(state); err != nil {
			return fmt.Errorf("write the replicated keys to %s: %w", layout.Keys, err)
		}
		return nil
	}
	s.unreadable = state.Err
	if err := s.load(alone); err != nil {
		return fmt.Errorf("read %s: %w", layout.Keys, err)
	}
	if s.o.Ledger == nil {
		return nil
	}
	if s.unreadable != nil {
		return fmt.Errorf("%w; repair the file before it is replicated", s.unreadable)
	}
	times := s.readTimes(s.text())
	records := []ledger.Record{agentrecord.PutHighest(s.highest).Record}
	for l := range s.text().Lines() {
		records = append(records, s.put(l.Text, times.of(l.Key().Text), false).Record)
	}
	return ledger.Import(context.Background(), s.o.Ledger, ledger.Keys, records)
}

// adopt makes the keys and their files match the ledger. A standby's keys are equal or lack the
// last few changes, so the file is normally edited in place, if at all.
func (s *Store) adopt(state keytable.State) error {
	var undelivered []uint64
	s.serial, undelivered = s.o.Committed.state()
	s.takeover = takeover{at: time.Now(), serial: s.serial}
	for _, serial := range undelivered {
		if r, ok := agentrecord.GetLine(s.o.Ledger, serial); ok && keytable.KindOf(r.Text.Reveal()) == keytable.Live {
			s.takeover.undelivered = append(s.takeover.undelivered, entryOf(keytable.Line{Text: r.Text.Reveal()}, r.Added))
		}
	}
	m, err := readMark(s.root)
	if err != nil { // delete a damaged state file; it is rewritten from the ledger's data below
		if err := s.root.Remove(layout.KeysMark); err != nil {
			return err
		}
	}
	s.cleanTemporary()
	issued, err := s.takeCommitted(state.Err == nil && s.file.IsKnown() && !s.file.Untidy)
	if err != nil {
		return err
	}
	// Also consider the ids that this node has seen, so that none is reused. They can
	// exceed the ledger's highest id if the ledger was restored from a backup.
	s.highest = min(max(issued, m.Highest), maxID)
	s.rewriteTimes()
	return s.writeMark(s.highest)
}

// takeCommitted drops the lines that the ledger lacks, and appends those that only the ledger has.
// It returns the highest id that a master has issued. If a dropped key was added by hand (see
// hasOwnKey), it saves a backup first. inPlace is true if the file equals the store's text.
func (s *Store) takeCommitted(inPlace bool) (issued int, err error) {
	own := s.text()
	extra, absent := s.o.Committed.compare(own)
	edit := keytable.Edit{Wipe: spans(extra)}
	for _, serial := range absent {
		r, _ := agentrecord.GetLine(s.o.Ledger, serial)
		edit.Append = append(append(edit.Append, r.Text.Reveal()...), '\n')
	}
	if len(extra)+len(absent) > 0 { // a deposed master may have compared with a half-restored ledger
		if err := s.o.Ledger.Commit(context.Background()); err != nil {
			return 0, err
		}
	}
	dropped := make(map[int]bool, len(extra))
	for _, l := range extra {
		dropped[l.At] = true
	}
	arriving := keytable.Of(slices.Clone(edit.Append))
	issued = max(agentrecord.Highest(s.o.Ledger), arriving.Summary().Highest)
	if hasOwnKey(slices.Values(extra), issued, func(id string) (keytable.Line, bool) {
		if l, ok := find(own, keytable.ID, id, func(at int) bool { return dropped[at] }); ok {
			return l, true
		}
		return find(arriving, keytable.ID, id, nil)
	}) {
		name, err := s.o.saveUndone(s.root, own.Bytes())
		if err != nil {
			return 0, err
		}
		s.o.Log.Warn(textReplaced, slog.String("copy", name))
	}
	s.emptied.Store(own.Summary().Live == len(slices.DeleteFunc(extra, func(l keytable.Line) bool { return l.Kind != keytable.Live })) && arriving.Summary().Live == 0)
	if !inPlace || own.Summary().Unterminated || own.Check(edit) != nil {
		s.t.Store(own.Filter(func(l keytable.Line) bool { return !dropped[l.At] }, edit.Append))
		return issued, s.file.Save(s.text())
	}
	if len(edit.Wipe)+len(edit.Append) == 0 {
		return issued, nil
	}
	return issued, s.apply(edit)
}

// hasOwnKey reports whether this node's lines have a key that no master can have issued. That is
// so if the agent's id is above highest, or if the masters have a different key for that id. Other
// keys that the masters lack are ignored, because a master may have purged them.
func hasOwnKey(own iter.Seq[keytable.Line], highest int, masters func(id string) (keytable.Line, bool)) bool {
	for l := range own {
		if l.Kind != keytable.Live {
			continue
		}
		key := l.Key()
		if theirs, ok := masters(key.Text); ok && !theirs.Key().Secret.Equal(key.Secret) || !ok && numericID(key.Text) > highest {
			return true
		}
	}
	return false
}
