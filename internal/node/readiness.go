package node

import (
	"context"
	"slices"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/identity"
	"testudo/internal/node/readiness"
)

// startGate keeps a node from analysing events, and from being ready, until it has the cluster's files.
type startGate struct {
	service
	*readiness.Gate
}

// newStartGate also closes the agents' port of a node that was revoked before the restart.
func newStartGate(
	ctx context.Context, b *base, files *files, election *election, db *database,
	roles *roleSwitch, analysis *analysis, port *agentListener,
) *startGate {
	s := new(startGate)
	s.Gate = readiness.New(readiness.Config{
		Home: b.home, Analyse: analysis.resume, Health: b.health, Log: b.log,
		TurnAway: func(isRevoked bool, reason string) {
			port.turnAwayIf(isRevoked, reason)
			election.controller.SetRevoked(isRevoked)
		},
		Key: func() identity.Fingerprint {
			self, _ := b.identity.Self()
			return self.Key
		},
		Progress: func() readiness.Progress { return roles.latest().progress(db) },
		WasInSync: func() bool {
			stored, _ := files.roster.Nodes(ctx) // after an error, the node waits for a master
			return slices.ContainsFunc(stored, func(n filestate.NodeState) bool {
				return n.Node == b.cfg.Cluster.NodeName && n.Files > 0
			})
		},
	})
	s.run("readiness", s.Run)
	return s
}

// progress returns which parts of the cluster's state the role has.
func (r *role) progress(db *database) readiness.Progress {
	w := r.worker
	if w == nil {
		return readiness.Progress{HasMaster: true, HasFiles: r.hasFiles(), HasGroups: true}
	}
	p := readiness.Progress{HasMaster: w.isConnected(), HasFiles: r.hasFiles() && w.settings.HasTried()}
	p.HasGroups = p.HasFiles && db.ready() && w.memberships.Ready() // the database must have the agents and groups first
	return p
}
