package node

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"

	"testudo/internal/agents/db/storeadapter"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/groups"
	"testudo/internal/agents/upgrade"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/cluster/exchange/agentcopy"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/drops"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/exchange/usedids"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/alertprune"
	"testudo/internal/feature/confighistory"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/filecheck"
	"testudo/internal/feature/haproxy"
	"testudo/internal/feature/ingesttoken"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/files/bundle"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/roster"
)

// masterRole holds the parts that only a master has. workerRole holds their counterparts.
type masterRole struct {
	cluster   *fanout.Cluster // the expected nodes
	spool     *bundle.Spool
	files     *filesync.Master
	keySync   *keysync.Master // nil if cluster.json leaves out client.keys
	settings  *settings.Master
	settle    func(context.Context, ...string) error // waits until changed files are committed to the ledger; nil without an election
	builder   *groups.Builder                        // nil unless this node writes merged.mg
	keys      *keystore.Store                        // nil unless enrolment is embedded or the master is elected
	registrar *registrar.Master                      // nil if enrolment is external
	users     *userdb.Store
	authority *authority.Master
	hasher    *password.Hasher
	reports   *agentinfo.Master
	copies    *agentcopy.Master // nil if the database is external
	groups    *agentgroups.Master
	nodes     *nodeinfo.Master
	tasks     *upgrade.TaskManager // nil unless this node handles agent upgrades
	haproxy   *haproxy.Helper      // nil unless <haproxy_helper> is enabled
	balance   *balance.Master
	drops     *drops.Master
	feeds     *feedsync.Master
	sources   *sourcewatch.Master
	reasons   *health.Master
	restarts  *noderestart.Master
	sharedKey *sharedkey.Master
	senders   *ingesttoken.Master
	history   *confighistory.History
	mounted   *ledger.Store // of mounted.Table; nil without mounted files
	holdings  *alertcoverage.Master
	inbox     *inbox.Book
	pruning   *alertprune.Master
	member    *member.Master
	lease     ledger.Lease // nil on a fixed master
	tables    *ledger.Tables
	listener  net.Listener // accepts the workers
}

// buildMaster sets up r as the master role.
func (s *roleRunner) buildMaster(ctx context.Context, r *role, spec roleSpec) error {
	r.master = &masterRole{cluster: &fanout.Cluster{Self: s.cfg.Cluster.NodeName}, tables: r.tables, lease: spec.lease, listener: spec.workers}
	if err := s.masterVersion(ctx, spec.lease); err != nil {
		return err
	}
	s.masterSettings(ctx, r, spec.lease)
	if err := s.takeOver(ctx, r, spec); err != nil {
		return err
	}
	if err := r.tables.OpenRequired(ctx); err != nil {
		return err
	}
	if err := s.masterAuthority(ctx, r); err != nil {
		return err
	}
	if err := s.masterKey(ctx, r); err != nil {
		return err
	}
	if err := s.masterSenders(ctx, r); err != nil {
		return err
	}
	s.masterHistory(r)
	r.master.drops = s.masterDrops(r)
	r.master.sources = s.masterSources(r)
	s.masterHoldings(ctx, r)
	s.masterInbox(r)
	s.masterMounted(ctx, r)
	r.master.feeds = feedsync.NewMaster(s.feedSupplier(r), r.master.cluster)

	agents := s.masterAgents(r)
	agents = append(agents, s.db.stays.masterEnd(r)...)
	agents = append(agents, s.masterHosts(r))
	if r.master.keySync != nil {
		agents = append(agents, r.master.keySync)
	}
	if r.master.keys != nil {
		agents = append(agents, usedids.Master{Reserve: r.master.keys.Reserve})
	}
	api, err := s.masterAPI(r)
	if err != nil {
		return err
	}
	files := []member.Exchange{
		r.master.files, r.master.settings, r.master.senders, r.master.feeds, s.election.controller.Announcer(),
	}
	exchanges := slices.Concat(agents, files, api, s.sightings.masterEnd(), s.logins.masterEnd())
	if err := s.masterCluster(ctx, r, spec.lease, exchanges); err != nil {
		return err
	}
	s.masterScale(r)
	return nil
}

