package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"sync"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const storeVersion = 1

// Store is a small table of the master, fixed or elected. A fixed master keeps it in a file.
// An elected master commits each change to the ledger first, and keeps the file as a copy, so
// that a cluster can begin and end its election. Each change rewrites the whole file. Store is
// safe for concurrent use.
type Store struct {
	home  confine.Dir
	table Table
	lease Lease // nil on a fixed master

	writing sync.Mutex
	mu      sync.Mutex
	records map[string][]byte // replaced, never modified
}

type storeFile struct {
	Version int               `json:"version"`
	Records map[string][]byte `json:"records"`
}

// StorePath returns the file of a Store, relative to the home.
func StorePath(table Table) string {
	return layout.DatabaseDir + "/testudo-" + string(table) + ".json"
}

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
	text, err := s.home.ReadFile(StorePath(s.table))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var file storeFile
	if err := json.Unmarshal(text, &file); err != nil {
		return fmt.Errorf("%s is damaged; restore it from a backup: %w", StorePath(s.table), err)
	}
	if file.Version != storeVersion {
		return fmt.Errorf("%s has format %d; upgrade this node", StorePath(s.table), file.Version)
	}
	maps.Copy(s.records, file.Records)
	return nil
}

// write replaces the file. An empty table has no file.
func (s *Store) write(records map[string][]byte) error {
	if len(records) == 0 {
		if _, err := s.home.Lstat(StorePath(s.table)); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return s.home.Remove(StorePath(s.table))
	}
	text, err := json.Marshal(storeFile{storeVersion, records})
	if err != nil {
		return err
	}
	return atomicfile.Write(s.home, StorePath(s.table), text, atomicfile.Options{Mode: 0o600, UID: atomicfile.Keep, GID: atomicfile.Keep, Sync: true})
}

// All returns the committed records. The caller must not modify the map or its values.
func (s *Store) All() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.records
}

// Commit stores all records or none; a nil value deletes its key. Every error except
// ErrDeposed means that nothing has changed. An elected master that can't write its copy
// resigns.
func (s *Store) Commit(ctx context.Context, records map[string][]byte) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	next, changes := maps.Clone(s.All()), make([]Change, 0, len(records))
	for key, value := range records {
		if value == nil {
			delete(next, key)
			changes = append(changes, Delete(s.table, key))
		} else {
			next[key] = value
			changes = append(changes, Put(s.table, key, value))
		}
	}
	if s.lease != nil {
		if err := s.lease.Commit(ctx, changes...); err != nil {
			return err
		}
	}
	if err := s.write(next); err != nil {
		if s.lease == nil {
			return err
		}
		s.lease.Resign(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records = next
	return nil
}
