package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
)

// masterAuthority builds the master's end of the exchange of identities.
func (s *roleRunner) masterAuthority(ctx context.Context, r *role) (p rolePart, err error) {
	m, cluster := r.master, &s.cfg.Cluster
	m.authority, err = authority.OpenMaster(ctx, authority.MasterConfig{
		Name: cluster.NodeName, Cluster: cluster.Name, Port: cluster.Port, Own: s.identity, Tables: r.tables,
		Lifetime: s.cfg.Testudo.Limits.CertificateLifetime, Addresses: s.joinAddresses, CanInvite: s.canInvite,
		Workers: m.members, Absent: m.absent, Members: s.election.members,
		Settings:         func(ctx context.Context) ([]byte, error) { return m.settings.Snapshot(ctx) },
		Clock:            s.clock,
		Joined:           s.audit.joined,
		Standing:         s.options.Standing,
		EphemeralWorkers: s.options.EphemeralWorkers,
		HasBucket:        func() bool { return s.functions.bucket.Reader() != nil },
		RemoveMember:     func(ctx context.Context, name string) error { return s.election.controller.Replica().Remove(ctx, name) },
		Log:              s.log, Health: r.health,
	})
	if err != nil {
		return p, fmt.Errorf("open the nodes' identities: %w", err)
	}
	return rolePart{
		exchanges: []member.Exchange{m.authority},
		tasks:     []task{{"identities", m.authority.Run}},
		commands:  []command{answered(authority.Command, m.authority.Handle)},
	}, nil
}

// canInvite returns an error if this master can't take nodes in the given role.
func (s *roleRunner) canInvite(role identity.Role) error {
	switch {
	case s.isAlone():
		return errors.New("the cluster is disabled; set <disabled> in the section <cluster> of " + config.ConfPath + " to no, and restart the node")
	case role.Votes():
		return s.cfg.CheckEligible()
	}
	return nil
}

// joinAddresses returns the addresses at which a new node can try to reach this master.
func (s *roleRunner) joinAddresses() (addresses []string) {
	cluster := &s.cfg.Cluster
	for _, v := range s.election.members() {
		if v.Name == cluster.NodeName {
			addresses = slices.Insert(addresses, 0, v.Address)
		} else if !v.Witness {
			addresses = append(addresses, v.Address)
		}
	}
	hosts := []string{cluster.BindAddr}
	if ip, err := netip.ParseAddr(cluster.BindAddr); err == nil && ip.IsUnspecified() {
		hosts = machineAddresses()
		if ip, err := netip.ParseAddr(cluster.MasterAddress()); addresses == nil && cluster.MasterAddress() != "localhost" && (err != nil || !ip.IsLoopback()) {
			hosts = slices.Insert(hosts, 0, cluster.MasterAddress()) // a name, or the address of a load balancer
		}
	}
	for _, host := range hosts {
		if address, err := config.MasterAddress(host, cluster.Port); err == nil && !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	if addresses == nil {
		return []string{net.JoinHostPort("127.0.0.1", strconv.Itoa(cluster.Port))}
	}
	return addresses
}

// machineAddresses returns the addresses of this machine that others may be able to reach,
// with IPv4 addresses first.
func machineAddresses() []string {
	var v4, v6 []string
	interfaces, _ := net.Interfaces() // after an error, the operator can give --address
	for _, i := range interfaces {
		addresses, _ := i.Addrs()
		for _, a := range addresses {
			switch network, ok := a.(*net.IPNet); {
			case !ok || i.Flags&net.FlagRunning == 0 || !network.IP.IsGlobalUnicast():
			case network.IP.To4() != nil:
				v4 = append(v4, network.IP.String())
			default:
				v6 = append(v6, network.IP.String())
			}
		}
	}
	return append(v4, v6...)
}

// revoke revokes a node's identity and ends its session. A voter leaves the election first.
func (s *roleRunner) revoke(ctx context.Context, m *masterRole, name string) (identity.Role, error) {
	isMember := slices.ContainsFunc(s.election.members(), func(v replica.Member) bool { return v.Name == name })
	if isMember && m.authority.HasIssued(name) {
		if err := s.election.controller.Replica().Remove(ctx, name); err != nil {
			return "", fmt.Errorf("remove %s from the election first: %w", name, err)
		}
	}
	role, err := m.authority.Revoke(ctx, name)
	if role != "" {
		m.member.Disconnect(ctx, name, "its identity was revoked")
	}
	return role, err
}

// workerAuthority builds the worker's end of the exchange of identities.
func (s *roleRunner) workerAuthority(_ context.Context, r *role) (rolePart, error) {
	cluster := &s.cfg.Cluster
	end := authority.NewWorker(authority.WorkerConfig{
		Name: cluster.NodeName, Own: s.identity, Bind: cluster.BindAddr, Port: cluster.Port,
		Via:     func() string { return r.worker.member.Route().Address },
		Differs: r.worker.settings.Differences, Migrate: s.migrate,
		Log: s.log, Health: r.health,
	})
	r.worker.identities = end
	return rolePart{
		exchanges: []member.Exchange{end},
		commands:  []command{{authority.Command.Spec(), end.Handle}},
	}, nil
}

// migrate implements authority.WorkerConfig.Migrate.
func (s *roleRunner) migrate(role identity.Role, follow bool, save func() error) error {
	if !follow {
		if err := s.files.settings.SetFollow(false); err != nil {
			return fmt.Errorf("keep this node's own settings: %w", err)
		}
	}
	if err := save(); err != nil || role.Votes() {
		return err
	}
	if err := s.key.Drop(); err != nil {
		s.log.Warn("This node no longer needs the shared key, but can't delete it; delete <key> from "+config.ConfPath+".", "error", err)
	}
	return nil
}

// authority returns the register of identities, or nil if this node isn't the master.
func (s *roleSwitch) authority() *authority.Master {
	if m := s.master(); m != nil {
		return m.authority
	}
	return nil
}
