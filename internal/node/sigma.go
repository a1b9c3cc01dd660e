package node

import (
	"context"

	analyser "testudo/internal/analysis/service"
	"testudo/internal/feature/sigmarefresh"
)

// masterSigma keeps the release of Sigma rules current.
func (s *roleRunner) masterSigma(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	m.sigma = sigmarefresh.New(sigmarefresh.Config{
		Home: s.home, Store: r.tables.Store(sigmarefresh.Table), Announce: m.history.Downloading,
		Transport: s.options.Downloads, Health: r.health, Log: s.taskLog("Sigma"),
		Settings: func() sigmarefresh.Settings {
			now := s.current()
			return sigmarefresh.Settings{SigmaSource: now.Sigma, Ruleset: analyser.RulesetSettings(&now.Analysis)}
		},
	})
	m.history.SetUpdater(m.sigma)
	return rolePart{lateTasks: []task{{"Sigma rules from a URL", m.sigma.Run}}}, nil
}

// sigmaStatus returns nil unless the role is a master that has, or had, a URL of Sigma rules.
func (r *role) sigmaStatus() *sigmarefresh.Status {
	if r.master == nil {
		return nil
	}
	return r.master.sigma.Status()
}
