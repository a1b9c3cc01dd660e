package registrar

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/groups"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
)

// candidate is a request to register an agent, from the enrolment port or the local
// socket.
type candidate struct {
	name       string
	address    enrolment.Address
	badAddress bool // the address is invalid; reported later, by examine, to keep Wazuh's order of errors
	id         string
	key        agent.Secret // the zero value asks for a new key
	groups     []string
	hash       string // hash of the agent's current key, if any
	force      enrolment.Force
	held       bool // the caller will report whether the new key reached the agent
	fromPort   bool // the request came from this node's enrolment port, which logs refusals
	fromWorker bool // a worker has forwarded the request for an agent
	from       string
	client     string // see Change.Client

	isRestricted bool     // see restrict
	withheld     []string // see Change.Withheld

	// origin identifies the request; its ID is "" if the sender gave none. For a request
	// from a worker, origin.Received is too late by the message's transit time.
	origin   enrolment.Origin
	replaces []string // see enrolment.Arguments.Replaces
}

// isFromThisMachine reports whether the agent runs on the master's own machine. Only such
// an agent may use the master's host name, which is its default name.
func (w *candidate) isFromThisMachine() bool {
	from := net.ParseIP(w.from)
	if !w.fromPort || from == nil {
		return false
	}
	own, _ := net.InterfaceAddrs() // if this fails, only loopback addresses are treated as local
	return from.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(from)
	})
}

// locks returns the names of the locks that serialise requests for the same name,
// address or id.
func (w *candidate) locks() []string {
	names := []string{lockOfName(w.name)}
	if w.checksAddress() {
		names = append(names, lockOfAddress(w.address.Requested))
	}
	if w.id != "" {
		names = append(names, lockOfID(w.id))
	}
	return names
}

// locksOf returns the names of the locks that a request must hold to replace e.
func locksOf(e keystore.Entry) []string {
	return []string{lockOfName(e.Name), lockOfAddress(keytable.BareAddress(e.Address)), lockOfID(e.ID)}
}

func lockOfName(name string) string       { return "name " + name }
func lockOfAddress(address string) string { return "address " + address }
func lockOfID(id string) string           { return "id " + id }

// checksAddress reports whether the address must be checked for duplicates, which
// applies to every valid address but "any". An address with a prefix length is never
// found to be a duplicate (docs/internals/enrolment-messages.md#order-of-checks).
func (w *candidate) checksAddress() bool {
	return !w.badAddress && w.address.Requested != enrolment.AnyAddress
}

// maxConflicts is the maximum number of attempts at one registration. An attempt is
// repeated if the keys change concurrently.
const maxConflicts = 16

// admit registers a candidate, or returns the reason why not. It adds the key, removes
// the agents that it replaces and updates the database. The caller must deliver the key
// to the agent.
func (m *Master) admit(ctx context.Context, w candidate) (keystore.Entry, *denial) {
	start := time.Now()
	entry, replaced, denied := m.place(ctx, w)
	if denied != nil && denied.held != nil {
		return entry, denied // don't log or count this as a refusal: the worker may ask again (see checkOrder)
	}
	if denied != nil {
		denied = m.confirmDenial(ctx, w, denied)
		recordRegistration(m.cfg.Metrics, denied.outcome, start)
		m.logDenial(w, denied)
		return entry, denied
	}
	changes := make([]change, 0, 1+len(replaced))
	for _, old := range replaced {
		now, exists := m.cfg.Keys.ByID(old.ID)
		switch {
		case old.ID == entry.ID:
			m.rows.apply(ctx, deletion(old)) // same id: delete the old row before inserting the new one
		case exists && !now.Secret.Equal(old.Secret):
			m.rows.unreserve(1) // the row now belongs to a new agent with this id: cancel its deletion
		default:
			m.holds.end(old.ID)
			changes = append(changes, deletion(old))
		}
	}
	insertion := m.insertion(entry, w)
	insertion.insert.Committed = m.cfg.Keys.Replicated()
	m.rows.apply(ctx, append(changes, insertion)...)
	recordRegistration(m.cfg.Metrics, "ok", start)
	m.updateGauges()
	m.logNewAgent(w, entry, replaced)
	m.reportNew(w, entry, replaced)
	return entry, nil
}

// place adds the candidate's key and returns the entries that it replaced. On success
// it has reserved slots in the database queue: one for the new entry and one for each
// replaced entry.
func (m *Master) place(ctx context.Context, w candidate) (entry keystore.Entry, replaced []keystore.Entry, d *denial) {
	if d := m.checkGroups(w.groups); d != nil {
		return entry, nil, d
	}
	patience := time.Now().Add(2 * settleTime)
	for {
		if w.origin.Abandoned() {
			return entry, nil, internalError(w, errAbandoned)
		}
		release, err := m.locks.acquire(ctx, w.locks()...)
		if err != nil {
			return entry, nil, internalError(w, err)
		}
		entry, replaced, wait, d := m.placeLocked(ctx, w, time.Now().Before(patience))
		release()
		if wait == nil {
			return entry, replaced, d
		}
		err = wait.waitSettled(ctx)
		m.holds.removeWaiter(wait)
		if err != nil {
			return entry, nil, internalError(w, err)
		}
	}
}

