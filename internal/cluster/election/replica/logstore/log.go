package logstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// pageSize is fixed, so that checkPages doesn't depend on a field that may be damaged.
const pageSize = 4096

var bucketName = []byte("log")

// boltOptions returns the options for the log. bbolt syncs twice for each transaction:
// the pages, and then the pointer to them. Skipping either could lose older entries.
func boltOptions(noSync bool) *bbolt.Options {
	return &bbolt.Options{
		OpenFile:     fileowner.OpenFile,
		PageSize:     pageSize,
		FreelistType: bbolt.FreelistMapType,
		NoStatistics: true,
		NoSync:       noSync,
		NoGrowSync:   noSync,
		Timeout:      time.Nanosecond, // fail at once if another process has the file open
	}
}

// createLog creates an empty log atomically: after a crash, the file at path is either
// complete or absent.
func createLog(path string, noSync bool) error {
	if err := fileowner.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	return createFile(path, noSync, func(temporary string) error {
		db, err := bbolt.Open(temporary, 0o600, boltOptions(noSync))
		if err != nil {
			return err
		}
		err = db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucket(bucketName)
			if err != nil {
				return err
			}
			return putSpan(b, span{})
		})
		return errors.Join(err, db.Close())
	})
}

// createFile calls fill to write a temporary file, and then durably renames that file to
// path.
func createFile(path string, noSync bool, fill func(temporary string) error) error {
	temporary := path + ".new"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := fill(temporary); err != nil {
		return err
	}
	if err := syncPath(temporary, noSync); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	return syncPath(filepath.Dir(path), noSync)
}

func syncPath(path string, noSync bool) error {
	if noSync {
		return nil
	}
	return openfile.Sync(os.OpenFile, path)
}

// openLog opens the log and verifies its pages and entries.
func openLog(path string, noSync bool) (db *bbolt.DB, held span, err error) {
	if !exists(path) {
		return nil, span{}, fmt.Errorf("%w: it is missing", ErrDamaged)
	}
	if err := checkPages(path); err != nil {
		return nil, span{}, err
	}
	err = guard(func() (err error) {
		db, err = bbolt.Open(path, 0o600, boltOptions(noSync))
		return err
	})
	if err != nil {
		return nil, span{}, err
	}
	err = transact(db.View, func(b *bbolt.Bucket, s span) error {
		held = s
		return checkEntries(b, s)
	})
	if err != nil {
		return nil, span{}, errors.Join(err, db.Close())
	}
	return db, held, nil
}

// checkEntries verifies that every entry in the span held can be found in b and is intact.
func checkEntries(b *bbolt.Bucket, held span) error {
	var entry raft.Log
	for index := held.first; held.has(index); index++ {
		if err := decodeEntry(index, b.Get(entryKey(index)), &entry); err != nil {
			return err
		}
	}
	return nil
}

// guard runs f, and returns ErrDamaged if it panics or reads outside the mapped file, as
// bbolt does on a damaged page.
func guard(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, r)
		}
	}()
	return f()
}

// transact calls f in a transaction. run is the database's View or Update method.
func transact(run func(func(*bbolt.Tx) error) error, f func(*bbolt.Bucket, span) error) error {
	return guard(func() error {
		return run(func(tx *bbolt.Tx) error {
			b := tx.Bucket(bucketName)
			if b == nil {
				return fmt.Errorf("%w: it holds no log", ErrDamaged)
			}
			held, err := getSpan(b)
			if err != nil {
				return err
			}
			return f(b, held)
		})
	})
}

func (s *Store) read(f func(*bbolt.Bucket, span) error) error {
	err := transact(s.db.View, f)
	if errors.Is(err, ErrDamaged) {
		err = fmt.Errorf("read %s: %w", filepath.Join(s.dir, LogFile), err)
		s.noteDamage(err)
	}
	return err
}

// FirstIndex returns the index of the first entry, or 0 if the log is empty.
func (s *Store) FirstIndex() (index uint64, err error) {
	err = s.read(func(_ *bbolt.Bucket, held span) error {
		index = held.first
		return nil
	})
	return index, err
}

// LastIndex returns the index of the last entry, or 0 if the log is empty.
func (s *Store) LastIndex() (index uint64, err error) {
	err = s.read(func(_ *bbolt.Bucket, held span) error {
		index = held.last
		return nil
	})
	return index, err
}

// GetLog reads an entry. It returns raft.ErrLogNotFound if index is outside the log, and
// ErrDamaged if the entry fails its checksum.
func (s *Store) GetLog(index uint64, entry *raft.Log) error {
	return s.read(func(b *bbolt.Bucket, held span) error {
		if !held.has(index) {
			return raft.ErrLogNotFound
		}
		return decodeEntry(index, b.Get(entryKey(index)), entry)
	})
}

// StoreLog is StoreLogs for one entry.
func (s *Store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs stores consecutive entries durably and atomically. They become the end of the
// log. If they would leave a gap, they replace the whole log: raft leaves a gap only after
// it has installed a snapshot, and entries before the gap may never have been committed.
//
// The caller must stop raft after a failure, because raft may go on believing that it has
// entries which it has just deleted.
func (s *Store) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}
	added := span{entries[0].Index, entries[len(entries)-1].Index}
	for i, entry := range entries {
		if entry.Index == 0 || entry.Index != added.first+uint64(i) {
			return fmt.Errorf("entry %d is out of order in a batch that starts at %d", entry.Index, added.first)
		}
	}
	return s.write(OpAppend, LogFile, func() error {
		return transact(s.db.Update, func(b *bbolt.Bucket, held span) error {
			b.FillPercent = 1 // fill pages completely, because entries are only appended
			kept, dropped := added, held
			if held.has(added.first - 1) {
				kept.first, dropped.first = held.first, added.first
			}
			if err := deleteEntries(b, dropped); err != nil {
				return err
			}
			for _, entry := range entries {
				if err := b.Put(entryKey(entry.Index), encodeEntry(entry)); err != nil {
					return err
				}
			}
			return putSpan(b, kept)
		})
	})
}

// DeleteRange deletes the entries from first to last, inclusive. They must include the
// start or the end of the log.
func (s *Store) DeleteRange(first, last uint64) error {
	defer s.releasePages()
	return s.write(OpDelete, LogFile, func() error {
		return transact(s.db.Update, func(b *bbolt.Bucket, held span) error {
			dropped := span{max(first, held.first), min(last, held.last)}
			var kept span
			switch {
			case !dropped.has(dropped.first):
				return nil
			case dropped == held:
			case dropped.first == held.first:
				kept = span{dropped.last + 1, held.last}
			case dropped.last == held.last:
				kept = span{held.first, dropped.first - 1}
			default:
				return fmt.Errorf("deleting entries %d to %d would leave a gap", first, last)
			}
			if err := deleteEntries(b, dropped); err != nil {
				return err
			}
			return putSpan(b, kept)
		})
	})
}

// releasePages takes the mapped file out of the process's resident memory. The file never
// shrinks, so each page that was ever read would stay. Pages return when they are read again.
func (s *Store) releasePages() {
	_ = s.db.View(func(tx *bbolt.Tx) error { // only a hint; the transaction keeps the mapping in place
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, s.db.Info().Data, uintptr(tx.Size()), syscall.MADV_DONTNEED)
		return nil
	})
}

func deleteEntries(b *bbolt.Bucket, dropped span) error {
	for index := dropped.first; dropped.has(index); index++ {
		if err := b.Delete(entryKey(index)); err != nil {
			return err
		}
	}
	return nil
}
