package node

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"

	"testudo/internal/agents/db/datamove"
	"testudo/internal/agents/link/eventsocket"
	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/respond/outbox"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/analysis/rules/advice"
	"testudo/internal/analysis/rules/ruleset"
	analyser "testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/logging"
)

// analysis turns events into alerts, or passes them to an external wazuh-analysisd.
type analysis struct {
	service
	events    events
	analyser  *analyser.Service   // nil when external
	responses *response.Responder // nil when external
}

// events is the input of the analysis. It accepts messages of the form "QUEUE:LOCATION:TEXT".
type events interface {
	Submit(ctx context.Context, message []byte) error
}

// newAnalysis builds the embedded analysis, or the client of an external one. For stalled, see
// analyser.Config.Stalled.
func newAnalysis(
	b *base, files *files, db *database, correlation *correlationQueue,
	logins *loginQueue, roles *roleSwitch, stalled func(bool),
) (*analysis, error) {
	s, cfg := &analysis{stage: stageAnalysis}, b.cfg
	log := b.log.With(logging.Tag("Analysis"))
	if !b.plan.Embeds(config.AnalysisService) {
		socket := eventsocket.New(b.path(layout.EventSocket), log, b.metrics)
		s.events = socket
		s.onClose(socket.Close)
		s.show(snapshotOf("analysis", statusview.ExternalOf(cfg.Home, config.AnalysisService, "Another program analyses events")))
		return s, nil
	}

	rules, err := filetree.Open(cfg.Home, filetree.Options{Items: ruleFiles()})
	if err != nil {
		return s, fmt.Errorf("open files of the ruleset: %w", err)
	}
	s.onClose(rules.Close)
	sender := outbox.New(cfg.Home, log)
	s.onClose(always(sender.Close))
	env := module.Env{Database: db.queries, Sender: sender, Log: log}
	if db.moves != nil {
		keeper := db.moves.keeper
		env.Database = datamove.Watched{Keeper: keeper, Database: db.queries}
		env.Policies = keeper
		env.WaitMemory = keeper.WaitMemory
	}
	modules := builtin.New(builtin.Options{Env: env, Settings: &cfg.Analysis, Home: cfg.Home})

	reloads := &analysisReloads{base: b, settings: files.settings}
	c := analyser.Config{
		Home: cfg.Home, Settings: b.analysisSettings(cfg), NodeName: cfg.Cluster.NodeName,
		Health: b.health, Metrics: b.metrics, Log: b.log, Descriptors: b.budget,
		Database: db.queries, Agents: b.enrolledAgents, Labels: newLabels(b, cfg, db), Techniques: reloads, Extra: mitre.Paths(cfg.Home),
		Modules: modules.Worker, BeforeDiff: env.WaitMemory, Responses: s.addResponses(b, db, sender, roles, log),
		Watch: rules.Watch, Replacing: func() bool { return files.tree.IsApplying() || files.settings.IsReplacing() }, Held: files.settings.CheckLoss, ConfFile: cfg.ConfFile,
		Reload: reloads.read, Loaded: reloads.prepare, MemoryBytes: correlationBytes(cfg), Notifier: b.notifier,
		SpoolBytes: int64(cfg.Testudo.Spool.Bytes), Stalled: stalled, StartsPaused: b.isWorker() && !b.isAlone(),
		Losses: b.losses, Retention: b.retention, Index: b.alertIndex, Logins: logins, EventTime: cfg.Testudo.Correlation.EventTime,
	}
	if correlation != nil {
		c.Share, c.IsShared, c.CountsCluster = correlation.share, correlation.isCounted, true
		s.onClose(always(func() { correlation.close(log) }))
	}
	if cfg.Cluster.Hidden != "yes" {
		c.Cluster = &alert.Cluster{Name: cfg.Cluster.Name, Node: cfg.Cluster.NodeName}
	}

	if s.analyser, err = analyser.New(c); err != nil {
		return s, fmt.Errorf("analyse events: %w", err)
	}
	s.onClose(s.analyser.Close)
	s.events = s.analyser
	b.rules = s.analyser.Rules
	if db.moves != nil {
		db.moves.analyser = s.analyser
		db.moves.hosts = modules.Hosts()
	}
	s.addAppliers(b, db)
	s.keepChanging(config.AnalysisService, s.analyser.Sockets)
	s.run("analysis", s.analyser.Run)
	s.show(snapshotOf("analysis", func() *statusview.Analysis {
		return statusview.AnalysisOf(s.analyser, sender.Lost(), correlation.counts())
	}))
	return s, nil
}

