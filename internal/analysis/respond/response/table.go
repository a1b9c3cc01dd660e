package response

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/installation/config"
	"testudo/internal/platform/syncmap"
)

// definition is an <active-response> together with its <command>.
type definition struct {
	config.ActiveResponse
	name    string // the command's name plus the timeout, as in ar.conf
	command config.ResponseCommand
	groups  *match.Pattern // nil without a valid <rules_group>

	blocks, mayBlock bool // see guard.Blocks and guard.MayBlock
}

// at reports whether the response's <location> names the given one.
func (d *definition) at(location string) bool { return slices.Contains(d.Locations, location) }

// isForMany reports whether the response is for all agents, or for those of groups.
func (d *definition) isForMany() bool { return d.at(all) || d.at(definedGroup) }

// extraArgs returns the words of the command's <extra_args>.
func (d *definition) extraArgs() []string {
	return strings.FieldsFunc(d.command.ExtraArgs, func(r rune) bool { return r == ' ' })
}

// selects reports whether a rule triggers the response.
func (d *definition) selects(rule *event.Rule) bool {
	if slices.Contains(d.RuleIDs(), rule.ID) {
		return true
	}
	if rule.IsOwn && d.RulesGroup == "" && !strings.Contains(rule.Groups, "authentication_failures") {
		return false // a response to every high level is meant for attacks
	}
	inGroup := d.RulesGroup == "" || d.groups != nil && d.groups.Match(rule.Groups)
	return (d.Level > 0 || d.RulesGroup != "") && rule.Level >= d.Level && inGroup
}

// table holds the responses of one version of ossec.conf.
type table struct {
	settings    *config.Analysis
	definitions []*definition
	whiteList   *guard.WhiteList
	byRule      syncmap.Map // caches the results of table.of: *event.Rule to []*definition
}

// newTable compiles the settings. It logs invalid patterns, which then match nothing.
func newTable(a *config.Analysis, log *slog.Logger) *table {
	t := &table{settings: a, byRule: syncmap.New()}
	for _, r := range a.Responses {
		d := &definition{ActiveResponse: r, name: r.Command + strconv.Itoa(r.Timeout)}
		var ok bool
		if d.command, ok = a.Command(r.Command); !ok {
			continue
		}
		d.blocks = guard.Blocks(d.command.Executable)
		d.mayBlock = guard.MayBlock(d.command.Executable)
		if r.RulesGroup != "" {
			var err error
			if d.groups, err = match.Compile(match.OSRegex, r.RulesGroup); err != nil {
				log.Warn("An active response has an invalid <rules_group>, which selects no rule; correct it in ossec.conf.",
					slog.Int("line", r.Line), slog.Any("err", err))
			}
		}
		t.definitions = append(t.definitions, d)
	}
	var invalid []error
	t.whiteList, invalid = guard.NewWhiteList(a.WhiteList)
	for _, err := range invalid {
		log.Warn("An entry of the white list is invalid and protects no host; correct it in ossec.conf.", slog.Any("err", err))
	}
	return t
}

// targetsOf returns the addresses that a response to an event would act against.
// Agents' programs read srcip in any letter case, and the source of a Windows event.
// If a Windows event has no source, the blocking programs use its destination.
func (d *definition) targetsOf(e *event.Event) (sources []string) {
	source, hasSource := sourceOf(e)
	if hasSource && (e.Windows == nil || !isConsole(source)) {
		sources = append(sources, source)
	}
	for _, f := range e.Dynamic {
		isWindows := strings.EqualFold(f.Name, "win.eventdata.ipAddress") && !isConsole(f.Value)
		isDestination := d.blocks && strings.EqualFold(f.Name, "win.eventdata.destinationIp")
		if isWindows || isDestination || !hasSource && strings.EqualFold(f.Name, "srcip") {
			sources = append(sources, f.Value)
		}
	}
	return sources
}

// isConsole reports whether Windows gives this address for a logon at the console, which needs its responses.
func isConsole(address string) bool { return address == "127.0.0.1" || address == "::1" }

// of returns the responses that a rule triggers.
func (t *table) of(rule *event.Rule) []*definition {
	if rule == nil || rule.Level == 0 || rule.NoAR || len(t.definitions) == 0 {
		return nil
	}
	if cached, ok := t.byRule.Load(rule); ok {
		return cached.([]*definition)
	}
	var selected []*definition
	for _, d := range t.definitions {
		if d.selects(rule) {
			selected = append(selected, d)
		}
	}
	t.byRule.Store(rule, selected)
	return selected
}

// commandLines returns the lines of ar.conf for the responses.
func (t *table) commandLines() string {
	var lines strings.Builder
	for _, d := range t.definitions {
		fmt.Fprintf(&lines, "%s - %s - %d\n", d.name, d.command.Executable, d.Timeout)
	}
	return lines.String()
}
