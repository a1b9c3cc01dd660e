package webui

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
)

const (
	// maxAttempts is how many different attempts of one rule from one address a page lists. Beyond it,
	// they become one step. Other events do so beyond maxStepsOfRule.
	maxAttempts = 3

	maxNamedInStep = 3 // hosts, and accounts
)

// activityStep is a row of an entity's timeline: events of one rule. Its Group.First may be zero.
type activityStep struct {
	alertsearch.Group
	IsArchived bool
	IsFlood    bool // its events weren't read, so Hosts and Accounts are those of the latest

	Address         string // the source of all its events; may be empty
	Hosts, Accounts []link
	Open, List      string // the URLs of the latest event, and of all

	values map[string][]string // of the latest event
}

// likeness holds what the events of a step share.
type likeness struct {
	rule            int
	address         string
	agent, accounts string
	caption         alertsearch.Caption
}

// steps folds the rows from start on.
func (s *stream) steps(start time.Time) (steps []*activityStep) {
	var rows []*eventRow
	var keys []likeness
	variants := map[likeness]map[likeness]bool{}
	for i := range s.rows {
		e := &s.rows[i]
		if e.Time.Before(start) {
			break
		}
		key := likeness{e.Rule, sourceOfAlert(e.values), agentCondition(&e.Row), strings.Join(accountNames(e.values), "\n"), e.gist()}
		rows = append(rows, e)
		keys = append(keys, key)
		if variants[key.coarse()] == nil {
			variants[key.coarse()] = map[likeness]bool{}
		}
		variants[key.coarse()][key] = true
	}
	alike := map[likeness]*activityStep{}
	for i, e := range rows {
		key := keys[i]
		isBot := key.address != "" && e.Rule != 0 && !e.isLogin() && len(variants[key.coarse()]) > e.maxVariants()
		if isBot {
			key = key.coarse()
		}
		mayDiffer := !isBot && strings.HasSuffix(key.caption.Hint, "…") // in the rest of a shortened hint
		if alike[key] == nil || mayDiffer {
			alike[key] = s.newStep(e)
			steps = append(steps, alike[key])
		}
		alike[key].add(e)
	}
	for _, step := range steps {
		condition := ruleCondition(step.Rule)
		if step.Address != "" {
			condition += " " + sourceCondition(step.Address)
		}
		if len(step.Hosts) == 1 {
			condition += " " + agentCondition(&step.Latest)
		}
		step.List = s.listPath(condition, step.First, step.Last)
	}
	return steps
}

// gist returns e's caption. If the hint of an alert is only its log, gist has the whole log without
// its digits instead, because times and process ids differ between repeats.
func (e *eventRow) gist() alertsearch.Caption {
	caption := e.Caption()
	log := cmp.Or(e.values["full_log"]...)
	if e.Rule != 0 && e.Hint != "" && strings.HasPrefix(log, strings.TrimSuffix(e.Hint, "…")) {
		caption.Hint = strings.Join(strings.FieldsFunc(log, unicode.IsDigit), "")
	}
	return caption
}

// maxVariants returns how many different events like e a page lists.
func (e *eventRow) maxVariants() int {
	isAttempt := func(group string) bool {
		return slices.Contains([]string{"authentication_failed", "authentication_failures", "invalid_login", "attack", "recon"}, group)
	}
	if slices.ContainsFunc(e.values["rule.groups"], isAttempt) {
		return maxAttempts
	}
	return maxStepsOfRule
}

func (l likeness) coarse() likeness { return likeness{rule: l.rule, address: l.address} }

// newStep returns a step without events, whose latest one will be e.
func (s *stream) newStep(e *eventRow) *activityStep {
	return &activityStep{
		Group:      alertsearch.Group{Rule: e.Rule, Last: e.Time, Latest: e.Row, Caption: e.Caption()},
		IsArchived: s.Filter.Archives,
		Address:    sourceOfAlert(e.values),
		Open:       s.Filter.Open(&e.Row),
		values:     e.values,
	}
}

// add adds an event that is no newer than the step's others.
func (s *activityStep) add(e *eventRow) {
	s.Count++
	s.Level = max(s.Level, e.Level)
	s.First = e.Time
	s.Caption = s.Caption.Common(e.Caption())
	s.Hosts = appendLink(s.Hosts, link{agentName(&e.Row), hostPathOf(&e.Row)})
	for _, name := range accountNames(e.values) {
		s.Accounts = appendLink(s.Accounts, link{name, accountPath(name)})
	}
}

func appendLink(links []link, l link) []link {
	if slices.Contains(links, l) {
		return links
	}
	return append(links, l)
}

// floodStep returns the step of one rule's floods, which counted has counted from start on.
func (s *stream) floodStep(floods []flood, counted *alertsearch.Result, start time.Time) *activityStep {
	newest := slices.MaxFunc(floods, func(a, b flood) int { return a.newest.Time.Compare(b.newest.Time) }).newest
	step := s.newStep(&newest)
	step.add(&newest)
	value := valueOfRule(counted, step.Rule)
	step.IsFlood = true
	step.Count = value.Count
	step.First = counted.Firsts[step.Rule]
	step.Caption = alertsearch.Caption{Description: value.Label}
	step.List = s.listPath(anyFlood(floods), cmp.Or(step.First, start), step.Last)
	return step
}

// listPath returns the URL of the list of the stream's events that meet a condition. first may be zero.
func (s *stream) listPath(condition string, first, last time.Time) string {
	since := s.Filter.Since
	if !first.IsZero() {
		since = instant(first)
	}
	return s.Filter.With("query", alertquery.All(s.Filter.Text, condition), "since", since, "until", instant(last.Add(time.Millisecond)))
}

// Hint returns the step's hint, unless that repeats its address or an account.
func (s *activityStep) Hint() string {
	word, value, _ := strings.Cut(s.Caption.Hint, " ")
	isRepeated := word == "from" && s.Address != "" || word == "user" && len(s.Accounts) > 0
	if isRepeated && !strings.Contains(value, " ") {
		return ""
	}
	return s.Caption.Hint
}

// IsSpread reports whether the step's first and last events read as different times.
func (s *activityStep) IsSpread() bool {
	return !s.First.IsZero() && s.Last.Sub(s.First) >= time.Second
}

// someLinks holds the first of several links: {{template "some-links" .}}.
type someLinks struct {
	Named  []link
	Others int
}

// Some returns the first of the step's hosts or accounts.
func (*activityStep) Some(links []link) someLinks {
	named := links[:min(len(links), maxNamedInStep)]
	return someLinks{named, len(links) - len(named)}
}

// Besides returns the links without the one to the view's own entity.
func (a *activity) Besides(kind entityKind, links []link) []link {
	return slices.DeleteFunc(slices.Clone(links), func(l link) bool { return kind == a.Kind && strings.EqualFold(l.Name, a.Name) })
}