// analysisSettings returns the analysis' part of cfg, with the release that the node has chosen.
func (b *base) analysisSettings(cfg *config.Config) *config.Analysis {
	a := cfg.Analysis
	a.Release = b.homeRelease()
	return &a
}

func responseSettings(c *config.Config) []any {
	return []any{&c.Analysis.Commands, &c.Analysis.Responses, &c.Analysis.WhiteList}
}

func outputSettings(c *config.Config) []any {
	a, o := &c.Analysis, &c.Analysis.Options
	return []any{
		&a.LogAlertLevel, &a.EmailAlertLevel, &a.Labels, &a.JSONAlerts, &a.TextAlerts, &a.JSONArchives, &a.TextArchives, &a.CustomAlertOutput,
		&a.RotateInterval, &a.MaxOutputSize, &a.Reported, &o.MinRotate, &o.LabelCacheAge, &o.ShowHiddenLabels, &o.Debug,
	}
}

func rulesetSettings(c *config.Config) []any {
	return []any{&c.Analysis.Ruleset, &c.Analysis.Options.DefaultTimeframe}
}

// addAppliers lets the embedded analysis follow changed settings.
func (s *analysis) addAppliers(b *base, db *database) {
	s.applies("active responses", responseSettings, b.onChange(responseSettings, func(_ context.Context, next *config.Config) error {
		s.responses.Use(b.analysisSettings(next))
		return nil
	}))
	shown := func(c *config.Config) []any { return []any{&c.Analysis, c.NeedsAgentGroups()} }
	use := b.onChange(shown, func(_ context.Context, next *config.Config) error {
		return s.analyser.Use(b.analysisSettings(next), newLabels(b, next, db))
	})
	s.applies("levels, labels and files of alerts", outputSettings, use)
	asked := b.cfg // a retry needn't compile the rules again, because the analysis watches their files
	s.applies("ruleset", rulesetSettings, func(ctx context.Context, next *config.Config) error {
		if !config.Same(rulesetSettings(asked), rulesetSettings(next)) {
			s.analyser.RereadRuleset(ctx)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			asked = next
		}
		if config.Same(rulesetSettings(b.current()), rulesetSettings(next)) {
			return nil
		}
		if fault := s.analyser.Ruleset().Fault; fault != nil {
			return fault
		}
		return use(ctx, next)
	})
}

// ready reports whether the embedded analysis is running. It also returns true if the
// analysis is external.
func (s *analysis) ready() bool { return s.analyser == nil || s.analyser.Running() }

// resume lets the embedded analysis of a node that has started as a worker take its events.
func (s *analysis) resume(ctx context.Context) {
	if s.analyser != nil {
		s.analyser.Resume(ctx)
	}
}

// openReserve lets the stopping inputs store the events in their sockets, even if the spool is full.
func (s *analysis) openReserve(context.Context) {
	if s.analyser != nil {
		s.analyser.Spool().OpenReserve()
	}
}

// cannotWrite is why a node isn't ready, and sends its agents away, while its analysis is stalled.
const cannotWrite = "it can't write alerts"

func (s *analysis) isStalled() bool { return s.analyser != nil && s.analyser.IsStalled() }

