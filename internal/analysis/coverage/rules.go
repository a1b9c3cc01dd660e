package coverage

import (
	"cmp"
	"slices"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/coverage/rulemap"
)

// RuleQuery selects rules. An empty field selects all.
type RuleQuery struct {
	Kind     eventtype.Kind     `json:"kind,omitempty"`
	Platform eventtype.Platform `json:"platform,omitempty"`
	Agent    string             `json:"agent,omitempty"` // an id or a name; it decides the platform
}

// RuleList holds the rules that need the kinds of events.
type RuleList struct {
	Rules    []Rule `json:"rules"`
	Complete bool   `json:"complete"` // Gaps is empty
	Gaps     []Gap  `json:"gaps"`
}

// Rule is a rule that needs a kind of events.
type Rule struct {
	ID          int                  `json:"id"`
	Level       int                  `json:"level"`
	Description string               `json:"description"`
	File        string               `json:"file"`
	Kind        eventtype.Kind       `json:"kind"`
	Platforms   []eventtype.Platform `json:"platforms"`
	Reads       []string             `json:"reads"`              // the names of its types of events
	CanFire     *bool                `json:"can_fire,omitempty"` // only for an agent whose coverage is known
}

// ListRules returns the rules that q selects, by kind, the highest levels first. a is q's agent, or nil.
func ListRules(rules *rulemap.Map, q RuleQuery, a *Agent) []Rule {
	list := []Rule{}
	for _, kind := range eventtype.Kinds {
		if q.Kind == "" || q.Kind == kind {
			list = append(list, rulesOf(rules, kind, q.Platform, a)...)
		}
	}
	return list
}

func rulesOf(rules *rulemap.Map, kind eventtype.Kind, only eventtype.Platform, a *Agent) (list []Rule) {
	if a != nil {
		only = cmp.Or(a.Platform, only)
	}
	places := map[int]int{} // by rulemap.Rule.Index
	var types []eventtype.Set
	for _, platform := range eventtype.Platforms {
		if only != "" && only != platform {
			continue
		}
		for _, r := range rules.Rules(kind, platform) {
			i, isListed := places[r.Index]
			if !isListed {
				i = len(list)
				places[r.Index] = i
				list = append(list, Rule{ID: r.ID, Level: r.Level, Description: r.Description, File: r.File, Kind: kind})
				types = append(types, 0)
			}
			types[i] |= r.Types()
			list[i].Reads = types[i].Names()
			list[i].Platforms = append(list[i].Platforms, platform)
			if a != nil && a.Unknown == "" {
				usable := situationOf(kind, a, a.Times.Set()).usable(rules)
				list[i].CanFire = new(r.CanFire(usable))
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Rule) int { return cmp.Or(b.Level-a.Level, a.ID-b.ID) })
	return list
}
