package ledger

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"testudo/internal/platform/statefile"
)

// ErrUnreadable is wrapped in the errors of a Store that can't read its table. The Store has raised
// a condition then, so callers needn't report it.
var ErrUnreadable = errors.New("the table is unreadable")

// unreadable is ErrUnreadable with the text of its cause.
type unreadable struct{ error }

func (u unreadable) Unwrap() []error { return []error{u.error, ErrUnreadable} }

// Store is one small table during one role of a node. It opens the table at the first use, and
// reacts to an unreadable file as the table's Declaration says. It never overwrites a file that it
// couldn't read. Store is safe for concurrent use.
type Store struct {
	table  *Declaration
	tables *Tables
	lease  Lease         // nil unless the ledger has the table
	opened chan struct{} // closed when the records are valid
	alarm  alarm

	writing    sync.Mutex // guards the next four fields; its holder may read records without mu
	file       tableFile
	isLoaded   bool // the owner knows the records
	isUnsaved  bool // the file lacks some of the records, or the last write has failed
	hasLossGap bool // the gap of a damaged file is recorded

	mu      sync.Mutex
	records Records // nil until the table is open
}

// Load returns a copy of the committed records. If the table can't be opened, it returns no records
// and an error that wraps ErrUnreadable or is the ledger's; the next call tries again.
func (s *Store) Load(ctx context.Context) (Records, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.open(ctx); err != nil {
		return Records{}, err
	}
	s.isLoaded = true
	return maps.Clone(s.records), nil
}

// Opened returns a channel that is closed once the table is open, so that Load will succeed.
// Tables.Run keeps trying to open it.
func (s *Store) Opened() <-chan struct{} { return s.opened }

// All returns a copy of the committed records. The caller must have loaded the table.
func (s *Store) All() Records {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.records)
}

