package forward

import (
	"fmt"
	"slices"

	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/installation/config"
)

// Filter is a compiled config.AlertFilter.
type Filter struct {
	level           int
	ruleIDs         []int
	agentGroups     []string
	group, location *match.Pattern // nil matches everything
}

// NewFilter compiles a filter whose group and location are OS_Match patterns.
func NewFilter(c config.AlertFilter) (f Filter, err error) {
	f.level = c.Level
	f.ruleIDs = c.RuleIDs
	f.agentGroups = c.AgentGroups
	if c.Group != "" {
		if f.group, err = match.Compile(match.OSMatch, c.Group); err != nil {
			return f, fmt.Errorf("group: %w", err)
		}
	}
	if c.Location != "" {
		if f.location, err = match.Compile(match.OSMatch, c.Location); err != nil {
			return f, fmt.Errorf("location: %w", err)
		}
	}
	return f, nil
}

// MatchRule reports whether alerts of a rule can match. It can be used as
// Destination.WantsRule.
func (f Filter) MatchRule(id, level int, _ bool) bool {
	return level >= f.level && (f.ruleIDs == nil || slices.Contains(f.ruleIDs, id))
}

// Match reports whether a meets all conditions. location is a.Location or a.Origin.
func (f Filter) Match(a *Alert, location string) bool {
	return f.MatchRule(a.RuleID, a.Level, a.Mail) &&
		(f.agentGroups == nil || alerttopic.HasGroup(a.AgentGroups, f.agentGroups...)) &&
		(f.location == nil || f.location.Match(location)) &&
		(f.group == nil || slices.ContainsFunc(a.Groups, f.group.Match))
}
