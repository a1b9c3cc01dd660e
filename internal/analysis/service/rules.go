package service

import (
	"context"

	"testudo/internal/analysis/ruleset"
	"testudo/internal/installation/config"
)

// Ruleset returns which ruleset is in use.
func (s *Service) Ruleset() RulesetState { return *s.loader.state.Load() }

// followRules puts each changed ruleset in force until ctx ends.
func (s *Service) followRules(ctx context.Context) error {
	for {
		rules := s.loader.next(ctx)
		if rules == nil {
			return nil
		}
		s.use(rules)
	}
}

// use changes the ruleset. Workers take it before their next batch.
func (s *Service) use(rules *ruleset.Ruleset) {
	s.engine.Use(rules)
	s.rules.Store(rules)
	for _, w := range s.workers {
		if w.turn.TryLock() { // an idle worker would hold the memory of the old ruleset
			w.engine.Update()
			w.turn.Unlock()
			w.inbox.wake() // a sender that found the lock taken has left its messages to the worker
		}
	}
	s.output.Renderer().ForgetRules()
}

// RulesetSettings returns the settings of ossec.conf as ruleset.Load takes them.
func RulesetSettings(a *config.Analysis) ruleset.Settings {
	dirs := func(from []config.RulesetDir) []ruleset.Dir {
		to := make([]ruleset.Dir, len(from))
		for i, dir := range from {
			to[i] = ruleset.Dir{Path: dir.Path, Pattern: dir.Pattern}
		}
		return to
	}
	r := &a.Ruleset
	return ruleset.Settings{
		DecoderDirs: dirs(r.DecoderDirs), DecoderIncludes: r.DecoderIncludes, DecoderExcludes: r.DecoderExcludes,
		RuleDirs: dirs(r.RuleDirs), RuleIncludes: r.RuleIncludes, RuleExcludes: r.RuleExcludes,
		Lists: r.Lists, DefaultTimeframe: a.Options.DefaultTimeframe, DecoderOrderSize: a.Options.DecoderOrderSize,
	}
}
