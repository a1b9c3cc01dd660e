package node

import (
	"context"

	"testudo/internal/analysis/rules/ruleset"
	analyser "testudo/internal/analysis/service"
	"testudo/internal/feature/listrefresh"
	"testudo/internal/installation/config"
)

// masterLists refreshes lists from their URLs.
func (s *roleRunner) masterLists(_ context.Context, r *role) (rolePart, error) {
	lists := &listrefresh.Refresher{
		Home: s.home, Transport: s.options.Downloads, Health: r.health, Log: s.taskLog("Lists"),
		Sources: func() []config.ListSource { return s.current().Testudo.Lists },
		Room: func(file string) int64 {
			return ruleset.Room(s.cfg.Home, analyser.RulesetSettings(&s.current().Analysis), file)
		},
	}
	return rolePart{lateTasks: []task{{"lists from URLs", lists.Run}}}, nil
}
