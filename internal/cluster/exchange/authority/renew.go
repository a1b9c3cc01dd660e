package authority

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"time"

	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

const renewalCheckInterval = time.Second

// notRenewed means that the master can't renew certificates
// (docs/reference/identities.md#certificates).
var notRenewed = status.Declaration{
	Name:     "identities-not-renewed",
	Severity: status.Warning,
	Title:    "The nodes' certificates can't be renewed",
}

// Run renews the certificates of the nodes that are present, until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	var failures logging.Recurring
	for lifecycle.WaitTick(ctx, min(renewalCheckInterval, m.cfg.Lifetime/10)) {
		switch err := m.renew(ctx); {
		case err == nil:
			m.cfg.Health.Clear(notRenewed)
			failures.Recovered(m.cfg.Log, "Certificates can be renewed again.")
		case ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed):
			m.cfg.Health.Raise(notRenewed, fmt.Sprintf("The nodes' certificates can't be renewed: %v.", err),
				"Check the free space and the permissions of etc and queue/db.")
			failures.Fail(m.cfg.Log, slog.LevelError, "Can't renew the nodes' certificates; retrying.", slog.Any("error", err))
		}
	}
	return nil
}

// renew issues the certificates that are due, forgets abandoned joins, and retires the masters'
// key once no member needs it.
func (m *Master) renew(ctx context.Context) error {
	published := m.register()
	if published.root == nil {
		return nil
	}
	retireKey := published.root.Trust.MastersKey && len(m.membersWithoutIdentity(published)) == 0
	own, _ := m.cfg.Own.Identity()
	ownIsSaved := reflect.DeepEqual(own.Credentials, published.root.credentials(cmp.Or(published.named(m.cfg.Name), &record{})))
	if ownIsSaved && !retireKey && len(m.due(published))+len(m.abandoned(published)) == 0 {
		return nil // skip update, which decodes the whole register
	}
	return m.update(ctx, func(r *register) error {
		r.root.Trust.MastersKey = r.root.Trust.MastersKey && !retireKey
		for _, n := range m.abandoned(r) {
			n.Forgotten = true
		}
		return m.renewDue(r)
	})
}

// abandoned returns the unconfirmed nodes whose invitation has ended. It skips members and
// migrating nodes: they may be running, and only their confirmation may have been lost.
func (m *Master) abandoned(r *register) (nodes []*record) {
	for _, n := range r.nodes {
		if n.Confirmed || n.Forgotten || m.isMember(n.Name) {
			continue
		}
		for _, i := range r.invitations {
			if i.ID == n.Invitation && i.For == "" && (i.Revoked || m.cfg.Clock.HasPassed(i.Expires.Add(identity.JoinTime))) {
				nodes = append(nodes, n)
			}
		}
	}
	return nodes
}

// due returns the nodes that are present and need a new certificate.
func (m *Master) due(r *register) (due []*record) {
	present := m.present()
	for _, n := range r.nodes {
		if !n.Forgotten && n.Confirmed && present[n.Name] && r.isDue(n, m.cfg.Lifetime, m.cfg.Clock) {
			due = append(due, n)
		}
	}
	return due
}

func (m *Master) renewDue(r *register) error {
	for _, n := range m.due(r) {
		if err := r.issue(n, m.cfg.Lifetime); err != nil {
			return err
		}
	}
	return nil
}

// present returns the names of the nodes that can get a new certificate now.
func (m *Master) present() map[string]bool {
	present := map[string]bool{m.cfg.Name: true}
	for _, v := range m.cfg.Members() {
		present[v.Name] = present[v.Name] || v.Witness && v.Reachable
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, l := range m.links {
		present[name] = present[name] || l.key != ""
	}
	return present
}
