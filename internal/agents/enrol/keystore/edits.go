package keystore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/keytable"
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
// the edit looks like an accident, commitEdit sets s.rejected instead.
//
// It doesn't delete the groups of agents that the edit removes, so that a half-saved file
// can't cost an agent its groups. They stay in the ledger until the agent's database row is
// deleted.
func (s *Store) commitEdit(ctx context.Context, t *keytable.Text) error {
	if s.rejected = checkAccident(t.Summary(), s.text().Summary()); s.rejected == nil {
		err := s.commitDifference(ctx, t)
		if !errors.Is(err, ledger.ErrTooLarge) {
			return err
		}
		s.rejected = fmt.Errorf("%w: it changes too many lines at once", ErrRejected)
	}
	return nil
}

func (s *Store) commitDifference(ctx context.Context, t *keytable.Text) error {
	extra, absent := s.o.Committed.compare(t)
	var changes []ledger.Change
	if len(extra) > 0 {
		times := s.readTimes(t)
		for _, l := range extra {
			changes = append(changes, s.put(l.Text, times.of(l.Key().Text), false))
		}
	}
	for _, serial := range absent {
		changes = append(changes, agentrecord.DeleteLine(serial))
	}
	if highest := t.Summary().Highest; highest > agentrecord.Highest(s.o.Ledger) {
		changes = append(changes, agentrecord.PutHighest(highest))
	}
	if len(changes) == 0 {
		return nil
	}
	if err := s.o.Ledger.Commit(ctx, changes...); err != nil {
		return fmt.Errorf("replicate the edit of %s: %w", layout.Keys, err)
	}
	return nil
}

// checkAccident compares an edited client.keys with the committed keys. It returns an error
// that wraps ErrRejected if the edit seems to have lost keys by accident.
func checkAccident(edit, committed keytable.Summary) error {
	switch lost := committed.Live - edit.Live; {
	case edit.Live == 0 && lost > 0:
		return fmt.Errorf("%w: the file has no keys left", ErrRejected)
	case lost > manyKeys && lost > edit.Live && (edit.Unterminated || edit.BadLines > 0):
		return fmt.Errorf("%w: the file is cut off or malformed, and has lost most of its keys", ErrRejected)
	}
	return nil
}

// needsRestoring reports whether client.keys must be rewritten from the replicated keys.
func (s *Store) needsRestoring() bool {
	return s.o.Ledger != nil && (s.rejected != nil || s.file.Missing && s.Len() > 0)
}

// restore rewrites a missing or rejected client.keys, unless it has changed again.
func (s *Store) restore(ctx context.Context) error {
	if touched, err := s.file.Modified(); err != nil || touched {
		return s.reload(ctx)
	}
	if err := s.o.Ledger.Commit(ctx); err != nil {
		return err
	}
	if s.file.Missing {
		s.o.Log.Warn("client.keys was missing; it is restored from the replicated keys.")
	}
	return s.overwrite(change{})
}

// overwrite writes the store's keys to client.keys. If another program has just edited the file,
// overwrite merges that edit with c, the latest change, or saves a backup of it if merging fails.
func (s *Store) overwrite(c change) error {
	err := keytable.ErrMoved
	for tries := 0; isReplaced(err) && tries < maxTries; tries++ {
		err = s.tryOverwrite(c)
	}
	if err != nil {
		return err
	}
	s.rejected, s.unreadable = nil, nil
	return nil
}

func (s *Store) tryOverwrite(c change) error {
	touched, err := s.file.Modified()
	if err != nil {
		return err
	}
	if touched {
		if err := s.mergeEdit(c); err != nil || s.rejected == nil {
			return err
		}
	}
	if s.rejected != nil && !s.file.Missing {
		if err := s.undoEdit(); err != nil {
			return err
		}
	}
	return s.file.Save(s.text())
}

// undoEdit saves and reports a rejected edit of client.keys that is about to be overwritten.
func (s *Store) undoEdit() error {
	text, err := s.file.Bytes()
	if err != nil {
		return err
	}
	attrs := []any{slog.Any("reason", s.rejected)}
	if len(text) > 0 {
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
func (o *Options) saveUndone(root confine.Dir, text []byte) (name string, err error) {
	const unique = 4 // number of random characters that distinguish copies made in the same second
	name = path.Join(layout.UndoneDir, undonePrefix+o.Now().UTC().Format("20060102-150405")+"-"+rand.Text()[:unique])
	if err = root.MkdirAll(layout.UndoneDir, 0o750); err == nil {
		_, err = replaceFile(root, name, bytes.NewReader(text), true)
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

// replaceFile writes a file atomically. An existing file keeps its mode and owner.
func replaceFile(root confine.Dir, name string, r io.Reader, sync bool) (int64, error) {
	return (&keytable.File{Home: root}).ReplaceOther(name, r, sync)
}
