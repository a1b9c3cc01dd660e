package recovery

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/functions/managerapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/dailybackup"
	"testudo/internal/ops/backup"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/owned"
)

// Shelf is the folder of a store that holds backups.
type Shelf struct {
	store objectstore.Store
	at    storeconfig.Location
}

// OpenShelf opens the store at c.URL. If that is the URL of an archive, it opens its folder, and
// also returns its name. The caller must call Close.
func OpenShelf(c objectstore.Config) (_ *Shelf, name string, err error) {
	at, err := storeconfig.Parse(c.URL)
	if err != nil {
		return nil, "", err
	}
	switch filepath.Ext(at.Path) {
	case ".gz", ".tgz", ".tar":
		at, name = at.Split()
	}
	c.URL = at.String()
	store, err := objectstore.Open(c)
	if err != nil {
		return nil, "", err
	}
	return &Shelf{store, at}, name, nil
}

// Close closes the store.
func (s *Shelf) Close() { s.store.Close() }

// URL returns the URL of an archive.
func (s *Shelf) URL(name string) string { return s.at.Join(name).String() }

// Open downloads an archive.
func (s *Shelf) Open(ctx context.Context, name string) (*objectstore.Reader, error) {
	return s.store.Read(ctx, name, objectstore.Range{})
}

// Upload adds the archive to a shelf. An empty name stands for one that Shelf.List knows. The
// archive is verified on the way, and appears in the store only after that.
func (s *Source) Upload(ctx context.Context, shelf *Shelf, name string) (_ *Archive, err error) {
	if name == "" {
		if name, err = s.storedName(); err != nil {
			return nil, err
		}
	}
	if err := objectstore.Probe(ctx, shelf.store, name); err != nil { // before any secret is sent
		return nil, fmt.Errorf("%s: %w", shelf.at, err)
	}
	var (
		archive  *Archive
		writeErr error
		writer   sync.WaitGroup
	)
	from, to := io.Pipe()
	sum := sha256.New()
	writer.Go(func() {
		archive, writeErr = s.Stream(ctx, io.MultiWriter(to, sum), shelf.URL(name))
		_ = to.CloseWithError(writeErr) // the upload fails with it
	})
	err = shelf.store.AddStream(ctx, name, from)
	_ = from.Close() // ends the writer
	writer.Wait()
	if err == nil || writeErr == nil && shelf.has(ctx, name, sum.Sum(nil)) { // only the answer may be lost
		return archive, nil
	}
	return nil, err
}

// has reports whether the shelf has an archive with this SHA-256.
func (s *Shelf) has(ctx context.Context, name string, want []byte) bool {
	stored, err := s.Open(ctx, name)
	if err != nil {
		return false
	}
	defer stored.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, stored)
	return err == nil && bytes.Equal(sum.Sum(nil), want)
}

// storedName returns a name that says whose backup this is (docs/reference/backup.md#in-a-store).
func (s *Source) storedName() (string, error) {
	role := string(s.Manifest.Kind)
	if kind := s.Manifest.Kind; kind == backup.Master || kind == backup.Eligible {
		id, err := managerapi.InstallationID(s.Dir, kind == backup.Master)
		if err != nil {
			return "", fmt.Errorf("name the backup after the cluster's UUID: %w", err)
		}
		role = standbyRole // it has never been the master
		if id != "" {
			role = fmt.Sprintf("master-%.4x", sha256.Sum256([]byte(id)))
		}
	}
	return fmt.Sprintf("testudo-%s-%s-%s.tar.gz", s.Manifest.Node, role, s.Manifest.Made.UTC().Format(storedTime)), nil
}

// SaveDaily makes the daily backup of the master in dir, which runs in this process.
func SaveDaily(ctx context.Context, dir string, settings config.DailyBackup) (dailybackup.Saved, error) {
	shelf, name, err := OpenShelf(settings.Store)
	if err != nil {
		return dailybackup.Saved{}, err
	}
	defer shelf.Close()
	if name != "" {
		return dailybackup.Saved{}, errors.New("backup.url names a file; name the folder for all backups")
	}
	if err := prepareScratch(filepath.Join(dir, layout.DatabaseBackupDir)); err != nil {
		return dailybackup.Saved{}, err
	}
	source, err := OpenSource(ctx, dir, settings.Alerts)
	if err != nil {
		return dailybackup.Saved{}, err
	}
	defer source.Close()
	source.SkipsUnreadable = true
	archive, err := source.Upload(ctx, shelf, "")
	if err != nil {
		return dailybackup.Saved{}, err
	}
	return dailybackup.Saved{URL: archive.File, Made: archive.Made, Bytes: archive.Bytes, Unreadable: archive.LeftOut.Unreadable}, nil
}

// prepareScratch creates the directory for copies of databases, or deletes those of killed backups.
func prepareScratch(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return owned.MkdirAll(dir, 0o750)
	}
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && strings.HasPrefix(e.Name(), backup.TempPrefix) && time.Since(info.ModTime()) > dailybackup.TimeLimit {
			_ = os.RemoveAll(filepath.Join(dir, e.Name())) // it may be root's
		}
	}
	return err
}
