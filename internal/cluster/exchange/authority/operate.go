package authority

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/installation/identity"
	"testudo/internal/platform/logging"
)

// spreadTime is how long a command waits until the connected workers have their new
// certificates.
const spreadTime = 10 * time.Second

// Handle runs a Request and returns a Report, both as JSON.
func (m *Master) Handle(ctx context.Context, payload []byte) (_ []byte, err error) {
	var q Request
	if err := json.Unmarshal(payload, &q); err != nil {
		return nil, fmt.Errorf("read the command: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, CommandTime)
	defer cancel()
	report := Report{Master: m.cfg.Name}
	switch q.Op {
	case OpList:
	case OpInvite:
		err = m.inviteAsked(ctx, q, &report)
	case OpRevoke:
		err = m.revokeInvitation(ctx, q.ID)
	case OpRotate:
		err = m.rotate(ctx)
	case OpMigrate:
		report.Migrated, err = m.migrate(ctx, q.ReplaceSettings)
	default:
		err = fmt.Errorf("the master doesn't know the command %s; upgrade it", logging.Quote(q.Op))
	}
	if err != nil {
		return nil, err
	}
	m.describe(&report)
	return json.Marshal(report)
}

// describe adds the invitations and nodes to a report.
func (m *Master) describe(report *Report) {
	present, now := m.present(), time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.current
	report.Invitations, report.Nodes = []Invitation{}, []Node{}
	if r.root == nil {
		return
	}
	report.Authority = r.root.Trust.Authority
	for _, i := range r.invitations {
		if i.isOpen(now) && i.For == "" {
			report.Invitations = append(report.Invitations, i.Invitation)
		}
	}
	for _, n := range r.nodes {
		if l := m.links[n.Name]; !n.Forgotten {
			current := n.Issuer == report.Authority && (l == nil || m.isCurrent(l))
			report.Nodes = append(report.Nodes, Node{Peer: n.Peer, Connected: present[n.Name], Current: current, Unfinished: !n.Confirmed})
		}
	}
	slices.SortFunc(report.Invitations, func(a, b Invitation) int { return a.Created.Compare(b.Created) })
	slices.SortFunc(report.Nodes, func(a, b Node) int { return cmp.Compare(a.Name, b.Name) })
}

// rotate replaces the certificate authority. Sessions go on, and absent nodes get their new
// certificates when they return.
func (m *Master) rotate(ctx context.Context) error {
	err := m.update(ctx, func(r *register) error {
		if r.root == nil {
			return errors.New("this cluster has no certificate authority; 'testudo ctl invite' or 'testudo ctl migrate' makes one")
		}
		if err := r.root.replaceAuthority(&r.root.Authority); err != nil {
			return err
		}
		return m.renewDue(r)
	})
	if err != nil {
		return err
	}
	m.cfg.Log.Info("Replaced the certificate authority.")
	m.awaitSpread(ctx)
	return nil
}

// awaitSpread waits until each connected node with an identity has its newest credentials, or
// spreadTime is over. The Report shows those that haven't.
func (m *Master) awaitSpread(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, spreadTime)
	defer cancel()
	m.await(ctx, func() bool {
		for _, l := range m.links {
			if l.key != "" && !m.isCurrent(l) {
				return false
			}
		}
		return true
	})
}

// Candidate is a node that has joined to vote, and isn't a member of the election yet.
type Candidate struct {
	Name    string
	Witness bool
	Address string // HOST:PORT at which the others can reach it; empty for a witness
	Via     string // HOST:PORT at which it has reached the master
}

// Candidates returns the witnesses and connected nodes that wait to become members.
func (m *Master) Candidates() (waiting []Candidate) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, n := range m.current.nodes {
		switch l := m.links[n.Name]; {
		case !n.Candidate || !n.Confirmed || n.Forgotten:
		case n.Role == identity.Witness:
			waiting = append(waiting, Candidate{Name: n.Name, Witness: true, Via: n.Via})
		case l != nil && l.key == n.Key && l.self != nil:
			waiting = append(waiting, l.candidate())
		}
	}
	slices.SortFunc(waiting, func(a, b Candidate) int { return cmp.Compare(a.Name, b.Name) })
	return waiting
}

// Admitted records that a candidate may take part in the election. It isn't a candidate again
// if an operator removes it.
func (m *Master) Admitted(ctx context.Context, name string) error {
	return m.update(ctx, func(r *register) error {
		if n := r.named(name); n != nil {
			n.Candidate = false
		}
		return nil
	})
}

// AsCandidate returns the addresses of a connected worker that has an identity.
func (m *Master) AsCandidate(name string) (Candidate, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.links[name]
	if l == nil || l.self == nil || l.key == "" {
		return Candidate{}, errors.New("it has no identity; run 'testudo ctl migrate' first")
	}
	return l.candidate(), nil
}

// MakeEligible gives a connected worker the certificate of a master-eligible node, and returns
// once it has connected in that role and all connected nodes know of it.
func (m *Master) MakeEligible(ctx context.Context, name string) error {
	err := m.update(ctx, func(r *register) error {
		n := r.named(name)
		if n == nil || n.Role.Votes() {
			return nil
		}
		n.Role = identity.Eligible
		return r.issue(n, m.cfg.Lifetime)
	})
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, migrationTime)
	defer cancel()
	if !m.await(limited, func() bool { return m.isCurrent(m.links[name]) && !m.links[name].session.PeerIsRestricted() }) {
		return errors.New("it hasn't connected with its new certificate in time; see its log")
	}
	m.awaitSpread(ctx)
	return nil
}