// takeOver opens the master's stores. On an elected master, each store first brings its
// files in line with the ledger. The order matters: the rows of agents and groups are
// derived from the files and keys, and memberships refer to those rows. The master serves
// nothing until all steps have succeeded.
func (s *roleRunner) takeOver(ctx context.Context, r *role, spec roleSpec) error {
	lease := spec.lease
	// Trust client.keys only if it comes from the ledger. Before the first import it is an
	// ordinary file, which may have been damaged by accident.
	replicated := lease != nil && ledger.IsImported(lease, ledger.Keys)
	if err := s.masterFiles(ctx, r, spec); err != nil {
		return err
	}
	if err := s.masterKeys(r, lease); err != nil {
		return err
	}
	if err := s.db.lead(ctx, lease, replicated); err != nil {
		return err
	}
	if lease != nil {
		if err := s.functions.manager.AdoptID(ctx, lease); err != nil {
			return err
		}
	}
	return s.masterUsers(ctx, r, lease)
}

// masterFiles builds the master's end of the synchronisation of files, and the builder of
// the groups' merged.mg.
func (s *roleRunner) masterFiles(ctx context.Context, r *role, spec roleSpec) (err error) {
	m, cfg := r.master, s.cfg
	own, com, set := cfg.Intervals.Master, cfg.Intervals.Communication, cfg.Testudo
	if m.spool, err = bundle.OpenSpool(s.home, layout.SpoolDir, int64(set.Integrity.CacheBytes), com.CompressLevel); err != nil {
		return fmt.Errorf("open spool of compressed files: %w", err)
	}
	c := filesync.MasterConfig{
		Node: cfg.Cluster.NodeName, Release: s.releases.presented, Items: cfg.Items,
		Recalculate: own.RecalculateIntegrity, MaxLocked: own.MaxLockedIntegrityTime, ReceiveTimeout: com.TimeoutReceivingFile,
		MaxZip: com.MaxZipSize, MinZip: com.MinZipSize, Tolerance: com.ZipLimitTolerance,
		Limits: s.manifestLimits(), Watch: set.Integrity.Watch,
		HoldShrink: set.Integrity.HoldShrink, ShrinkRatio: set.Integrity.ShrinkRatio, Decision: s.files.states.TakeShrinkDecision, Held: s.files.states.SetHeld,
		KeysRemoved: func() bool { return m.keys != nil && m.keys.Emptied() },
		Home:        s.home, States: s.files.states, Health: r.health, Metrics: s.metrics, Log: s.log,
	}
	if s.syncsKeys() {
		m.keySync = keysync.NewMaster(s.keys)
		c.Keys = m.keySync
	}
	if spec.lease != nil {
		c.Ledger, c.Epoch = spec.lease, spec.epoch
		c.KeysChanged = func(ctx context.Context) error { return m.keys.Refresh(ctx) }
		c.HasKeys = func() bool { return m.keys != nil && m.keys.Len() > 0 && !m.keys.Emptied() }
	}
	if set.Integrity.HoldBroken {
		c.Checker = filecheck.New(cfg, !s.mergesAlone())
	}
	if s.db.store != nil && cfg.Shared.Merge {
		merge := groups.Config{
			Home: s.home, Source: storeadapter.Table{Store: s.db.store}, Reload: cfg.Shared.Reload,
			Watch: s.db.watcher.Watch, Changes: s.db.groupChanges, SourceVersion: s.db.store.MultigroupsVersion,
			CheckConf: s.agentConfCheck(), Released: func(path string) ([]byte, bool) { return m.files.Released(path) },
			OfferedSize: func(path string) int64 { return m.files.OfferedSize(path) },
			Log:         s.taskLog("Shared files"), Metrics: s.metrics, Health: r.health,
		}
		if spec.lease != nil {
			merge.Excluded = cfg.Items.Excluded
		}
		m.builder = groups.NewBuilder(merge)
		c.Members = m.builder.Members
		r.group.Add("groups' files", m.builder.Run)
	}
	m.files = filesync.NewMaster(c, s.files.tree, m.spool)
	r.hasFiles = m.files.Ready
	if spec.lease == nil {
		return nil
	}
	m.settle = m.files.Commit
	if err := m.files.Adopt(ctx); err != nil {
		return fmt.Errorf("take over the files: %w", err)
	}
	s.removeGroupRemnants(spec.lease)
	return nil
}

