package node

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/groups"
	"testudo/internal/agents/upgrade"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/integrity"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/files/bundle"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/filecheck"
	"testudo/internal/node/haproxy"
)

// masterRole holds the parts that only a master has. See workerRole for their other ends.
type masterRole struct {
	spool     *bundle.Spool
	files     *integrity.Master
	settle    func(context.Context, ...string) error // waits for the ledger; nil without an election
	builder   *groups.Builder                        // nil unless this node writes merged.mg
	keys      *keystore.Store                        // nil without embedded enrolment or an election
	registrar *registrar.Master                      // nil if enrolment is external
	users     *userdb.Store
	hasher    *password.Hasher
	reports   *agentinfo.Master
	groups    *agentgroups.Master
	nodes     *nodeinfo.Master
	tasks     *upgrade.TaskManager // nil unless upgrades are this node's job
	haproxy   *haproxy.Helper      // nil unless <haproxy_helper> is enabled
	member    *member.Master
	listener  net.Listener // accepts the workers
}

// buildMaster makes r the master's role.
func (n *Node) buildMaster(ctx context.Context, r *role, spec roleSpec) error {
	r.master = &masterRole{listener: spec.workers}
	if err := n.masterVersion(ctx, spec.lease); err != nil {
		return err
	}
	if err := n.takeOver(ctx, r, spec); err != nil {
		return err
	}
	agents := n.masterAgents(r)
	api, err := n.masterAPI(r)
	if err != nil {
		return err
	}
	return n.masterCluster(ctx, r, spec.lease, slices.Concat(agents, []member.Exchange{r.master.files, n.failover.Announcer()}, api, n.masterSightings()))
}

// takeOver opens the master's stores. With a lease, each adopts the ledger, which is why
// the order matters: the rows of agents and groups follow the files and keys, and
// memberships need those rows. Nothing is served before the last step has succeeded.
func (n *Node) takeOver(ctx context.Context, r *role, spec roleSpec) error {
	lease := spec.lease
	// Until the keys are imported, client.keys may be damaged by accident like any file.
	replicated := lease != nil && ledger.IsImported(lease, ledger.Keys)
	if err := n.masterFiles(ctx, r, spec); err != nil {
		return err
	}
	if err := n.masterKeys(r, lease); err != nil {
		return err
	}
	if replicated {
		n.agents.store.Follow() // drops the lease if this node also had the previous term
		if err := n.agents.reconciler.Sync(ctx); err != nil {
			return fmt.Errorf("update the agent database: %w", err)
		}
	}
	if store := n.agents.store; store != nil {
		if err := store.Lead(ctx, lease); err != nil {
			return fmt.Errorf("take over the agents' groups: %w", err)
		}
	}
	return n.masterUsers(ctx, r, lease)
}

