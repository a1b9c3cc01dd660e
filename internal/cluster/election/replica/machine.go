package replica

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/wakeup"
)

// machine is raft's state machine. It holds the tables and notifies those who wait for
// changes.
type machine struct {
	onEntry  func(term, sequence uint64) // called after an entry has taken effect
	onError  func(error)                 // called for an entry that can't be read
	notable  chan<- struct{}             // signalled when the members or this package's tables change
	newWants chan struct{}               // woken when the set "wanted" grows
	feed     *ledger.Feed                // locked before mu

	mu         sync.RWMutex
	tables     *tables
	configured uint64                   // log index of the last applied membership change
	wanted     map[manifest.Digest]bool // contents that this node may lack
	changes    []Change                 // the records of tableChanges, decoded and sorted
	err        error                    // set at an unreadable entry; no later entry is applied
}

// Apply implements raft.FSM.
func (m *machine) Apply(logged *raft.Log) any {
	e, err := decodeEntry(logged.Data)
	if err != nil {
		err = fmt.Errorf("log entry %d: %w; upgrade this node", logged.Index, err)
		m.mu.Lock()
		m.err = err
		m.mu.Unlock()
		m.onError(err)
	} else if m.apply(e, logged) {
		m.onEntry(e.term, e.sequence)
	}
	return nil
}

func (m *machine) apply(e entry, logged *raft.Log) (applied bool) {
	m.feed.Update(func(report reporter) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if applied = m.err == nil && m.tables.apply(e, logged.Index, logged.Term, report); !applied {
			return
		}
		m.want(slices.Values(e.changes))
		if len(e.changes) > 0 && isOwn(e.changes[0].Table) {
			m.readOwnTables()
		}
	})
	if applied && e.kind == kindRestore {
		m.feed.Replace(m.all)
	}
	return applied
}

func (m *machine) want(changes iter.Seq[ledger.Change]) {
	for _, digest := range digests(changes) {
		m.wanted[digest] = true
		wakeup.Notify(m.newWants)
	}
}

func (m *machine) readOwnTables() {
	m.changes = nil
	for record := range m.tables.records[tableChanges].all() {
		var c Change
		if json.Unmarshal(record.Value, &c) == nil {
			m.changes = append(m.changes, c)
		}
	}
	slices.SortFunc(m.changes, func(a, b Change) int { return cmp.Compare(a.Term, b.Term) })
	wakeup.Notify(m.notable)
}

// StoreConfiguration implements raft.ConfigurationStore.
func (m *machine) StoreConfiguration(index uint64, _ raft.Configuration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err == nil {
		m.tables.index, m.configured = index, index
	}
	wakeup.Notify(m.notable)
}

// Snapshot implements raft.FSM.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return frozenTables{m.tables.clone()}, m.err
}

// Restore implements raft.FSM.
func (m *machine) Restore(snapshot io.ReadCloser) error {
	t, err := readTables(snapshot)
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.tables = t
	m.want(t.withContents())
	m.readOwnTables()
	m.mu.Unlock()
	m.feed.Replace(m.all)
	return nil
}

// frozenTables is a copy of the tables that raft writes to a snapshot.
type frozenTables struct{ *tables }

// Persist implements raft.FSMSnapshot. Raft closes or cancels the sink.
func (f frozenTables) Persist(sink raft.SnapshotSink) error { return f.write(sink) }

// Release implements raft.FSMSnapshot.
func (frozenTables) Release() {}

func (m *machine) get(table ledger.Table, key string) (ledger.Record, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.tables.records[table].get(key)
}

func (m *machine) has(table ledger.Table, key string) bool {
	_, ok := m.get(table, key)
	return ok
}

func (m *machine) all(table ledger.Table) iter.Seq[ledger.Record] {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.tables.records[table].clone().all()
}

func (m *machine) clone() *tables {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.tables.clone()
}

// progress returns the index of the last applied entry, and the number of content files
// that this node may still be missing.
func (m *machine) progress() (applied uint64, missing int) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.tables.index, len(m.wanted)
}

func (m *machine) lastConfigured() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.configured
}

// history returns the records of the most recent master changes. The caller must not modify
// them.
func (m *machine) history() []Change {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.changes
}

// named returns the digests of all contents that a record refers to, and removes all other
// digests from m.wanted.
func (m *machine) named() map[manifest.Digest]bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	named := map[manifest.Digest]bool{}
	for _, digest := range digests(m.tables.withContents()) {
		named[digest] = true
	}
	maps.DeleteFunc(m.wanted, func(digest manifest.Digest, _ bool) bool { return !named[digest] })
	return named
}

func (m *machine) wants() []manifest.Digest {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Collect(maps.Keys(m.wanted))
}

func (m *machine) satisfy(digest manifest.Digest) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.wanted, digest)
}
