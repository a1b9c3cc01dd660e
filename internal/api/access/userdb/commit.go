package userdb

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"path"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
)

// watchInterval is how often Watch looks for changes by other programs.
const watchInterval = 500 * time.Millisecond

// smallFiles are the files that the ledger stores verbatim.
var smallFiles = []string{SettingsFile, PrivateKeyFile, PublicKeyFile}

func fileKey(name string) string { return filePrefix + path.Base(name) }

// IsReplicated reports whether the Store has a ledger. If it does, other masters may have
// written its content and issued tokens.
func (s *Store) IsReplicated() bool { return s.cfg.Ledger != nil }

// Watch polls the files until ctx ends, and commits other programs' changes to the ledger.
// Read does the same, but only runs when the API gets requests. Watch needs a ledger.
func (s *Store) Watch(ctx context.Context) {
	for lifecycle.WaitTick(ctx, watchInterval) {
		_ = s.Sync(ctx) // the Store logs its own failures
	}
}

// Sync commits the current content of the files to the ledger. Unlike Read, it never
// creates the default users. Without a ledger it does nothing.
func (s *Store) Sync(ctx context.Context) error {
	if !s.IsReplicated() {
		return nil
	}
	return s.locked(ctx, func(ctx context.Context) error {
		if len(s.committed) == 0 && s.isMissing(File) {
			return s.refreshFiles(ctx)
		}
		_, err := s.read(ctx)
		return err
	})
}

// commit writes the changes to the ledger, if there is one. Called without changes, it only
// confirms that this node is still the master.
func (s *Store) commit(ctx context.Context, changes ...ledger.Change) error {
	if !s.IsReplicated() {
		return nil
	}
	err := s.cfg.Ledger.Commit(ctx, changes...)
	if errors.Is(err, ledger.ErrDeposed) {
		s.leading = false
	}
	return err
}

// resign gives up the mastership after a change was committed to the ledger but couldn't be
// written to the files. It returns ledger.ErrDeposed; without a ledger it returns err.
func (s *Store) resign(err error) error {
	if !s.IsReplicated() {
		return err
	}
	s.leading = false
	s.cfg.Ledger.Resign(fmt.Errorf("write the API's users to %s: %w", Dir, err))
	return ledger.ErrDeposed
}

// commitUpdate commits an open transaction's result to the ledger, before the database gets
// it.
func (s *Store) commitUpdate(ctx context.Context, content *Snapshot) error {
	if !s.IsReplicated() {
		return nil
	}
	next := content.records()
	if err := s.commit(ctx, s.committed.changesTo(next)...); err != nil {
		return err
	}
	s.committed = next
	return nil
}

// commitLoaded commits content that was loaded from the database to the ledger: another
// program's changes, or the default users of a new database.
func (s *Store) commitLoaded(ctx context.Context, content *Snapshot) error {
	if !s.IsReplicated() || len(s.committed.changesTo(content.records())) == 0 {
		return nil
	}
	if _, err := content.image(); err != nil { // refuse content from which the next master couldn't rebuild a database
		return err
	}
	err := s.commitUpdate(ctx, content)
	if errors.Is(err, ledger.ErrDeposed) && len(s.committed) == 0 {
		return errors.Join(err, s.withdrawPasswords()) // our new users may never reach the ledger, so their passwords may be wrong
	}
	return err
}

// refreshFiles reads the settings, and commits the small files that differ from the ledger.
func (s *Store) refreshFiles(ctx context.Context) error {
	if err := s.refreshSettings(); err != nil || !s.IsReplicated() {
		return err
	}
	var changes []ledger.Change
	for name, text := range s.usableFiles() {
		committed, _ := s.cfg.Ledger.Get(ledger.Security, fileKey(name))
		switch {
		case bytes.Equal(text, committed.Value):
		case len(text) == 0:
			changes = append(changes, ledger.Delete(ledger.Security, fileKey(name)))
		default:
			changes = append(changes, ledger.Put(ledger.Security, fileKey(name), text))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return s.commit(ctx, changes...)
}

// usableFiles returns the contents of the settings file, as last read, and of the key
// files. A missing file has nil content. A key that is unreadable or half written is left
// out; package auth reports such keys.
func (s *Store) usableFiles() map[string][]byte {
	files := map[string][]byte{SettingsFile: s.settingsText}
	for _, name := range []string{PrivateKeyFile, PublicKeyFile} {
		text, err := readSmallFile(s.path(name))
		if block, _ := pem.Decode(text); err == nil && (text == nil || block != nil) {
			files[name] = text
		}
	}
	return files
}
