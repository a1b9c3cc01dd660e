package node

import (
	"context"
	"slices"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/api/functions"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/hostfactsync"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// keepHosts sets db.hosts. The database must be embedded.
func (db *database) keepHosts(b *base) {
	c := hostfacts.Config{Databases: db.inventory, Platform: db.platformOf, Pacer: &b.pacer, UserPacer: &b.userPacer, Log: b.taskLog("Database")}
	c.Agents = func(ctx context.Context) []agent.ID { return db.agentsHere(ctx, b, nil) }
	c.IsOwn = func(ctx context.Context, id agent.ID) bool { return len(db.agentsHere(ctx, b, []agent.ID{id})) > 0 }
	if db.moves != nil {
		c.Standing = db.moves.keeper.Standing
	}
	db.hosts = hostfacts.New(c)
	db.run("facts of hosts", db.hosts.Run)
}

// agentsHere returns the given agents whose last connection this node had. nil stands for all agents.
// Agent 000 is the master's.
func (db *database) agentsHere(ctx context.Context, b *base, ids []agent.ID) (here []agent.ID) {
	_ = db.store.EachNode(ctx, ids, func(id agent.ID, node string) { // fails only if ctx ends
		isHere := node == b.cfg.Cluster.NodeName
		if id == agent.Manager {
			isHere = b.isMaster.Load()
		}
		if isHere {
			here = append(here, id)
		}
	})
	if db.moves == nil {
		return here
	}
	return slices.DeleteFunc(here, db.moves.keeper.HasLeft)
}

// platformOf returns the platform in an agent's row, or "" if it can't be read.
func (db *database) platformOf(ctx context.Context, id agent.ID) (platform string) {
	const query = "SELECT os_platform FROM agent WHERE id = ?1"
	_ = db.store.QueryAgents(ctx, []agent.ID{id}, query, []any{int64(id)}, func(row *sqlitedb.Stmt) error {
		platform = row.ColumnText(0)
		return nil
	})
	return platform
}

func (db *database) ownHosts() hostfactsync.Source {
	if db.hosts == nil {
		return nil
	}
	return db.hosts.Entries
}

// masterHosts copies the facts of all nodes' agents to the master, which answers questions about the fleet.
func (s *roleRunner) masterHosts(_ context.Context, r *role) (rolePart, error) {
	end := hostfactsync.NewMaster(hostfactsync.MasterConfig{
		Cluster:  r.master.cluster,
		Own:      s.db.ownHosts(),
		Scanning: &s.scanning,
		Pacer:    &s.pacer,
		Log:      s.taskLog("Database"),
		Agents: func(ctx context.Context) (ids []agent.ID, nodes []string) {
			_ = s.db.nodeOf(ctx, nil, func(id agent.ID, node string) { // after an error, the next question makes the copies
				ids = append(ids, id)
				nodes = append(nodes, node)
			})
			return ids, nodes
		},
		Holder: s.holderOf,
	})
	r.master.fleet = s.fleet(end)
	return rolePart{
		exchanges: []member.Exchange{end},
		tasks:     []task{{"copies of hosts' facts", end.Run}},
		functions: []functions.Part{r.master.fleet},
	}, nil
}

// holderOf implements hostfactsync.MasterConfig.Holder with the hash of the agent's key.
func (s *roleRunner) holderOf(id agent.ID) uint64 {
	if s.db.store != nil {
		_, hash, _ := s.db.store.Registration(id)
		return uint64(hash)
	}
	state, _ := s.keys.State()
	if state.Err != nil {
		return 0
	}
	key, _ := state.Text.Key(id)
	return uint64(agentdb.HashKey(key.Secret.Reveal()))
}

// workerHosts gives the master the facts of this node's agents.
func (s *roleRunner) workerHosts(context.Context, *role) (rolePart, error) {
	end := hostfactsync.Worker{Name: s.cfg.Cluster.NodeName, Own: s.db.ownHosts()}
	return rolePart{exchanges: []member.Exchange{end}, functions: []functions.Part{s.fleet(end)}}, nil
}
