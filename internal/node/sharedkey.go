package node

import (
	"context"

	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/transport/member"
)

// masterSharedKey builds the master's end of the rotation of the shared key.
func (s *roleRunner) masterSharedKey(ctx context.Context, r *role) (p rolePart, err error) {
	m, self := r.master, s.cfg.Cluster.NodeName
	m.sharedKey, err = sharedkey.NewMaster(ctx, sharedkey.MasterConfig{
		Name: self, Holder: s.key, Tables: r.tables, Absent: workersFiles{role: m}.Absent, Eligible: s.election.knownEligible, Log: s.log,
		HasIdentity: func(name string) bool { return name == self && s.identity.Has() || m.authority.HasJoined(name) },
	})
	if err != nil {
		return p, err
	}
	return rolePart{
		exchanges: []member.Exchange{m.sharedKey},
		tasks:     []task{{"shared key", m.sharedKey.Run}},
		commands:  []command{answered(sharedkey.Command, m.sharedKey.Handle)},
	}, nil
}

func (s *roleRunner) workerSharedKey(context.Context, *role) (rolePart, error) {
	return rolePart{
		exchanges: []member.Exchange{&sharedkey.Worker{Holder: s.key}},
		commands:  []command{leftToMaster(sharedkey.Command)},
	}, nil
}
