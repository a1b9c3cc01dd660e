package ledger

import (
	"iter"
	"sync"
)

// Observer follows one table of this node's copy of the ledger, on a standby and on the
// master alike. It sees each change in order, before Lease.Commit returns, and all changes of
// earlier terms before the node gets a lease.
//
// Calls never overlap. They hold up the ledger, so they must be quick, must not call the
// ledger, and must not wait for a lock that someone holds during a call to the ledger. The
// records are valid only during the call.
type Observer interface {
	// Reset says that the table is empty now. Changed follows for each record of its new
	// content: at the start, after a snapshot or a restore, and when the copy is reopened.
	Reset()
	// Changed reports one change. before is nil for a new record, and after is nil for a
	// deleted one. They are never both nil.
	Changed(before, after *Record)
}

// Feed connects a node's copy of the ledger with its observers. It outlives the copy: the
// tables are empty while the node has none. The zero value is ready to use, and safe for
// concurrent use.
type Feed struct {
	mu            sync.Mutex
	all           func(Table) iter.Seq[Record] // nil without a copy
	subscriptions []subscription
}

type subscription struct {
	table    Table
	observer Observer
}

// Observe shows the table's current records to o before it returns, and then every change.
func (f *Feed) Observe(table Table, o Observer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := subscription{table, o}
	f.subscriptions = append(f.subscriptions, s)
	f.replay(s)
}

func (f *Feed) replay(s subscription) {
	s.observer.Reset()
	if f.all == nil {
		return
	}
	var record Record
	for record = range f.all(s.table) {
		s.observer.Changed(nil, &record)
	}
}

// Replace is for implementations of the ledger. It resets the observers and shows them the
// tables that all returns; nil stands for empty tables.
func (f *Feed) Replace(all func(Table) iter.Seq[Record]) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = all
	for _, s := range f.subscriptions {
		f.replay(s)
	}
}

// Update is for implementations of the ledger. It calls apply, which changes the tables and
// reports each change. No observer registers meanwhile.
func (f *Feed) Update(apply func(report func(table Table, before, after *Record))) {
	f.mu.Lock()
	defer f.mu.Unlock()
	apply(func(table Table, before, after *Record) {
		for _, s := range f.subscriptions {
			if s.table == table && (before != nil || after != nil) {
				s.observer.Changed(before, after)
			}
		}
	})
}
