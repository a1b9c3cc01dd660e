package node

import (
	"context"
	"fmt"

	"testudo/internal/agents/db/storeadapter"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/groups"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/exchange/usedids"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/filecheck"
	"testudo/internal/files/bundle"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// This file has the parts of the master that open the files, keys and users.

// masterFiles opens the synchronised files, and the builder of
// the groups' merged.mg.
func (s *roleRunner) masterFiles(ctx context.Context, r *role) (p rolePart, err error) {
	m, cfg, lease := r.master, s.cfg, r.tables.Lease()
	own, com, set := cfg.Intervals.Master, cfg.Intervals.Communication, cfg.Testudo
	if m.spool, err = bundle.OpenSpool(s.home, layout.SpoolDir, int64(set.Integrity.CacheBytes), com.CompressLevel); err != nil {
		return p, fmt.Errorf("open spool of compressed files: %w", err)
	}
	p.close = func() { _ = m.spool.Close() }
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
	if lease != nil {
		c.Ledger, c.Epoch = lease, m.epoch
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
		if lease != nil {
			merge.Excluded = cfg.Items.Excluded
		}
		builder := groups.NewBuilder(merge)
		c.Members = builder.Members
		p.tasks = []task{{"groups' files", builder.Run}}
	}
	m.files = filesync.NewMaster(c, s.files.tree, m.spool)
	r.hasFiles = m.files.Ready
	if lease == nil {
		return p, nil
	}
	if err := m.files.Adopt(ctx); err != nil {
		return p, fmt.Errorf("take over the files: %w", err)
	}
	s.removeGroupRemnants(lease)
	return p, nil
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

// masterKeys opens the key store and the agent database.
func (s *roleRunner) masterKeys(ctx context.Context, r *role) (p rolePart, err error) {
	m, lease := r.master, r.tables.Lease()
	// Trust client.keys only if it comes from the ledger. Before the first import it is an
	// ordinary file, which may have been damaged by accident.
	isReplicated := lease != nil && ledger.IsImported(lease, ledger.Keys)
	if s.cfg.CanEnrol() || lease != nil { // an elected master replicates client.keys even without enrolment
		if p, err = s.openKeys(m, lease); err != nil {
			return p, err
		}
	}
	err = s.db.lead(ctx, lease, isReplicated)
	if err == nil && lease != nil {
		err = s.functions.manager.AdoptID(ctx, lease)
	}
	return p, err
}

func (s *roleRunner) openKeys(m *masterRole, lease ledger.Lease) (p rolePart, err error) {
	m.keys, err = keystore.Open(s.home, keystore.Options{
		Table: s.keys, Ledger: lease, Committed: s.election.keys,
		PurgeNow: func() bool { return s.current().Auth.Purge }, Log: s.taskLog("Enrolment"),
	})
	if err != nil {
		return p, fmt.Errorf("open agents' keys: %w", err)
	}
	if _, tookOver := m.keys.TookOver(); tookOver && m.keySync != nil {
		m.keySync.Release(s.keys.Text()) // committed keys need no further check
	}
	return rolePart{
		exchanges: []member.Exchange{usedids.Master{Reserve: m.keys.Reserve}},
		tasks:     []task{{"agents' keys", m.keys.Run}},
		close: func() {
			if err := m.keys.Close(); err != nil {
				s.log.Error("Closing enrolment failed", "error", err)
			}
		},
	}, nil
}

// masterUsers prepares the API's users. The database is opened when a request first needs
// it, so a cluster without an API never gets one.
func (s *roleRunner) masterUsers(ctx context.Context, r *role) (rolePart, error) {
	lease, hasher := r.tables.Lease(), NewHasher(s.cfg)
	c := UsersConfig(s.cfg, hasher)
	c.Ledger, c.Log, c.Health = lease, s.taskLog("API"), r.health
	c.Release, c.Presented = s.homeRelease(), s.releases.presented
	users := userdb.New(c)
	r.master.users = users
	r.master.security = securityapi.New(users, hasher)
	p := rolePart{
		exchanges: []member.Exchange{s.tokens},
		functions: []functions.Part{r.master.security},
		lateTasks: []task{{"logouts", s.tokens.RepeatLogouts}},
		close: func() {
			s.tokens.SetUsers(nil, nil)
			users.Close()
		},
	}
	if lease != nil {
		if err := users.Adopt(ctx); err != nil {
			return p, fmt.Errorf("take over the API's users: %w", err)
		}
		p.tasks = []task{{"API users", func(ctx context.Context) error {
			users.Watch(ctx)
			return nil
		}}}
	}
	s.tokens.SetUsers(users, hasher)
	if lease == nil && s.plan.Embeds(config.APIService) { // an elected master hands over if it can't write
		s.tokens.PrepareKey()
		p.tasks = []task{{"check of API users", func(ctx context.Context) error {
			users.Verify(ctx)
			<-ctx.Done()
			return nil
		}}}
	}
	return p, nil
}

// masterDistribution sends the files, keys and settings to the workers, and tells them who the masters
// are. It is the last part, because its tasks use the stores and the history.
func (s *roleRunner) masterDistribution(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	p := rolePart{
		exchanges: []member.Exchange{m.files, m.settings, s.election.controller.Announcer()},
		tasks:     []task{{"integrity", m.files.Run}, {"settings", m.settings.Run}},
	}
	if m.keySync != nil {
		p.exchanges = append(p.exchanges, m.keySync)
	}
	return p, nil
}
