package node

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/filecheck"
	"testudo/internal/files/bundle"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// workerFiles builds the worker's end of the synchronisation of files.
func (s *roleRunner) workerFiles(_ context.Context, r *role) (p rolePart, _ error) {
	w, cfg := r.worker, s.cfg
	w.reload = make(chan struct{}, 1)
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
		p.exchanges = append(p.exchanges, w.keySync)
	}
	w.files = filesync.NewWorker(c, s.files.tree)
	r.hasFiles = w.files.Ready
	p.exchanges = append(p.exchanges, w.files)
	p.tasks = []task{
		{"reloads of the ruleset", func(ctx context.Context) error { return s.reloadWhenAsked(ctx, w) }},
		{"integrity", w.files.Run},
	}
	return p, nil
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
	if s.plan.Embeds(config.AnalysisService) {
		return
	}
	entries := slices.Concat(changed.Missing, changed.Shared, changed.Extra)
	if slices.ContainsFunc(entries, inRuleset) {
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
