package userdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/home"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sqlitedb"
)

// Credential is a user's new password, to be shown once.
type Credential struct {
	User     string `json:"user"`
	Password string `json:"password,omitempty"`
}

// Create creates the database and returns the default users' passwords, which it stores
// only as hashes. If the database exists, Create leaves it alone and returns nil.
func Create(ctx context.Context, cfg Config) ([]Credential, error) {
	return New(cfg).create(ctx, func([]Credential) error { return nil })
}

// CreateWithFile is like Create, but writes the passwords to PasswordsFile and logs its
// name. It reports whether it has created the database.
func CreateWithFile(ctx context.Context, cfg Config) (bool, error) {
	s := New(cfg)
	credentials, err := s.create(ctx, func(credentials []Credential) error {
		text := []byte("# The first passwords of the API's users. Keep them elsewhere and delete this file.\n")
		for _, c := range credentials {
			text = fmt.Appendf(text, "%s %s\n", c.User, c.Password)
		}
		return s.writeFile(PasswordsFile, text, 0o600)
	})
	if credentials != nil {
		s.cfg.Log.Warn("Created the API's users. Their passwords are in a file; keep them elsewhere and delete it.",
			slog.String("file", s.path(PasswordsFile)))
	}
	return credentials != nil, err
}

// create creates the database unless it exists. It calls keep to save the passwords before
// the file appears, so that a crash can't leave a database with unknown passwords.
func (s *Store) create(ctx context.Context, keep func([]Credential) error) ([]Credential, error) {
	if err := s.makeDir(); err != nil {
		return nil, err
	}
	unlock, err := s.lockDir(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if !s.isMissing(File) {
		return nil, nil
	}
	var hashes [len(DefaultUsers)]string
	credentials := make([]Credential, len(DefaultUsers))
	for i, user := range DefaultUsers {
		credentials[i].User = user
		if credentials[i].Password, hashes[i], err = s.cfg.NewPassword(ctx, user); err != nil {
			return nil, err
		}
	}
	if err := keep(credentials); err != nil {
		return nil, err
	}
	if err := s.removeJournals(); err != nil {
		return nil, err
	}
	content := defaults(s.cfg.Release.Get(), hashes)
	if s.cfg.AddsAnalyst {
		content.Roles[analystID], content.Policies[analystID] = content.analyst()
	}
	if err := s.writeDatabase(content); err != nil {
		return nil, err
	}
	return credentials, nil
}

// removeJournals deletes the journal files that a deleted database left behind. SQLite
// would otherwise apply them to the new database.
func (s *Store) removeJournals() error {
	for _, suffix := range []string{"-journal", "-wal", "-shm"} {
		if err := removeIfExists(sqlitedb.FollowLink(s.path(File)) + suffix); err != nil {
			return err
		}
	}
	return nil
}

// writeDatabase atomically replaces the Store's file.
func (s *Store) writeDatabase(content *Snapshot) error {
	image, err := content.image()
	if err != nil {
		return err
	}
	return s.writeFile(File, image, fileMode)
}

// image returns the bytes of a database file with the content of s.
func (s *Snapshot) image() ([]byte, error) {
	c, err := sqlitedb.OpenMemory()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := s.save(&Tx{Before: s, c: c, now: time.Now()}); err != nil {
		return nil, fmt.Errorf("build %s: %w", File, err)
	}
	image, err := c.Serialize("main")
	if err != nil {
		return nil, fmt.Errorf("build %s: %w", File, err)
	}
	return image, nil
}

// makeDir creates Dir and its parents below the home directory.
func (s *Store) makeDir() error {
	if _, err := os.Lstat(s.path(Dir)); err == nil { // it may be a link that leads out of the home
		return nil
	}
	root, err := home.Open(s.cfg.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	return home.ForNode(root).MkdirAll(Dir, 0o750)
}

// lockDir keeps other Testudo processes from creating or upgrading the database at the
// same time.
func (s *Store) lockDir(ctx context.Context) (unlock func(), err error) {
	dir, err := os.Open(s.path(Dir))
	if err != nil {
		return nil, err
	}
	unlock = func() { _ = dir.Close() }
	for {
		if err = unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
			return unlock, nil
		}
		if errors.Is(err, unix.EWOULDBLOCK) {
			if lifecycle.Sleep(ctx, 10*time.Millisecond) {
				continue
			}
			err = context.Cause(ctx)
		}
		unlock()
		return nil, fmt.Errorf("lock %s: %w", Dir, err)
	}
}
