package node

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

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
