package sharedkey

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hpke"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

const (
	maxKeys  = 8    // the current key and the previous ones; the master tries each on a new connection's hello
	maxUsers = 4096 // recorded nodes; further nodes count only while they are connected

	retryTime = 10 * time.Second
	// followTime is how long a worker may take after its hello to send cmdFollow.
	followTime = 5 * time.Second
)

// link is a session that uses the shared key. Master.mu guards its fields.
type link struct {
	session *session.Session
	public  hpke.PublicKey // nil unless the worker has sent cmdFollow
	problem string         // why the worker hasn't taken the current key
}

// MasterConfig configures a Master.
type MasterConfig struct {
	Name   string
	Holder *Holder
	Tables *ledger.Tables

	HasIdentity func(name string) bool // reports whether a node, which may be this one, has joined
	Absent      func() []string        // returns the workers that should be connected but aren't
	Eligible    func() []string        // returns the master-eligible nodes
	Log         *slog.Logger
}

// Master is the master's end of the exchange.
type Master struct {
	cfg      MasterConfig
	store    *ledger.Store
	accepted atomic.Pointer[[]*wire.Key] // state.Keys, or else the node's own key

	changing sync.Mutex // held from reading state until it is committed
	mu       sync.Mutex
	state    state
	links    map[string]*link
}

// NewMaster reads the stored keys, and decides between them and the node's own <key>.
func NewMaster(ctx context.Context, cfg MasterConfig) (*Master, error) {
	m := &Master{cfg: cfg, store: cfg.Tables.Store(Table), links: map[string]*link{}}
	stored, err := m.store.Load(ctx)
	if err != nil {
		return nil, fmt.Errorf("open the shared keys: %w", err)
	}
	s := stateOf(stored)
	if own := cfg.Holder.Text().Reveal(); len(s.Keys) > 0 && s.Keys[0] != own && m.prefersOwnKey(s) {
		cfg.Log.Info("<key> in " + config.ConfPath + " isn't the key that the cluster has used so far; accepting only this <key> from now on.")
		s.Keys, s.Rotated = slices.DeleteFunc([]string{own}, isInvalidKey), false
	}
	s.Restored = false
	m.set(s)
	return m, nil
}

func isInvalidKey(text string) bool { return !config.IsClusterKey(text) }

func fingerprint(key *wire.Key) string {
	if key == nil {
		return ""
	}
	return key.Fingerprint()
}

// prefersOwnKey reports whether the operator has edited this node's <key>. A <key> that differs
// from the stored key may also be stale, because the node was off, was restored, or has an identity.
func (m *Master) prefersOwnKey(s state) bool {
	own := m.cfg.Holder.Key()
	if s.Restored || own == nil && m.cfg.Tables.Lease() != nil {
		return false
	}
	if last, known := s.Users[m.cfg.Name]; known && last.Key != fingerprint(own) {
		return true
	}
	return own != nil && !s.Rotated && !m.cfg.HasIdentity(m.cfg.Name)
}

// set puts a state into effect.
func (m *Master) set(s state) {
	var keys []*wire.Key
	for _, text := range s.Keys {
		keys = append(keys, keyOf(config.Secret(text)))
	}
	if own := m.cfg.Holder.Key(); keys == nil && own != nil {
		keys = append(keys, own)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = s
	m.accepted.Store(&keys)
}

// Keys returns the keys that workers may use, the current one first.
func (m *Master) Keys() []*wire.Key { return *m.accepted.Load() }

// Users returns the nodes that have used a shared key under any master, and aren't forgotten.
func (m *Master) Users() []string { return sorted.Keys(m.observe().Users) }

// position returns 0 for the fingerprint of the current key, more for a previous key, and -1
// for a key that isn't accepted.
func (m *Master) position(key string) int {
	return slices.IndexFunc(m.Keys(), func(k *wire.Key) bool { return k.Fingerprint() == key })
}

// observe returns a copy of the state, with the keys that the nodes use now.
func (m *Master) observe() state {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	s.Keys, s.Users = slices.Clone(s.Keys), maps.Clone(s.Users)
	for name, l := range m.links {
		last, known := s.Users[name]
		if known || len(s.Users) < maxUsers {
			s.Users[name] = user{l.session.Key().Fingerprint(), l.public != nil || last.Follows && time.Since(l.session.Opened()) < followTime}
		}
	}
	if own := m.cfg.Holder.Text(); len(s.Keys) == 0 && len(m.links) > 0 && own != "" {
		s.Keys = []string{own.Reveal()}
	}
	if len(s.Keys) > 0 {
		s.Users[m.cfg.Name] = user{fingerprint(m.cfg.Holder.Key()), true}
	}
	return s
}

func (m *Master) commit(ctx context.Context, s state) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	stored := m.store.Get(stateRecord)
	isStillUnused := stored == nil && len(s.Keys) == 0
	if isStillUnused || bytes.Equal(text, stored) {
		return nil
	}
	if err := m.store.Commit(ctx, ledger.Records{stateRecord: text}); err != nil {
		return fmt.Errorf("store the shared keys: %w", err)
	}
	return nil
}

