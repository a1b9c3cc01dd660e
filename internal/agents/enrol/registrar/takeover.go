package registrar

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

// reportTime is how long after a takeover the workers may need to connect and report their
// agents. A Wazuh 4.7.5 worker waits 10 s before each of the two steps.
const reportTime = 30 * time.Second

// discardSaved deletes the journal and the unconfirmed registrations that this node saved
// in an earlier term. Other masters may have changed those agents since.
func (m *Master) discardSaved() {
	for _, name := range []string{journalPath, heldPath} {
		if err := m.cfg.Home.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.log.Warn("Can't delete a file of an earlier term as master.", slog.Any("err", err))
		}
	}
}

// holdUndelivered treats the registrations that earlier masters couldn't confirm as
// unconfirmed, so that their agents can enrol again at once. Their enrolment times come
// from other clocks, so we know only that their requests preceded the takeover.
func (m *Master) holdUndelivered(tookOver time.Time) {
	settled := time.Now().Add(-settleTime)
	for _, e := range m.cfg.Keys.Undelivered() {
		m.holds.add(e, settled, tookOver)
	}
}

// sinceTakeover corrects the state of an agent that an earlier master added. A new master
// knows only what happened at its own node, so the agent may have been connected elsewhere
// until the takeover, and may still be until its worker reports.
func (m *Master) sinceTakeover(e keystore.Entry, state enrolment.Existing) enrolment.Existing {
	at, tookOver := m.cfg.Keys.TookOver()
	switch {
	case !tookOver || !m.cfg.Keys.Inherited(e.ID):
	case time.Since(at) < reportTime:
		state.Status, state.DisconnectedAt = agent.Active, 0
	case state.Status == agent.NeverConnected || state.Status == agent.Disconnected:
		state.Status, state.DisconnectedAt = agent.Disconnected, max(state.DisconnectedAt, at.Unix())
	}
	return state
}

// awaitsReport reports whether an unconfirmed registration of an earlier term must not be
// replaced yet. If it is old, probably only its confirmation was lost, and its agent is
// connected to a worker that hasn't reported yet.
func (m *Master) awaitsReport(e keystore.Entry) bool {
	at, tookOver := m.cfg.Keys.TookOver()
	return tookOver && time.Since(at) < reportTime && at.Sub(e.Added) > 2*crashWindow && m.cfg.Keys.Inherited(e.ID)
}

// confirmDenial returns d if this node is still the master. A deposed master may have
// decided from old keys or groups.
func (m *Master) confirmDenial(ctx context.Context, w candidate, d *denial) *denial {
	if d.code == enrolment.CodeInternal && m.termEnded(ctx, nil) {
		return internalError(w, ledger.ErrDeposed)
	}
	if d.conflictID == "" && d.code != enrolment.CodeGroups {
		return d
	}
	if err := m.cfg.Keys.Confirm(ctx); err != nil {
		return internalError(w, err)
	}
	return d
}

// unknownID returns the refusal for an id that has no key, if this node is still the
// master.
func (m *Master) unknownID(ctx context.Context) enrolment.Answer {
	switch err := m.cfg.Keys.Confirm(ctx); {
	case err != nil && m.termEnded(ctx, err):
		return refused(enrolment.CodeMasterChanged)
	case err != nil:
		return refused(enrolment.CodeInternal)
	}
	return refused(enrolment.CodeUnknownID)
}

// termEnded reports whether a request has failed with err because this master's term is
// over. The end of a term also cancels the requests under way.
func (m *Master) termEnded(ctx context.Context, err error) bool {
	return errors.Is(err, ledger.ErrDeposed) || m.cfg.Keys.Replicated() && errors.Is(ctx.Err(), context.Canceled)
}

// isMasterChanged reports whether data is the answer of a deposed master.
func isMasterChanged(data []byte) bool {
	answer, err := enrolment.ParseAnswer(data)
	return err == nil && answer.Refusal != nil && answer.Refusal.Code == enrolment.CodeMasterChanged
}
