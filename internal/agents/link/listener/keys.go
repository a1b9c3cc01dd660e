package listener

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/monotime"
)

// keyTable is an in-memory copy of client.keys. It checks the file for changes whenever
// a message has no matching key. That finds every new agent, because enrolment writes
// the file before the agent receives its key, whether this node or another program does
// it. The table also checks the file periodically to notice removed agents.
type keyTable struct {
	home confine.Dir
	log  *slog.Logger

	loadMu     sync.Mutex // serialises loads and guards the fields in this group
	seen       fs.FileInfo
	tail       []byte // last bytes of the file, to detect an append-only change
	grown      bool   // lines were appended since the last full load
	nextReload time.Time
	failing    logging.Recurring

	version   atomic.Uint64 // incremented each time the file is read
	lastCheck monotime.Time // when the file was last checked for changes

	mu        sync.RWMutex // guards the fields below; a goroutine holding loadMu may read them without it
	agents    map[string]*agentState
	addresses map[netip.Addr]*agentState // agents registered with a single address
	reloads   uint64
}

func newKeyTable(root confine.Dir, log *slog.Logger) *keyTable {
	return &keyTable{home: root, log: log, agents: map[string]*agentState{}, addresses: map[netip.Addr]*agentState{}}
}

// byID returns the agent with the given id, or nil. Ids are compared as text.
func (t *keyTable) byID(id []byte) *agentState {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.agents[string(id)]
}

// byAddress returns the agent registered with exactly the address a, or nil. It ignores
// the zone of a link-local address.
func (t *keyTable) byAddress(a netip.Addr) *agentState {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.addresses[a.WithZone("")]
}

// each calls yield for all registered agents.
func (t *keyTable) each(yield func(*agentState, *registration)) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, a := range t.agents {
		if r := a.registration.Load(); r != nil {
			yield(a, r)
		}
	}
}

// reloadCount returns the number of full loads of the file.
func (t *keyTable) reloadCount() uint64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.reloads
}

// reloadPause spaces out full reloads of client.keys during a burst of enrolments. It
// is a factor: if a full load took time d, the next one starts at least reloadPause*d
// later. Lines appended in the meantime are still read at once.
const reloadPause = 20

// newerThan reloads the file if it has changed, and reports whether the table is newer
// than version. The reload may have been done by another goroutine.
func (t *keyTable) newerThan(version uint64) bool {
	t.refresh()
	return t.version.Load() != version
}

// awaitInterval is how often the file is checked while agents wait for their keys.
const awaitInterval = 50 * time.Millisecond

// awaitNewer waits until the table is newer than *version, and updates *version. It
// returns false if the deadline passes first.
func (t *keyTable) awaitNewer(version *uint64, until time.Time) bool {
	for known := *version; time.Now().Before(until); time.Sleep(awaitInterval) {
		if time.Since(t.lastCheck.Load()) >= awaitInterval {
			t.refresh()
		}
		if *version = t.version.Load(); *version != known {
			return true
		}
	}
	return false
}

// refresh reads the keys if the file has changed.
func (t *keyTable) refresh() {
	t.loadMu.Lock()
	defer t.loadMu.Unlock()
	t.lastCheck.Store(time.Now())
	f, info, err := home.OpenKeys(t.home)
	if errors.Is(err, fs.ErrNotExist) {
		return // the file is being replaced, or hasn't been created yet
	}
	if err != nil {
		t.fail(err)
		return
	}
	defer f.Close()
	changed := t.seen == nil || !os.SameFile(t.seen, info) || t.seen.Size() != info.Size() || !t.seen.ModTime().Equal(info.ModTime())
	if !changed && (!t.grown || time.Now().Before(t.nextReload)) {
		return
	}
	if !changed || !t.hasGrown(f, info) || t.append(f, info) != nil {
		err = t.load(f, info)
	}
	if errors.Is(err, agent.ErrKeysUnreadable) { // keep the old keys until the file changes again
		t.seen, t.tail, t.grown = info, nil, false
	}
	if err != nil {
		t.fail(err)
		return
	}
	t.version.Add(1)
	t.failing.Recovered(t.log, "Agent keys can be read again")
}

func (t *keyTable) fail(err error) {
	text := "Can't read the agent keys; new agents are refused"
	if t.version.Load() == 0 {
		text = "Can't read the agent keys; this node refuses all agents until " + layout.Keys + " is repaired"
	}
	t.failing.Fail(t.log, slog.LevelError, text, slog.Any("err", err))
}

// tailSize is how many bytes from the end of client.keys are remembered. If the file
// has grown and these bytes are still in place, the change is treated as an append.
const tailSize = 256

