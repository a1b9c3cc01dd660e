package registrar

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
)

// Keys are issued while the database is down. When it is back, the queued changes are
// applied in order for each agent.
func TestRows_DatabaseOutage(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.enrol(t, line("before"))
		w.db.setError(errDown)
		start := time.Now()
		for i := range 200 {
			w.enrol(t, line("web-"+strconv.Itoa(i), "G:'web'"))
		}
		w.send(t, `{"function":"remove","arguments":{"id":"001"}}`)
		w.send(t, `{"function":"remove","arguments":{"id":"002"}}`) // this row was never inserted
		if took := time.Since(start); took > time.Second {
			t.Error("agents waited for the database for", took)
		}
		advance(time.Minute)
		if n := strings.Count(w.log.String(), "write enrolment changes"); n != 1 {
			t.Errorf("%d lines in the log", n)
		}
		if all := w.health.All(); len(all) != 1 || all[0].Name != conditionRows.Name {
			t.Error(all)
		}
		w.db.setError(nil)
		advance(rowRetries.Max)
		live := w.liveKeys(t)
		if len(live) != 199 || w.db.len() != len(live) {
			t.Errorf("%d keys, %d rows", len(live), w.db.len())
		}
		for _, e := range live {
			if row, exists := w.db.row(numericID(e)); !exists || !row.Key.Equal(e.Secret) || row.Groups[0] != "web" {
				t.Errorf("%v: %v", e, row)
			}
		}
		if all := w.health.All(); len(all) != 0 || !strings.Contains(w.log.String(), "to the agent database works again") {
			t.Error(all)
		}
		inserts := w.db.inserts
		w.enrol(t, line("after"))
		if w.db.inserts != inserts+1 || w.rows.hasBacklog() {
			t.Error("the row of the next agent waited")
		}
	})
}

// A hanging database delays the first registration by databaseTimeout, and later ones
// not at all.
func TestRows_DatabaseHangs(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.gate = make(chan struct{})
		start := time.Now()
		w.enrol(t, line("first"))
		if took := time.Since(start); took != databaseTimeout {
			t.Error(took)
		}
		start = time.Now()
		w.enrol(t, line("second"))
		if took := time.Since(start); took != 0 {
			t.Error(took)
		}
		close(w.db.gate)
		advance(time.Minute)
		if w.db.len() != 2 {
			t.Error(w.db.rows)
		}
	})
}

// A change that the database refuses is logged and not retried.
func TestRows_Refused(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.rows[1] = NewAgent{ID: 1, Name: "another"}
		w.enrol(t, line("web-01"))
		if !strings.Contains(w.log.String(), "refused to add or remove") || w.rows.hasBacklog() {
			t.Error(w.log)
		}
	})
}

// Removing an agent while its row is being inserted leaves no row.
func TestRows_RemovedWhileInserted(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.gate = make(chan struct{})
		var both sync.WaitGroup
		both.Go(func() { w.enrol(t, line("web-01")) })
		synctest.Wait()
		both.Go(func() { w.send(t, `{"function":"remove","arguments":{"id":"001"}}`) })
		synctest.Wait()
		close(w.db.gate)
		both.Wait()
		if n := w.db.len(); n != 0 || w.db.inserts != 1 {
			t.Errorf("%d rows after %d insertions", n, w.db.inserts)
		}
	})
}

// Agent ids that differ only in leading zeros share a database row. The row is deleted
// when the last of these agents is removed.
func TestRows_Shared(t *testing.T) {
	w := newFixture(t)
	w.enrol(t, line("web-01"))
	for _, id := range []string{"1", "00000001"} {
		if got := w.send(t, `{"function":"add","arguments":{"name":"other-`+id+`","ip":"any","id":"`+id+`"}}`); !strings.Contains(got, `"error":0`) {
			t.Error(got)
		}
	}
	for i, id := range []string{"001", "00000001", "1"} {
		w.send(t, `{"function":"remove","arguments":{"id":"`+id+`"}}`)
		if _, exists := w.db.row(1); exists != (i < 2) {
			t.Errorf("after the removal of %s the row is there: %t", id, exists)
		}
	}
}

func TestRows_FailingChangeBlocksNoOthers(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.rows.agents = &failingDatabase{w.db, 2}
		for i := range 3 * retryBatch {
			w.enrol(t, line("web-"+strconv.Itoa(i)))
		}
		advance(time.Minute)
		if w.db.len() != 3*retryBatch-1 || !w.rows.hasBacklog() {
			t.Error(w.db.len())
		}
		w.db.mu.Lock()
		w.rows.agents.(*failingDatabase).id = 0
		w.db.mu.Unlock()
		advance(time.Minute)
		if w.db.len() != 3*retryBatch || w.rows.hasBacklog() {
			t.Error(w.db.len())
		}
	})
}

type failingDatabase struct {
	*fakeDatabase
	id agent.ID
}

func (f *failingDatabase) Insert(ctx context.Context, a NewAgent) error {
	f.mu.Lock()
	fails := a.ID == f.id
	f.mu.Unlock()
	if fails {
		return errors.New("disk full")
	}
	return f.fakeDatabase.Insert(ctx, a)
}

// A full queue refuses registrations until the database is back.
func TestRows_Bounded(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.setError(errDown)
		for i := range 10 {
			w.enrol(t, line("web-"+strconv.Itoa(i)))
		}
		w.refused(t, line("web-10"))
		if n := w.rows.slotsUsed(); w.keys.Len() != 10 || n != 10 {
			t.Error(w.keys.Len(), n)
		}
		w.db.setError(nil)
		advance(time.Minute)
		w.enrol(t, line("web-10"))
		if n := w.rows.slotsUsed(); w.db.len() != 11 || n != 0 {
			t.Error(w.db.len(), n)
		}
	}, withQueueLimit(10))
}

// slotsUsed returns the number of queue slots that are occupied or reserved.
func (r *rowWriter) slotsUsed() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting) + r.reserved
}

// isRetrying reports whether a batch is being retried.
func (r *rowWriter) isRetrying() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.retrying) > 0
}

// A postponed deletion spares the files of a new agent with the same name.
func TestRows_LateDeletionSparesTheNewcomer(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.enrol(t, line("web-01"))
		w.db.setError(errDown)
		w.send(t, `{"function":"remove","arguments":{"id":"001"}}`)
		w.enrol(t, line("web-01"))
		w.db.setError(nil)
		advance(time.Minute)
		if got := fmt.Sprint(w.db.deleted); got != "[001 ]" {
			t.Error(got)
		}
	})
}