// waitSettled waits until the key's delivery is confirmed, the agent is removed, or
// settleTime has passed since h.since. It returns an error only if ctx is cancelled.
func (h *hold) waitSettled(ctx context.Context) error {
	ctx, cancel := context.WithDeadline(ctx, h.since.Add(settleTime))
	defer cancel()
	select {
	case <-h.ended:
		return nil
	case <-ctx.Done():
		if err := context.Cause(ctx); !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		return nil
	}
}

// placeLocked checks for conflicts and adds the key, and starts over if the keys
// changed in between. A non-nil wait is a conflicting registration whose key may still
// be on its way to its agent. The caller must then release its locks, call
// wait.waitSettled and try again.
func (m *Master) placeLocked(ctx context.Context, w candidate, patient bool) (entry keystore.Entry, replaced []keystore.Entry, wait *hold, d *denial) {
	var conflict *keystore.ConflictError
	for range maxConflicts {
		replace, wait, d := m.examine(ctx, w, patient)
		if wait != nil || d != nil {
			return entry, nil, wait, d
		}
		if entry, d, conflict = m.add(ctx, w, replace); conflict == nil {
			return entry, replace, nil, d
		}
	}
	return entry, nil, nil, conflictDenial(w, conflict)
}

// examine checks the candidate against existing agents in Wazuh's order
// (docs/internals/enrolment-messages.md) and returns the agents to replace. A non-nil
// wait is a conflicting registration that isn't confirmed yet; the caller must then
// call waitSettled, followed by removeWaiter.
func (m *Master) examine(ctx context.Context, w candidate, patient bool) (replace []keystore.Entry, wait *hold, d *denial) {
	check := func(old keystore.Entry, exists bool, deny func(candidate) *denial) {
		if !exists || wait != nil || d != nil || contains(replace, old) {
			return
		}
		h := m.holds.find(old) // look up before calling judge, because a confirmation may remove the entry meanwhile
		v := m.judge(ctx, old, w, patient)
		if h != nil && v.replace {
			if d = checkOrder(w, h); d != nil {
				return
			}
		}
		switch {
		case v.wait != nil:
			wait = v.wait
		case v.replace:
			replace = append(replace, old)
		default:
			d = deny(w)
			d.conflictID, d.why = old.ID, v.why
		}
	}
	if w.id != "" {
		old, exists := m.cfg.Keys.ByID(w.id)
		check(old, exists, idTaken)
	}
	if d == nil && w.badAddress {
		d = noAddress(w)
	}
	if w.checksAddress() {
		old, exists := m.cfg.Keys.ByBareAddress(w.address.Requested)
		check(old, exists, addressTaken)
	}
	if d == nil && wait == nil && w.name == m.cfg.HostName && !w.isFromThisMachine() {
		d = ownName(w)
	}
	old, exists := m.cfg.Keys.ByName(w.name)
	check(old, exists, nameTaken)
	return replace, wait, d
}

func contains(list []keystore.Entry, e keystore.Entry) bool {
	for _, other := range list {
		if other.ID == e.ID {
			return true
		}
	}
	return false
}

// verdict is the decision about an existing agent that conflicts with a candidate.
type verdict struct {
	replace bool
	wait    *hold // if set, wait for this unconfirmed registration and decide again
	why     string
}

// judge decides whether the candidate may replace old, an existing agent that it
// conflicts with. Normally the rules in w.force decide. As an exception, old is always
// replaced if it has never connected and its key isn't known to have reached it: the
// candidate may be that same agent, retrying after a lost reply.
func (m *Master) judge(ctx context.Context, old keystore.Entry, w candidate, patient bool) verdict {
	hash := enrolment.KeyHash(old.ID, old.Name, old.Secret)
	h := m.holds.find(old)
	if h != nil && w.hash == hash {
		m.holds.end(old.ID) // the candidate proves that it has old's key, so that key was delivered
		h = nil
	}
	if h != nil && time.Since(h.since) < settleTime {
		if patient && m.holds.addWaiter(h) {
			return verdict{wait: h}
		}
		h = nil // we can't wait for confirmation, so assume the likely case: the key was delivered
	}
	if h != nil && m.awaitsReport(old) {
		h = nil
	}
	existing, err := m.state(ctx, old)
	if h != nil {
		switch {
		case err == nil && existing.Known && m.wouldEndWatch(old, w):
			// The candidate asks for other groups than old has, so it isn't old retrying.
		case err != nil && m.rows.insertPending(old), err == nil && !connected(existing):
			return verdict{replace: true}
		case err == nil:
			m.holds.end(old.ID)
		}
	}
	if w.isRestricted {
		return verdict{why: whyRestricted}
	}
	if err != nil {
		if ctx.Err() == nil {
			m.stateFailures.Fail(m.log, slog.LevelError, "Can't read an agent's state from the agent database; the agent isn't replaced.", slog.Any("err", err))
		}
		return verdict{why: "its state can't be read from the database"}
	}
	m.stateFailures.Recovered(m.log, "Agent states can be read from the agent database again.")
	existing.KeyHash = hash
	now := time.Now()
	existing = m.withTrustedTimes(m.sinceTakeover(old, existing), now)
	force := w.force
	if existing.Status == agent.Disconnected && m.succeedsEphemeral(old, w) {
		force.Disconnected = 0
		force.AfterRegistration = 0
	}
	replace, why := force.Decide(existing, w.hash, now.Unix())
	if replace && m.wouldEndWatch(old, w) {
		return verdict{why: "it is watched, and the new agent asks only for ephemeral groups; remove it yourself if that is right"}
	}
	return verdict{replace: replace, why: why}
}