// Get returns the value of one committed record, or nil. The caller must have loaded the table,
// unless it is LedgerOnly.
func (s *Store) Get(key string) []byte {
	if s.table.Storage == LedgerOnly && s.lease != nil {
		record, _ := s.lease.Get(s.table.Name, key)
		return record.Value
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.records[key]
}

// Gaps returns the periods whose changes the table may lack. A worker knows none.
func (s *Store) Gaps(ctx context.Context) Gaps {
	if s.tables.cfg.IsMaster {
		_, _ = s.tables.Store(GapsTable).Load(ctx) // it raises a condition
	}
	return s.tables.Gaps()[s.table.Name]
}

// Confirm returns ErrDeposed if this node is no longer the master. Call it before a decision that
// rests on the absence of a record.
func (s *Store) Confirm(ctx context.Context) error {
	if s.lease == nil {
		return nil
	}
	return s.lease.Commit(ctx)
}

// Commit stores all changes or none. Every error except ErrDeposed means that nothing has changed.
// It fails until Load has succeeded, because the changes would rest on other records than the
// table's. An elected master that can't write its copy resigns.
func (s *Store) Commit(ctx context.Context, changes Records) error {
	if s.table.Storage == LedgerOnly {
		return s.replicate(ctx, changes)
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	switch {
	case !s.isLoaded:
		return fmt.Errorf("can't change %s before the table is loaded", s.table.Holds)
	case s.table.Storage != NodeTable && !s.tables.cfg.IsMaster:
		return fmt.Errorf("only the master can change %s", s.table.Holds)
	case len(changes) == 0:
		return nil
	}
	if err := s.replicate(ctx, changes); err != nil {
		return err
	}
	if err := s.save(changes); err != nil {
		if s.lease == nil {
			return err
		}
		s.lease.Resign(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records.apply(changes)
	return nil
}

// Follow makes a worker's copy equal to records that are decided elsewhere. It sets an unreadable
// file aside. If it can't write the file, Tables.Run tries again.
func (s *Store) Follow(ctx context.Context, records Records) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.open(ctx) != nil {
		if err := s.setAside(); err != nil {
			return err
		}
		s.setOpen(Records{})
	}
	if !s.isUnsaved && s.records.Equal(records) {
		return nil
	}
	s.set(records)
	s.isUnsaved = true
	return s.save(nil)
}

func (s *Store) replicate(ctx context.Context, changes Records) error {
	if s.lease == nil || len(changes) == 0 {
		return nil
	}
	return s.lease.Commit(ctx, changes.AsChanges(s.table.Name)...)
}

// save writes s.records with further changes. The caller holds s.writing.
func (s *Store) save(changes Records) error {
	if s.isUnsaved {
		s.file.base = nil // write all records
	}
	err := s.file.update(s.records, changes)
	s.isUnsaved = err != nil
	s.alarm.setUnsaved(err)
	if err != nil {
		s.tables.wake()
	}
	return err
}

func (s *Store) set(records Records) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records = make(Records, len(records))
	maps.Copy(s.records, records)
}

// mend opens the table, and repeats a failed write. Both raise a condition if they fail.
func (s *Store) mend(ctx context.Context) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.open(ctx) == nil && s.isUnsaved {
		_ = s.save(nil)
	}
}

func (s *Store) needsMending() bool {
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.records == nil || s.isUnsaved
}

// open reads the table, unless it is open. The caller holds s.writing.
func (s *Store) open(ctx context.Context) error {
	if s.records != nil {
		return nil
	}
	records, err := s.read(ctx)
	if errors.Is(err, ErrUnreadable) {
		s.alarm.setUnreadable(err)
		s.tables.wake()
	}
	if err != nil {
		return err
	}
	s.setOpen(records)
	if s.isUnsaved {
		_ = s.save(nil) // it raises a condition, and Tables.Run tries again
	}
	return nil
}

func (s *Store) setOpen(records Records) {
	s.set(records)
	s.alarm.setUnreadable(nil)
	close(s.opened)
}

// read returns the table's records. The first elected master imports them from its file.
func (s *Store) read(ctx context.Context) (Records, error) {
	if !s.table.HasFile() {
		return Records{}, nil
	}
	inFile, fileErr := s.file.read(ReaderOf(s.file.home))
	if s.lease != nil && (s.table.Storage == MergedTable || IsImported(s.lease, s.table.Name)) {
		return s.adopt(ctx, inFile, fileErr)
	}
	if fileErr != nil {
		if err := s.recoverFrom(ctx, fileErr); err != nil {
			return nil, err
		}
	}
	if s.lease == nil {
		return inFile, nil
	}
	records := make([]Record, 0, len(inFile))
	for key, value := range inFile {
		records = append(records, Record{Key: key, Value: value})
	}
	return inFile, Import(ctx, s.lease, s.table.Name, records)
}

// adopt returns the ledger's records, of which the file is only a copy.
func (s *Store) adopt(ctx context.Context, inFile Records, fileErr error) (Records, error) {
	if fileErr != nil {
		if err := s.setAside(); err != nil {
			return nil, err
		}
	}
	committed := Collect(s.lease.All(s.table.Name))
	s.isUnsaved = s.isUnsaved || !inFile.Equal(committed)
	if !s.isUnsaved { // the file's records have passed the check
		return committed, nil
	}

	records, damage := s.table.sift(committed, "the replicated table "+string(s.table.Name))
	if s.canSetAside(damage) {
		if err := s.file.write(committed); err != nil { // so that the damaged records are set aside too
			return nil, unreadable{errors.Join(damage, err)}
		}
	}
	if damage != nil {
		if err := s.recoverFrom(ctx, damage); err != nil {
			return nil, err
		}
	}
	if s.table.Storage == MergedTable {
		records, _ = s.table.OnRestore.merge(Restore{Present: records, Backup: inFile, IsCurrent: true})
	}
	return records, s.replicate(ctx, committed.ChangesTo(records))
}

func (s *Store) canSetAside(cause error) bool {
	return s.table.IfUnreadable == SetAside && errors.Is(cause, statefile.ErrDamaged)
}

// recoverFrom reacts to the failure to read the table. It returns nil if the table can go on with
// its sound records.
func (s *Store) recoverFrom(ctx context.Context, cause error) error {
	if errors.Is(cause, statefile.ErrDamaged) && !s.hasLossGap {
		s.hasLossGap = s.tables.noteGap(ctx, Gap{Cause: Damage, Until: time.Now().UTC()}, s.table) == nil
	}
	if !s.canSetAside(cause) {
		return unreadable{cause}
	}
	s.alarm.logDamage(cause)
	return s.setAside()
}

func (s *Store) setAside() error {
	if err := s.file.setAside(); err != nil {
		return unreadable{err}
	}
	s.isUnsaved = true
	s.tables.wake() // it raises the condition
	return nil
}
