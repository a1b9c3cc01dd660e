package authority

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/platform/logging"
)

// deliveryTime is how long a command waits until the connected workers have their new
// certificates.
const deliveryTime = 10 * time.Second

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, q Request) (_ Report, err error) {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	report := Report{Master: m.cfg.Name}
	switch q.Op {
	case OpList:
	case OpInvite, OpInviteEphemeral:
		err = m.runInvite(ctx, q, &report)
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
		return Report{}, err
	}
	m.describe(&report)
	return report, nil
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
		l := m.links[n.Name]
		if !n.Forgotten {
			current := n.Issuer == report.Authority && (l == nil || m.isCurrent(l))
			report.Nodes = append(report.Nodes, Node{Peer: n.Peer, Connected: present[n.Name], Current: current, Unfinished: !n.Confirmed})
		}
	}
	slices.SortFunc(report.Invitations, func(a, b Invitation) int { return a.Created.Compare(b.Created) })
	slices.SortFunc(report.Nodes, func(a, b Node) int { return cmp.Compare(a.Name, b.Name) })
}

// rotate replaces the certificate authority. Sessions stay open, and absent nodes get their new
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
	m.awaitDelivery(ctx)
	return nil
}

// awaitDelivery waits until each connected node with an identity has its newest credentials, or
// deliveryTime is over. Node.Current in the Report marks the late nodes.
func (m *Master) awaitDelivery(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTime)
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
