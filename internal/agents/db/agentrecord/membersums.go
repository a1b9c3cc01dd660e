package agentrecord

import (
	"bytes"
	"strconv"
	"sync"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/setdiff"
)

// MemberSums keeps the sums of the table "members". It implements ledger.Observer. The zero
// value is ready to use, and safe for concurrent use.
type MemberSums struct {
	mu    sync.Mutex
	table *setdiff.Table // nil until the first Reset
}

// Reset implements ledger.Observer.
func (m *MemberSums) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table = new(setdiff.Table)
}

// Changed implements ledger.Observer.
func (m *MemberSums) Changed(before, after *ledger.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sumMember(m.table, before, setdiff.Remove)
	sumMember(m.table, after, setdiff.Add)
}

func sumMember(t *setdiff.Table, r *ledger.Record, update func(*setdiff.Table, int, []byte)) {
	if r == nil {
		return
	}
	text, _, _ := bytes.Cut(r.Value, []byte("\n"))
	if id, err := strconv.Atoi(r.Key); err == nil && id > 0 && len(text) > 0 {
		update(t, id, text)
	}
}

// Of returns a copy of the sums. If m has never observed the ledger, Of reads the whole table
// from l.
func (m *MemberSums) Of(l ledger.Lease) *setdiff.Table {
	t := new(setdiff.Table)
	m.mu.Lock()
	observed := m.table != nil
	if observed {
		*t = *m.table
	}
	m.mu.Unlock()
	if !observed {
		for r := range l.All(ledger.Members) {
			sumMember(t, &r, setdiff.Add)
		}
	}
	return t
}
