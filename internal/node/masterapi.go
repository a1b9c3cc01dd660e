package node

import (
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions"
	"testudo/internal/api/web/workerguard"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/node/remotectl"
)

// masterRequests builds the master's end of the distributed API, with the functions of its parts.
func (s *roleRunner) masterRequests(r *role, parts []functions.Part) (*dapi.Master, error) {
	m, self := r.master, s.cfg.Cluster.NodeName
	registry, err := s.functions.registry(s.base, r, functions.Deps{Nodes: m.nodes, Files: workersFiles{m.files, m}, Parts: parts})
	if err != nil {
		return nil, err
	}
	nodes := func() []string { return nodeNames(self, m.members()) }
	guard := workerguard.New(workerguard.Config{
		Node:     self,
		Tokens:   s.tokens,
		Audit:    s.audit.trail,
		Calls:    s.roles,
		Nodes:    nodes,
		Relays:   s.relays,
		Commands: remotectl.ChangeOf,
	})
	cfg := s.functions.requestsConfig(s.base)
	cfg.Guard = guard.Check
	cfg.Writing = m.history.Writing
	cfg.MayHaveWritten = s.files.tree.InvalidateAll
	if r.tables.Lease() != nil {
		cfg.Settle = m.files.Commit
	}
	requests := dapi.NewMaster(cfg, registry, s.db.nodeOf, nodes)
	r.requests = requests
	return requests, nil
}

// localCommands returns the master's answers to local programs.
func (m *masterRole) localCommands(requests *dapi.Master, handlers operator.Handlers) localsock.Commands {
	return localsock.Commands{
		Nodes:    m.nodes.GetNodes,
		Health:   m.nodes.GetHealth,
		Hash:     m.nodes.GetHash,
		Operator: handlers,
		DAPI:     requests.Handle,
		Forward:  requests.Forward,
		Known: func(node string) bool {
			return slices.ContainsFunc(m.members(), func(w member.Member) bool { return w.Name == node })
		},
	}
}

// workersFiles implements functions.Files.
type workersFiles struct {
	*filesync.Master
	role *masterRole
}

func (w workersFiles) Absent() (names []string) {
	for _, d := range w.role.absent() {
		names = append(names, d.Name)
	}
	return names
}

// nodeNames returns the names of the master and the workers, in that order.
func nodeNames(master string, workers []member.Member) []string {
	list := append(make([]string, 0, 1+len(workers)), master)
	for _, w := range workers {
		list = append(list, w.Name)
	}
	return list
}
