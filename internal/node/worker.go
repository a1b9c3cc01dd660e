package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/link/control"
	"testudo/internal/api/call/dapi"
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
	"testudo/internal/cluster/exchange/sendsync"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/filecheck"
	"testudo/internal/feature/ingesttoken"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/files/bundle"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// workerRole holds the parts that only a worker has. masterRole holds their counterparts.
type workerRole struct {
	files       *filesync.Worker
	keySync     *keysync.Worker // nil if cluster.json leaves out client.keys
	settings    *settings.Worker
	keys        *keystore.Local // nil if enrolment is external
	requests    *dapi.Worker
	daemons     *sendsync.Worker // sends requests to the master's daemons
	enrolments  *sendsync.Watch  // sends enrolment requests to the master
	groups      *control.WorkerGroups
	memberships *agentgroups.Worker
	reasons     *health.Worker
	identities  *authority.Worker
	balance     *balance.Worker
	drops       *drops.Worker
	feeds       *feedsync.Worker
	sources     *sourcewatch.Worker
	holdings    *alertcoverage.Worker
	relay       fanout.Relay
	member      *member.Worker
	reload      chan struct{} // asks for a reload of the ruleset
}

// sendSyncMargin is added to the master's own timeout to get the time that a worker
// waits for a reply from a daemon on the master.
const sendSyncMargin = time.Minute

// buildWorker adds a worker's components and tasks to the role r.
func (s *roleRunner) buildWorker(ctx context.Context, r *role) error {
	daemons := sendsync.NewWorker(sendsync.WorkerConfig{Timeout: s.cfg.Testudo.SendSync.AnswerTime + sendSyncMargin, Log: s.log})
	r.worker = &workerRole{daemons: daemons, enrolments: daemons.NewWatch(), groups: &control.WorkerGroups{Ask: daemons.Ask}}
	r.worker.reload = make(chan struct{}, 1)
	r.group.Add("reloads of the ruleset", func(ctx context.Context) error { return s.reloadWhenAsked(ctx, r.worker) })
	s.stepDown(ctx)
	s.workerFiles(r)
	r.worker.settings = settings.NewWorker(s.files.settings, r.health)
	hosts := s.workerHosts(r)
	r.worker.feeds = feedsync.NewWorker(s.feedSupplier(r))
	api, err := s.workerAPI(r)
	if err != nil {
		return err
	}
	agents := s.workerAgents(r.worker)
	agents = append(agents, s.db.stays.workerEnd()...)
	agents = append(agents, s.workerUsedIDs(r), hosts)
	if r.worker.keySync != nil {
		agents = append(agents, r.worker.keySync)
	}
	files := []member.Exchange{
		r.worker.files, r.worker.settings, ingesttoken.NewWorker(ctx, s.senders, r.tables),
		r.worker.feeds, s.election.controller.Follower(),
	}
	exchanges := slices.Concat(agents, files, api, s.sightings.workerEnd(), s.logins.workerEnd())
	s.workerCluster(r, exchanges)
	s.workerKeys(r)
	return nil
}

// stepDown removes the state that the node has kept as the master, in this run or an earlier one.
func (s *roleRunner) stepDown(ctx context.Context) {
	s.db.follow()
	s.files.roster.ForgetOthers(ctx)
	if err := filesync.ForgetReleased(s.home); err != nil {
		s.log.Warn("Can't delete the copies of files that this node kept as a master; delete them by hand.", "error", err)
	}
	if err := errors.Join(s.files.states.SetHeld(ctx, nil), s.files.states.SetSettingsHeld(ctx, "")); err != nil && ctx.Err() == nil {
		s.log.Warn("'testudo files' may still show a change that this node held back as a master.", "error", err)
	}
}