// apply commits an operator's change, and then puts it into effect. The caller holds m.changing.
func (m *Master) apply(ctx context.Context, s state) error {
	if err := m.commit(ctx, s); err != nil {
		return err
	}
	m.set(s)
	m.cfg.Holder.notify()
	return nil
}

// reconcile brings this node's <key> and the store up to date, and retires the previous keys
// that no node uses. The caller holds m.changing.
func (m *Master) reconcile(ctx context.Context) (err error) {
	s := m.observe()
	if len(s.Keys) > 0 && s.Keys[0] != m.cfg.Holder.Text().Reveal() && (m.cfg.Holder.Key() != nil || !m.cfg.Holder.Refuses()) {
		if err = m.cfg.Holder.save(config.Secret(s.Keys[0])); err == nil {
			m.cfg.Log.Info("Wrote the cluster's current key into " + config.ConfPath + ".")
			s = m.observe()
		}
	}
	used := map[int]bool{0: true}
	for _, n := range m.users(s) {
		used[n.position] = true
	}
	for i := len(s.Keys) - 1; i > 0; i-- {
		if !used[i] {
			s.Keys = slices.Delete(s.Keys, i, i+1)
			m.cfg.Log.Info("Retired a previous shared key, because no node uses it any more.")
		}
	}
	m.set(s) // even if the commit fails, because the next round retries it
	return cmp.Or(m.commit(ctx, s), err)
}

// Run keeps the stored keys and their users up to date until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	var failures logging.Recurring
	for ctx.Err() == nil {
		changed := m.cfg.Holder.next()
		m.changing.Lock()
		err := m.reconcile(ctx)
		m.changing.Unlock()
		if err != nil && ctx.Err() == nil {
			failures.Fail(m.cfg.Log, slog.LevelWarn, "Can't save the cluster's shared key; trying again.", slog.Any("error", err))
		}
		wakeup.WaitUntil(ctx, changed, time.After(lifecycle.Aligned(retryTime)))
	}
	return nil
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	if _, joined := s.Identity(); joined {
		return func(context.Context) { m.cfg.Holder.notify() } // it may have been the last user of a key
	}
	l := &link{session: s}
	mux.Offer(feature)
	mux.Handle(cmdFollow, func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		public, err := kem().NewPublicKey(payload)
		if err == nil {
			m.update(func() { l.public = public })
		}
		return session.OK(""), err
	})
	return func(ctx context.Context) {
		m.update(func() { m.links[s.Name()] = l })
		m.serve(ctx, l)
		m.changing.Lock()
		m.set(m.observe()) // record the worker now, because Run may have missed a short session
		m.changing.Unlock()
		m.update(func() { delete(m.links, s.Name()) })
	}
}

func (m *Master) update(change func()) {
	m.mu.Lock()
	change()
	m.mu.Unlock()
	m.cfg.Holder.notify()
}

// serve sends a worker the current key, and ends its session when the master no longer accepts its key.
func (m *Master) serve(ctx context.Context, l *link) {
	var sent string
	var retry time.Time
	for ctx.Err() == nil {
		changed := m.cfg.Holder.next()
		m.mu.Lock()
		public, keys, position := l.public, m.state.Keys, m.position(l.session.Key().Fingerprint())
		m.mu.Unlock()
		switch {
		case m.cfg.Holder.Refuses():
			l.session.Close(member.Dismissal(config.RefuseKeySetting + " is set"))
		case position < 0:
			l.session.Close(member.Dismissal("the worker's key is retired"))
		case position > 0 && public != nil && (sent != keys[0] || time.Now().After(retry)):
			sent, retry = keys[0], time.Now().Add(retryTime)
			problem := send(ctx, l.session, public, config.Secret(sent))
			m.update(func() { l.problem = problem })
		}
		wakeup.WaitUntil(ctx, changed, time.After(retryTime))
	}
}

// send gives a worker a key, and returns why it didn't take it, or "".
func send(ctx context.Context, s *session.Session, to hpke.PublicKey, key config.Secret) (problem string) {
	payload, err := seal(to, key)
	if err == nil {
		payload, err = s.Request(ctx, cmdNewKey, payload)
	}
	if err != nil {
		payload = []byte(err.Error())
	}
	return logging.Quote(string(payload))
}

// Forget stops waiting for a node that has left, and reports whether there was a record of it.
func (m *Master) Forget(ctx context.Context, name string) (known bool, err error) {
	m.changing.Lock()
	defer m.changing.Unlock()
	s := m.observe()
	if _, known = s.Users[name]; !known {
		return false, nil
	}
	delete(s.Users, name)
	return true, m.apply(ctx, s)
}
