package service

import (
	"context"

	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
)

// Ruleset returns the state of the ruleset in use.
func (s *Service) Ruleset() RulesetState { return *s.loader.state.Load() }

// Rules returns the ruleset in use, or nil before the first has loaded.
func (s *Service) Rules() *ruleset.Ruleset { return s.rules.Load() }

// followRules switches to each newly loaded ruleset until ctx ends.
func (s *Service) followRules(ctx context.Context) error {
	for {
		rules := s.loader.next(ctx)
		if rules == nil {
			return nil
		}
		s.use(rules)
		s.loader.finishReload()
	}
}

func (s *Service) setRules(rules *ruleset.Ruleset) {
	s.ruleMap.Store(rulemap.New(rules, s.settings.Load().LogAlertLevel))
	s.rules.Store(rules)
}

// use switches to a ruleset. Workers pick it up before their next batch.
func (s *Service) use(rules *ruleset.Ruleset) {
	s.engine.Use(rules)
	s.sources.NoteNewRules()
	s.setRules(rules)
	for _, w := range s.workers {
		if w.busy.TryLock() { // update idle workers now, so that the old ruleset can be freed
			w.updateRules()
			w.busy.Unlock()
		}
	}
	s.using.Lock()
	s.output.Renderer().ForgetRules()
	s.using.Unlock()
	if s.c.Responses != nil {
		s.c.Responses.ForgetRules()
	}
}

// RulesetSettings converts the settings from ossec.conf into the form that ruleset.Load
// takes.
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
		Release: a.Release,
	}
}
