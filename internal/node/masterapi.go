package node

import (
	"context"
	"net"
	"slices"
	"time"

	"testudo/internal/agents/db/inventoryindex"
	"testudo/internal/agents/link/control"
	"testudo/internal/agents/upgrade"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/api/web/workerguard"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/sendsync"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/alertprune"
	"testudo/internal/feature/confighistory"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
)

// The names under which workers address the master's daemons.
const (
	authd   = "authd"   // handles enrolment
	remoted = "remoted" // for assigning a new agent's first group
	wazuhDB = "wazuh-db"
)

// masterAPI builds the master's handlers for requests from local programs. Workers
// forward such requests to the master too, so masterAPI returns the components that
// must handle them on each worker's connection.
func (s *roleRunner) masterAPI(r *role) ([]member.Exchange, error) {
	m, cfg := r.master, s.cfg
	m.nodes = nodeinfo.NewMaster(nodeinfo.MasterConfig{
		Name: cfg.Cluster.NodeName, Release: s.releases.presented, Address: s.masterHost(),
		Members: m.members, Files: m.files, Info: m.reports, Groups: m.groups, Agents: s.db.activeAgents(r),
		Tree: s.files.tree, Items: cfg.Items,
	})
	m.balance = balance.NewMaster(balance.MasterConfig{
		Cluster: m.cluster, Node: s.agentPort, HasHAProxy: cfg.Cluster.HAProxy.Enabled(), Log: s.taskLog("Agents"),
		Recalls: func() bool { return s.current().Testudo.AutoRebalance },
	})
	m.pruning = &alertprune.Master{Own: s.pruner(), Cluster: m.cluster}
	m.reasons = s.masterWhy(r)
	r.survey = s.functions.surveyOf(r, &clusterview.MasterConfig{Workers: m.workers, Absent: m.absent, Reports: m.reasons.All}, nil)

	alerts := alertapi.Functions{
		Store:  s.functions.alerts,
		Nodes:  func() []alertapi.Node { return alertNodes(m.cluster) },
		Losses: m.holdings.Losses,
		Saved:  m.holdings.Saved,
	}
	registry, err := s.functions.registry(s.base, r, functions.Deps{
		Nodes: m.nodes,
		Files: workersFiles{m.files, m},
		Parts: []functions.Part{securityapi.New(m.users, m.hasher), alerts, m.inbox, r.survey, m.sources, s.fleet(r)},
	})
	if err != nil {
		return nil, err
	}

	nodes := func() []string { return nodeNames(cfg.Cluster.NodeName, m.members()) }
	requestsConfig := s.functions.requestsConfig(s.base)
	requestsConfig.Settle, requestsConfig.Writing = m.settle, m.history.Writing
	requestsConfig.MayHaveWritten = s.files.tree.InvalidateAll
	m.restarts = s.masterRestarts(r)
	workerGuard := workerguard.New(workerguard.Config{
		Node:   cfg.Cluster.NodeName,
		Tokens: s.tokens,
		Audit:  s.audit.trail,
		Calls:  s.roles,
		Nodes:  nodes,
		Relays: s.relays,
	})
	requestsConfig.Guard = workerGuard.Check
	requests := dapi.NewMaster(requestsConfig, registry, s.db.nodeOf, nodes)
	r.requests, r.nodeNames = requests, m.nodes.Names
	r.commands = localsock.Commands{
		Nodes: m.nodes.GetNodes, Health: m.nodes.GetHealth, Hash: m.nodes.GetHash,
		Operator: m.handlers(), DAPI: requests.Handle, Forward: requests.Forward,
		Known: func(node string) bool {
			return slices.ContainsFunc(m.members(), func(w member.Member) bool { return w.Name == node })
		},
	}
	return []member.Exchange{
		m.nodes, requests, s.masterDaemons(r), s.tokens, m.sharedKey, m.reasons, m.authority,
		m.restarts, m.balance, m.drops, m.holdings, m.pruning, m.sources, m.inbox,
		relayedTo(r.commands.Operator), // last, because it takes the commands that the others leave
	}, nil
}

// masterHistory builds the history of the master's settings and synchronised files.
func (s *roleRunner) masterHistory(r *role) {
	m := r.master
	m.history = confighistory.New(confighistory.Config{
		Home: s.home, Tables: r.tables, Audit: s.audit.trail, Health: r.health, Log: s.taskLog("History"),
		Sources: map[string]confighistory.Source{
			confighistory.SettingsSource: &confighistory.Settings{Master: m.settings},
			confighistory.FilesSource:    &confighistory.Files{Master: m.files, Home: s.home, Config: s.cfg},
		},
		Limits: func() (int, int64) { return s.cfg.Testudo.History.Entries, int64(s.cfg.Testudo.History.Bytes) },
	})
	r.group.Add("history", m.history.Run)
}

// masterRestarts builds the master's handlers for `ctl nodes` and `restart`.
func (s *roleRunner) masterRestarts(r *role) *noderestart.Master {
	return noderestart.NewMaster(noderestart.MasterConfig{
		Cluster: r.master.cluster, Node: s.restarts, Replica: s.election.controller.Replica,
		Settings: r.master.settings,
	})
}

