package member

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

const (
	// maxRemembered bounds each table of disconnected and refused peers. A full table
	// drops its oldest entry.
	maxRemembered = 256

	// retryWindow is how long a peer whose hello was refused or couldn't be decrypted
	// stays listed after its last attempt. A running worker retries every ten seconds.
	retryWindow = time.Minute
)

// Departure describes how a worker's last session ended.
type Departure struct {
	Name, Version, Address string
	Connected, Ended       time.Time
	Reason                 string         // short text for operators
	Numbered               *errcode.Error // nil if the cause has no error number
	Parting                Parting
	BeforeStart            bool // the worker left before this master started; Ended is zero, or its last contact, Reason is empty
}

// Refusal describes a hello that the master refused.
type Refusal struct {
	Name, Address string
	Cluster       string // cluster name that the peer sent
	Version       string // version that the peer sent
	Since, Last   time.Time
	Times         int
	Numbered      *errcode.Error
}

// Stranger is a peer, known only by its address, whose connections ended without a
// readable hello (the handshake message).
type Stranger struct {
	Address     string
	Since, Last time.Time
	Times       int
	Reason      string
	Numbered    *errcode.Error // nil if the cause has no error number
	WrongClock  bool           // the hello's timestamp is off by more than session.Limits.TokenAge
	NoKey       bool           // the master has no shared key
}

// history records the master's disconnected and refused peers.
type history struct {
	mu        sync.Mutex
	departed  map[string]Departure
	refused   map[string]Refusal
	strangers map[string]Stranger
	// undecryptable holds the addresses whose hello couldn't be decrypted or had a
	// wrong timestamp. They are kept apart from strangers, so that a port scan can't
	// push them out.
	undecryptable map[string]Stranger
}

func newHistory() history {
	return history{
		departed: make(map[string]Departure), refused: make(map[string]Refusal),
		strangers: make(map[string]Stranger), undecryptable: make(map[string]Stranger),
	}
}

// Departed returns how a worker's last session ended. ok is false if the worker is
// connected or unknown.
func (m *Master) Departed(name string) (d Departure, ok bool) {
	if m.members.has(name) {
		return Departure{}, false
	}
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	d, ok = m.history.departed[name]
	return d, ok
}

// Absent returns the known workers that are not connected, sorted by name.
func (m *Master) Absent() []Departure {
	m.history.mu.Lock()
	list := slices.Collect(maps.Values(m.history.departed))
	m.history.mu.Unlock()
	list = slices.DeleteFunc(list, func(d Departure) bool { return m.members.has(d.Name) })
	slices.SortFunc(list, func(a, b Departure) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// Known returns the names of the connected and the absent workers. It misses no worker that connects
// or leaves meanwhile, but may name it twice.
func (m *Master) Known() []string {
	m.members.mu.Lock()
	defer m.members.mu.Unlock()
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	names := slices.Collect(maps.Keys(m.members.byName))
	return slices.AppendSeq(names, maps.Keys(m.history.departed))
}

// departures returns a copy of the table of disconnected workers.
func (m *history) departures() map[string]Departure {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.departed)
}

// knewOlder reports whether the worker that sent h had an older release when it last
// disconnected.
func (m *history) knewOlder(h session.Hello) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	before, err := wazuhversion.Parse(m.departed[h.Name].Version)
	r, _ := wazuhversion.Parse(h.Version) // check has already validated the version
	return err == nil && before.Compare(r) < 0
}

// Refused returns the most recent refusal of the named node's hello. The record is cleared
// when a hello from that node is accepted.
func (m *Master) Refused(name string) (r Refusal, ok bool) {
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	r, ok = m.history.refused[name]
	return r, ok
}

// Refusals lists the nodes that were refused in the last minute, sorted by name.
func (m *Master) Refusals() []Refusal {
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	m.history.expireLocked()
	return slices.SortedFunc(maps.Values(m.history.refused), func(a, b Refusal) int { return strings.Compare(a.Name, b.Name) })
}

// Strangers returns the addresses whose connections sent no hello, most recent first.
func (m *Master) Strangers() []Stranger {
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.history.strangers), func(a, b Stranger) int {
		return cmp.Or(b.Last.Compare(a.Last), strings.Compare(a.Address, b.Address))
	})
}

// Undecryptable lists, in sorted order, the addresses that in the last minute sent a
// hello that couldn't be decrypted or had a wrong timestamp. These are cluster nodes,
// not port scans or health checks.
func (m *Master) Undecryptable() []Stranger {
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	m.history.expireLocked()
	return slices.SortedFunc(maps.Values(m.history.undecryptable), func(a, b Stranger) int { return strings.Compare(a.Address, b.Address) })
}

