package node

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/groups"
	"testudo/internal/agents/upgrade"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cluster/exchange/agentcopy"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/confighistory"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/haproxy"
	"testudo/internal/feature/outage"
	"testudo/internal/feature/sigmarefresh"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/files/bundle"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/roster"
	"testudo/internal/platform/sorted"
)

// masterParts lists the parts of the master's role, in the order of building and starting.
var masterParts = []partBuilder{
	// The stores. On an elected master, each first brings its files in line with the ledger. The rows
	// of agents and groups are derived from the files and keys, and memberships refer to those rows.
	(*roleRunner).masterVersion,
	(*roleRunner).masterSettings,
	(*roleRunner).masterFiles,
	(*roleRunner).masterKeys,
	(*roleRunner).masterUsers,
	(*roleRunner).masterTables,
	(*roleRunner).masterAuthority,
	(*roleRunner).masterSharedKey,
	(*roleRunner).masterTokens,
	(*roleRunner).masterAPITokens,
	(*roleRunner).masterHistory,
	(*roleRunner).masterMounted,
	(*roleRunner).masterFeeds,

	// Agents.
	(*roleRunner).masterEnrolment,
	(*roleRunner).masterAgentStates,
	(*roleRunner).masterRemovedAgents,
	(*roleRunner).masterEphemeral,
	(*roleRunner).masterDataMoves,
	(*roleRunner).masterHosts,
	(*roleRunner).masterDaemons,
	(*roleRunner).masterDrops,
	(*roleRunner).masterRefusals,
	(*roleRunner).masterBalance,

	// Alerts.
	(*roleRunner).masterCorrelation,
	(*roleRunner).masterLogins,
	(*roleRunner).masterOutages,
	(*roleRunner).masterSearch,
	(*roleRunner).masterInbox,
	(*roleRunner).masterPruning,
	(*roleRunner).masterSources,
	(*roleRunner).masterCoverage,
	(*roleRunner).masterPosture,
	(*roleRunner).masterBlocks,

	// The cluster.
	(*roleRunner).masterHealth,
	(*roleRunner).masterHeartbeat,
	(*roleRunner).masterRestarts,
	(*roleRunner).masterChanges,
	(*roleRunner).masterDestinations,
	(*roleRunner).masterHAProxy,
	(*roleRunner).masterLists,
	(*roleRunner).masterSigma,
	(*roleRunner).masterSilences,
	(*roleRunner).dailyBackup,
	(*roleRunner).masterChecklist,
	(*roleRunner).masterScale,
	(*roleRunner).masterDepartures,
	(*roleRunner).masterDistribution,
}

// masterRole holds what the master's parts share with each other, or with the node's services.
type masterRole struct {
	epoch    uint64       // see roleSpec
	listener net.Listener // accepts the workers
	cluster  *fanout.Cluster
	member   *member.Master // set after all parts

	settings     *settings.Master
	spool        *bundle.Spool
	files        *filesync.Master
	keySync      *keysync.Master // nil if cluster.json leaves out client.keys
	keys         *keystore.Store // nil unless enrolment is embedded or the master is elected
	users        *userdb.Store
	security     *securityapi.API
	authority    *authority.Master
	sharedKey    *sharedkey.Master
	destinations *destinationapi.API
	history      *confighistory.History
	restarts     *noderestart.Master
	changes      *settingsapi.API
	mounted      *ledger.Store     // nil without mounted files
	registrar    *registrar.Master // nil if enrolment is external
	copies       *agentcopy.Master // nil if the database is external
	nodes        *nodeinfo.Master
	tasks        *upgrade.TaskManager // nil unless this node handles agent upgrades
	outages      *outage.Master
	coverage     *alertcoverage.Master
	feeds        *feedsync.Supplier
	fleet        *fleetapi.API
	sources      *sourcewatch.Master
	sigma        *sigmarefresh.Refresher
	diagnosis    *health.Master
	haproxy      *haproxy.Helper // nil unless <haproxy_helper> is enabled
}

