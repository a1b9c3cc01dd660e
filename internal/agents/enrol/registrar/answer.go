package registrar

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
)

// fromSocket names a client of the local socket in the log. All other senders are workers.
const fromSocket = "local socket"

// Answer returns the reply to a message on the local socket
// (docs/internals/enrolment-messages.md#the-enrolment-socket). The reply may contain a
// key.
func (m *Master) Answer(ctx context.Context, message []byte) []byte {
	return m.answer(ctx, message, fromSocket)
}

// AnswerWorker returns the reply to a message from a worker
// (docs/internals/enrolment-messages.md#from-a-worker-to-the-master).
func (m *Master) AnswerWorker(ctx context.Context, worker string, message []byte) []byte {
	return m.answer(ctx, message, fromWorker(worker))
}

func fromWorker(name string) string { return "worker " + name }

// answer returns the reply to a message. from names the sender in the log.
func (m *Master) answer(ctx context.Context, message []byte, from string) []byte {
	if len(message) == 0 || message[0] != '{' {
		return m.cfg.Settings().Answer(string(message))
	}
	return m.dispatch(ctx, message, from).JSON()
}

func (m *Master) dispatch(ctx context.Context, data []byte, from string) enrolment.Answer {
	message, err := enrolment.ParseMessage(data)
	if err != nil {
		refusal, is := errors.AsType[*enrolment.Refusal](err)
		if !is {
			refusal = enrolment.Refused(enrolment.CodeInternal)
		}
		return enrolment.Answer{Refusal: refusal}
	}
	id := message.Arguments.ID
	switch message.Function {
	case enrolment.FunctionAdd:
		return m.answerAdd(ctx, message.Arguments, from)
	case enrolment.FunctionRemove:
		return m.answerRemove(ctx, id, message.Arguments.Purge, from)
	case enrolment.FunctionGet:
		entry, exists := m.cfg.Keys.ByID(id)
		if !exists {
			return m.unknownID(ctx)
		}
		return answerOf(entry, entry.Address)
	case enrolment.FunctionConfirm:
		if message.Arguments.Held {
			return m.answerRenew(ctx, id)
		}
		return m.confirm(ctx, id)
	}
	return refused(enrolment.CodeInternal)
}

func refused(code int) enrolment.Answer { return enrolment.Answer{Refusal: enrolment.Refused(code)} }

func answerOf(e keystore.Entry, address string) enrolment.Answer {
	return enrolment.Answer{ID: e.ID, Name: e.Name, IP: address, Key: e.Secret}
}

func (m *Master) answerAdd(ctx context.Context, a enrolment.Arguments, from string) enrolment.Answer {
	w := candidate{
		name:       a.Name,
		id:         a.ID,
		key:        a.Key,
		groups:     a.Groups,
		hash:       a.KeyHash,
		force:      m.cfg.Settings().Force,
		held:       a.Held,
		fromWorker: from != fromSocket,
		from:       from,
		client:     a.Client,
		origin:     enrolment.Origin{ID: a.Request, Received: time.Now().Add(-a.Age)},
		replaces:   a.Replaces,
	}
	if a.Force != nil {
		w.force = *a.Force
	}
	var err error
	if w.address, err = enrolment.ParseAddress(a.IP); err != nil {
		w.badAddress = true
	}
	if worker, ok := strings.CutPrefix(from, fromWorker("")); ok {
		if err := m.restrictForwarded(ctx, &w, worker, a.Credential); err != nil {
			m.logDenial(w, internalError(w, err))
			return refused(enrolment.CodeInternal)
		}
	}
	entry, denied := m.admit(ctx, w)
	if denied != nil {
		return enrolment.Answer{Refusal: enrolment.Refused(denied.code), Held: denied.held}
	}
	return answerOf(entry, w.address.Requested)
}

