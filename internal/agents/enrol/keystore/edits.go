package keystore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"strings"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
)

const (
	undonePrefix = "client.keys."
	maxUndone    = 10

	textReplaced = "This node's client.keys had keys that the masters have removed or never got; it is replaced by the replicated keys."

	// manyKeys is a threshold of checkAccident: an edit that leaves client.keys cut off or
	// malformed is still accepted if it loses at most this many keys.
	manyKeys = 10
)

// ErrRejected is returned by Refresh while client.keys has an edit that won't be
// replicated. The store keeps its entries, and soon restores the file.
var ErrRejected = errors.New("the edit of client.keys isn't replicated")

// commitEdit commits t to the ledger; t is client.keys as another program has edited it. If
// the edit looks like an accident, commitEdit sets s.rejected and returns false.
//
// It doesn't delete the groups of agents that the edit removes, so that a half-saved file
// can't cost an agent its groups. They stay in the ledger until the agent's database row is
// deleted.
func (s *Store) commitEdit(ctx context.Context, t *table) (accepted bool, err error) {
	if s.rejected = s.checkAccident(t, s.t); errors.Is(s.rejected, ErrRejected) {
		return false, nil
	}
	left := matchLines(t.lines, s.t.lines)
	changes := s.numberLines(t.lines)
	for i := range left {
		changes = append(changes, agentrecord.DeleteLine(left[i].serial))
	}
	if t.highest > agentrecord.Highest(s.o.Ledger) {
		changes = append(changes, agentrecord.PutHighest(t.highest))
	}
	if len(changes) > 0 {
		err = s.o.Ledger.Commit(ctx, changes...)
	}
	switch {
	case errors.Is(err, ledger.ErrTooLarge):
		s.rejected = fmt.Errorf("%w: it changes too many lines at once", ErrRejected)
		return false, nil
	case err != nil:
		s.file.forget() // so that the next check finds the edit again
		return false, fmt.Errorf("replicate the edit of %s: %w", layout.Keys, err)
	}
	return true, nil
}

// checkAccident compares an edited client.keys with the committed keys. It returns an error
// that wraps ErrRejected if the edit seems to have lost keys by accident. edit must come
// from the latest call of s.parse.
func (s *Store) checkAccident(edit, committed *table) error {
	switch lost := committed.live - edit.live; {
	case edit.live == 0 && lost > 0:
		return fmt.Errorf("%w: the file has no keys left", ErrRejected)
	case lost > manyKeys && lost > edit.live && (s.file.unterminated || s.badLines != ""):
		return fmt.Errorf("%w: the file is cut off or malformed, and has lost most of its keys", ErrRejected)
	}
	return nil
}

// needsRestoring reports whether client.keys must be rewritten from the replicated keys.
func (s *Store) needsRestoring() bool {
	return s.o.Ledger != nil && (s.rejected != nil || s.file.missing && s.t.live > 0)
}

// restore rewrites a missing or rejected client.keys, unless it has changed again.
func (s *Store) restore(ctx context.Context) error {
	if touched, err := s.file.modified(); err != nil || touched {
		return s.reload(ctx)
	}
	if err := s.o.Ledger.Commit(ctx); err != nil {
		return err
	}
	if s.file.missing {
		s.o.Log.Warn("client.keys was missing; it is restored from the replicated keys.")
	}
	return s.overwrite(s.t)
}

// overwrite writes the committed table t to client.keys and makes it the store's table. If
// another program has just edited the file, overwrite merges that edit, or saves a backup
// of it if merging fails.
func (s *Store) overwrite(t *table) error {
	s.emptied.Store(t.live == 0) // set first, so that Emptied is right as soon as the new file is visible
	err := errMoved
	for tries := 0; isReplaced(err) && tries < maxTries; tries++ {
		err = s.writeTable(t)
	}
	if err != nil {
		return err
	}
	s.rejected, s.unreadable, s.untidy = nil, nil, false
	s.noteTimes(s.o.rewriteTimestamps(s.root, t))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.t = t
	return nil
}

// writeTable makes one attempt to write t to client.keys, for [Store.overwrite].
func (s *Store) writeTable(t *table) error {
	touched, err := s.file.modified()
	if err != nil {
		return err
	}
	if touched {
		if err := s.mergeEdit(t); err != nil || s.rejected == nil {
			return err
		}
	}
	if s.rejected != nil && !s.file.missing {
		if err := s.undoEdit(); err != nil {
			return err
		}
	}
	return s.file.rewrite(t)
}

// undoEdit saves and reports a rejected edit of client.keys that is about to be overwritten.
func (s *Store) undoEdit() error {
	text, err := s.file.read()
	if err != nil {
		return err
	}
	attrs := []any{slog.Any("reason", s.rejected)}
	if text != "" {
		name, err := s.o.saveUndone(s.root, text)
		if err != nil {
			return err
		}
		attrs = append(attrs, slog.String("copy", name))
	}
	s.o.Log.Warn("An edit of client.keys is undone; use the API or the command line to add and remove agents.", attrs...)
	return nil
}

// saveUndone saves a version of client.keys in layout.UndoneDir and returns the copy's
// path. It deletes all but the newest maxUndone copies.
func (o *Options) saveUndone(root confine.Dir, text string) (name string, err error) {
	const unique = 4 // number of random characters that distinguish copies made in the same second
	name = path.Join(layout.UndoneDir, undonePrefix+o.Now().UTC().Format("20060102-150405")+"-"+rand.Text()[:unique])
	if err = root.MkdirAll(layout.UndoneDir, 0o750); err == nil {
		_, err = o.replace(root, name, strings.NewReader(text), true)
	}
	if err != nil {
		return "", fmt.Errorf("save a copy of %s: %w", layout.Keys, err)
	}
	copies, _ := fs.Glob(root.FS(), path.Join(layout.UndoneDir, undonePrefix+"*")) // sorted; fails only for a bad pattern
	for _, old := range copies[:max(0, len(copies)-maxUndone)] {
		if old != name {
			_ = root.Remove(old) // if this fails, the next call of saveUndone tries again
		}
	}
	return name, nil
}
