package sharedkey

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

// Command reports which nodes have the shared key, or rotates it.
var Command = operator.Command[Request, Report]{Name: "t_key", OnWorker: operator.Refused}

// Request is the argument of Command. The zero value only asks for a Report.
type Request struct {
	Rotate bool   `json:"rotate,omitempty"`
	Key    string `json:"key,omitempty"`    // the new key; empty for a random one
	Retire bool   `json:"retire,omitempty"` // stop accepting the previous keys
}

// Report says which nodes use the shared key.
type Report struct {
	Master      string `json:"master"`
	HasKey      bool   `json:"has_key"`
	WasShared   bool   `json:"was_shared"` // a node has connected with a key, or the key was rotated
	HasIdentity bool   `json:"has_identity"`
	Refused     bool   `json:"refused"`       // refuse_shared_key is set
	Previous    int    `json:"previous_keys"` // the number of previous keys that are still accepted
	Nodes       []Node `json:"nodes"`         // the other nodes without an identity
}

// Node is a node that needs the shared key.
type Node struct {
	Name      string `json:"name"`
	Key       Use    `json:"key"`
	Connected bool   `json:"connected"`
	Follows   bool   `json:"follows"`           // it takes a new key from the master
	Problem   string `json:"problem,omitempty"` // why it hasn't taken the current key

	position int // see Master.position
}

// Use says which key a node was last seen with.
type Use string

// Values of Use.
const (
	Current  Use = "current"
	Previous Use = "previous"
	Retired  Use = "retired"
)

// useAt converts the result of Master.position.
func useAt(position int) Use {
	switch {
	case position < 0:
		return Retired
	case position > 0:
		return Previous
	}
	return Current
}

// Remedy returns how the node gets the current key, as a sentence.
func (n Node) Remedy(master string) string {
	byHand := fmt.Sprintf("Copy <key> from %s on %s into that file on %s, and restart it.", config.ConfPath, master, n.Name)
	switch {
	case n.Problem != "":
		return fmt.Sprintf("It can't store the new key (%s). %s", n.Problem, byHand)
	case n.Key == Previous && n.Follows && n.Connected:
		return "It is about to take the new key."
	case n.Key == Previous && n.Follows:
		return fmt.Sprintf("It takes the new key when it connects. If it has left permanently, run 'testudo ctl forget %s'.", n.Name)
	}
	return byHand
}

// users returns the nodes that need a key, sorted by name. They include this node.
func (m *Master) users(s state) (nodes []Node) {
	all := maps.Clone(s.Users)
	m.mu.Lock()
	links := make(map[string]link, len(m.links))
	for name, l := range m.links {
		links[name], all[name] = *l, user{l.session.Key().Fingerprint(), l.public != nil || all[name].Follows}
	}
	m.mu.Unlock()
	for _, name := range sorted.Keys(all) {
		l, connected := links[name]
		if connected || !m.cfg.HasIdentity(name) {
			at := m.position(all[name].Key)
			nodes = append(nodes, Node{Name: name, Key: useAt(at), Connected: connected || name == m.cfg.Name, Follows: all[name].Follows, Problem: l.problem, position: at})
		}
	}
	return nodes
}

// withExpected adds the known nodes that have no record, because they haven't connected since
// the master was upgraded. It assumes that they have the current key.
func (m *Master) withExpected(s state) state {
	for _, name := range slices.Concat(m.cfg.Absent(), m.cfg.Eligible()) {
		if _, known := s.Users[name]; !known && name != m.cfg.Name && len(m.Keys()) > 0 && !m.cfg.HasIdentity(name) {
			s.Users[name] = user{Key: m.Keys()[0].Fingerprint()}
		}
	}
	return s
}

