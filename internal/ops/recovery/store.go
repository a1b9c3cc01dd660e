package recovery

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"testudo/internal/api/functions/managerapi"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/openfile"
)

// Folder is the place in a store that holds backups.
type Folder struct {
	store objectstore.Store
	at    storeconfig.Location
}

// OpenFolder opens the store at c.URL. If that is the URL of an archive, it opens its folder, and
// also returns its name. The caller must call Close.
func OpenFolder(c objectstore.Config) (_ *Folder, name string, err error) {
	at, err := storeconfig.Parse(c.URL)
	if err != nil {
		return nil, "", err
	}
	if isArchive(at) {
		at, name = at.Split()
	}
	c.URL = at.String()
	store, err := objectstore.Open(c)
	if err != nil {
		return nil, "", err
	}
	return &Folder{store, at}, name, nil
}

func isArchive(at storeconfig.Location) bool {
	ending := filepath.Ext(at.Path)
	return ending == ".gz" || ending == ".tgz" || ending == ".tar"
}

// Close closes the store.
func (f *Folder) Close() { f.store.Close() }

// URL returns the URL of an archive.
func (f *Folder) URL(name string) string { return f.at.Join(name).String() }

// Open downloads an archive.
func (f *Folder) Open(ctx context.Context, name string) (*objectstore.Reader, error) {
	return f.store.Read(ctx, name, objectstore.Range{})
}

// Upload adds the archive to a folder. An empty name stands for one that Folder.List knows. The
// archive is verified on the way, and appears in the store only after that.
func (s *Source) Upload(ctx context.Context, folder *Folder, name string) (_ *Archive, err error) {
	if name == "" {
		if name, err = s.storedName(); err != nil {
			return nil, err
		}
	}
	if err := objectstore.Probe(ctx, folder.store, name); err != nil { // before any secret is sent
		return nil, fmt.Errorf("%s: %w", folder.at, err)
	}

	var (
		archive  *Archive
		writeErr error
		writer   sync.WaitGroup
	)
	from, to := io.Pipe()
	sum := sha256.New()
	writer.Go(func() {
		archive, writeErr = s.Stream(ctx, io.MultiWriter(to, sum), folder.URL(name))
		_ = to.CloseWithError(writeErr) // the upload fails with it
	})
	err = folder.store.AddStream(ctx, name, from)
	_ = from.Close() // ends the writer
	writer.Wait()
	if err == nil || writeErr == nil && folder.has(ctx, name, sum.Sum(nil)) { // only the answer may be lost
		return archive, nil
	}
	return nil, err
}

// has reports whether the folder has an archive with this SHA-256.
func (f *Folder) has(ctx context.Context, name string, want []byte) bool {
	stored, err := f.Open(ctx, name)
	if err != nil {
		return false
	}
	defer stored.Close()
	return bytes.Equal(sumOf(stored), want)
}

// storedName returns a name that says whose backup this is (docs/reference/backup.md#in-a-store).
func (s *Source) storedName() (string, error) {
	role, id, err := s.roleInCluster()
	if err != nil {
		return "", fmt.Errorf("name the backup after the cluster's UUID: %w", err)
	}
	if id != "" {
		role += fmt.Sprintf("-%.4x", sha256.Sum256([]byte(id)))
	}
	return fmt.Sprintf("testudo-%s-%s-%s.tar.gz", s.Manifest.Node, role, s.Manifest.Made.UTC().Format(storedTime)), nil
}

// roleInCluster returns the node's role, and its cluster's UUID if it has that. A standby has never
// been the master.
func (s *Source) roleInCluster() (role, id string, err error) {
	kind := s.Manifest.Kind
	if kind != backup.Master && kind != backup.Eligible {
		return string(kind), "", nil
	}
	own, err := managerapi.InstallationID(s.Dir, kind == backup.Master)
	if err != nil {
		return "", "", err
	}
	replicated, err := s.replicatedID()
	id = cmp.Or(replicated, own)
	if own != "" && own == id {
		return "master", id, err
	}
	return "standby", id, err
}

// replicatedID returns the UUID in the copy of the replicated state, or "".
func (s *Source) replicatedID() (string, error) {
	if s.Ledger == "" {
		return "", nil
	}
	f, _, err := openfile.Regular(os.OpenFile, filepath.Join(s.Dir, s.Ledger))
	if err != nil {
		return "", err
	}
	defer f.Close()
	return managerapi.StoredID(func(table ledger.Table, key string) ([]byte, error) {
		return replica.ValueInBackup(f, table, key)
	})
}
