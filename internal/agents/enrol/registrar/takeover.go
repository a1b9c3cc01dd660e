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
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// reportTime is how long the workers may need after a failover to connect to the new master
// and report their agents. A Wazuh 4.7.5 worker waits 10 s before connecting and another 10
// s before reporting.
const reportTime = 30 * time.Second

// discardSaved deletes the journal and the unconfirmed registrations that this node saved
// in an earlier term. Other masters may have changed those agents since.
func (m *Master) discardSaved() {
	for _, name := range []string{layout.UnwrittenGroups, layout.UnconfirmedKeys} {
		if err := m.cfg.Home.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.log.Warn("Can't delete a file of an earlier term as master.", slog.Any("err", err))
		}
	}
}

// holdUndelivered tracks the keys that earlier masters left marked as undelivered, so that
// their agents can enrol again at once. It uses tookOver as the time of their requests,
// because the recorded enrolment times come from other nodes' clocks.
func (m *Master) holdUndelivered(tookOver time.Time) {
	settled := time.Now().Add(-settleTime)
	for _, e := range m.cfg.Keys.Undelivered() {
		m.holds.add(e, settled, tookOver)
	}
}

// sinceTakeover corrects the state of an agent that an earlier master added, because that
// agent may have been connected to another node. For reportTime after the takeover, the
// agent is treated as active. After that, an agent that isn't connected is treated as
// disconnected since the takeover at the earliest.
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

// awaitsReport reports whether e, an unconfirmed registration from an earlier master, must
// be kept until the workers have reported their agents. That applies if e was added long
// before the takeover. Probably only its confirmation was lost, and its agent is connected
// to a worker.
func (m *Master) awaitsReport(e keystore.Entry) bool {
	at, tookOver := m.cfg.Keys.TookOver()
	return tookOver && time.Since(at) < reportTime && at.Sub(e.Added) > 2*crashWindow && m.cfg.Keys.Inherited(e.ID)
}

// confirmDenial returns d if this node is still the master, and an internal error
// otherwise. A deposed master may have based the denial on outdated keys or groups.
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

// unknownID returns the refusal for an id that has no key. It first confirms that this node
// is still the master, and returns CodeMasterChanged or CodeInternal if that check fails.
func (m *Master) unknownID(ctx context.Context) enrolment.Answer {
	switch err := m.cfg.Keys.Confirm(ctx); {
	case err != nil && m.termEnded(ctx, err):
		return refused(enrolment.CodeMasterChanged)
	case err != nil:
		return refused(enrolment.CodeInternal)
	}
	return refused(enrolment.CodeUnknownID)
}

// termEnded reports whether a request has failed with err because this master was deposed.
// For an elected master a cancelled ctx means that too, because deposing it cancels its
// running requests.
func (m *Master) termEnded(ctx context.Context, err error) bool {
	return errors.Is(err, ledger.ErrDeposed) || m.cfg.Keys.Replicated() && errors.Is(ctx.Err(), context.Canceled)
}

// isMasterChanged reports whether data is a refusal with CodeMasterChanged, which a deposed
// master sends.
func isMasterChanged(data []byte) bool {
	answer, err := enrolment.ParseAnswer(data)
	return err == nil && answer.Refusal != nil && answer.Refusal.Code == enrolment.CodeMasterChanged
}