// masterFiles builds the master's end of the synchronisation of files, and the builder of
// the groups' merged.mg.
func (n *Node) masterFiles(ctx context.Context, r *role, spec roleSpec) (err error) {
	m, cfg := r.master, n.cfg
	own, com, set := cfg.Intervals.Master, cfg.Intervals.Communication, cfg.Testudo
	if m.spool, err = bundle.OpenSpool(n.home, layout.SpoolDir, int64(set.Integrity.CacheBytes), com.CompressLevel); err != nil {
		return fmt.Errorf("open spool of compressed files: %w", err)
	}
	c := integrity.MasterConfig{
		Node: cfg.Cluster.NodeName, Release: n.releases.presented, Items: cfg.Items,
		Recalculate: own.RecalculateIntegrity, MaxLocked: own.MaxLockedIntegrityTime, ReceiveTimeout: com.TimeoutReceivingFile,
		MaxZip: com.MaxZipSize, MinZip: com.MinZipSize, Tolerance: com.ZipLimitTolerance, Level: com.CompressLevel,
		Limits: n.manifestLimits(), Watch: set.Integrity.Watch,
		HoldShrink: set.Integrity.HoldShrink, ShrinkRatio: set.Integrity.ShrinkRatio, Decision: n.states.TakeShrinkDecision, Held: n.states.SetHeld,
		KeysRemoved: func() bool { return m.keys != nil && m.keys.Emptied() },
		Home:        n.home, States: n.states, Health: r.board, Metrics: n.metrics, Log: n.log,
	}
	if spec.lease != nil {
		c.Ledger, c.Epoch = spec.lease, spec.epoch
		c.KeysChanged = func(ctx context.Context) error { return m.keys.Refresh(ctx) }
		c.HasKeys = func() bool { return m.keys != nil && m.keys.Len() > 0 && !m.keys.Emptied() }
	}
	if set.Integrity.HoldBroken {
		c.Checker = filecheck.New(cfg, !n.mergesAlone())
	}
	if n.agents.store != nil && cfg.Shared.Merge {
		merge := groups.Config{
			Home: n.home, Source: storeAdapter{n.agents.store}, Reload: cfg.Shared.Reload,
			Watch: n.agents.watcher.Watch, Quiet: n.agents.watcher.Quiet,
			CheckConf: n.agentConfCheck(), Released: func(path string) ([]byte, bool) { return m.files.Released(path) },
			Owner: groups.Owner{UID: n.options.UID, GID: n.options.GID}, Log: n.log, Metrics: n.metrics, Health: r.board,
		}
		if spec.lease != nil {
			merge.Excluded = cfg.Items.Excluded
		}
		m.builder = groups.NewBuilder(merge)
		c.Members = m.builder.Members
		r.group.Add("groups' files", m.builder.Run)
	}
	m.files = integrity.NewMaster(c, n.tree, m.spool)
	r.hasFiles = m.files.Ready
	if spec.lease == nil {
		return nil
	}
	m.settle = m.files.Commit
	if err := m.files.Adopt(ctx); err != nil {
		return fmt.Errorf("take over the files: %w", err)
	}
	n.removeGroupRemnants(spec.lease)
	return nil
}

// removeGroupRemnants keeps deleted groups from coming back with a new master.
func (n *Node) removeGroupRemnants(lease ledger.Lease) {
	if !ledger.IsImported(lease, ledger.Groups) {
		return
	}
	exists := func(name string) bool {
		_, ok := lease.Get(ledger.Groups, name)
		return ok
	}
	if err := groups.RemoveRemnants(n.home, exists, n.cfg.Items.Excluded); err != nil {
		n.log.Warn("Can't clean up etc/shared, so a deleted group may come back; delete it again.", "error", err)
	}
}

// masterKeys opens the key store. An elected master needs it even without enrolment,
// because it replicates client.keys.
func (n *Node) masterKeys(r *role, lease ledger.Lease) (err error) {
	if !n.cfg.EnrolmentEmbedded() && lease == nil {
		return nil
	}
	o := keystore.Options{Purge: n.cfg.Auth.Purge, UID: n.options.UID, GID: n.options.GID, Ledger: lease, Log: n.log}
	if r.master.keys, err = keystore.Open(n.home, o); err != nil {
		return fmt.Errorf("open agents' keys: %w", err)
	}
	r.group.Add("agents' keys", r.master.keys.Run)
	return nil
}

// masterUsers prepares the API's users. The database is opened when a request first needs
// it, so a cluster without an API never gets one.
func (n *Node) masterUsers(ctx context.Context, r *role, lease ledger.Lease) error {
	m := r.master
	m.hasher = newHasher(n.cfg, n.options.PasswordCost)
	c := UsersConfig(n.cfg, m.hasher, n.options.UID, n.options.GID)
	c.Ledger, c.Log, c.Health = lease, n.log, r.board
	c.Release, c.Presented = n.homeRelease(), n.releases.presented
	m.users = userdb.New(c)
	if lease != nil {
		if err := m.users.Adopt(ctx); err != nil {
			return fmt.Errorf("take over the API's users: %w", err)
		}
		r.group.Add("API users", func(ctx context.Context) error {
			m.users.Watch(ctx)
			return nil
		})
	}
	n.tokens.SetUsers(m.users, m.hasher)
	return nil
}