// workerFiles builds the worker's end of the synchronisation of files.
func (s *roleRunner) workerFiles(r *role) {
	w, cfg := r.worker, s.cfg
	com, set := cfg.Intervals.Communication, cfg.Testudo
	c := filesync.WorkerConfig{
		Node: cfg.Cluster.NodeName, Interval: cfg.Intervals.Worker.SyncIntegrity, Rescan: cfg.Intervals.Master.RecalculateIntegrity,
		ReceiveTimeout: com.TimeoutReceivingFile, Level: com.CompressLevel, Watch: set.Integrity.Watch,
		Package: bundle.Limits{
			Members: set.Limits.ManifestFiles + 1, MemberBytes: int64(set.Limits.BundleBytes), TotalBytes: int64(set.Limits.BundleBytes),
		},
		Limits: s.manifestLimits(), Checker: filecheck.New(cfg, false), Standby: s.election.standbyOf, BackupAgents: s.db.backup,
		Applied: func(d manifest.Difference) {
			s.keys.Refresh()
			s.reloadIfRuleset(w, d)
		},
		Home: s.home, States: s.files.states, Health: r.health, Metrics: s.metrics, Log: s.log,
	}
	if s.cfg.CanEnrol() {
		c.Ahead = filesync.Ahead{Path: layout.Keys, Is: func() bool { return w.keys.Ahead() }}
	}
	if s.syncsKeys() {
		w.keySync = keysync.NewWorker(keysync.WorkerConfig{
			Table: s.keys, Wait: com.TimeoutRequest / 2, Health: r.health, Metrics: s.metrics,
			Rescue: func(ctx context.Context, s *session.Session, r keysync.Repair) error {
				return w.files.RescueKeys(ctx, s, r)
			},
		})
		c.Keys = w.keySync
	}
	w.files = filesync.NewWorker(c, s.files.tree)
	r.hasFiles = w.files.Ready
}

// rulesetDirs are the synchronised directories that hold parts of the ruleset.
var rulesetDirs = []string{layout.RulesDir + "/", layout.DecodersDir + "/", layout.ListsDir + "/"}

// askReload asks the worker's analysis to reload its ruleset in the background. It returns
// an error if the analysis can't reload.
func (s *roleRunner) askReload(w *workerRole) error {
	err := s.functions.manager.CheckReload()
	if err == nil {
		wakeup.Notify(w.reload)
	}
	return err
}

// reloadIfRuleset asks an external wazuh-analysisd to reload if the master has changed any
// ruleset file. The embedded analysis watches those files itself.
func (s *roleRunner) reloadIfRuleset(w *workerRole, changed manifest.Difference) {
	inRuleset := func(e manifest.Entry) bool {
		return slices.ContainsFunc(rulesetDirs, func(dir string) bool { return strings.HasPrefix(e.Path, dir) })
	}
	if !s.plan.Embeds(config.AnalysisService) && slices.ContainsFunc(slices.Concat(changed.Missing, changed.Shared, changed.Extra), inRuleset) {
		_ = s.askReload(w) // ignore the error: a daemon too old to reload reads the files at its next start
	}
}

// reloadWhenAsked performs the reloads that askReload requests, and logs their outcomes. It
// runs until ctx ends.
func (s *roleRunner) reloadWhenAsked(ctx context.Context, w *workerRole) error {
	for {
		select {
		case <-w.reload:
		case <-ctx.Done():
			return nil
		}
		switch warnings, err := s.functions.manager.ReloadRuleset(ctx); {
		case ctx.Err() != nil:
		case err != nil:
			s.log.Error("Ruleset reload failed after cluster integrity check: " + logging.Quote(err.Error()))
		case len(warnings) > 0:
			s.log.Warn("Ruleset reloaded with warnings after cluster integrity check: " + logging.Quote(strings.Join(warnings, ", ")))
		default:
			s.log.Info("Ruleset reload triggered by cluster integrity check: reload message sent successfully.")
		}
	}
}