// expireLocked forgets rejected peers whose last attempt is older than retryWindow.
func (m *history) expireLocked() {
	limit := time.Now().Add(-retryWindow)
	maps.DeleteFunc(m.refused, func(_ string, r Refusal) bool { return r.Last.Before(limit) })
	maps.DeleteFunc(m.undecryptable, func(_ string, s Stranger) bool { return s.Last.Before(limit) })
}

// left records how a worker's session ended.
func (m *history) left(w *member, err error, silence time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d := Departure{
		Name:      w.name,
		Version:   w.presents(),
		Address:   w.address,
		Connected: w.connected,
		Ended:     time.Now(),
		Numbered:  numbered(err),
		Parting:   w.farewell.parting(),
	}
	switch {
	case d.Parting == Announced:
		d.Reason = "the worker closed the connection; it was stopped or restarts"
	case errors.Is(err, errSilent):
		d.Reason = fmt.Sprintf("it was silent for more than %s, so the master closed the connection", silence)
	case errors.Is(err, errReplaced):
		d.Reason = "it connected again, and its old connection no longer answered"
	case err == nil, errors.Is(err, io.EOF):
		d.Reason = "the worker closed the connection; it has stopped or crashed"
	default:
		d.Reason = connectionText(err)
	}
	m.departLocked(d)
}

func (m *history) departLocked(d Departure) {
	evictOldest(m.departed, d.Name, func(d Departure) time.Time { return d.Ended })
	m.departed[d.Name] = d
}

// welcome deletes the records of a worker's last disconnection and refused hellos, once
// it has been accepted.
func (m *history) welcome(w *member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clearLocked(w.name, w.address)
}

// clearLocked deletes a worker's entries from the history. That includes the failed
// connections from its address, unless they may come from another disconnected worker
// with the same address.
func (m *history) clearLocked(name, address string) {
	delete(m.departed, name)
	delete(m.refused, name)
	for _, d := range m.departed {
		if d.Address == address {
			return
		}
	}
	delete(m.strangers, address)
	delete(m.undecryptable, address)
}

// refuse records a refused hello.
func (m *history) refuse(h session.Hello, address string, err error) {
	name := shortened(h.Name)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.expireLocked()
	r, again := m.refused[name]
	if !again {
		evictOldest(m.refused, name, func(r Refusal) time.Time { return r.Last })
		r = Refusal{Name: name, Since: time.Now()}
	}
	r.Address = address
	r.Cluster = shortened(h.Cluster)
	r.Version = shortened(h.Version)
	r.Last = time.Now()
	r.Numbered = errcode.From(err)
	r.Times++
	m.refused[name] = r
}

// stranger records a connection that ended before the peer had identified itself with a
// readable hello message.
func (m *history) stranger(address string, err error, noKey bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.expireLocked()
	table, reason := m.strangers, session.UnreadableHello(err)
	if reason == wire.ReasonToken || reason == wire.ReasonTokenAge {
		table = m.undecryptable
	}
	s, again := table[address]
	if !again {
		evictOldest(table, address, func(s Stranger) time.Time { return s.Last })
		s = Stranger{Address: address, Since: time.Now()}
	}
	s.Last, s.Reason, s.Numbered = time.Now(), connectionText(err), numbered(err)
	s.Times++
	s.WrongClock, s.NoKey = reason == wire.ReasonTokenAge, noKey
	table[address] = s
}

// evictOldest makes room for key in a full table by deleting the oldest entry. It does
// nothing if the table already has key.
func evictOldest[T any](table map[string]T, key string, at func(T) time.Time) {
	if _, there := table[key]; there || len(table) < maxRemembered {
		return
	}
	oldest, first := "", time.Time{}
	for k, v := range table {
		if t := at(v); oldest == "" || t.Before(first) {
			oldest, first = k, t
		}
	}
	delete(table, oldest)
}

// shortened cuts a text from an unverified peer to 128 bytes.
func shortened(text string) string { return text[:min(len(text), 128)] }

// numbered returns err as an error with a Wazuh error code, or nil if no code applies.
func numbered(err error) *errcode.Error {
	var refused *wire.RefusedError
	if errors.As(err, &refused) && refused.Reason == wire.ReasonToken {
		return errcode.New(errcode.Decrypt, nil)
	}
	if f, ok := errors.AsType[*errcode.Error](err); ok {
		return f
	}
	return nil
}