// buildMaster sets up r as the master role. It serves nothing unless all parts have succeeded.
func (s *roleRunner) buildMaster(ctx context.Context, r *role, spec roleSpec) error {
	m := &masterRole{epoch: spec.epoch, listener: spec.workers, cluster: &fanout.Cluster{Self: s.cfg.Cluster.NodeName, Disks: s.disks}}
	r.master = m
	r.closers = append(r.closers, func() { s.closeMaster(m) })
	parts, err := s.buildParts(ctx, r, masterParts)
	if err != nil {
		return err
	}
	requests, err := s.masterRequests(r, parts.functions)
	if err != nil {
		return err
	}
	handlers, relayed := masterHandlers(parts.commands)
	r.commands = m.localCommands(requests, handlers)

	exchanges := slices.Concat([]member.Exchange{m.cluster, requests}, parts.exchanges, []member.Exchange{relayed})
	if err := s.admitWorkers(ctx, r, exchanges); err != nil {
		return err
	}
	// Tasks stop in reverse order. Wait for running calls after the workers' sessions have
	// closed, so that no call waits for a dead worker, but before the stores stop, so that
	// no call writes to a stopped store.
	awaitCalls := func(ctx context.Context) error {
		<-ctx.Done()
		s.roles.withdraw(r)
		r.awaitCalls()
		return nil
	}
	r.addTasks(parts.tasks...)
	r.addTasks(task{"calls", awaitCalls})
	r.addTasks(task{"cluster", func(ctx context.Context) error { return m.member.Serve(ctx, m.listener) }})
	r.addTasks(parts.lateTasks...)
	return nil
}

// settleRetries is how many of the workers' retry intervals a new master waits before it
// assumes that all workers have connected.
const settleRetries = 3

// admitWorkers builds the member.Master, which admits workers and runs the exchanges with each of them.
func (s *roleRunner) admitWorkers(ctx context.Context, r *role, exchanges []member.Exchange) (err error) {
	m, cfg, lease := r.master, s.cfg, r.tables.Lease()
	own, set := cfg.Intervals.Master, cfg.Testudo
	m.member = member.NewMaster(member.MasterConfig{
		NodeName: cfg.Cluster.NodeName, Cluster: cfg.Cluster.Name,
		Chooser: s.releases.chooser, Commit: commitVersion(lease), Settle: settleRetries * cfg.Intervals.Worker.ConnectionRetry,
		Session: s.sessionConfig(int64(s.metadataLimit())), Identities: m.authority,
		Limits: member.AdmissionLimits{
			Connections: set.Limits.Connections, PerAddress: set.Limits.ConnectionsPerAddress,
			StrangersPerAddress: set.Limits.StrangersPerAddress,
		},
		Keys: m.sharedKey.Keys, RefusesKey: s.key.Refuses,
		CheckEvery: own.CheckWorkerLastKeepAlive, MaxSilence: own.MaxAllowedTimeWithoutKeepAlive,
		ProbeTimeout: set.Limits.ProbeTimeout, Log: s.log, Metrics: s.metrics, Descriptors: s.budget,
	}, exchanges...)
	sources := roster.Sources{Members: s.election.members, Registered: m.registered(lease), IsFormer: m.isFormer(ctx)}
	m.cluster.Expected = s.files.roster.Expect(ctx, m.member, sources)
	if m.listener == nil {
		if m.listener, err = member.Listen(ctx, net.JoinHostPort(cfg.Cluster.BindAddr, strconv.Itoa(cfg.Cluster.Port))); err != nil {
			return fmt.Errorf("Could not start master: %w", err) //nolint:staticcheck // a line that people search (docs/reference/log-lines.md)
		}
	}
	return nil
}

// closeMaster closes the master's port, and resets its gauges.
func (s *roleRunner) closeMaster(m *masterRole) {
	if m.listener != nil {
		_ = m.listener.Close() // still open if the role never ran
	}
	s.metrics.ResetGauges(registrar.Metrics, filesync.Metrics, groups.Metrics)
	s.metrics.Set(bundleCache, 0)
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

// registered returns the nodes that earlier masters have admitted, and none has forgotten.
func (m *masterRole) registered(lease ledger.Lease) []string {
	if lease == nil {
		return slices.Concat(m.coverage.Inherited(), sorted.Keys(m.authority.Ephemerals()))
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