func (m *Master) report() Report {
	keys, s := m.Keys(), m.observe()
	r := Report{
		Master: m.cfg.Name, HasKey: len(keys) > 0, WasShared: len(s.Keys) > 0, HasIdentity: m.cfg.HasIdentity(m.cfg.Name),
		Refused: m.cfg.Holder.Refuses(), Previous: max(len(keys)-1, 0), Nodes: []Node{},
	}
	for _, n := range m.users(m.withExpected(s)) {
		if n.Name != m.cfg.Name {
			r.Nodes = append(r.Nodes, n)
		}
	}
	return r
}

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, request Request) (Report, error) {
	var err error
	if request.Rotate {
		if err = m.rotate(ctx, request.Key); err == nil {
			m.awaitFollowers(ctx)
		}
	}
	if err == nil && request.Retire {
		err = m.retire(ctx)
	}
	if errors.Is(err, ledger.ErrDeposed) {
		err = errors.New("the master has changed, and the key may have changed too; 'testudo doctor' on the new master names the nodes that lack it")
	}
	if err != nil {
		return Report{}, err
	}
	return m.report(), nil
}

func (m *Master) rotate(ctx context.Context, key string) error {
	if key == "" {
		key = (rand.Text() + rand.Text())[:wire.KeySize]
	} else if isInvalidKey(key) {
		return errors.New("a key must have 32 letters, digits or underscores")
	}
	m.changing.Lock()
	defer m.changing.Unlock()
	s := m.withExpected(m.observe())
	if own := m.cfg.Holder.Key(); len(s.Keys) == 0 && own != nil {
		s.Keys, s.Users[m.cfg.Name] = []string{m.cfg.Holder.Text().Reveal()}, user{own.Fingerprint(), true}
	}
	var outdated []string
	for _, n := range m.users(s) {
		if !n.Follows && slices.Contains(m.cfg.Eligible(), n.Name) {
			outdated = append(outdated, logging.Quote(n.Name))
		}
	}
	s.Keys, s.Rotated = append([]string{key}, slices.DeleteFunc(s.Keys, func(k string) bool { return k == key })...), true
	switch {
	case len(outdated) > 0:
		return fmt.Errorf("the key is unchanged: %s may become the master, and would then accept only the present key; "+
			"upgrade Testudo there and let it connect, or remove it with 'testudo ctl masters remove NAME'", strings.Join(outdated, ", "))
	case len(s.Keys) > maxKeys:
		return fmt.Errorf("the key is unchanged: nodes still use %d previous keys; update or forget these nodes, or run 'testudo ctl rotate key --retire'", maxKeys-1)
	}
	if err := m.apply(ctx, s); err != nil {
		return err
	}
	m.cfg.Log.Info("Changed the cluster's shared key at an operator's request.")
	if err := m.reconcile(ctx); err != nil {
		return fmt.Errorf("the new key is in force, but the master can't %w; it keeps trying", err)
	}
	return nil
}

// awaitFollowers waits a few seconds for the connected Testudo workers to return with the
// current key, or to report a problem.
func (m *Master) awaitFollowers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, followTime)
	defer cancel()
	awaited := map[string]bool{}
	for ctx.Err() == nil {
		changed, pending := m.cfg.Holder.next(), false
		for _, n := range m.report().Nodes {
			awaited[n.Name] = awaited[n.Name] || n.Connected
			pending = pending || awaited[n.Name] && n.Key == Previous && n.Follows && n.Problem == ""
		}
		if !pending {
			break
		}
		wakeup.WaitUntil(ctx, changed, time.After(retryTime))
	}
	m.changing.Lock()
	defer m.changing.Unlock()
	_ = m.reconcile(ctx) // retires the previous key before the report; Run logs a failure
}

func (m *Master) retire(ctx context.Context) error {
	m.changing.Lock()
	defer m.changing.Unlock()
	s := m.observe()
	if len(s.Keys) < 2 {
		return nil
	}
	s.Keys = s.Keys[:1]
	if err := m.apply(ctx, s); err != nil {
		return err
	}
	m.cfg.Log.Info("Retired the previous shared keys at an operator's request.")
	return nil
}
