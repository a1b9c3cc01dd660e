package node

import (
	"context"
	"os"

	"testudo/internal/agents/db/inventoryindex"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/link/control"
	"testudo/internal/agents/upgrade"
	"testudo/internal/cluster/exchange/agentcopy"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/sendsync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/openenrolment"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// This file has the parts of the master that deal with agents.

// masterEnrolment builds the registrar, which issues keys to new agents.
func (s *roleRunner) masterEnrolment(_ context.Context, r *role) (p rolePart, _ error) {
	if store := s.db.store; store != nil {
		p.tasks = []task{{"groups of releases before 4.4", func(ctx context.Context) error { return store.RunGroupImport(ctx, s.db.ready) }}}
	}
	if !s.cfg.CanEnrol() {
		return p, nil
	}
	m := r.master
	host, err := os.Hostname()
	if err != nil {
		s.log.Warn("Can't read the host name; an agent may be able to enrol under it", "error", err)
	}
	open := &openenrolment.Master{Settings: s.current, Workers: func() []member.Member { return m.members() }, Calls: r}
	r.openEnrolment = open.Conditions
	m.registrar = registrar.NewMaster(registrar.MasterConfig{
		Keys:          m.keys,
		Agents:        s.db.rows,
		Home:          s.home,
		HostName:      host,
		Settings:      s.authSettings,
		Release:       s.releases.presented,
		InCluster:     !s.cfg.Cluster.Disabled,
		Confirmations: s.confirmations,
		Clock:         s.clock,
		Changed:       s.audit.enrolled,
		IsOpenAt:      open.IsOpenAt,
		SawOpenAt:     open.SawOpenAt,
		IsEphemeral:   s.db.isEphemeral(s.base),
		Log:           s.log,
		Metrics:       s.metrics,
		Health:        r.health,
	})
	r.registrar = m.registrar
	p.tasks = append(p.tasks, task{"enrolment", m.registrar.Run}, task{"open enrolment", open.Run})
	return p, nil
}

// masterAgentStates builds the exchanges of agents' states and groups, and the list of nodes that
// reports on them.
func (s *roleRunner) masterAgentStates(_ context.Context, r *role) (rolePart, error) {
	m, own := r.master, s.cfg.Intervals.Master
	var tookOver bool
	if m.keys != nil {
		_, tookOver = m.keys.TookOver()
	}
	states := agentinfo.NewMaster(agentinfo.MasterConfig{Timeout: own.TimeoutAgentInfo}, s.db.infoSink)
	memberships := agentgroups.NewMaster(agentgroups.MasterConfig{
		StartDelay: own.AgentGroupStartDelay, Interval: own.SyncAgentGroups, Early: pushInterval, TookOver: tookOver, Log: s.log,
	}, s.db.groupSource)
	activeAgents, counting := s.db.activeAgents()
	m.nodes = nodeinfo.NewMaster(nodeinfo.MasterConfig{
		Name: s.cfg.Cluster.NodeName, Release: s.releases.presented, Address: s.masterHost(),
		Members: m.members, Files: m.files, Info: states, Groups: memberships, Agents: activeAgents,
		Tree: s.files.tree, Items: s.cfg.Items,
	})
	r.nodeNames = m.nodes.Names
	p := rolePart{
		exchanges: []member.Exchange{states, memberships, m.nodes},
		tasks:     append(counting, task{"groups to workers", memberships.Run}),
	}
	if s.db.store != nil {
		m.copies = agentcopy.NewMaster(s.db.store, s.election.knownEligible)
		p.exchanges = append(p.exchanges, m.copies)
	}
	return p, nil
}

// The names under which workers address the master's daemons.
const (
	authd   = "authd"   // handles enrolment
	remoted = "remoted" // for assigning a new agent's first group
	wazuhDB = "wazuh-db"
)

// masterDaemons builds the master's end of sendsync. It registers a handler for each daemon
// that this node replaces and to which workers send requests.
func (s *roleRunner) masterDaemons(_ context.Context, r *role) (p rolePart, _ error) {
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
		c.Embedded[authd] = m.registrar.AnswerWorker
		c.Features = []string{session.FeatureEnrol, session.FeatureOrder, session.FeatureOpen}
	}
	if s.plan.AcceptsAgents() {
		c.Embedded[remoted] = func(ctx context.Context, _ string, message []byte) []byte { return s.askListener(ctx, message) }
	}
	if s.plan.Embeds(config.UpgradeService) {
		m.tasks = &upgrade.TaskManager{DB: s.db.tasks.DB(), Timeout: s.cfg.Upgrades.TaskTimeout, Keep: s.cfg.Upgrades.KeepTasks, Log: s.taskLog("Upgrade tasks")}
		c.Embedded[upgrade.TaskDaemon] = func(ctx context.Context, _ string, message []byte) []byte { return m.tasks.Answer(ctx, message) }
		p.tasks = []task{{"tasks of upgrades", m.tasks.Run}}
	}
	p.exchanges = []member.Exchange{sendsync.NewMaster(c)}
	return p, nil
}