// masterHost returns the master's own address for lists of nodes. An elected master can't
// rely on the address in ossec.conf, which may be another node's.
func (s *roleRunner) masterHost() string {
	if election := s.election.controller.Report().Replica; election != nil && election.Master == election.Name {
		if host, _, err := net.SplitHostPort(election.MasterAddress); err == nil {
			return host
		}
	}
	host, _ := s.cfg.Cluster.MasterHostPort()
	return host
}

// masterDaemons builds the master's end of sendsync. It registers a handler for each daemon
// that this node replaces and to which workers send requests.
func (s *roleRunner) masterDaemons(r *role) *sendsync.Master {
	m, set := r.master, s.cfg.Testudo
	c := sendsync.MasterConfig{
		Embedded: map[string]sendsync.Embedded{}, Home: s.cfg.Home,
		Parallel: set.SendSync.Parallel, Waiting: set.SendSync.Waiting, AnswerTime: set.SendSync.AnswerTime,
		MessageBytes: int(set.Local.MessageBytes), Log: s.log,
		Refusal: errcode.RunOnMasterOrLogIn(s.cfg.Cluster.NodeName),
		Screens: map[string]sendsync.Screen{
			authd: m.registrar.Screen, remoted: control.Screen, upgrade.TaskDaemon: upgrade.Screen, wazuhDB: inventoryindex.Screen,
		},
	}
	if m.registrar != nil {
		c.IsOff = func(daemon string) bool { return daemon == authd && !s.current().Enrols() }
		c.Embedded[authd], c.Features = m.registrar.AnswerWorker, []string{session.FeatureEnrol, session.FeatureOrder}
	}
	if s.plan.AcceptsAgents() {
		c.Embedded[remoted] = func(ctx context.Context, _ string, message []byte) []byte { return s.askListener(ctx, message) }
	}
	if s.plan.Embeds(config.UpgradeService) {
		m.tasks = &upgrade.TaskManager{DB: s.db.tasks.DB(), Timeout: s.cfg.Upgrades.TaskTimeout, Keep: s.cfg.Upgrades.KeepTasks, Log: s.taskLog("Upgrade tasks")}
		c.Embedded[upgrade.TaskDaemon] = func(ctx context.Context, _ string, message []byte) []byte { return m.tasks.Answer(ctx, message) }
		r.group.Add("tasks of upgrades", m.tasks.Run)
	}
	return sendsync.NewMaster(c)
}

// masterWhy builds the master's handlers for `doctor` and `ctl forget`.
func (s *roleRunner) masterWhy(r *role) *health.Master {
	m := r.master
	return health.NewMaster(health.MasterConfig{
		Cluster:    m.cluster,
		Snapshot:   m.nodes.Snapshot,
		LeftOut:    m.files.LeftOut,
		Health:     r.health,
		Recheck:    s.recheck,
		Silence:    s.cfg.Intervals.Master.MaxAllowedTimeWithoutKeepAlive,
		Started:    time.Now(),
		Identity:   s.identity,
		Components: s.metrics,
		Registry:   func() health.Registry { return m.member },
		Revoke:     func(ctx context.Context, name string) (identity.Role, error) { return s.revoke(ctx, m, name) },
		Forget: func(ctx context.Context, name string) (outcome health.Outcome, err error) {
			err = m.holdings.Forget(ctx, func() (err error) {
				outcome, err = s.forgetWorker(ctx, m, name)
				return err
			})
			return outcome, err
		},
		GoneWith: m.holdings.GoneWith,
		Remark:   m.holdings.Remark,
	})
}

// forgetWorker deletes the records of a node that isn't connected.
func (s *roleRunner) forgetWorker(ctx context.Context, m *masterRole, name string) (health.Outcome, error) {
	outcome, err := s.files.roster.Forget(ctx, m.member, m.files, name)
	if err != nil || outcome == health.StillConnected {
		return outcome, err
	}
	if known, err := m.sharedKey.Forget(ctx, name); known { // also a worker that only an earlier master has seen
		return health.Forgotten, err
	}
	return outcome, nil
}

// masterKey builds the master's end of the rotation of the shared key.
func (s *roleRunner) masterKey(ctx context.Context, r *role) (err error) {
	m, self := r.master, s.cfg.Cluster.NodeName
	m.sharedKey, err = sharedkey.NewMaster(ctx, sharedkey.MasterConfig{
		Name: self, Holder: s.key, Tables: r.tables, Absent: workersFiles{role: m}.Absent, Eligible: s.election.knownEligible, Log: s.log,
		HasIdentity: func(name string) bool { return name == self && s.identity.Has() || m.authority.HasJoined(name) },
	})
	if err == nil {
		r.group.Add("shared key", m.sharedKey.Run)
	}
	return err
}

// registered returns the nodes that earlier masters have admitted, and none has forgotten.
func (m *masterRole) registered(lease ledger.Lease) []string {
	if lease == nil {
		return m.holdings.Inherited()
	}
	return slices.Concat(m.authority.Joined(), m.sharedKey.Users())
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

// alertNodes returns the nodes that a search for alerts must cover.
func alertNodes(c *fanout.Cluster) []alertapi.Node {
	nodes := []alertapi.Node{{Name: c.Self, Connected: true, Testudo: true}}
	for _, name := range c.Names()[1:] {
		s := c.Session(name)
		nodes = append(nodes, alertapi.Node{Name: name, Connected: s != nil, Testudo: s != nil && s.PeerIsTestudo()})
	}
	return nodes
}