// wouldEndWatch reports whether the candidate would replace a watched agent with an ephemeral agent. An intruder
// could use that to make a host disappear without an alert.
func (m *Master) wouldEndWatch(old keystore.Entry, w candidate) bool {
	isSelfEnrolment := w.fromPort || w.fromWorker
	if !isSelfEnrolment || m.cfg.IsEphemeral == nil {
		return false
	}
	asksToBeEphemeral := groups.ExpiryOf(m.cfg.Home, w.groups...) > 0
	return asksToBeEphemeral && !m.cfg.IsEphemeral(numericID(old))
}

// succeedsEphemeral reports whether the candidate and the agent that it would replace are both ephemeral.
// Autoscalers reuse names, so the candidate needn't wait for the times of <force>.
func (m *Master) succeedsEphemeral(old keystore.Entry, w candidate) bool {
	return m.cfg.IsEphemeral != nil && m.cfg.IsEphemeral(numericID(old)) && groups.ExpiryOf(m.cfg.Home, w.groups...) > 0
}

// withTrustedTimes corrects an agent's timestamps for a wrong clock. A timestamp that is too old would get the
// agent replaced early, and a timestamp in the future would protect the agent until that date.
func (m *Master) withTrustedTimes(e enrolment.Existing, now time.Time) enrolment.Existing {
	for _, stamp := range []*int64{&e.DisconnectedAt, &e.AddedAt} {
		if *stamp > 0 {
			*stamp = now.Unix() - int64(m.cfg.Clock.Age(time.Unix(*stamp, 0))/time.Second)
		}
	}
	return e
}

func connected(e enrolment.Existing) bool { return e.Known && e.Status != agent.NeverConnected }

func (m *Master) state(ctx context.Context, e keystore.Entry) (enrolment.Existing, error) {
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	return m.cfg.Agents.State(ctx, numericID(e))
}

// add stores the candidate's key. conflict is set if the keys have changed since
// examine read them.
func (m *Master) add(ctx context.Context, w candidate, replace []keystore.Entry) (entry keystore.Entry, d *denial, conflict *keystore.ConflictError) {
	places := 1 + len(replace)
	if !m.rows.reserve(places) {
		return entry, internalError(w, errQueueFull), nil
	}
	secret := w.key
	if secret.Missing() {
		var err error
		if secret, err = enrolment.NewKeyFor(w.origin.ID); err != nil {
			m.rows.unreserve(places)
			return entry, noKey(w, err), nil
		}
	}
	entry, err := m.cfg.Keys.Add(ctx, keystore.Addition{
		Entry:     keystore.Entry{ID: w.id, Name: w.name, Address: w.address.Stored, Secret: secret},
		Requested: w.address.Requested, Replace: replace, Groups: w.groups, Undelivered: w.held || w.fromWorker,
	})
	m.reportKeyWrite(ctx, err)
	if err != nil {
		m.rows.unreserve(places)
		if c, is := errors.AsType[*keystore.ConflictError](err); is {
			return entry, nil, c
		}
		return entry, internalError(w, err), nil
	}
	if w.held {
		m.hold(entry, w.origin.Received, w.from)
	} else if w.fromWorker { // this worker (Wazuh 4.7.5) sends no confirmation, so assume delivery after settleTime
		m.cfg.Keys.Delivered(entry, settleTime)
	}
	return entry, nil, nil
}

// checkGroups denies a list that is too long or names a group without a directory
// (docs/internals/enrolment-messages.md#order-of-checks).
func (m *Master) checkGroups(groups []string) *denial {
	if len(groups) > agent.MaxGroups {
		return tooManyGroups()
	}
	for _, name := range groups {
		if m.cfg.Release.Get().RestrictsEnrolledGroups() && !enrolment.IsPlainGroup(name) {
			return invalidGroup(name)
		}
		if name == "" || name[0] == '.' || strings.ContainsAny(name, "/\x00") {
			return unknownGroup(name)
		}
		if info, err := m.cfg.Home.Stat(sharedDir + name); err != nil || !info.IsDir() {
			return unknownGroup(name)
		}
	}
	return nil
}

// sharedDir holds a directory for each group.
const sharedDir = layout.SharedDir + "/"