// syncsKeys reports whether client.keys is synchronised as the default cluster.json says. Only then
// can it travel as edits.
func (s *roleRunner) syncsKeys() bool {
	item, err := s.cfg.Items.Match(layout.Keys)
	return err == nil && item.Key == "etc/" && !item.Recursive
}

// mergesAlone reports whether this master is the only writer of the merged.mg files,
// with no Wazuh daemon writing them too.
func (s *roleRunner) mergesAlone() bool {
	return s.plan.Embeds(config.AgentDBService) && s.cfg.Shared.Merge && s.cfg.Runs(config.ListenerService)
}

// agentConfCheck returns the function that keeps a broken agent.conf out of merged.mg,
// or nil if that check is disabled. It also returns nil if a Wazuh daemon writes
// merged.mg too, because the two would keep overwriting each other's files.
func (s *roleRunner) agentConfCheck() func([]byte) error {
	if !s.cfg.Testudo.Integrity.HoldBroken || !s.mergesAlone() {
		return nil
	}
	return filecheck.AgentConf
}

// removeGroupRemnants removes the leftover directories of groups that the ledger no longer
// has. A new master would otherwise recreate those groups.
func (s *roleRunner) removeGroupRemnants(lease ledger.Lease) {
	if !ledger.IsImported(lease, ledger.Groups) {
		return
	}
	exists := func(name string) bool {
		_, ok := lease.Get(ledger.Groups, name)
		return ok
	}
	if err := groups.RemoveRemnants(s.home, exists, s.cfg.Items.Excluded); err != nil {
		s.log.Warn("Can't clean up etc/shared, so a deleted group may come back; delete it again.", "error", err)
	}
}

// masterKeys opens the key store. An elected master needs it even without enrolment,
// because it replicates client.keys.
func (s *roleRunner) masterKeys(r *role, lease ledger.Lease) (err error) {
	if !s.cfg.CanEnrol() && lease == nil {
		return nil
	}
	o := keystore.Options{
		Table: s.keys, Ledger: lease, Committed: s.election.keys,
		PurgeNow: func() bool { return s.current().Auth.Purge }, Log: s.taskLog("Enrolment"),
	}
	if r.master.keys, err = keystore.Open(s.home, o); err != nil {
		return fmt.Errorf("open agents' keys: %w", err)
	}
	if _, tookOver := r.master.keys.TookOver(); tookOver && r.master.keySync != nil {
		r.master.keySync.Release(s.keys.Text()) // committed keys need no further check
	}
	r.group.Add("agents' keys", r.master.keys.Run)
	return nil
}

// masterUsers prepares the API's users. The database is opened when a request first needs
// it, so a cluster without an API never gets one.
func (s *roleRunner) masterUsers(ctx context.Context, r *role, lease ledger.Lease) error {
	m := r.master
	m.hasher = NewHasher(s.cfg)
	c := UsersConfig(s.cfg, m.hasher)
	c.Ledger, c.Log, c.Health = lease, s.taskLog("API"), r.health
	c.Release, c.Presented = s.homeRelease(), s.releases.presented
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
	s.tokens.SetUsers(m.users, m.hasher)
	if lease == nil && s.plan.Embeds(config.APIService) { // an elected master hands over if it can't write
		s.tokens.PrepareKey()
	}
	return nil
}

