package agentdb

import (
	"context"
	"log/slog"
	"slices"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sqlitedb"
)

const (
	// addedSlack is how many seconds a row's date_add may differ from the ledger's
	// enrolment time without being corrected. A standby stores the time at which it
	// received the key, which is normally a moment after the enrolment.
	addedSlack = 60
	// dateBatch is the number of enrolment times that one transaction corrects.
	dateBatch = 1000
)

// registration holds an agent's key and enrolment time from its database row, and from its
// client.keys line in the ledger, for comparison.
type registration struct {
	id      agent.ID
	keyHash KeyHash // hash of the row's internal_key
	dateAdd int64

	serial uint64     // serial number of the agent's first line; 0 if it has no line
	added  int64      // the line's enrolment time; 0 if unknown
	newKey *agent.Key // the line's key if it differs from the row's; otherwise nil
}

// adoptRegistrations copies keys and enrolment times from the ledger to the agents' rows.
// While this node was a worker, its keys may have lagged behind the ledger, and it didn't
// know the enrolment times.
//
// A node that joined late has the wrong time in every row. Only one batch of times is
// corrected now; the writer corrects the rest later, so that the cluster needn't wait.
func (t *tx) adoptRegistrations(lease ledger.Lease) error {
	all, err := t.readRegistrations(lease)
	if err != nil {
		return err
	}
	for _, r := range all {
		if r.newKey != nil {
			if err := t.setKey(*r.newKey); err != nil {
				return err
			}
		}
	}
	t.s.misdated = slices.DeleteFunc(all, func(r registration) bool {
		off := r.dateAdd - r.added
		return r.added == 0 || max(off, -off) <= addedSlack
	})
	return t.correctDates(t.s.takeMisdated())
}

// takeMisdated removes the next batch of rows with a wrong enrolment time from s.misdated
// and returns it. It takes the newest agents first. If more rows remain, it tells the
// writer to call correctMoreDates.
func (s *Store) takeMisdated() []registration {
	rest := max(0, len(s.misdated)-dateBatch)
	batch := s.misdated[rest:]
	if s.misdated = s.misdated[:rest]; rest > 0 {
		s.misdatedSignal.notify()
	} else {
		s.misdated = nil
	}
	return batch
}

// correctMoreDates corrects the next batch of enrolment times.
func (s *Store) correctMoreDates(ctx context.Context) {
	batch := s.takeMisdated()
	o := &op{fn: func(t *tx) error { return t.correctDates(batch) }}
	if s.commit(ctx, []*op{o}); o.err != nil {
		s.misdated = nil
		s.log.Warn("Can't correct the agents' enrolment times; some stay too late until this node's next term as master.", slog.Any("error", o.err))
	}
}

// correctDates writes the ledger's enrolment times. It skips agents that have been deleted
// or replaced since they were compared.
func (t *tx) correctDates(batch []registration) error {
	for _, r := range batch {
		if now, exists := t.get(r.id); !exists || now.addedAt != r.dateAdd {
			continue
		}
		if err := t.execInts("UPDATE agent SET date_add = ?2 WHERE id = ?1", int64(r.id), r.added); err != nil {
			return err
		}
		t.edit(r.id).addedAt = r.added
	}
	return nil
}

// readRegistrations returns the registrations of all agents that have a row, sorted by id.
func (t *tx) readRegistrations(lease ledger.Lease) (all []registration, err error) {
	err = sqlitedb.Select(t.c, "SELECT id, internal_key, date_add FROM agent WHERE id > 0 ORDER BY id", func(st *sqlitedb.Stmt) error {
		all = append(all, registration{id: agent.ID(st.ColumnInt64(0)), keyHash: HashKey(st.ColumnText(1)), dateAdd: st.ColumnInt64(2)})
		return nil
	})
	if err != nil {
		return nil, err
	}
	ids := make([]agent.ID, len(all)) // searched instead of the slice "all", which is too large for the CPU cache
	for i := range all {
		ids[i] = all[i].id
	}
	for record := range lease.All(ledger.Keys) {
		line, _ := agentrecord.ParseLine(record)
		key, ok, _ := agent.ParseKey(line.Text.Reveal()) // ok is false for malformed lines and for records that aren't keys
		at, hasRow := slices.BinarySearch(ids, key.ID)
		if !ok || key.Removed || !hasRow || all[at].serial != 0 && all[at].serial < line.Serial {
			continue
		}
		r := &all[at]
		r.serial, r.added, r.newKey = line.Serial, line.Added, nil
		if HashKey(key.Secret.Reveal()) != r.keyHash {
			r.newKey = new(key)
		}
	}
	return all, nil
}
