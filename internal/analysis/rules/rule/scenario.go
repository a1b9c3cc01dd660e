package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rulexml"
)

// Scenario is the text of a rule's <scenario> (docs/reference/shipped-rules.md#scenarios). Such a rule is a root
// of ScenarioCategory, and is tried after another rule has found a login.
type Scenario string

// The scenarios.
const (
	ManyFailures Scenario = "failures"
	ManyAccounts Scenario = "accounts"
	BreakIn      Scenario = "break-in"
)

// ScenarioCategory is the Category of scenarios and of the rules below them. No decoder has this type.
const ScenarioCategory = "scenario"

// scenarioRank puts the scenarios after all other roots, in the order of loading.
const scenarioRank = -2

// Login classifies the events of a rule for the scenarios.
type Login uint8

// The classes of logins.
const (
	NoLogin Login = iota
	FailedLogin
	GoodLogin
	Guessing        // the rule counts failed logins
	ExcusedGuessing // the rule lowers the level of such a rule
)

// Echo marks a failed login that another line reports too. It is a rule's group, or the name of a
// decoder's refinement if only some events of a rule are echoes.
const Echo = "authentication_echo"

// Takes reports whether the scenario is tried on the events of a rule with the given meaning.
func (s Scenario) Takes(l Login) bool {
	if s == BreakIn {
		return l == GoodLogin
	}
	return s != "" && l == FailedLogin
}

// setScenario parses <scenario>.
func (f *file) setScenario(d *draft, text string) error {
	names := []string{string(ManyFailures), string(ManyAccounts), string(BreakIn)}
	if !slices.Contains(names, text) {
		return f.RefuseWithOwnText("The scenario %.40q of rule %d is unknown. %s", text, d.id, rulexml.OneOf(text, names...))
	}
	d.becomeScenario(Scenario(text))
	return nil
}

func (d *draft) becomeScenario(s Scenario) {
	d.scenario = s
	d.category = ScenarioCategory
	d.rank = scenarioRank
}

// checkScenario refuses a scenario with elements that would have no effect.
func (f *file) checkScenario(d *draft) error {
	hasParents := d.ifSID != nil || d.ifGroup != nil || d.ifLevel != nil || d.category != ScenarioCategory
	if hasParents || d.context || d.global || len(d.same)+len(d.different) > 0 {
		return f.RefuseWithOwnText("Rule %d is a scenario, which counts all logins of a client; remove its parents and its other elements for counting.", d.id)
	}
	if old := f.byID[d.id]; d.overwrite && old.scenario == "" {
		return f.RefuseWithOwnText("Rule %d is a scenario, but the rule that it overwrites isn't; give it a new id.", d.id)
	}
	return nil
}

// setLogins sets the Login of the rules at and below nodes. parent is nil for the roots.
func setLogins(nodes []*Node, parent *Rule) {
	for _, n := range nodes {
		if n.Rule.Login == NoLogin {
			n.Rule.Login = n.Rule.login(parent)
		}
		setLogins(n.Children, n.Rule)
	}
}

// login returns the meaning that the rule has by its groups, or else inherits.
func (r *Rule) login(parent *Rule) Login {
	inherited, isLower := NoLogin, false
	if parent != nil {
		inherited, isLower = parent.Login, r.Level < parent.Level
	}
	isGuessing := r.inGroup("authentication_failures") && (r.Counts != nil || inherited == Guessing)
	countsClient := r.Counts != nil && !r.NoAlert && slices.Contains(r.Counts.Same, Subject(event.SrcIP))
	reportsAttack := countsClient && inherited == FailedLogin && r.Level >= guessingLevel
	switch {
	case r.Scenario == BreakIn:
		return NoLogin
	case r.Scenario != "", isGuessing && r.Level > 0, reportsAttack:
		return Guessing
	case inherited == ExcusedGuessing, inherited == Guessing && isLower:
		return ExcusedGuessing
	case inherited == Guessing:
		return Guessing
	case r.Level == 0, r.inGroup(Echo):
		return NoLogin
	case r.inGroup("authentication_failed"), r.inGroup("win_authentication_failed"):
		return FailedLogin
	case r.inGroup("authentication_failures"): // the product itself has counted
		return Guessing
	case r.inGroup("authentication_success"):
		return GoodLogin
	case isLower:
		return NoLogin
	}
	return inherited
}

// guessingLevel is the level from which a rule that counts a client's failed logins reports an attack.
const guessingLevel = 10

func (r *Rule) inGroup(name string) bool {
	return strings.Contains(r.Groups, name) && slices.Contains(SplitGroups(r.Groups), name)
}
