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
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/steady"
)

const keysPath = home.KeysPath

// keyTable is client.keys in memory. Whoever enrols agents, this node or another
// program, writes the file before the agent gets its key. So the table looks at the
// file whenever a message has no matching key, and from time to time for agents that
// were removed.
type keyTable struct {
	home confine.Dir
	log  *slog.Logger

	loading sync.Mutex // one load at a time; guards what follows
	seen    fs.FileInfo
	tail    []byte // end of the file, to recognise one that only grew
	grown   bool   // lines were appended since the whole file was read
	reload  time.Time
	failing logging.Recurring

	version atomic.Uint64 // counts the versions of the file that were read
	looked  steady.Time   // of the latest look at the file

	mu        sync.RWMutex // held for moments; who has loading may read without it
	agents    map[string]*agentState
	addresses map[netip.Addr]*agentState // of agents with a single address
	reloads   uint64
}

func newKeyTable(root confine.Dir, log *slog.Logger) *keyTable {
	return &keyTable{home: root, log: log, agents: map[string]*agentState{}, addresses: map[netip.Addr]*agentState{}}
}

// byID returns the agent with an id, compared as text; nil if there is none.
func (t *keyTable) byID(id []byte) *agentState {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.agents[string(id)]
}

// byAddress returns the agent that is registered with a single address. The zone of a
// link-local address doesn't count.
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

// reloadCount returns how often the whole file was read.
func (t *keyTable) reloadCount() uint64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.reloads
}

// The whole file is read again only after a multiple of the time that this took, so
// that many enrolments one after the other cost little.
const reloadPause = 20

// newerThan reads the keys if the file has changed, and returns whether the table is
// newer than a version. Another message may have caused the change.
func (t *keyTable) newerThan(version uint64) bool {
	t.refresh()
	return t.version.Load() != version
}

// awaitInterval is the time between two looks at the file while agents wait for their
// keys.
const awaitInterval = 50 * time.Millisecond

// awaitNewer waits for the table to be newer than a version, which it replaces by the new
// one. It returns false if that isn't so in time.
func (t *keyTable) awaitNewer(version *uint64, until time.Time) bool {
	for known := *version; time.Now().Before(until); time.Sleep(awaitInterval) {
		if time.Since(t.looked.Load()) >= awaitInterval {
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
	t.loading.Lock()
	defer t.loading.Unlock()
	t.looked.Store(time.Now())
	f, info, err := home.OpenKeys(t.home)
	if errors.Is(err, fs.ErrNotExist) {
		return // between two versions, or before the first
	}
	if err != nil {
		t.fail(err)
		return
	}
	defer f.Close()
	changed := t.seen == nil || !os.SameFile(t.seen, info) || t.seen.Size() != info.Size() || !t.seen.ModTime().Equal(info.ModTime())
	if !changed && (!t.grown || time.Now().Before(t.reload)) {
		return
	}
	if !changed || !t.hasGrown(f, info) || t.append(f, info) != nil {
		err = t.load(f, info)
	}
	if errors.Is(err, agent.ErrKeysUnreadable) { // the keys stay until the file changes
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
		text = "Can't read the agent keys; this node refuses all agents until " + keysPath + " is repaired"
	}
	t.failing.Fail(t.log, slog.LevelError, text, slog.Any("err", err))
}

// tailSize is how much of the end of the file must be as it was for the file to
// count as grown.
const tailSize = 256

// hasGrown tells whether lines were appended to the file that was read last.
func (t *keyTable) hasGrown(f *os.File, info fs.FileInfo) bool {
	if t.seen == nil || !os.SameFile(t.seen, info) || info.Size() <= t.seen.Size() || !bytes.HasSuffix(t.tail, []byte("\n")) {
		return false
	}
	now := make([]byte, len(t.tail))
	_, err := f.ReadAt(now, t.seen.Size()-int64(len(t.tail)))
	return err == nil && bytes.Equal(now, t.tail)
}

// append reads the lines that the file has grown by.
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
		if a := t.state(k, nil); a != nil {
			added = append(added, a)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range added {
		enter(a, t.agents, t.addresses)
	}
	return nil
}

// load reads the whole file. Agents that are in both versions keep their state.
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
	// Messages go on meanwhile: this can take a second.
	old, agents, addresses := t.agents, make(map[string]*agentState, len(list)), make(map[netip.Addr]*agentState)
	for _, k := range list {
		if agents[k.Text] != nil {
			continue // of two lines with an id, the first counts
		}
		if a := t.state(k, old[k.Text]); a != nil {
			enter(a, agents, addresses)
		}
	}
	t.mu.Lock()
	t.agents, t.addresses = agents, addresses
	t.reloads++
	t.mu.Unlock()
	for id, a := range old {
		if agents[id] == nil {
			a.registration.Store(nil)
			a.restartCounter()
		}
	}
	t.reload = time.Now().Add(reloadPause * time.Since(began))
	return nil
}

// state returns the state of an agent with its key; a is the state if it was known
// before. Connections needn't check a line again that is as it was. The result is nil if
// the address makes no sense.
func (t *keyTable) state(k agent.Key, a *agentState) *agentState {
	if a == nil {
		a = &agentState{id: k.Text}
	}
	r := a.registration.Load()
	if r != nil && !r.secret.Equal(k.Secret) {
		a.restartCounter()
	}
	if r == nil || r.name != k.Name || r.address != k.Address || !r.secret.Equal(k.Secret) {
		var err error
		if r, err = register(k); err != nil {
			t.log.Warn(fmt.Sprintf("(1237): Invalid ip address: '%s'.", logging.Quote(k.Address)),
				slog.String("agent", k.Text), slog.String("effect", "the agent is refused; correct its line in "+keysPath))
			return nil
		}
		a.registration.Store(r)
	}
	return a
}

// enter adds an agent. Of two with an id, or with one address, the first counts.
func enter(a *agentState, agents map[string]*agentState, addresses map[netip.Addr]*agentState) {
	if agents[a.id] != nil {
		return
	}
	agents[a.id] = a
	r := a.registration.Load()
	if address := r.network.Addr(); r.hasSingleAddress() && addresses[address] == nil {
		addresses[address] = a
	}
}

// read returns the lines of agents that aren't removed, in their order.
func (t *keyTable) read(r io.Reader) (list []agent.Key, err error) {
	bad, err := agent.ReadKeys(r, agent.KeyLimits{}, func(k agent.Key) {
		if !k.Removed {
			list = append(list, k)
		}
	})
	for _, b := range bad {
		t.log.Error(fmt.Sprintf("(1401): Error reading authentication key: '%s'.", b), slog.String("file", keysPath))
	}
	return list, err
}

// remember notes which version of the file was read.
func (t *keyTable) remember(f *os.File, info fs.FileInfo) {
	t.seen = info
	t.tail = make([]byte, min(info.Size(), tailSize))
	if _, err := f.ReadAt(t.tail, info.Size()-int64(len(t.tail))); err != nil {
		t.tail = nil // the whole file is read next time
	}
}
