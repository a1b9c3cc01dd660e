package authority

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"

	"testudo/internal/installation/identity"
)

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

// MarkAdmitted records that a candidate may take part in the election. It isn't a candidate again
// if an operator removes it.
func (m *Master) MarkAdmitted(ctx context.Context, name string) error {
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
	m.awaitDelivery(ctx)
	return nil
}

// candidate describes the worker as a future voter. The caller holds Master.mu, and l.self
// isn't nil.
func (l *link) candidate() Candidate {
	host, port, _ := net.SplitHostPort(l.self.Address) // the caller validates the result
	if host == "" {
		host, _, _ = net.SplitHostPort(l.session.RemoteAddr().String())
	}
	return Candidate{Name: l.session.Worker().Name, Address: net.JoinHostPort(host, port), Via: l.self.Via}
}