func (m *Master) answerRemove(ctx context.Context, id string, purge bool, from string) enrolment.Answer {
	entry, err := m.remove(ctx, id, purge, nil)
	switch {
	case err == nil:
		m.log.Info("Agent removed.", slog.String("agent", entry.ID), slog.String("name", entry.Name), slog.String("by", from))
		m.report(Change{ID: entry.ID, Name: entry.Name, IsRemoval: true}, from)
		return enrolment.Answer{Text: enrolment.TextRemoved}
	case errors.Is(err, keystore.ErrUnknown):
		return refused(enrolment.CodeUnknownID)
	case m.termEnded(ctx, err):
		return refused(enrolment.CodeMasterChanged)
	}
	m.refusals.Log(m.log, slog.LevelError, "Can't remove an agent.", slog.String("agent", id), slog.Any("err", err))
	return refused(enrolment.CodeInternal)
}

// remove removes the agent with the given id. If the parameter "only" is set and the
// agent's key differs from only.Secret, it removes nothing and returns
// keystore.ErrUnknown.
func (m *Master) remove(ctx context.Context, id string, purge bool, only *keystore.Entry) (entry keystore.Entry, err error) {
	defer func() { m.cfg.Metrics.Inc(keyRemovalsTotal, resultOf(err)) }()
	release, err := m.locks.acquire(ctx, lockOfID(id))
	if err != nil {
		return entry, err
	}
	defer release()
	if now, exists := m.cfg.Keys.ByID(id); only != nil && (!exists || !now.Secret.Equal(only.Secret)) {
		return entry, keystore.ErrUnknown
	}
	if !m.rows.reserve(1) {
		return entry, errQueueFull
	}
	entry, err = m.cfg.Keys.Remove(ctx, id, purge)
	if !errors.Is(err, keystore.ErrUnknown) {
		m.reportKeyWrite(ctx, err)
	}
	if err != nil {
		m.rows.unreserve(1)
		return entry, err
	}
	m.holds.end(id)
	m.rows.apply(ctx, deletion(entry))
	m.updateGauges()
	return entry, nil
}

func resultOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, keystore.ErrUnknown):
		return "unknown"
	}
	return "error"
}

// revoke removes an entry whose key couldn't be delivered.
func (m *Master) revoke(ctx context.Context, entry keystore.Entry) {
	_, err := m.remove(ctx, entry.ID, true, &entry)
	if err == nil {
		m.report(Change{ID: entry.ID, Name: entry.Name, IsRemoval: true}, "")
	} else if !errors.Is(err, keystore.ErrUnknown) {
		// The agent's key stays in client.keys but is still marked as undelivered, so
		// the agent can replace it by enrolling again.
		m.log.Warn("Can't remove an agent whose key wasn't delivered.", slog.String("agent", entry.ID),
			slog.String("name", entry.Name), slog.Any("err", err))
	}
}

// confirm records that the given agents have received their keys
// (docs/internals/extensions.md). list has their ids, separated by commas.
func (m *Master) confirm(ctx context.Context, list string) enrolment.Answer {
	ids := strings.Split(list, ",")
	switch err := m.recordDelivered(ctx, ids); {
	case err != nil && m.termEnded(ctx, err):
		return refused(enrolment.CodeMasterChanged)
	case err != nil:
		return refused(enrolment.CodeInternal)
	}
	for _, id := range ids {
		if _, exists := m.cfg.Keys.ByID(id); !exists {
			return refused(enrolment.CodeUnknownID)
		}
	}
	return enrolment.Answer{Text: textConfirmed}
}

// recordDelivered records that the given agents have received their keys. If it returns
// nil, the change has been replicated, so later masters know of it too.
func (m *Master) recordDelivered(ctx context.Context, ids []string) error {
	for _, id := range ids {
		m.holds.end(id)
	}
	m.updateGauges()
	return m.cfg.Keys.Confirm(ctx) // force a commit, which clears the keys' "undelivered" marks in the ledger
}

