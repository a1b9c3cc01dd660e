package keystore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"strconv"
	"strings"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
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
	text, err := s.file.read()
	if err != nil {
		return err
	}
	if s.file.seen != nil {
		s.modified = s.file.seen.ModTime()
	}
	s.modified, s.unclean = m.crash(alone, s.modified)
	if m.Open && alone {
		s.cleanTemporary()
		// An unterminated last line may be our own interrupted write. But we never
		// write CR or UTF-16, so if the text has either, it comes from an editor and is
		// kept.
		tail := text[strings.LastIndexByte(text, '\n')+1:]
		if tail != "" && !strings.Contains(tail, "\r") && agent.CheckKeysEncoding(text) == nil {
			if text, err = s.cutTail(text); err != nil {
				return err
			}
		}
	}
	s.t = s.parse(text)
	s.highest = max(m.Highest, s.t.highest)
	return nil
}

// cutTail removes the partial last line that a crashed process left. No agent has
// received that key.
func (s *Store) cutTail(text string) (string, error) {
	whole := text[:strings.LastIndexByte(text, '\n')+1]
	if err := cutFile(s.root, layout.Keys, int64(len(whole)), int64(len(text))); err != nil {
		return "", fmt.Errorf("remove a partial last line: %w", err)
	}
	s.o.Log.Warn("Removed a partial last line that a crash left in client.keys. No agent had received that key.", slog.Int("bytes", len(text)-len(whole)))
	info, err := s.root.Stat(layout.Keys)
	if err != nil {
		return "", err
	}
	s.file.seen, s.file.unterminated = info, false
	return whole, nil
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

// parse parses the text of client.keys and fills in the agents' enrolment times. It
// also records whether the text can't be parsed (s.unreadable) or needs reformatting
// (s.untidy).
func (s *Store) parse(text string) *table {
	t, bad := parseTable(text)
	s.unreadable, s.untidy = nil, t.untidy
	if t.untidy { // parse the cleaned text instead, because the file will be rewritten that way
		t, bad = parseTable(agent.CleanKeys(text))
	}
	if len(bad) > 0 {
		_, err := agent.ReadKeys(strings.NewReader(text), agent.KeyLimits{}, func(agent.Key) {})
		if errors.Is(err, agent.ErrKeysUnreadable) {
			s.unreadable = fmt.Errorf("%s, %w", layout.Keys, err)
			return newTable(0)
		}
	}
	if err := readTimestamps(s.root, t); err != nil {
		s.o.Log.Warn("Can't read the agents' enrolment times.", slog.Any("error", err))
	}
	s.logBad(bad)
	return t
}

// maxBadLines is the maximum number of line numbers in the warning about malformed lines.
const maxBadLines = 20

// logBad logs the numbers of malformed lines, unless they are the same as last time.
func (s *Store) logBad(bad []int) {
	numbers := make([]string, 0, maxBadLines)
	for _, number := range bad[:min(len(bad), maxBadLines)] {
		numbers = append(numbers, strconv.Itoa(number))
	}
	text := strings.Join(numbers, ", ")
	if text != s.badLines && text != "" {
		s.o.Log.Warn("Lines of client.keys are not of the form \"ID NAME ADDRESS KEY\". They are kept as they are.",
			slog.String("lines", text), slog.Int("count", len(bad)))
	}
	s.badLines = text
}

// reload rereads client.keys if another program has changed it. The caller must hold
// the lock on the file (see withLock).
func (s *Store) reload(ctx context.Context) error {
	touched, err := s.file.modified()
	if err != nil {
		return fmt.Errorf("stat %s: %w", layout.Keys, err)
	}
	if s.file.missing && s.t.live > 0 {
		s.missingFile.Fail(s.o.Log, slog.LevelWarn, "client.keys is missing; the next change will recreate it.")
	} else {
		s.missingFile.Recovered(s.o.Log, "client.keys exists again.")
	}
	if s.file.missing {
		s.unreadable = nil
	}
	if !touched {
		return s.unreadable
	}
	text, err := s.file.read()
	if err != nil {
		return fmt.Errorf("read %s: %w", layout.Keys, err)
	}
	if s.file.missing {
		return nil
	}
	m, err := readMark(s.root)
	if err != nil {
		return err
	}
	t := s.parse(text)
	if s.unreadable != nil {
		return s.unreadable
	}
	if s.o.Ledger != nil {
		if accepted, err := s.commitEdit(ctx, t); !accepted {
			s.untidy = false
			return err
		}
	}
	s.highest = max(s.highest, m.Highest, t.highest)
	if t.highest < s.highest && m.Highest < s.highest {
		if err := s.writeMark(s.highest); err != nil {
			return err
		}
	}
	known := s.t
	s.mu.Lock()
	s.t = t
	s.mu.Unlock()
	if !t.sameEntries(known) {
		s.emptied.Store(false)
		s.emptiedByOthers = t.live == 0
		s.o.Log.Info("Reloaded client.keys after another program changed it.", slog.Int("agents", t.live), slog.Int("before", known.live))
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
func (s *Store) refresh(ctx context.Context) {
	restore := s.needsRestoring() // decide before checking the file again, so that an editor gets one interval to finish
	touched, err := s.file.modified()
	switch {
	case restore && s.unreadable == nil:
		err = s.withLock(ctx, s.restore)
	case err != nil || touched || s.file.missing:
		err = s.withLock(ctx, s.reload)
	case s.unreadable != nil:
		err = s.unreadable
	case s.untidy:
		err = s.withLock(ctx, s.tidy)
	case s.file.unterminated:
		err = s.withLock(ctx, s.endLine)
	case s.marked && s.highest > s.markedHighest:
		err = s.withLock(ctx, func(context.Context) error { return s.writeMark(s.highest) })
	}
	switch {
	case err == nil:
		s.checkFailures.Recovered(s.o.Log, "Checking client.keys for changes works again.")
	case errors.Is(err, agent.ErrKeysUnreadable):
		s.checkFailures.Fail(s.o.Log, slog.LevelWarn, "Agents can't be added or removed until client.keys is repaired.", slog.Any("error", err))
	case ctx.Err() == nil:
		s.checkFailures.Fail(s.o.Log, slog.LevelWarn, "Can't check client.keys for changes.", slog.Any("error", err))
	}
}

// withLock calls do while holding the lock on client.keys.
func (s *Store) withLock(ctx context.Context, do func(context.Context) error) error {
	release, err := s.o.lock(ctx, s.root)
	if err != nil {
		return err
	}
	defer release()
	return do(ctx)
}

// endLine appends the missing final newline to client.keys; markOpen explains why that
// matters. If the file has changed since it was read, endLine reloads it instead.
func (s *Store) endLine(ctx context.Context) error {
	if touched, err := s.file.modified(); err == nil && !touched {
		if err := s.file.endLine(); !errors.Is(err, errMoved) {
			return err
		}
	}
	return s.reload(ctx)
}

// tidy rewrites a file that an editor has saved in a form that Wazuh 4.7.5 misreads. It
// skips a file that is still changing.
func (s *Store) tidy(ctx context.Context) error {
	seen := s.file.seen
	text, err := s.file.read()
	if clean := agent.CleanKeys(text); err == nil && filetree.Unchanged(seen, s.file.seen) && clean != text {
		if _, err = s.o.replace(s.root, layout.Keys, strings.NewReader(clean), !s.o.NoSync); err == nil {
			s.o.Log.Info("Rewrote client.keys without byte-order marks, CRs and extra blanks, which Wazuh 4.7.5 misreads.")
		}
	}
	s.file.forget()
	return errors.Join(err, s.reload(ctx))
}

// writeMark updates the state file (markPath): it records that the store is open, and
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
	release, err := s.o.lock(context.Background(), s.root)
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
