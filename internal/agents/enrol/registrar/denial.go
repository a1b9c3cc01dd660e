package registrar

import (
	"errors"
	"log/slog"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/logging"
)

// denial describes a refused registration for each of its audiences: the enrolment
// port, the local socket, the metrics and the log.
type denial struct {
	port       *enrolment.Refusal
	code       int
	outcome    string // metric label
	conflictID string // id of the conflicting agent
	why        string // reason for the log; not sent to the agent

	held *enrolment.HeldKey // the conflicting unconfirmed key, if the worker may ask again (see checkOrder); then only code is set as well
}

var errQueueFull = errors.New("too many changes are queued for the agent database")

// The functions below build the denials (docs/internals/enrolment-messages.md).

func tooManyGroups() *denial {
	return &denial{port: enrolment.TooManyGroups(), code: enrolment.CodeGroups, outcome: "groups"}
}

func unknownGroup(name string) *denial {
	return &denial{
		port: enrolment.UnknownGroup(name), code: enrolment.CodeGroups, outcome: "groups",
		why: "there is no directory of that name in etc/shared",
	}
}

func invalidGroup(name string) *denial {
	return &denial{
		port: enrolment.InvalidGroup(name), code: enrolment.CodeGroups, outcome: "groups",
		why: "the node's release allows only letters, digits, '.', '_' and '-' in the name",
	}
}

// idTaken denies an id that is in use. Only requests on the local socket can contain an
// id, so the text in denial.port is only logged, never sent to an agent.
func idTaken(candidate) *denial {
	return &denial{port: enrolment.Refused(enrolment.CodeIDUsed), code: enrolment.CodeIDUsed, outcome: "id"}
}

// noAddress denies a request whose address is invalid. This happens only to requests on
// the local socket, so the text in denial.port is only logged, never sent to an agent.
func noAddress(candidate) *denial {
	return &denial{port: enrolment.Refused(enrolment.CodeNoAddress), code: enrolment.CodeNoAddress, outcome: "address invalid"}
}

func addressTaken(w candidate) *denial {
	return &denial{port: enrolment.DuplicateAddress(w.address.Requested), code: enrolment.CodeAddressUsed, outcome: "address"}
}

func ownName(w candidate) *denial {
	return &denial{
		port: enrolment.InvalidName(w.name), code: enrolment.CodeNameUsed, outcome: "own name",
		why: "it is the name of this host",
	}
}

func nameTaken(w candidate) *denial {
	return &denial{port: enrolment.DuplicateName(w.name), code: enrolment.CodeNameUsed, outcome: "name"}
}

func superseded(id string) *denial {
	return &denial{
		port: enrolment.Refused(enrolment.CodeSuperseded), code: enrolment.CodeSuperseded, outcome: "superseded",
		conflictID: id, why: "the agent's unconfirmed key may have been issued to a later request",
	}
}

func noKey(w candidate, err error) *denial {
	return &denial{port: enrolment.InternalError(w.name), code: enrolment.CodeKey, outcome: "error", why: err.Error()}
}

func internalError(w candidate, err error) *denial {
	if errors.Is(err, ledger.ErrDeposed) {
		return &denial{port: enrolment.Refused(enrolment.CodeMasterChanged), code: enrolment.CodeMasterChanged, outcome: "error"}
	}
	return &denial{port: enrolment.InternalError(w.name), code: enrolment.CodeInternal, outcome: "error", why: err.Error()}
}

// conflictDenial returns the denial for a conflict that the key store still reports
// after maxConflicts attempts.
func conflictDenial(w candidate, c *keystore.ConflictError) *denial {
	d := nameTaken(w)
	switch {
	case errors.Is(c, keystore.ErrDuplicateID):
		d = idTaken(w)
	case errors.Is(c, keystore.ErrDuplicateAddress):
		d = addressTaken(w)
	}
	d.conflictID, d.why = c.Present.ID, "client.keys keeps changing"
	return d
}

// logDenial logs a denial, with a rate limit so that clients can't flood the log.
func (m *Master) logDenial(w candidate, d *denial) {
	if w.fromPort && d.why == "" {
		return // the enrolment port already logs this refusal, and there are no further details
	}
	attrs := []slog.Attr{slog.String("from", w.from)}
	if d.conflictID != "" {
		attrs = append(attrs, slog.String("agent", d.conflictID))
	}
	if d.why != "" {
		attrs = append(attrs, slog.String("reason", d.why))
	}
	line := "Refused to register " + logging.Quote(w.name) + ": " + logging.Quote(d.port.Text)
	m.refusals.Log(m.log, slog.LevelWarn, line, attrs...)
}

// logNewAgent logs a new agent and the agents that it replaced.
func (m *Master) logNewAgent(w candidate, e keystore.Entry, replaced []keystore.Entry) {
	for _, old := range replaced {
		m.log.Info("Agent replaced by a new one.", slog.String("agent", old.ID), slog.String("name", old.Name), slog.String("by", e.ID))
	}
	attrs := []any{slog.String("agent", e.ID), slog.String("name", e.Name), slog.String("address", e.Address), slog.String("from", w.from)}
	if len(w.groups) > 0 {
		attrs = append(attrs, slog.Any("groups", w.groups))
	}
	m.log.Info("New agent.", attrs...)
}
