package userdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
)

// replacedSuffix is appended to the name of the backup that is kept when the ledger's
// content overwrites a file.
const replacedSuffix = ".replaced"

// Adopt runs when this node is elected master. It rewrites the local files to match the
// ledger. If no master has filled the ledger yet, it first imports the files into it. It
// creates no database unless the ledger has users. Without a ledger it does nothing.
func (s *Store) Adopt(ctx context.Context) error {
	if !s.IsReplicated() {
		return nil
	}
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	if !ledger.IsImported(s.cfg.Ledger, ledger.Security) {
		if err := s.importFiles(ctx); err != nil {
			return fmt.Errorf("import the API's users: %w", err)
		}
	}
	if err := s.rewriteFiles(ctx); err != nil {
		return fmt.Errorf("adopt the API's users: %w", err)
	}
	s.leading = true
	return nil
}

// readFiles returns the content of the files without regard to the ledger, or an empty
// Snapshot if there is no database.
func (s *Store) readFiles(ctx context.Context) (*Snapshot, error) {
	if s.isMissing(File) {
		return newSnapshot(), nil
	}
	cfg := s.cfg
	cfg.Ledger = nil
	plain := New(cfg)
	defer plain.Close()
	return plain.read(ctx)
}

func (s *Store) importFiles(ctx context.Context) error {
	err := s.refreshSettings()
	var content *Snapshot
	if err == nil {
		content, err = s.readFiles(ctx)
	}
	if err == nil {
		_, err = content.image() // check that the next master could rebuild a database from this content
	}
	if err != nil {
		failure := failureOf(err)
		return fmt.Errorf("%w. %s", failure.Err, Remedy(failure.Code))
	}
	all := content.records()
	for name, text := range s.usableFiles() {
		if len(text) > 0 {
			all[fileKey(name)] = string(text)
		}
	}
	list := make([]ledger.Record, 0, len(all))
	for key, value := range all {
		list = append(list, ledger.Record{Key: key, Value: []byte(value)})
	}
	return ledger.Import(ctx, s.cfg.Ledger, ledger.Security, list)
}

// rewriteFiles replaces the files that differ from the ledger.
func (s *Store) rewriteFiles(ctx context.Context) error {
	s.closeDB()
	content, err := parseRecords(s.cfg.Ledger.All(ledger.Security))
	if err != nil {
		return err
	}
	for _, name := range smallFiles {
		if err := s.rewriteSmallFile(name); err != nil {
			return err
		}
	}
	if err := s.refreshSettings(); err != nil {
		return err
	}
	content.Settings = s.settings // needed because the token lifetime decides when revocations expire
	committed := content.records()
	own, err := s.readFiles(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil || !maps.Equal(own.records(), committed) {
		// Withdraw the initial passwords if they belong to an unrelated database. Don't do
		// so while leading: the database file has then merely gone missing, and the
		// passwords are still valid.
		if err == nil && !s.leading && !own.hasOriginOf(content) {
			if err := s.withdrawPasswords(); err != nil {
				return err
			}
		}
		if err := s.rewriteDatabase(content, len(committed) == 0); err != nil {
			return err
		}
	}
	s.committed = committed
	return nil
}

// restoreMissing recreates the files from the replicated users if the database file has
// disappeared during this node's term as master.
func (s *Store) restoreMissing(ctx context.Context) error {
	if err := s.commit(ctx); err != nil { // an empty commit confirms that this node is still the master
		return err
	}
	if err := s.rewriteFiles(ctx); err != nil {
		return err
	}
	s.cfg.Log.Warn("The database of the API's users was missing; wrote it again from the replicated users.", slog.String("file", s.path(File)))
	return nil
}

// hasOriginOf reports whether two databases descend from the same original, and so had the
// same initial passwords. It compares the creation time of a default user.
func (s *Snapshot) hasOriginOf(other *Snapshot) bool {
	a, b := s.Users[dashboardUser], other.Users[dashboardUser]
	return a != nil && b != nil && a.created == b.created
}

// withdrawPasswords renames PasswordsFile and logs a warning. It is called when the initial
// passwords in that file may not match the users in the ledger.
func (s *Store) withdrawPasswords() error {
	if s.isMissing(PasswordsFile) {
		return nil
	}
	if err := s.setAside(PasswordsFile, 0o600); err != nil {
		return err
	}
	if err := s.remove(PasswordsFile); err != nil {
		return err
	}
	s.cfg.Log.Warn("The first passwords on this node may not be those of the cluster's users; if they fail, set one with 'testudo users password USER'.",
		slog.String("file", s.path(PasswordsFile+replacedSuffix)))
	return nil
}

func (s *Store) rewriteSmallFile(name string) error {
	committed, _ := s.cfg.Ledger.Get(ledger.Security, fileKey(name))
	if text, err := readSmallFile(s.path(name)); err == nil && bytes.Equal(text, committed.Value) {
		return nil
	}
	if name == SettingsFile && !s.isMissing(name) {
		if err := s.setAside(name, fileMode); err != nil {
			return err
		}
		s.logReplaced(name)
	}
	if len(committed.Value) == 0 {
		return s.remove(name)
	}
	if err := s.makeDir(); err != nil {
		return err
	}
	return s.writeFile(name, committed.Value, fileMode)
}

// rewriteDatabase backs up this node's database and replaces it with one that has the given
// content. If isEmpty is set, it removes the database instead.
func (s *Store) rewriteDatabase(content *Snapshot, isEmpty bool) error {
	if err := s.makeDir(); err != nil {
		return err
	}
	if !s.isMissing(File) {
		if err := s.setAside(File, fileMode); err != nil {
			return err
		}
		s.logReplaced(File)
	}
	if isEmpty {
		return s.remove(File)
	}
	if err := s.removeJournals(); err != nil {
		return err
	}
	return s.writeDatabase(content)
}

func (s *Store) logReplaced(name string) {
	s.cfg.Log.Info("Replaced this node's copy of the API's users or settings with the cluster's.",
		slog.String("file", s.path(name)), slog.String("backup", s.path(name+replacedSuffix)))
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// errDeposed returns the error for any operation while this node isn't the elected master.
func errDeposed() error { return errcode.Wrap(errcode.MasterChanged, nil, ledger.ErrDeposed) }