// masterAgents builds the registrar, which issues keys to new agents, and returns the
// master's ends of agent-info and agent-groups.
func (n *Node) masterAgents(r *role) []member.Exchange {
	m, own := r.master, n.cfg.Intervals.Master
	if store := n.agents.store; store != nil {
		r.group.Add("groups of releases before 4.4", func(ctx context.Context) error { return store.RunGroupImport(ctx, n.agents.ready) })
	}
	var tookOver bool
	if m.keys != nil {
		_, tookOver = m.keys.TookOver()
	}
	if n.cfg.EnrolmentEmbedded() {
		host, err := os.Hostname()
		if err != nil {
			n.log.Warn("Can't read the host name; an agent may be able to enrol under it", "error", err)
		}
		m.registrar = registrar.NewMaster(registrar.MasterConfig{
			Keys: m.keys, Agents: n.registrarAgents(), Home: n.home, HostName: host, Settings: n.authSettings(), Release: n.releases.presented,
			InCluster: !n.cfg.Cluster.Disabled, Confirmations: n.enrol.confirmations, Log: n.log, Metrics: n.metrics, Health: r.board,
		})
		r.registrar = m.registrar
		r.group.Add("enrolment", m.registrar.Run)
	}
	m.reports = agentinfo.NewMaster(agentinfo.MasterConfig{Timeout: own.TimeoutAgentInfo}, n.agents.infoSink())
	m.groups = agentgroups.NewMaster(agentgroups.MasterConfig{
		StartDelay: own.AgentGroupStartDelay, Interval: own.SyncAgentGroups, Early: pushInterval, TookOver: tookOver, Log: n.log,
	}, n.agents.groupSource())
	r.group.Add("groups to workers", m.groups.Run)
	return []member.Exchange{m.reports, m.groups}
}

// settleRetries is how many times the workers may try to connect before a new master takes
// them for complete.
const settleRetries = 3

// masterCluster builds the part that admits workers and runs the exchanges with each.
func (n *Node) masterCluster(ctx context.Context, r *role, lease ledger.Lease, exchanges []member.Exchange) (err error) {
	m, cfg := r.master, n.cfg
	own, set := cfg.Intervals.Master, cfg.Testudo
	m.member = member.NewMaster(member.MasterConfig{
		NodeName: cfg.Cluster.NodeName, Cluster: cfg.Cluster.Name,
		Chooser: n.releases.chooser, Commit: commitVersion(lease), Settle: settleRetries * cfg.Intervals.Worker.ConnectionRetry,
		Session: n.sessionConfig(int64(n.metadataLimit())),
		Limits: member.AdmissionLimits{
			Connections: set.Limits.Connections, PerAddress: set.Limits.ConnectionsPerAddress,
			StrangersPerAddress: set.Limits.StrangersPerAddress,
		},
		CheckEvery: own.CheckWorkerLastKeepAlive, MaxSilence: own.MaxAllowedTimeWithoutKeepAlive,
		ProbeTimeout: set.Limits.ProbeTimeout, Log: n.log, Metrics: n.metrics, Descriptors: n.budget,
	}, exchanges...)
	n.trackLostNodes(ctx, m.member)
	if m.listener == nil {
		if m.listener, err = member.Listen(ctx, net.JoinHostPort(cfg.Cluster.BindAddr, strconv.Itoa(cfg.Cluster.Port))); err != nil {
			return fmt.Errorf("Could not start master: %w", err) //nolint:staticcheck // a line that people search (docs/logs.md)
		}
	}
	r.group.Add("integrity", m.files.Run)
	// Calls end after the sessions, so that none waits for a dead worker, and before the
	// stores, so that none writes to a stopped one.
	r.group.Add("calls", func(ctx context.Context) error {
		<-ctx.Done()
		n.roles.withdraw(r)
		r.awaitCalls()
		return nil
	})
	r.group.Add("cluster", func(ctx context.Context) error { return m.member.Serve(ctx, m.listener) })
	n.masterHAProxy(r)
	return nil
}

// closeMaster releases what buildMaster has opened, and resets the master's gauges.
func (n *Node) closeMaster(m *masterRole) {
	if m.listener != nil {
		_ = m.listener.Close() // still open if the role never ran
	}
	if m.users != nil {
		n.tokens.SetUsers(nil, nil)
		m.users.Close()
	}
	if m.keys != nil {
		if err := m.keys.Close(); err != nil {
			n.log.Error("Closing enrolment failed", "error", err)
		}
	}
	if m.spool != nil {
		_ = m.spool.Close()
	}
	n.metrics.ResetGauges(registrar.Metrics, integrity.Metrics, groups.Metrics)
	n.metrics.Set(bundleCache, 0)
}