// answerRenew handles a worker's request for more time to deliver a key to its agent.
// It restarts the period (settleTime) during which conflicting registrations have to
// wait for that delivery.
func (m *Master) answerRenew(ctx context.Context, id string) enrolment.Answer {
	entry, exists := m.cfg.Keys.ByID(id)
	if !exists {
		return m.unknownID(ctx)
	}
	switch kept, err := m.renewHold(ctx, entry); {
	case err != nil && m.termEnded(ctx, err):
		return refused(enrolment.CodeMasterChanged)
	case err != nil:
		return refused(enrolment.CodeInternal)
	case !kept:
		return m.unknownID(ctx)
	}
	return enrolment.Answer{Text: textConfirmed}
}

// renewHold restarts the period (settleTime) allowed for delivering the entry's key to
// its agent. It reports whether the entry is still in client.keys. If another
// registration is replacing the entry, renewHold waits for it first. It returns an
// error only if ctx ends.
func (m *Master) renewHold(ctx context.Context, entry keystore.Entry) (bool, error) {
	release, err := m.locks.acquire(ctx, locksOf(entry)...)
	if err != nil {
		return false, err
	}
	defer release()
	requested, from := time.Now(), ""
	if h := m.holds.find(entry); h != nil {
		requested, from = h.requested, h.from
	}
	return m.hold(entry, requested, from), nil
}

// hold records that the entry's key has not reached its agent yet. It returns false if
// the entry has been removed from client.keys or has a different key.
func (m *Master) hold(entry keystore.Entry, requested time.Time, from string) bool {
	m.holds.put(&hold{entry: entry, since: time.Now(), requested: requested, from: from})
	now, exists := m.cfg.Keys.ByID(entry.ID)
	if !exists || !now.Secret.Equal(entry.Secret) {
		m.holds.end(entry.ID)
		return false
	}
	return true
}

const textConfirmed = "Agents confirmed."

// insertion returns the database change that inserts the row of a newly registered
// agent.
func (m *Master) insertion(e keystore.Entry, w candidate) change {
	sync := "synced"
	if m.cfg.InCluster {
		sync = "syncreq"
	}
	return change{entry: e, insert: &NewAgent{
		ID: numericID(e), Name: e.Name, RegisterIP: w.address.Bare, Key: e.Secret,
		Groups: w.groups, GroupSync: sync, Added: e.Added.Unix(),
	}}
}

// conditionKeys means that client.keys can't be written, so agents can't enrol.
var conditionKeys = status.Declaration{
	Name:     "keys-not-written",
	Severity: status.Critical,
	Title:    "Agents' keys can't be saved",
}

// reportKeyWrite raises a health condition when a write of client.keys fails, and
// clears it after the next successful write. It ignores transient errors. It also
// ignores the error for an unreadable client.keys, because separate health conditions
// report that until the file is repaired.
func (m *Master) reportKeyWrite(ctx context.Context, err error) {
	_, passing := errors.AsType[*keystore.ConflictError](err)
	ignored := []error{
		context.Cause(ctx), // any error that has ended a worker's session, such as EOF
		context.Canceled, context.DeadlineExceeded,
		keystore.ErrClosed, keystore.ErrBusy, keystore.ErrEntry, agent.ErrKeysUnreadable, ledger.ErrDeposed,
	}
	for _, known := range ignored {
		passing = passing || errors.Is(err, known)
	}
	switch {
	case err == nil:
		m.cfg.Health.Clear(conditionKeys)
		m.keyFailures.Recovered(m.log, "Writing client.keys works again.")
	case !passing:
		m.keyFailures.Fail(m.log, slog.LevelError, "Can't write client.keys; agents can't enrol.", slog.Any("err", err))
		remedy := "Agents can't enrol. Check the free disk space and the permissions of etc/client.keys."
		if errors.Is(err, keystore.ErrNoID) {
			remedy = "Agents can't enrol because an agent has the highest possible id. Remove that agent with purge, stop the node, and delete queue/db/testudo-keys."
		}
		m.cfg.Health.Raise(conditionKeys, "Can't update etc/client.keys: "+err.Error()+".", remedy)
	}
}
