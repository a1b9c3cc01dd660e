package agentdb

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// addedSlack is how many seconds a row's date_add may differ from the ledger's
	// enrolment time without being corrected. A standby stores the time at which it
	// received the key, which is normally a moment after the enrolment.
	addedSlack = 60
	// dateBatch is the number of keys that are compared between two pauses.
	dateBatch = 1000
	// dateDelay lets the workers reconnect to a new master before it compares the times.
	dateDelay = 3 * time.Second
	// datePause is the ratio of the pauses to the work.
	datePause = 19
)

// registration is an agent's key and enrolment time in the ledger.
type registration struct {
	id    agent.ID
	key   KeyHash
	added int64
}

// isWrongIn reports whether r has the same key, but another enrolment time.
func (g registration) isWrongIn(r record) bool {
	off := r.addedAt - g.added
	return r.key == g.key && max(off, -off) > addedSlack
}

// RunDateCorrection copies the enrolment times from the ledger to the agents' rows, each time
// the node has become the elected master. As a worker it didn't know them, so a node that joined
// late has the wrong time in every row. The work takes a twentieth of the time, beside the
// node's other work. RunDateCorrection returns nil when ctx is done.
// For the first seconds, all but the newest dateBatch agents may still show too late a time.
func (s *Store) RunDateCorrection(ctx context.Context) error {
	for wakeup.Wait(ctx, s.adoptedSignal) {
		lifecycle.Sleep(ctx, dateDelay)
		if err := s.correctDates(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("Can't correct the agents' enrolment times; some stay too late until this node's next term as master.", slog.Any("error", err))
		}
	}
	return nil
}

// correctDates compares all keys in the ledger with the rows. It stops when the term ends.
func (s *Store) correctDates(ctx context.Context) error {
	term := s.term.Load()
	if term == nil || term.lease == nil {
		return nil
	}
	var wrong []registration
	compared, began := 0, time.Now()
	for record := range term.lease.All(ledger.Keys) {
		line, _ := agentrecord.ParseLine(record)
		key, ok, _ := agent.ParseKey(line.Text.Reveal()) // ok is false for malformed lines and for records that aren't keys
		g := registration{key.ID, HashKey(key.Secret.Reveal()), line.Added}
		if r, hasRow := s.roster.get(key.ID); ok && hasRow && !key.Removed && line.Added != 0 && g.isWrongIn(r) {
			wrong = append(wrong, g)
		}
		compared++
		if compared%dateBatch != 0 {
			continue
		}
		if err := s.writeDates(ctx, wrong); err != nil {
			return err
		}
		lifecycle.Sleep(ctx, datePause*time.Since(began))
		if ctx.Err() != nil || s.term.Load() != term {
			return nil
		}
		wrong, began = nil, time.Now()
	}
	return s.writeDates(ctx, wrong)
}

// writeDates writes enrolment times. It skips agents that have been deleted or replaced since
// they were compared.
func (s *Store) writeDates(ctx context.Context, wrong []registration) error {
	if len(wrong) == 0 {
		return nil
	}
	return s.write(ctx, false, func(t *tx) error {
		for _, g := range wrong {
			if r, exists := t.get(g.id); !exists || !g.isWrongIn(r) {
				continue
			}
			if err := t.execInts("UPDATE agent SET date_add = ?2 WHERE id = ?1", int64(g.id), g.added); err != nil {
				return asQueryError(err)
			}
			t.edit(g.id).addedAt = g.added
		}
		return nil
	})
}
