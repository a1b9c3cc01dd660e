// Package listwatch lets the master warn of workers that leave out rules, because they load only the
// lists that ossec.conf names. These run Wazuh or Testudo 0.4.
package listwatch

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

const (
	interval = 10 * time.Second
	maxNamed = 5
)

// unnamedList means that rules use a list that ossec.conf doesn't name, while a worker runs Wazuh or
// Testudo 0.4 (docs/reference/rules.md#which-lists-load).
var unnamedList = status.Declaration{
	Name:     "list-not-loaded",
	Severity: status.Warning,
	Title:    "Older workers leave out rules that use a list",
}

// Watch keeps the condition current during one term of a master.
type Watch struct {
	Home       string
	Settings   func() ruleset.Settings
	OldWorkers func(context.Context) []string
	Health     *status.Board
}

// Run checks at intervals until ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, interval) {
		w.check(ctx)
	}
	return nil
}

func (w *Watch) check(ctx context.Context) {
	workers := w.OldWorkers(ctx)
	var lists []string
	if len(workers) > 0 {
		settings := w.Settings()
		isNamed := func(list string) bool { return slices.Contains(settings.ListPaths(), list) }
		lists = slices.DeleteFunc(settings.UsedLists(w.Home), isNamed)
	}
	if len(lists) == 0 {
		w.Health.Clear(unnamedList)
		return
	}
	detail := fmt.Sprintf("Rules that use %s don't fire on %s, because Wazuh and Testudo 0.4 load only the lists that ossec.conf names.",
		firstOf(lists), firstOf(workers))
	remedy := fmt.Sprintf("Upgrade these workers. Or add a line such as <list>%s</list> for each list to <ruleset> in ossec.conf, "+
		"on the master and on each worker that doesn't follow its settings.", logging.Printable(lists[0]))
	w.Health.Raise(unnamedList, detail, remedy)
}

func firstOf(names []string) string {
	text := logging.Printable(strings.Join(names[:min(len(names), maxNamed)], ", "))
	if len(names) > maxNamed {
		text += fmt.Sprintf(" and %d more", len(names)-maxNamed)
	}
	return text
}
