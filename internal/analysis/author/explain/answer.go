package explain

import (
	"fmt"
	"regexp"
	"slices"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/rule"
)

// RuleAnswer says why one rule fired or didn't.
type RuleAnswer struct {
	ID    int    `json:"id"`              // 0 for a Sigma rule that isn't active
	Sigma string `json:"sigma,omitempty"` // a Sigma rule's title, or the reference if there is no such rule
	Place
	Fired   bool     `json:"fired"`
	Reasons []string `json:"reasons"`
}

// maxReasons limits the reasons of each kind, since a rule can have hundreds of
// parents.
const maxReasons = 5

func (t *inquiry) answer(id int, v *event.Verdict) *RuleAnswer {
	a := &RuleAnswer{ID: id, Fired: v.Rule != nil && v.Rule.ID == id}
	r, warnings := t.find(id), t.warningsAbout(id)
	switch {
	case r == nil && warnings == nil:
		a.Reasons = []string{"no loaded rule has this id; check that its file ends in .xml, is in a <rule_dir> of ossec.conf and isn't excluded, and run 'testudo ruleset check'"}
	case r == nil:
		a.Reasons = []string{"it was left out when the ruleset was loaded"}
	case a.Fired || v.Rule != nil && t.Winner == nil:
		a.Place, a.Reasons = placeOf(r), []string{t.report.Reason}
	default:
		a.Place, a.Reasons = placeOf(r), t.whyNot(r)
	}
	a.Reasons = append(a.Reasons, warnings...)
	return a
}

// warningsAbout returns the load warnings that mention a rule id.
func (t *inquiry) warningsAbout(id int) (warnings []string) {
	names := regexp.MustCompile(fmt.Sprintf(`(?i)\brule (ID )?'?%d\b`, id))
	for _, p := range t.Problems {
		if names.MatchString(p.Text) && len(warnings) < maxReasons {
			warnings = append(warnings, p.Error())
		}
	}
	return warnings
}

// obstacle is the rule at which an event stopped on its path from a root to the rule in
// question.
type obstacle struct {
	rule     *rule.Rule
	distance int          // levels from here down to the rule being explained; 0 if it is that rule
	step     *engine.Step // nil if the rule wasn't tried
	taker    *rule.Rule   // the earlier sibling that matched instead; nil if rule was tried, or is a root of another category
}

// whyNot returns the reasons why a rule didn't fire. It names the closest points in the
// rule tree at which the event stopped, and any other conditions that the event doesn't
// meet.
func (t *inquiry) whyNot(r *rule.Rule) (reasons []string) {
	obstacles := t.obstacles(r, t.Tree.Roots, t.Roots, true)
	slices.SortStableFunc(obstacles, func(a, b obstacle) int { return a.distance - b.distance })
	nearest := obstacles[0] // never empty: every loaded rule is in the tree
	tried := false
	for _, o := range obstacles {
		if nearest.distance == 0 && o.distance > 0 {
			break
		}
		if len(reasons) == maxReasons {
			reasons = append(reasons, "the event didn't reach it through its other parents either")
			break
		}
		if text := t.describe(o); !slices.Contains(reasons, text) {
			reasons = append(reasons, text)
		}
		tried = tried || o.distance == 0 && o.step != nil
	}
	unmet := t.Worker.Unmet(r)
	for _, c := range unmet {
		if _, text := t.failure(c); !slices.Contains(reasons, text) {
			reasons = append(reasons, "also, "+text)
		}
	}
	remembers := func(c rule.Condition) bool { return c.Test == rule.Diff || c.Test == rule.FirstSeen }
	isStateless := r.Counts == nil && r.Scenario == "" && !slices.ContainsFunc(r.Conditions, remembers)
	if !tried && unmet == nil && isStateless {
		reasons = append(reasons, "the event meets the rule's own conditions")
	}
	return reasons
}

// obstacles finds where the event stopped on its way down the rule tree to r. It starts
// at siblings and returns one obstacle for each path that leads to r. steps holds the
// results of the siblings that the engine tried.
func (t *inquiry) obstacles(r *rule.Rule, siblings []*rule.Node, steps []*engine.Step, roots bool) (found []obstacle) {
	next := 0
	for _, n := range siblings {
		o := obstacle{rule: n.Rule, distance: distance(n, r)}
		switch {
		case next < len(steps) && steps[next].Node == n:
			o.step = steps[next]
			next++
		case !roots || n.Rule.Category == t.Category:
			o.taker = steps[len(steps)-1].Node.Rule
		}
		if o.distance > 0 && o.step != nil && o.step.Matched {
			found = append(found, t.obstacles(r, n.Children, o.step.Children, false)...)
		} else if o.distance >= 0 {
			found = append(found, o)
		}
	}
	return found
}

// distance returns how many levels below the tree node n the rule r first occurs: 0 if
// n is r itself, and -1 if r isn't in n's subtree.
func distance(n *rule.Node, r *rule.Rule) int {
	if n.Rule == r {
		return 0
	}
	least := -1
	for _, child := range n.Children {
		if d := distance(child, r); d >= 0 && (least < 0 || d+1 < least) {
			least = d + 1
		}
	}
	return least
}

func (t *inquiry) describe(o obstacle) string {
	who := "it"
	if o.distance == 1 {
		who = fmt.Sprintf("its parent %d (%s)", o.rule.ID, placeOf(o.rule))
	} else if o.distance > 1 {
		who = fmt.Sprintf("its ancestor %d (%s)", o.rule.ID, placeOf(o.rule))
	}
	switch {
	case o.taker != nil:
		if unmet := t.Worker.Unmet(o.rule); unmet != nil && o.distance > 0 {
			_, text := t.failure(unmet[0])
			return who + " wasn't tried and wouldn't match: " + text
		}
		return who + " wasn't tried, because " + tookFirst(o.taker, o.rule)
	case o.step == nil && o.rule.Scenario != "":
		return who + scenarioScope(o.rule)
	case o.step == nil:
		return fmt.Sprintf("%s is for decoders of type %s, but the event's type is %s", who, o.rule.Category, t.Category)
	case o.distance > 0:
		return who + " failed: " + t.step(o.step).Reason
	case o.step.Matched && t.leadsToWinner(o.rule):
		winner := t.Winner.Node.Rule
		return fmt.Sprintf("it matched, but %d (%s) below it matched too, and the deeper rule fires", winner.ID, placeOf(winner))
	case o.step.Matched && !o.rule.NoAlert:
		return fmt.Sprintf("it matched, but the event completed a scenario, so %d fires", t.Winner.Node.Rule.ID)
	case o.step.Matched:
		return "it matched, but a rule with noalert never fires"
	}
	return t.step(o.step).Reason
}