// workerKeys builds the registrar, which forwards enrolment requests to the master. Its
// task is added after the cluster's, so that it stops before the connection closes.
func (s *roleRunner) workerKeys(r *role) {
	if !s.cfg.CanEnrol() {
		return
	}
	w := r.worker
	w.keys = keystore.OpenLocal(s.home, s.keys)
	w.keys.Log = s.taskLog("Enrolment")
	if s.election.controller.Replica() != nil {
		options := keystore.Options{Table: s.keys, Log: s.taskLog("Enrolment")}
		r.group.Add("edited keys", keystore.KeepEdits(s.home, options, r.hasFiles))
	}
	forwarder := registrar.NewWorker(registrar.WorkerConfig{
		Ask: w.enrolments.Ask, NextMaster: w.daemons.NextMaster, Learn: w.learnKey,
		MasterHolds:   func() bool { return w.daemons.PeerHas(session.FeatureEnrol) },
		MasterOrders:  func() bool { return w.daemons.PeerHas(session.FeatureOrder) },
		Confirmations: s.confirmations, Settings: s.authSettings, Log: s.log, Metrics: s.metrics,
	})
	r.registrar = forwarder
	r.group.Add("new keys", w.keys.Run)
	r.group.Add("enrolment", forwarder.Run)
}

// learnKey waits for a key that the master has just issued, so that the agent can connect here at
// once. If the master sends only whole files, learnKey appends the key to client.keys instead.
func (w *workerRole) learnKey(e keystore.Entry) error {
	if id, err := agent.ParseID(e.ID); err == nil && w.keySync != nil && w.keySync.Await(id, e.Secret) {
		return nil
	}
	return w.keys.Learn(e)
}

// workerAgents returns the worker's ends of the exchanges about agents.
func (s *roleRunner) workerAgents(w *workerRole) []member.Exchange {
	own := s.cfg.Intervals.Worker
	groups := agentgroups.WorkerConfig{Timeout: own.TimeoutAgentGroups, Mismatches: own.AgentGroupsMismatchLimit}
	if w.keySync != nil {
		groups.AwaitRescue = w.keySync.AwaitRescue
	}
	w.memberships = agentgroups.NewWorker(groups, s.db.groupSink)
	reports := agentinfo.NewWorker(agentinfo.WorkerConfig{
		Node: s.cfg.Cluster.NodeName, Interval: own.SyncAgentInfo, Early: pushInterval, Ask: w.daemons.Ask,
	}, s.db.infoSource)
	if s.db.store == nil {
		return []member.Exchange{reports, w.memberships}
	}
	copies := agentcopy.Worker{
		Store: s.db.store, AlertAge: s.cfg.Agents.DisconnectionTime + s.cfg.Agents.DisconnectionAlertTime,
		Declines: !s.plan.Embeds(config.ListenerService), // Wazuh's daemons take a worker's active agents for its own
	}
	return []member.Exchange{reports, w.memberships, copies}
}

// workerCluster builds the part that connects to the master and runs the exchanges.
func (s *roleRunner) workerCluster(r *role, exchanges []member.Exchange) {
	w, cfg := r.worker, s.cfg
	own, set := cfg.Intervals.Worker, cfg.Testudo
	host, port := cfg.Cluster.MasterHostPort()
	w.member = member.NewWorker(member.WorkerConfig{
		Hello:     session.Hello{Name: cfg.Cluster.NodeName, Cluster: cfg.Cluster.Name, Type: string(config.Worker)},
		Chooser:   s.releases.chooser,
		Master:    host,
		Port:      port,
		Finder:    s.election.controller.Follower(),
		Session:   s.sessionConfig(int64(set.Limits.BundleBytes)),
		Identity:  s.identity,
		Key:       s.key.Key,
		KeepAlive: own.KeepAlive,
		MaxFailed: own.MaxFailedKeepAlives,
		Retry:     own.ConnectionRetry,
		Greeted:   s.noteGreeting,
		Log:       s.log,
	}, exchanges...)
	r.group.Add("integrity", w.files.Run)
	r.group.Add("settings", w.settings.Run)
	r.group.Add("cluster", w.member.Run)
	s.addBackups(r)
}

// noteGreeting learns from the master's answer to a hello whether this node is revoked.
func (s *roleRunner) noteGreeting(err error) {
	if err == nil {
		s.setRevoked(false)
	} else if self, ok := s.identity.Self(); ok && authority.IsRevocation(err, self.Name) {
		s.setRevoked(true)
	}
}

// isConnected reports whether the worker has a session with a master.
func (w *workerRole) isConnected() bool { return !w.member.Connected().IsZero() }
