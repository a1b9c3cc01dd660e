package node

import (
	"context"
	"net"
	"slices"
	"time"

	"testudo/internal/agents/upgrade"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/api/page/survey"
	"testudo/internal/cluster/exchange/integrity"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/sendsync"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
)

// authd is the daemon name to which workers address enrolment requests.
const authd = "authd"

// masterAPI builds the master's handlers for requests from local programs. Workers
// forward such requests to the master too, so masterAPI returns the components that
// must handle them on each worker's connection.
func (n *Node) masterAPI(r *role) ([]member.Exchange, error) {
	m, cfg := r.master, n.cfg
	m.nodes = nodeinfo.NewMaster(nodeinfo.MasterConfig{
		Name: cfg.Cluster.NodeName, Release: n.releases.presented, Address: n.masterHost(),
		Members: m.members, Files: m.files, Info: m.reports, Groups: m.groups, Agents: n.activeAgents(r),
		Tree: integrity.NewReader(n.tree), Items: cfg.Items,
	})
	reasons := n.masterWhy(r)
	r.survey = n.newSurvey(r, &survey.MasterConfig{Workers: m.workers, Absent: m.absent, Reports: reasons.All}, nil)
	alerts := alertapi.Functions{Store: n.api.alerts, Nodes: func() []alertapi.Node { return n.alertNodes(m) }}
	registry, err := n.functionRegistry(r, functions.Deps{
		Nodes: m.nodes, Files: workersFiles{m.files, m}, Parts: []functions.Part{securityapi.New(m.users, m.hasher), alerts, r.survey},
	})
	if err != nil {
		return nil, err
	}
	nodes := func() []string { return nodeNames(cfg.Cluster.NodeName, m.members()) }
	requestsConfig := n.requestsConfig()
	requestsConfig.Settle = m.settle
	requests := dapi.NewMaster(requestsConfig, registry, agentNodes{n.eachNode()}, nodes)
	r.requests, r.nodeNames = requests, m.nodes.Names
	r.commands = localsock.Commands{
		Nodes: m.nodes.GetNodes, Health: m.nodes.GetHealth, Hash: m.nodes.GetHash, Why: reasons.Ask, Forget: reasons.Forget,
		DAPI: requests.Handle, Forward: requests.Forward,
		Known: func(node string) bool {
			return slices.ContainsFunc(m.members(), func(w member.Member) bool { return w.Name == node })
		},
	}
	return []member.Exchange{m.nodes, requests, n.masterDaemons(r), n.tokens, reasons}, nil
}

// masterHost returns the address under which the master lists itself. For an elected
// master, the one in ossec.conf may be another node's.
func (n *Node) masterHost() string {
	if election := n.failover.Report().Replica; election != nil && election.Master == election.Name {
		if host, _, err := net.SplitHostPort(election.MasterAddress); err == nil {
			return host
		}
	}
	return n.cfg.Cluster.MasterAddress()
}

// masterDaemons builds the master's end of sendsync, with the daemons that this node
// replaces and that workers may ask.
func (n *Node) masterDaemons(r *role) *sendsync.Master {
	m, set := r.master, n.cfg.Testudo
	c := sendsync.MasterConfig{
		Embedded: map[string]sendsync.Embedded{}, Home: n.cfg.Home,
		Parallel: set.SendSync.Parallel, Waiting: set.SendSync.Waiting, AnswerTime: set.SendSync.AnswerTime,
		MessageBytes: int(set.Local.MessageBytes), Log: n.log,
	}
	if m.registrar != nil {
		c.Embedded[authd], c.Features = m.registrar.AnswerWorker, []string{session.FeatureEnrol, session.FeatureOrder}
	}
	if n.cfg.ListenerEmbedded() && n.cfg.Remote.Secure != nil {
		c.Embedded[remoted] = n.listen.answerWorker
	}
	if n.runsUpgrades() {
		m.tasks = &upgrade.TaskManager{DB: n.agents.tasks.DB(), Timeout: n.cfg.Upgrades.TaskTimeout, Keep: n.cfg.Upgrades.KeepTasks, Log: n.log}
		c.Embedded[upgrade.TaskDaemon] = func(ctx context.Context, _ string, message []byte) []byte { return m.tasks.Answer(ctx, message) }
		r.group.Add("tasks of upgrades", m.tasks.Run)
	}
	return sendsync.NewMaster(c)
}

// masterWhy builds the master's handlers for `ctl why` and `ctl forget`.
func (n *Node) masterWhy(r *role) *why.Master {
	m := r.master
	return why.NewMaster(why.MasterConfig{
		Name: n.cfg.Cluster.NodeName, Snapshot: m.nodes.Snapshot, LeftOut: m.files.LeftOut,
		Health: r.board, Silence: n.cfg.Intervals.Master.MaxAllowedTimeWithoutKeepAlive, Started: time.Now(),
		Components: n.metrics, Registry: func() why.Registry { return m.member },
		Forget: func(ctx context.Context, name string) (why.Outcome, error) {
			return n.forgetNode(ctx, m.member, m.files, name)
		},
	})
}

// members returns the connected workers.
func (m *masterRole) members() []member.Member { return m.member.Members() }

// absent returns the workers that should be connected but aren't.
func (m *masterRole) absent() []member.Departure { return m.member.Absent() }

// workers returns the state of each connected worker.
func (m *masterRole) workers() []nodeinfo.Snapshot {
	members := m.members()
	snapshots := make([]nodeinfo.Snapshot, len(members))
	for i, w := range members {
		snapshots[i] = m.nodes.Snapshot(w)
	}
	return snapshots
}

// workersFiles implements functions.Files.
type workersFiles struct {
	*integrity.Master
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

// activeAgents returns a source of active-agent counts that answers from memory. For an
// external database it adds a task that refreshes the counts periodically.
func (n *Node) activeAgents(r *role) nodeinfo.Agents {
	if n.agents.store != nil {
		return n.agents.store
	}
	tally := nodeinfo.NewTally(n.agents.external.CountAgents, n.log)
	r.group.Add("agents of other nodes", tally.Run)
	return tally
}

// eachNode returns a function that looks up which node each agent is connected to.
func (n *Node) eachNode() eachNode {
	if n.agents.store != nil {
		return n.agents.store.EachNode
	}
	return n.agents.external.EachNode
}

type eachNode func(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error

// agentNodes adapts an eachNode function to dapi.Agents.
type agentNodes struct{ each eachNode }

// NodesOf implements dapi.Agents.
func (a agentNodes) NodesOf(ctx context.Context, ids []agent.ID) (list []dapi.AgentNode, err error) {
	if ids != nil {
		if len(ids) == 0 { // sorting would turn it into nil, which means all agents
			return nil, nil
		}
		ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	}
	err = a.each(ctx, ids, func(id agent.ID, node string) { list = append(list, dapi.AgentNode{ID: id, Node: node}) })
	return list, err
}
