package monitor

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

// alertBatch is how many events are sent before they are recorded. A crash in between repeats them.
const alertBatch = 256

// report sends the events that are due (docs/internals/agent-sync.md#one-alert-for-each-disconnection).
func (m *Monitor) report(ctx context.Context, now time.Time) error {
	store, isMaster := m.c.Term()
	if !isMaster || store != m.store {
		m.store = store
		m.informedAt = now.Add(m.c.Grace)
	}
	if err := m.reportRemoved(ctx, isMaster); err != nil {
		return err
	}
	if !isMaster || now.Before(m.informedAt) {
		return nil
	}

	for ctx.Err() == nil {
		if err := m.recordSent(ctx); err != nil {
			return err
		}
		due := m.c.Store.DueAlerts(m.c.Timeout, m.c.AlertAfter, alertBatch)
		if len(due) == 0 {
			break
		}
		sendErr := m.send(ctx, due)
		if err := m.recordSent(ctx); err != nil || sendErr != nil {
			return errors.Join(sendErr, err)
		}
	}
	return nil
}

// send sends the events about disconnections, and adds these to m.sent.
func (m *Monitor) send(ctx context.Context, due []agentdb.Disconnection) error {
	if m.store != nil { // a deposed master hears nothing, so all agents seem silent to it
		if err := m.store.Confirm(ctx); err != nil {
			return err
		}
	}
	for _, disconnection := range due {
		p, status, err := m.lookUp(ctx, disconnection.ID)
		isWatched := m.c.Report && !m.c.IsEphemeral(disconnection.ID)
		if err == nil && isWatched && status == agent.Disconnected && !m.isInLedger(disconnection) {
			text := "Agent disconnected: '" + p.Name + "-" + p.ShownAddress() + "'."
			err = m.c.Events.Submit(ctx, []byte("1:"+p.Origin()+"->"+location+text))
		}
		if err != nil {
			return err
		}
		m.sent = append(m.sent, disconnection)
		delete(m.waiting, disconnection.ID)
	}
	return nil
}

// recordSent stores m.sent in the database and in the ledger, even if ctx has ended.
func (m *Monitor) recordSent(ctx context.Context) error {
	if len(m.sent) == 0 {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	if err := m.c.Store.MarkAlerted(ctx, m.sent); err != nil {
		return err
	}

	changes := ledger.Records{}
	for _, disconnection := range m.sent {
		if !m.c.IsEphemeral(disconnection.ID) { // ephemeral agents have no event, and would fill the table
			changes[slotOf(disconnection.ID)] = fmt.Appendf(nil, slotFormat, int(disconnection.ID), time.Now().Unix())
		}
	}
	m.sent = nil
	if m.store == nil {
		return nil
	}
	return m.store.Commit(ctx, changes)
}

// Table remembers the latest events, for a new master whose copy of the states is behind. Agents
// share its records, so the table is bounded and needs no cleaning.
var Table = &ledger.Declaration{
	Name:      "silences",
	Holds:     "the latest alerts about disconnected agents",
	Storage:   ledger.LedgerOnly,
	OnRestore: ledger.GoBack,
	IfLost:    "An alert about a disconnected agent may come twice.",
}

const (
	ledgerSlots = 1 << 16
	slotFormat  = "1 %d %d" // the format's version, the agent, and the time of its event
)

func slotOf(id agent.ID) string { return strconv.Itoa(int(id % ledgerSlots)) }

// isInLedger reports whether an earlier master has sent the event about a disconnection.
func (m *Monitor) isInLedger(disconnection agentdb.Disconnection) bool {
	if m.store == nil {
		return false
	}
	var id, sentAt int64
	_, err := fmt.Sscanf(string(m.store.Get(slotOf(disconnection.ID))), slotFormat, &id, &sentAt)
	if err != nil || id != int64(disconnection.ID) {
		return false
	}
	return disconnection.Keepalive < sentAt && sentAt <= time.Now().Unix()
}

// maxWaiting limits the agents whose names are kept until their events are due.
const maxWaiting = 1 << 20

// Disconnected notes agents that have just timed out. If one is removed before its event is due,
// the event says so instead. Disconnected doesn't block.
func (m *Monitor) Disconnected(ids []agent.ID) {
	if !m.isEnabled() || m.c.AlertAfter == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	room := maxWaiting - len(m.timedOut)
	m.timedOut = append(m.timedOut, ids[:min(len(ids), room)]...)
}

// reportRemoved sends an event about each agent that was removed while its alert was owed.
func (m *Monitor) reportRemoved(ctx context.Context, isMaster bool) error {
	m.mu.Lock()
	timedOut := m.timedOut
	m.timedOut = nil
	m.mu.Unlock()
	if !isMaster {
		clear(m.waiting)
		return nil
	}

	for _, id := range timedOut {
		p, _, err := m.lookUp(ctx, id)
		if err != nil {
			return err
		}
		if p.ID != "" && len(m.waiting) < maxWaiting {
			m.waiting[id] = p
		}
	}

	for id, was := range m.waiting {
		if m.c.Store.IsAlertOwed(id) {
			continue
		}
		p, _, err := m.lookUp(ctx, id)
		if err == nil && p.ID == "" {
			err = m.reportRemoval(ctx, id, was)
		}
		if err != nil {
			return err
		}
		delete(m.waiting, id)
	}
	return nil
}
