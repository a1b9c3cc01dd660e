package node

import (
	"log/slog"
	"path/filepath"
	"sync/atomic"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/feature/coveragewatch"
	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/node/hungdisk"
	"testudo/internal/node/restart"
	"testudo/internal/node/selfcheck"
	"testudo/internal/node/services"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
	"testudo/internal/platform/throttle"
)

// base holds the dependencies that all of the node's services are built with. Its fields
// don't change after instance.buildFoundation; current returns the settings that can.
type base struct {
	options   Options
	plan      services.Plan
	cfg       *config.Config // from plan.Config(); may mark more services as external than options.Config does
	home      confine.Dir
	ownTables *ledger.Tables     // the tables that are never replicated
	clock     *trustedtime.Clock // for deleting by date
	losses    *eventloss.Record
	notifier  *filewatch.Notifier // nil if files are only polled
	keys      *keytable.Table
	holders   *keystore.Holders
	removed   *removedagents.Table
	coverage  atomic.Pointer[coveragewatch.Master] // nil on a worker
	identity  *identity.Holder
	log       *slog.Logger
	metrics   *status.Registry
	health    *status.Board
	budget    *descriptors.Budget
	releases  releases
	key       *sharedkey.Holder // use it in place of cfg.Cluster.Key, which a rotation outdates
	live      reloadState       // for Reload and NeedsRestart
	restarts  *restart.Restarter
	checks    *selfcheck.Checker // set by newHealth

	disks        *diskwatch.Watch                 // set by newDiskWatch
	diskVerdict  atomic.Pointer[hungdisk.Verdict] // never nil
	recheckGuard diskwatch.Guard

	oldLogs atomic.Pointer[daily.Keeper] // set by newDaily, and replaced when its settings change

	trusted *trust.Watcher // set by newTrusted
	guard   *guard.Guard   // knows the addresses that must not be blocked; set by buildCluster

	rules func() *ruleset.Ruleset // set by newAnalysis; nil if another program analyses events

	balancers export.Checks

	pacer       throttle.Pacer      // shared by scans and other work in the background
	upkeepPacer throttle.Pacer      // shared by indexing and the daily work
	userPacer   throttle.Pacer      // shared by searches and other work that a person waits for
	alertIndex  *alertindex.Indexer // set by addAlertStore
	scanning    finding.Current     // the feeds of vulnerabilities that are in use
	accepted    *accepted.File

	isMaster atomic.Bool    // whether the current role, or the one being built, is the master
	tag      logging.TagVar // the tag in the lines of log; setMaster updates it
}

func newBase(o Options) *base {
	cluster := &o.Config.Cluster
	b := &base{
		options: o,
		plan:    services.NewPlan(o.Config),
		cfg:     o.Config,
		metrics: o.Metrics,
		health:  status.NewBoard(),
	}
	if b.metrics == nil {
		b.metrics = NewRegistry(cluster.NodeName, string(cluster.Role))
	}
	b.diskVerdict.Store(new(hungdisk.Verdict))
	b.setMaster(cluster.Role != config.Worker)
	b.log = o.Log.With(b.tag.Attr())
	b.budget = descriptors.New(descriptors.Limit(), b.health, b.log)
	return b
}

// adopt replaces b.plan with plan, which must be derived from it. It logs a warning for
// each additional service that plan leaves to another process.
func (b *base) adopt(plan services.Plan) {
	for _, left := range plan.Left()[len(b.plan.Left()):] {
		left.Warn(b.log, b.health)
	}
	b.plan, b.cfg = plan, plan.Config()
}

// taskLog returns the logger for a task. The API derives the tag of a line from its task
// (docs/reference/log-lines.md#the-log-in-the-api).
func (b *base) taskLog(task string) *slog.Logger { return b.log.With(logging.Task(task)) }

// path returns the full path of a file in the home.
func (b *base) path(name string) string { return filepath.Join(b.cfg.Home, name) }

// setMaster records whether the node's next role is the master, and updates the log's tag.
func (b *base) setMaster(master bool) {
	b.isMaster.Store(master)
	if master {
		b.tag.Set("Master")
	} else {
		b.tag.Set("Worker " + b.cfg.Cluster.NodeName)
	}
}

func (b *base) isWorker() bool { return !b.isMaster.Load() }

// roleName returns the node's current role, or the role that it is switching to. This may
// differ from the role in ossec.conf.
func (b *base) roleName() config.Role {
	if b.isWorker() {
		return config.Worker
	}
	return config.Master
}

// isAlone reports whether the node runs without a cluster.
func (b *base) isAlone() bool { return !b.cfg.Cluster.Present || b.cfg.Cluster.Disabled }

// clusterSection returns the <cluster> section of ossec.conf as local programs may see
// it: with the current role, and with the key masked unless local.show_key is on.
func (b *base) clusterSection() *config.Cluster {
	section := b.cfg.Cluster
	section.Role, section.Key = b.roleName(), b.key.Text()
	if !b.cfg.Testudo.Local.ShowKey {
		section.Key, section.HAProxy = config.Secret(section.Key.String()), section.HAProxy.Masked()
	}
	return &section
}

// proxyGate returns the reader of PROXY headers for the named port.
func (b *base) proxyGate(port, task string) *realip.Gate {
	return &realip.Gate{Port: port, Trusted: b.cfg.Testudo.TrustedProxies, Metrics: b.metrics, Log: b.taskLog(task)}
}

// warnOfUnusable raises a health condition if a service had to skip invalid sections of
// ossec.conf. The message starts with effect, which describes the consequence, and quotes
// the first error.
func warnOfUnusable(health *status.Board, condition status.Declaration, effect string, unusable []config.Problem) {
	if len(unusable) == 0 {
		health.Clear(condition)
		return
	}
	health.Raise(condition, effect+": "+unusable[0].String(), "Correct ossec.conf and run 'testudo reload'.")
}

func (b *base) enrolledAgents() int { return b.keys.Text().Summary().Live }
