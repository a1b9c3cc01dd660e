package keystore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// load reads client.keys when the store is opened, and repairs it after a crash. alone
// is true if no other process has a Store open.
func (s *Store) load(alone bool) error {
	if s.o.ShortLived {
		if err := s.o.keepCrash(s.root, alone); err != nil {
			return err
		}
	}
	m, err := readMark(s.root)
	if err != nil {
		return err
	}
	s.modified, s.unclean = m.crash(alone, s.file.ModTime())
	if m.Open && alone {
		s.cleanTemporary()
		if err := s.cutTail(); err != nil {
			return fmt.Errorf("remove a partial last line: %w", err)
		}
		if err := s.undoRemovals(); err != nil {
			return fmt.Errorf("undo a removal that a crash has interrupted: %w", err)
		}
	}
	if s.file.Missing || s.unreadable != nil {
		s.t.Store(keytable.Empty())
	}
	s.takeText(s.text())
	s.highest = max(m.Highest, s.text().Summary().Highest)
	return nil
}

// cutTail removes the partial last line that a crashed process left. No agent has
// received that key.
func (s *Store) cutTail() error {
	if s.unreadable == nil && !s.text().Summary().Unterminated {
		return nil
	}
	data, err := s.file.Bytes()
	whole := bytes.LastIndexByte(data, '\n') + 1
	// We never write CR or UTF-16, so if the text has either, it comes from an editor and is kept.
	if err != nil || whole == len(data) || bytes.IndexByte(data[whole:], '\r') >= 0 || agent.CheckKeysEncoding(string(data[:min(len(data), 64)])) != nil {
		return err
	}
	if err := cutFile(s.root, layout.Keys, int64(whole), int64(len(data))); err != nil {
		return err
	}
	s.o.Log.Warn("Removed a partial last line that a crash left in client.keys. No agent had received that key.", slog.Int("bytes", len(data)-whole))
	t, err := s.file.Load(keytable.Empty())
	s.unreadable = nil
	if errors.Is(err, agent.ErrKeysUnreadable) {
		s.unreadable = err
		return nil
	}
	s.t.Store(cmp.Or(t, s.text()))
	return err
}

// undoRemovals wipes the last lines if they mark agents as removed that still have their keys. A
// crash has then interrupted these removals before they were answered.
func (s *Store) undoRemovals() error {
	isEditable := s.unreadable == nil && !s.file.Untidy
	if s.o.Ledger != nil || !isEditable || s.text().Summary().Removed == 0 {
		return nil // a ledger repairs the file itself
	}
	var last []keytable.Line
	for l := range s.text().Lines() {
		last = append(last, l)
		if l.Kind != keytable.Removed {
			last = last[:0]
		}
	}
	last = slices.DeleteFunc(last, func(l keytable.Line) bool {
		live, ok := find(s.text(), keytable.ID, l.Key().Text, nil)
		return !ok || live.Text != strings.Replace(l.Text, " !", " ", 1)
	})
	if len(last) == 0 {
		return nil
	}
	e := keytable.Edit{Wipe: spans(last)}
	err := s.file.Write(e)
	if err == nil {
		s.text().Apply(e)
	}
	return err
}

// cleanTemporary removes the temporary files that a crashed process left.
func (s *Store) cleanTemporary() {
	for _, name := range []string{layout.Keys, layout.AgentTimestamps} {
		at, err := confine.Locate(s.root, name)
		if err != nil {
			continue // skip a bad link: the error is reported when the file is read
		}
		dir, base := path.Split(at.Name)
		entries, err := fs.ReadDir(at.Dir.FS(), path.Clean(dir))
		for _, e := range entries {
			if atomicfile.IsTemporary(e.Name()) && strings.HasPrefix(e.Name(), "."+base+".") {
				err = errors.Join(err, at.Dir.Remove(dir+e.Name()))
			}
		}
		at.Close()
		if err != nil {
			s.o.Log.Warn("Can't delete the temporary copies of client.keys that a crash left.", slog.Any("error", err))
		}
	}
}

// takeText makes t, which was read from client.keys, the store's keys.
func (s *Store) takeText(t *keytable.Text) {
	if s.o.Ledger == nil { // otherwise the ledger has the times
		times := s.readTimes(t)
		s.timesMu.Lock()
		s.times = times
		s.timesMu.Unlock()
	}
	s.t.Store(t)
	s.logBad(t.Summary())
}

// maxBadLines is the maximum number of line numbers in the warning about malformed lines.
const maxBadLines = 20

// logBad logs the numbers of malformed lines, unless they are the same as last time.
func (s *Store) logBad(t keytable.Summary) {
	numbers := make([]string, 0, maxBadLines)
	for _, bad := range t.Bad[:min(len(t.Bad), maxBadLines)] {
		numbers = append(numbers, strconv.Itoa(bad.Line))
	}
	text := strings.Join(numbers, ", ")
	if text != s.badLines && text != "" {
		s.o.Log.Warn("Lines of client.keys are not of the form \"ID NAME ADDRESS KEY\". They are kept as they are.",
			slog.String("lines", text), slog.Int("count", t.BadLines))
	}
	s.badLines = text
}

