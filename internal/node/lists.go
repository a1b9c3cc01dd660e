package node

import (
	"testudo/internal/analysis/rules/ruleset"
	analyser "testudo/internal/analysis/service"
	"testudo/internal/feature/listrefresh"
	"testudo/internal/installation/config"
)

// masterLists adds the task that refreshes lists from their URLs.
func (s *roleRunner) masterLists(r *role) {
	lists := &listrefresh.Refresher{
		Home: s.home, Transport: s.options.Downloads, Health: r.health, Log: s.taskLog("Lists"),
		Sources: func() []config.ListSource { return s.current().Testudo.Lists },
		Room: func(file string) int64 {
			return ruleset.Room(s.cfg.Home, analyser.RulesetSettings(&s.current().Analysis), file)
		},
	}
	r.group.Add("lists from URLs", lists.Run)
}