// analysisReloads reads the configuration and the MITRE database again whenever the analysis
// reloads its ruleset.
type analysisReloads struct {
	*base
	settings *settings.Keeper
	latest   atomic.Pointer[config.Config] // the last valid result of read; nil before the first
	names    atomic.Pointer[mitre.Names]   // set before the first ruleset comes into use
	logged   []config.Problem              // the problems that prepare found last time, so that they aren't logged again
}

// read rereads the configuration files and returns the settings of the analysis.
func (r *analysisReloads) read() (*config.Analysis, error) {
	cfg, problems := lastgood.Reread(r.cfg)
	if !config.HasErrors(problems) {
		r.latest.Store(cfg)
	} else if r.keepsLastGood() {
		return r.analysisSettings(r.current()), nil
	}
	return r.analysisSettings(cfg), config.Error(problems)
}

// keepsLastGood reports whether the node reports an error in its settings itself, and so lets the
// analysis go on with the running ones.
func (r *analysisReloads) keepsLastGood() bool {
	return r.settings.IsWatching() || r.options.StartFailure != nil || len(lastgood.Check(r.cfg)) > 0
}

// prepare loads the names of MITRE techniques for a new ruleset. It logs the techniques that
// have no name, and the settings that have no effect.
func (r *analysisReloads) prepare(rules *ruleset.Ruleset) {
	r.trusted.Save() // the ruleset has just taken the list
	names, problems := preflight.Techniques(rules, r.cfg.Home)
	r.names.Store(&names)
	r.logged = config.LogNew(r.taskLog("Ruleset"), r.logged, append(problems, preflight.Unused(rules, cmp.Or(r.latest.Load(), r.cfg))...))
}

// Technique implements alert.Techniques.
func (r *analysisReloads) Technique(id string) (name string, tactics []alert.Tactic, known bool) {
	return r.names.Load().Technique(id)
}

// ruleDirs are the usual directories of rules, decoders and lists.
var ruleDirs = []string{layout.DecodersDir + "/", layout.ListsDir + "/", layout.RulesDir + "/", layout.ShippedDecodersDir + "/", layout.ShippedRulesDir + "/"}

// ruleFiles returns the files to watch for ruleset changes: ossec.conf, ruleDirs and the
// synchronised MITRE database. Files in other directories aren't watched; the analysis
// service polls them.
func ruleFiles() manifest.Items {
	items := manifest.Items{List: []manifest.Item{
		{Key: "etc/", Files: []string{filepath.Base(config.ConfPath)}},
		{Key: layout.SharedDir + "/", Files: []string{filepath.Base(layout.SharedMitreDB)}},
	}}
	for _, dir := range ruleDirs {
		items.List = append(items.List, manifest.Item{Key: dir, Files: []string{manifest.AllFiles}, Recursive: !strings.HasSuffix(dir, "decoders/")})
	}
	return items
}

// newLabels returns the cache of agent labels for alerts.
func newLabels(b *base, cfg *config.Config, db *database) *agentlabels.LabelCache {
	set := &cfg.Analysis
	o := agentlabels.LabelOptions{MaxAge: set.Options.LabelCacheAge, ShowHidden: set.Options.ShowHiddenLabels, Log: b.log.With(logging.Tag("Analysis"))}
	o.Groups = cfg.NeedsAgentGroups()
	o.LastGroups = db.resolver(b).LastGroups
	if db.store != nil {
		o.Epoch = db.store.LabelsEpoch
	}
	for _, l := range set.Labels {
		o.Own = append(o.Own, alert.Label{Key: l.Key, Value: l.Value, Hidden: l.Hidden})
	}
	return agentlabels.NewLabelCache(db.queries, o)
}

// advise is the event.Adviser of the ruleset in use.
func (b *base) advise(c event.Citation) (event.Advice, string) {
	if b.rules == nil {
		return advice.For(nil, c)
	}
	return advice.For(b.rules(), c)
}
