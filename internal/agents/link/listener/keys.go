package listener

import (
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// keyTable holds the state of the agents that the listener has seen, and looks up other agents in
// the node's table of keys. If a message matches no key, it checks client.keys for changes, because
// another program may just have added the key.
type keyTable struct {
	table        *keytable.Table
	log, invalid *slog.Logger // invalid limits the lines about invalid addresses
	// eager gives every agent a state at once. A message counter must be reset when its agent's
	// key changes, even if the agent hasn't sent anything yet.
	eager    bool
	refusals *refusals.Table

	followMu sync.Mutex // serialises follow, and guards the fields in this group
	cursor   keytable.Cursor
	failing  logging.Recurring

	version atomic.Uint64 // the keytable.State.Version that the agents' states reflect
	reloads atomic.Uint64 // how often the whole file was read

	mu        sync.RWMutex
	agents    map[string]*agentState
	addresses map[netip.Addr]*agentState // agents registered with a single address
}

func newKeyTable(c Config) *keyTable {
	if c.Keys == nil {
		c.Keys = keytable.Open(keytable.File{Home: c.Home})
	}
	return &keyTable{
		table: c.Keys, log: c.Log, invalid: logging.Limited(c.Log), eager: c.VerifyCounters, refusals: c.Refusals,
		agents: map[string]*agentState{}, addresses: map[netip.Addr]*agentState{},
	}
}

// byID returns the agent with the given id, or nil. Ids are compared as text.
func (t *keyTable) byID(id []byte) *agentState {
	t.mu.RLock()
	a := t.agents[string(id)]
	t.mu.RUnlock()
	if a != nil {
		return a
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stateLocked(string(id))
}

func (t *keyTable) stateLocked(id string) *agentState {
	if a := t.agents[id]; a != nil {
		return a
	}
	a := &agentState{id: id}
	if !t.update(a) {
		return nil
	}
	t.agents[id] = a
	return a
}

// byAddress returns the first agent registered with exactly the address a, or nil. It ignores the
// zone of a link-local address.
func (t *keyTable) byAddress(address netip.Addr) *agentState {
	address = address.WithZone("")
	t.mu.RLock()
	a := t.addresses[address]
	t.mu.RUnlock()
	if a != nil {
		return a
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	l, _ := t.table.Text().Find(keytable.Address, address.String(), func(l keytable.Line) bool { return !strings.Contains(l.Key().Address, "/") })
	if a = t.stateLocked(l.Key().Text); a == nil || a.registration.Load().network.Addr() != address {
		return nil // an earlier line with the same id has another address
	}
	t.addresses[address] = a
	return a
}

// each calls yield for the registered agents that have a state.
func (t *keyTable) each(yield func(*agentState, *registration)) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, a := range t.agents {
		if r := a.registration.Load(); r != nil {
			yield(a, r)
		}
	}
}

// newerThan checks the file for changes, and reports whether the keys are newer than version.
func (t *keyTable) newerThan(version uint64) bool {
	t.refresh()
	return t.version.Load() != version
}

// awaitNewer waits until the keys are newer than *version, and updates *version. It returns false
// if the deadline passes first.
func (t *keyTable) awaitNewer(version *uint64, until time.Time) bool {
	if !time.Now().Before(until) {
		return false
	}
	if state, changed := t.table.State(); state.Version == *version {
		select {
		case <-changed:
		case <-time.After(time.Until(until)):
		}
	}
	known := *version
	t.refresh()
	*version = t.version.Load()
	return *version != known
}

// refresh checks client.keys for changes, and updates the affected agents.
func (t *keyTable) refresh() {
	t.table.Refresh()
	t.follow()
}

// follow updates the agents whose keys have changed. It returns a channel that is closed by the
// table's next change.
func (t *keyTable) follow() <-chan struct{} {
	t.followMu.Lock()
	defer t.followMu.Unlock()
	state, changed := t.table.State()
	if state.Version == t.version.Load() {
		return changed
	}
	defer t.version.Store(state.Version)
	if state.Err != nil {
		text := "Can't read the agent keys; new agents are refused"
		if t.reloads.Load() == 0 {
			text = "Can't read the agent keys; this node refuses all agents until " + layout.Keys + " is repaired"
		}
		t.failing.Fail(t.log, slog.LevelError, text, slog.Any("err", state.Err))
		if t.reloads.Load() == 0 {
			return changed
		} // otherwise go on: an agent may have been removed just before the file broke
	} else {
		t.failing.Recovered(t.log, "Agent keys can be read again")
	}
	ids, all, cursor := state.Text.ChangedSince(t.cursor)
	t.cursor = cursor
	if all {
		t.reload(state.Text)
	}
	for _, id := range ids {
		for text := strconv.Itoa(int(id)); len(text) <= agent.MaxIDLength; text = "0" + text {
			t.recheck(text)
		}
	}
	return changed
}

// reload updates all agents after the whole file was read.
func (t *keyTable) reload(text *keytable.Text) {
	if t.reloads.Add(1) > 1 {
		t.log.Info("(1409): Authentication file changed. Updating.")
	}
	t.log.Info("(1410): Reading authentication keys file.")
	for _, bad := range text.Summary().Bad {
		t.log.Error(fmt.Sprintf("(1401): Error reading authentication key: '%s'.", bad), slog.String("file", layout.Keys))
	}
	t.mu.RLock()
	ids := slices.Collect(maps.Keys(t.agents))
	t.mu.RUnlock()
	for _, id := range ids {
		t.recheck(id)
	}
	for l := range text.Lines() {
		if l.Kind == keytable.Live && (t.eager || !strings.Contains(l.Text, " "+anyAddress+" ") && !isValidAddress(l.Key().Address)) {
			t.byID([]byte(l.Key().Text)) // this also logs an invalid address
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.addresses)
}

func isValidAddress(text string) bool {
	_, ok := parseNetwork(text)
	return ok
}

// recheck updates one agent, and drops its state if it has no key any more.
func (t *keyTable) recheck(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a := t.agents[id]
	if a == nil {
		if t.eager {
			t.stateLocked(id)
		}
		return
	}
	if r := a.registration.Load(); t.addresses[r.network.Addr()] == a {
		delete(t.addresses, r.network.Addr())
	}
	if !t.update(a) {
		delete(t.agents, id)
		removed := a.registration.Swap(nil)
		t.refusals.NoteRemoved(a.number(), removed.name)
		a.resetCounter()
	}
}

// update stores an agent's key in its state. If the key hasn't changed, the existing *registration
// is kept, so connections needn't validate it again. update returns false if the agent has no key
// with a valid address. The caller holds t.mu.
func (t *keyTable) update(a *agentState) bool {
	l, ok := t.table.Text().Find(keytable.ID, a.id, func(l keytable.Line) bool { return strings.HasPrefix(l.Text, a.id+" ") })
	if !ok {
		return false
	}
	k, r := l.Key(), a.registration.Load()
	if r != nil && !r.secret.Equal(k.Secret) {
		a.resetCounter()
	}
	if r == nil || r.name != k.Name || r.address != k.Address || !r.secret.Equal(k.Secret) {
		var err error
		if r, err = newRegistration(k); err != nil {
			t.invalid.Warn(fmt.Sprintf("(1237): Invalid ip address: '%s'.", logging.Quote(k.Address)),
				slog.String("agent", k.Text), slog.String("effect", "the agent is refused; correct its line in "+layout.Keys))
			return false
		}
		a.registration.Store(r)
	}
	return true
}