// reload rereads client.keys if another program has changed it. The caller must hold
// the lock on the file (see withLock).
func (s *Store) reload(ctx context.Context) error {
	touched, err := s.file.Modified()
	if err != nil {
		s.unreadable = err
		s.file.Forget()
		return err
	}
	known := s.text()
	if s.file.Missing && s.Len() > 0 {
		s.missingFile.Fail(s.o.Log, slog.LevelWarn, "client.keys is missing; the next change will recreate it.")
	} else {
		s.missingFile.Recovered(s.o.Log, "client.keys exists again.")
	}
	if s.file.Missing {
		s.unreadable = nil
	}
	if !touched {
		return s.unreadable
	}
	t, err := s.file.Load(known)
	s.unreadable = err
	if err != nil || s.file.Missing {
		return err
	}
	m, err := readMark(s.root)
	if err == nil && s.o.Ledger != nil {
		err = s.commitEdit(ctx, t)
	}
	if err != nil {
		s.file.Forget() // so that the next check finds the edit again
	}
	if err != nil || s.rejected != nil {
		return err
	}
	now := t.Summary()
	s.highest = max(s.highest, m.Highest, now.Highest)
	if now.Highest < s.highest && m.Highest < s.highest {
		if err := s.writeMark(s.highest); err != nil {
			s.file.Forget()
			return err
		}
	}
	if t == known {
		return nil
	}
	s.takeText(t)
	if t.Sums().Total() != known.Sums().Total() {
		s.emptied.Store(false)
		s.emptiedByOthers = now.Live == 0
		s.o.Log.Info("Reloaded client.keys after another program changed it.", slog.Int("agents", now.Live), slog.Int("before", known.Summary().Live))
	}
	return nil
}

// refresh is the periodic check of client.keys. It locks the file only if there is one
// of these things to do:
//   - reload the file
//   - restore it from the replicated keys
//   - repair its formatting
//   - add a missing final newline, so that crash recovery doesn't remove the last key
//   - record a new highest id in the state file, so that no id is reused after a crash
//   - make Wazuh's programs notice a removal
func (s *Store) refresh(ctx context.Context) {
	restore := s.needsRestoring() // decide before checking the file again, so that an editor gets one interval to finish
	touched, err := s.file.Modified()
	switch {
	case restore && s.unreadable == nil:
		err = s.withLock(ctx, s.restore)
	case err != nil || touched || s.file.Missing:
		err = s.withLock(ctx, s.reload)
	case s.unreadable != nil:
		err = s.unreadable
	case s.file.Untidy || s.text().Summary().Unterminated:
		err = s.withLock(ctx, s.tidy)
	case s.marked && s.highest > s.markedHighest:
		err = s.withLock(ctx, func(context.Context) error { return s.writeMark(s.highest) })
	case s.file.HasNews():
		err = s.withLock(ctx, func(context.Context) error { s.file.Announce(); return nil })
	}
	s.noteCheck(ctx, err)
}

// noteCheck logs the outcome of a check of client.keys, unless it is the same as before.
func (s *Store) noteCheck(ctx context.Context, err error) {
	switch {
	case err == nil:
		s.checkFailures.Recovered(s.o.Log, "Checking client.keys for changes works again.")
	case errors.Is(err, agent.ErrKeysUnreadable):
		s.checkFailures.Fail(s.o.Log, slog.LevelWarn, "Agents can't be added or removed until client.keys is repaired.", slog.Any("error", err))
	case ctx.Err() == nil:
		s.checkFailures.Fail(s.o.Log, slog.LevelWarn, "Can't check client.keys for changes.", slog.Any("error", err))
	}
}

// withLock calls do while holding the lock on client.keys, and publishes the result.
func (s *Store) withLock(ctx context.Context, do func(context.Context) error) error {
	release, err := lockKeys(ctx, s.root)
	if err != nil {
		return err
	}
	defer release()
	defer s.publish()
	return do(ctx)
}

// tidy rewrites a file that an editor has saved in a form that Wazuh 4.7.5 misreads, or else
// appends the missing final newline; markOpen explains why that matters. If the file has changed
// since it was read, tidy reloads it instead.
func (s *Store) tidy(ctx context.Context) error {
	if touched, err := s.file.Modified(); err != nil || touched || s.file.Missing {
		return s.reload(ctx)
	}
	if !s.file.Untidy {
		if err := s.apply(keytable.Edit{}); !errors.Is(err, keytable.ErrMoved) {
			return err
		}
		return s.reload(ctx)
	}
	if err := s.file.Save(s.text()); err != nil {
		return err
	}
	s.o.Log.Info("Rewrote client.keys without byte-order marks, CRs and extra blanks, which Wazuh 4.7.5 misreads.")
	return nil
}

// writeMark updates the state file (layout.KeysMark): it records that the store is open, and
// raises the recorded highest agent id to at least highest.
func (s *Store) writeMark(highest int) error {
	m, err := readMark(s.root)
	if err != nil {
		return err
	}
	highest = max(highest, m.Highest)
	if err := s.o.writeMark(s.root, mark{Highest: highest, Open: true, Crashed: s.crashTimeToKeep(m)}); err != nil {
		return err
	}
	s.marked, s.markedHighest = true, highest
	return nil
}

// unmark records a clean shutdown in the state file, unless another process has a Store
// open.
func (s *Store) unmark() error {
	release, err := lockKeys(context.Background(), s.root)
	if err != nil {
		return err
	}
	defer release()
	m, err := readMark(s.root)
	if err != nil {
		return err
	}
	if alone, err := s.presence.alone(); err != nil || !alone || !m.Open && m.Crashed == s.crashTimeToKeep(m) {
		return err
	}
	return s.o.writeMark(s.root, mark{Highest: max(m.Highest, s.highest), Crashed: s.crashTimeToKeep(m)})
}

// crashTimeToKeep returns the crash time to write back to the state file. A store
// opened by a command-line tool (Options.ShortLived) keeps the recorded time, so that
// the master still learns of the crash when it next starts. Any other store clears it,
// because Store.Unclean has already reported the crash.
func (s *Store) crashTimeToKeep(m mark) int64 {
	if s.o.ShortLived {
		return m.Crashed
	}
	return 0
}