// masterAgents builds the registrar, which issues keys to new agents, and returns the
// master's ends of the exchanges about agents.
func (s *roleRunner) masterAgents(r *role) []member.Exchange {
	m, own := r.master, s.cfg.Intervals.Master
	if store := s.db.store; store != nil {
		r.group.Add("groups of releases before 4.4", func(ctx context.Context) error { return store.RunGroupImport(ctx, s.db.ready) })
	}
	var tookOver bool
	if m.keys != nil {
		_, tookOver = m.keys.TookOver()
	}
	if s.cfg.CanEnrol() {
		host, err := os.Hostname()
		if err != nil {
			s.log.Warn("Can't read the host name; an agent may be able to enrol under it", "error", err)
		}
		m.registrar = registrar.NewMaster(registrar.MasterConfig{
			Keys:          m.keys,
			Agents:        s.db.rows,
			Home:          s.home,
			HostName:      host,
			Settings:      s.authSettings,
			Release:       s.releases.presented,
			InCluster:     !s.cfg.Cluster.Disabled,
			Confirmations: s.confirmations,
			Changed:       s.audit.enrolled,
			Log:           s.log,
			Metrics:       s.metrics,
			Health:        r.health,
		})
		r.registrar = m.registrar
		r.group.Add("enrolment", m.registrar.Run)
	}
	m.reports = agentinfo.NewMaster(agentinfo.MasterConfig{Timeout: own.TimeoutAgentInfo}, s.db.infoSink)
	m.groups = agentgroups.NewMaster(agentgroups.MasterConfig{
		StartDelay: own.AgentGroupStartDelay, Interval: own.SyncAgentGroups, Early: pushInterval, TookOver: tookOver, Log: s.log,
	}, s.db.groupSource)
	r.group.Add("groups to workers", m.groups.Run)
	if s.db.store == nil {
		return []member.Exchange{m.reports, m.groups}
	}
	m.copies = agentcopy.NewMaster(s.db.store, s.election.knownEligible)
	return []member.Exchange{m.reports, m.groups, m.copies}
}

// settleRetries is how many of the workers' retry intervals a new master waits before it
// assumes that all workers have connected.
const settleRetries = 3

// masterCluster builds the member.Master, which admits workers and runs the given protocols
// with each of them.
func (s *roleRunner) masterCluster(ctx context.Context, r *role, lease ledger.Lease, exchanges []member.Exchange) (err error) {
	m, cfg := r.master, s.cfg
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
	}, append([]member.Exchange{m.cluster}, exchanges...)...)
	m.cluster.Expected = s.files.roster.Expect(ctx, m.member, roster.Sources{Members: s.election.members, Registered: m.registered(lease)})
	if m.listener == nil {
		if m.listener, err = member.Listen(ctx, net.JoinHostPort(cfg.Cluster.BindAddr, strconv.Itoa(cfg.Cluster.Port))); err != nil {
			return fmt.Errorf("Could not start master: %w", err) //nolint:staticcheck // a line that people search (docs/reference/log-lines.md)
		}
	}
	r.group.Add("integrity", m.files.Run)
	r.group.Add("settings", m.settings.Run)
	// Tasks stop in reverse order. Wait for running calls after the workers' sessions have
	// closed, so that no call waits for a dead worker, but before the stores stop, so that
	// no call writes to a stopped store.
	r.group.Add("calls", func(ctx context.Context) error {
		<-ctx.Done()
		s.roles.withdraw(r)
		r.awaitCalls()
		return nil
	})
	r.group.Add("cluster", func(ctx context.Context) error { return m.member.Serve(ctx, m.listener) })
	r.group.Add("balance of agents", m.balance.Run)
	r.group.Add("record of alerts", m.holdings.Run)
	r.group.Add("inbox", m.inbox.Run)
	r.group.Add("sources of logs", m.sources.Run)
	s.masterAlarms(r)
	s.masterHAProxy(r)
	s.masterLists(r)
	s.masterSilences(r)
	s.addBackups(r)
	return nil
}

// closeMaster releases what buildMaster has opened, and resets the master's gauges.
func (s *roleRunner) closeMaster(m *masterRole) {
	if m.listener != nil {
		_ = m.listener.Close() // still open if the role never ran
	}
	if m.users != nil {
		s.tokens.SetUsers(nil, nil)
		m.users.Close()
	}
	if m.keys != nil {
		if err := m.keys.Close(); err != nil {
			s.log.Error("Closing enrolment failed", "error", err)
		}
	}
	if m.spool != nil {
		_ = m.spool.Close()
	}
	s.metrics.ResetGauges(registrar.Metrics, filesync.Metrics, groups.Metrics)
	s.metrics.Set(bundleCache, 0)
}
