package ledger

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"sync"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

const storeVersion = 1

// Store is a small table of the master, fixed or elected. A fixed master keeps it in a file.
// An elected master commits each change to the ledger first, and keeps the file as a copy, so
// that a cluster can begin and end its election. Each change rewrites the whole file; but see
// SaveChangesSeparately. Store is safe for concurrent use.
type Store struct {
	home  confine.Dir
	table Table
	lease Lease // nil on a fixed master

	writing  sync.Mutex        // guards the next three fields
	separate bool              // set by SaveChangesSeparately
	base     []byte            // the SHA-256 of the file; nil if it is small, or its content is unknown
	changes  map[string][]byte // the content of the file of changes

	mu      sync.Mutex
	records map[string][]byte
}

type storeFile struct {
	Version int               `json:"version"`
	Records map[string][]byte `json:"records"`
	// Base is set in a file of changes, whose records may be null. It is the SHA-256 of the file
	// that they apply to.
	Base []byte `json:"base,omitempty"`
}

// fileAt describes the file of a table, or of its changes.
func fileAt(name string) statefile.File[storeFile] {
	return statefile.File[storeFile]{Name: name, Mode: 0o600, Version: storeVersion}
}

const (
	changesSuffix = ".changes"
	// maxChangesBytes bounds the keys and values in a file of changes. A smaller table has none.
	maxChangesBytes = 64 << 10
)

// SaveChangesSeparately makes a large table keep its latest changes in a second file, so that most
// commits don't rewrite it. Don't use it for a table whose file operators copy.
func (s *Store) SaveChangesSeparately() {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.separate = true
}

// StorePath returns the file of a Store, relative to the home.
func StorePath(table Table) string { return layout.TableFile(string(table)) }

// ChangesPath returns the second file of a Store that saves its changes separately.
func ChangesPath(table Table) string { return StorePath(table) + changesSuffix }

// OpenStore opens a table for one master role. lease is nil on a fixed master. The first
// elected master imports the table from its file.
func OpenStore(ctx context.Context, home confine.Dir, table Table, lease Lease) (*Store, error) {
	s := &Store{home: home, table: table, lease: lease, records: map[string][]byte{}}
	if lease != nil && IsImported(lease, table) {
		for r := range lease.All(table) {
			s.records[r.Key] = r.Value
		}
		return s, s.write(s.records)
	}
	if err := s.read(); err != nil || lease == nil {
		return s, err
	}
	var records []Record
	for key, value := range s.records {
		records = append(records, Record{Key: key, Value: value})
	}
	return s, Import(ctx, lease, table, records)
}

func (s *Store) read() error {
	file, text, err := s.readFile(StorePath(s.table))
	if err != nil {
		return err
	}
	apply(s.records, file.Records)
	s.setBase(text)
	if s.base == nil {
		return nil
	}
	changes, _, err := s.readFile(ChangesPath(s.table))
	if bytes.Equal(changes.Base, s.base) { // otherwise the file has been rewritten since
		maps.Copy(s.changes, changes.Records)
	}
	apply(s.records, s.changes)
	return err
}

// readFile treats a missing file as empty.
func (s *Store) readFile(name string) (file storeFile, text []byte, err error) {
	if text, err = s.home.ReadFile(name); errors.Is(err, fs.ErrNotExist) {
		return file, nil, nil
	} else if err != nil {
		return file, nil, err
	}
	file, err = statefile.Decode(fileAt(name), text)
	if errors.Is(err, statefile.ErrTooNew) {
		return file, nil, fmt.Errorf("%w; upgrade this node", err)
	} else if err != nil {
		return file, nil, fmt.Errorf("%w; restore it from a backup", err)
	}
	return file, text, nil
}

func (s *Store) setBase(text []byte) {
	s.base = nil
	s.changes = map[string][]byte{}
	if len(text) > maxChangesBytes {
		sum := sha256.Sum256(text)
		s.base = sum[:]
	}
}

// apply changes records; a nil value deletes its key.
func apply(records, changes map[string][]byte) {
	for key, value := range changes {
		records[key] = value
		if value == nil {
			delete(records, key)
		}
	}
}

// write replaces the file. An empty table has no file.
func (s *Store) write(records map[string][]byte) (err error) {
	name, text := StorePath(s.table), []byte(nil)
	s.base = nil
	if len(records) > 0 {
		text, err = s.writeFile(name, storeFile{Version: storeVersion, Records: records})
	} else if _, missing := s.home.Lstat(name); !errors.Is(missing, fs.ErrNotExist) {
		err = s.home.Remove(name)
	}
	if err != nil {
		return err
	}
	_ = s.home.Remove(name + changesSuffix) // if it stays, its base no longer matches
	s.setBase(text)
	return nil
}

func (s *Store) writeFile(name string, file storeFile) (text []byte, err error) {
	if text, err = statefile.Encode(fileAt(name), file); err != nil {
		return nil, err
	}
	return text, statefile.Write(s.home, fileAt(name), text)
}

// save writes changes that s.records doesn't have yet.
func (s *Store) save(records map[string][]byte) error {
	changes, size := map[string][]byte{}, 0
	maps.Copy(changes, s.changes)
	maps.Copy(changes, records)
	for key, value := range changes {
		size += len(key) + len(value)
	}
	if _, missing := s.home.Lstat(StorePath(s.table)); !s.separate || s.base == nil || size > maxChangesBytes || missing != nil {
		next := s.All()
		apply(next, records)
		return s.write(next)
	}
	_, err := s.writeFile(ChangesPath(s.table), storeFile{storeVersion, changes, s.base})
	if err == nil {
		s.changes = changes
	}
	return err
}

// All returns a copy of the committed records. The caller must not modify the values.
func (s *Store) All() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.records)
}

// Commit stores all records or none; a nil value deletes its key. Every error except
// ErrDeposed means that nothing has changed. An elected master that can't write its copy
// resigns.
func (s *Store) Commit(ctx context.Context, records map[string][]byte) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	changes := make([]Change, 0, len(records))
	for key, value := range records {
		if value == nil {
			changes = append(changes, Delete(s.table, key))
		} else {
			changes = append(changes, Put(s.table, key, value))
		}
	}
	if s.lease != nil {
		if err := s.lease.Commit(ctx, changes...); err != nil {
			return err
		}
	}
	if err := s.save(records); err != nil {
		if s.lease == nil {
			return err
		}
		s.lease.Resign(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	apply(s.records, records)
	return nil
}