// hasGrown reports whether f is the file that was last read, with lines appended.
func (t *keyTable) hasGrown(f *os.File, info fs.FileInfo) bool {
	if t.seen == nil || !os.SameFile(t.seen, info) || info.Size() <= t.seen.Size() || !bytes.HasSuffix(t.tail, []byte("\n")) {
		return false
	}
	now := make([]byte, len(t.tail))
	_, err := f.ReadAt(now, t.seen.Size()-int64(len(t.tail)))
	return err == nil && bytes.Equal(now, t.tail)
}

// append reads the newly appended lines and adds their agents.
func (t *keyTable) append(f *os.File, info fs.FileInfo) error {
	from := t.seen.Size()
	list, err := t.read(io.NewSectionReader(f, from, info.Size()-from))
	if err != nil {
		return err
	}
	t.remember(f, info)
	t.grown = true
	var added []*agentState
	for _, k := range list {
		if t.agents[k.Text] != nil {
			continue
		}
		if a := t.applyKey(k, nil); a != nil {
			added = append(added, a)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range added {
		indexAgent(a, t.agents, t.addresses)
	}
	return nil
}

// load reads the whole file and replaces the table. Agents that remain in the file keep
// their state.
func (t *keyTable) load(f *os.File, info fs.FileInfo) error {
	began := time.Now()
	if t.seen != nil && !t.grown {
		t.log.Info("(1409): Authentication file changed. Updating.")
	}
	if !t.grown {
		t.log.Info("(1410): Reading authentication keys file.")
	}
	list, err := t.read(io.NewSectionReader(f, 0, info.Size()))
	if err != nil {
		return err
	}
	t.remember(f, info)
	t.grown = false
	// Build the new maps without the lock, since this can take a second.
	old, agents, addresses := t.agents, make(map[string]*agentState, len(list)), make(map[netip.Addr]*agentState)
	for _, k := range list {
		if agents[k.Text] != nil {
			continue // for a duplicate id, the first line wins
		}
		if a := t.applyKey(k, old[k.Text]); a != nil {
			indexAgent(a, agents, addresses)
		}
	}
	t.mu.Lock()
	t.agents, t.addresses = agents, addresses
	t.reloads++
	t.mu.Unlock()
	for id, a := range old {
		if agents[id] == nil {
			a.registration.Store(nil)
			a.resetCounter()
		}
	}
	t.nextReload = time.Now().Add(reloadPause * time.Since(began))
	return nil
}

// applyKey stores the key k in the agent's state and returns that state, which it
// creates if the argument is nil. If the key hasn't changed, the existing *registration
// is kept, so connections needn't validate it again. applyKey returns nil if the key's
// address is invalid.
func (t *keyTable) applyKey(k agent.Key, a *agentState) *agentState {
	if a == nil {
		a = &agentState{id: k.Text}
	}
	r := a.registration.Load()
	if r != nil && !r.secret.Equal(k.Secret) {
		a.resetCounter()
	}
	if r == nil || r.name != k.Name || r.address != k.Address || !r.secret.Equal(k.Secret) {
		var err error
		if r, err = newRegistration(k); err != nil {
			t.log.Warn(fmt.Sprintf("(1237): Invalid ip address: '%s'.", logging.Quote(k.Address)),
				slog.String("agent", k.Text), slog.String("effect", "the agent is refused; correct its line in "+layout.Keys))
			return nil
		}
		a.registration.Store(r)
	}
	return a
}

// indexAgent adds an agent to the maps by id and by address. For a duplicate id or
// address, the first agent wins.
func indexAgent(a *agentState, agents map[string]*agentState, addresses map[netip.Addr]*agentState) {
	if agents[a.id] != nil {
		return
	}
	agents[a.id] = a
	r := a.registration.Load()
	if address := r.network.Addr(); r.hasSingleAddress() && addresses[address] == nil {
		addresses[address] = a
	}
}

// read parses keys from r in file order, skipping removed agents and logging bad lines.
func (t *keyTable) read(r io.Reader) (list []agent.Key, err error) {
	bad, err := agent.ReadKeys(r, agent.KeyLimits{}, func(k agent.Key) {
		if !k.Removed {
			list = append(list, k)
		}
	})
	for _, b := range bad {
		t.log.Error(fmt.Sprintf("(1401): Error reading authentication key: '%s'.", b), slog.String("file", layout.Keys))
	}
	return list, err
}

// remember records the file's metadata and last bytes for detecting the next change.
func (t *keyTable) remember(f *os.File, info fs.FileInfo) {
	t.seen = info
	t.tail = make([]byte, min(info.Size(), tailSize))
	if _, err := f.ReadAt(t.tail, info.Size()-int64(len(t.tail))); err != nil {
		t.tail = nil // forces a full load next time
	}
}
