package webui

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
)

const (
	// searchWait is how long a view waits for its searches, before it shows what they have found.
	searchWait = 3 * time.Second

	// maxExcludedRules keeps the query for the archives within its limits.
	maxExcludedRules = 50

	maxCompanions = 200 // that are counted, of each kind
)

// activity holds what the nodes know about an entity: a summary of the period, and a page of its timeline.
type activity struct {
	entity
	Alerts *stream
	Events *stream // the archived events that raised no alert

	Steps      []*activityStep // the newest first
	LacksSteps bool            // one millisecond has more events than fit the page

	params   url.Values // "since" and "until"
	before   time.Time  // the end of the page; zero on the first
	start    time.Time  // the start of the page; zero on the last
	mayBlock bool
}

// finder runs one search of a view.
type finder func(alertsearch.Query) (*alertsearch.Result, error)

// patientFinder returns a finder that repeats its searches until they are done, or searchWait has passed.
func (h *Handler) patientFinder(ctx context.Context, who alertsearch.User, now time.Time) finder {
	deadline := time.Now().Add(searchWait)
	return func(q alertsearch.Query) (*alertsearch.Result, error) {
		q.Now = now
		for {
			found, err := h.cfg.Alerts.Search(ctx, who, q)
			if err != nil || found.Done || time.Now().After(deadline) {
				return found, err
			}
		}
	}
}

// searchTime returns an alertsearch.Query.Now for a new search.
func searchTime() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// activityOf searches an entity's alerts and archived events. query may have "since", "until", "before" and "now".
func (h *Handler) activityOf(r *request, e entity, query url.Values) (*activity, error) {
	a := &activity{entity: e, params: filled(query, "since", "until"), mayBlock: r.mayBlock()}
	var err error
	if query.Has("before") {
		if a.before, err = time.Parse(time.RFC3339, query.Get("before")); err != nil {
			return nil, badFilter("The parameter “before” must be a time, such as 2026-05-14T09:30:00Z.")
		}
	}
	selection := filled(query, "until", "now")
	selection.Set("since", cmp.Or(query.Get("since"), "all"))
	selection.Set("view", listView)
	selection.Set("query", e.condition)
	if a.Alerts, err = a.newStream(selection); err != nil {
		return nil, err
	}
	find := h.patientFinder(r.Context(), r.searcher(), cmp.Or(a.Alerts.Filter.now, searchTime()))
	if err := a.Alerts.read(find); err != nil {
		return nil, err
	}
	selection.Set("archives", "1")
	selection.Set("query", alertquery.All(e.condition, a.Alerts.exclusion()))
	if a.Events, err = a.newStream(selection); err != nil {
		return nil, err
	}
	if !a.Alerts.Done { // it isn't known yet which events are alerts
		a.Events.Result = &alertsearch.Result{}
	} else if err := a.Events.read(find); err != nil {
		return nil, err
	}
	if err := a.arrange(find); err != nil {
		return nil, err
	}
	return a, nil
}

func (a *activity) newStream(selection url.Values) (*stream, error) {
	f, err := parseAlertFilter(selection)
	if err != nil {
		return nil, err
	}
	if f.Mistake != nil {
		return nil, badFilter(f.Mistake.Reason)
	}
	s := &stream{alertList: &alertList{Filter: f}, before: a.before}
	s.fields = []string{alertquery.RuleID, alertquery.RuleLevel, alertquery.AgentName, alertquery.User, "srcip"}
	if a.Kind == addressKind {
		s.fields = s.fields[:len(s.fields)-1]
		s.address = a.Name
	}
	return s, nil
}

// exclusion returns a condition that leaves these alerts out of the archives, which hold them too.
func (s *stream) exclusion() string {
	rules := s.top(alertquery.RuleID)
	if len(rules.Values) == 0 {
		return ""
	}
	if len(rules.Values) > maxExcludedRules {
		lowest := alertsearch.High
		for _, v := range s.top(alertquery.RuleLevel).Values {
			level, _ := strconv.Atoi(v.Value) // the index has only numbers
			lowest = min(lowest, level)
		}
		return "not level:>=" + strconv.Itoa(lowest)
	}
	var ids []string
	for _, v := range rules.Values {
		ids = append(ids, alertquery.Quote(v.Value))
	}
	return "not rule:(" + strings.Join(ids, " or ") + ")"
}

// arrange ends the page where the first stream has unread events, and folds the events into steps.
func (a *activity) arrange(find finder) error {
	streams := []*stream{a.Alerts, a.Events}
	horizon := latest(a.Alerts.horizon, a.Events.horizon)
	if !horizon.IsZero() {
		a.start = horizon.Add(time.Millisecond) // the next page has all of that millisecond
		hasLater := func(s *stream) bool { return len(s.rows) > 0 && s.rows[0].Time.After(horizon) }
		if !slices.ContainsFunc(streams, hasLater) {
			a.start = horizon
			a.LacksSteps = true
		}
	}
	for _, s := range streams {
		floods, err := s.floodSteps(find, a.start)
		if err != nil {
			return err
		}
		a.Steps = slices.Concat(a.Steps, s.steps(a.start), floods)
	}
	slices.SortStableFunc(a.Steps, func(x, y *activityStep) int { return y.Last.Compare(x.Last) })
	return nil
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// IsDone reports whether all searches have ended.
func (a *activity) IsDone() bool { return a.Alerts.Done && a.Events.Done }

// IsOlder reports whether the page is a later one than the first.
func (a *activity) IsOlder() bool { return !a.before.IsZero() }

// IsEmpty reports whether the period has no event of the entity.
func (a *activity) IsEmpty() bool { return a.Alerts.Counts.Total()+a.Events.Counts.Total() == 0 }

// with returns the URL of the timeline after the changes, which are pairs of a name and a value.
func (a *activity) with(changes ...string) string {
	path, own, _ := strings.Cut(a.path, "?")
	values, _ := url.ParseQuery(own) // this package has encoded it
	maps.Copy(values, a.params)
	for change := range slices.Chunk(changes, 2) {
		values.Del(change[0])
		if change[1] != "" {
			values.Set(change[0], change[1])
		}
	}
	return address(path, values, "", "")
}

// Newest returns the URL of the timeline's first page.
func (a *activity) Newest() string { return a.with() }

// Older returns the URL of the timeline's next page, or "".
func (a *activity) Older() string {
	if a.start.IsZero() || !a.IsDone() {
		return ""
	}
	return a.with("before", instant(a.start)) + "#timeline"
}

// Resume returns the URL that continues the unfinished searches.
func (a *activity) Resume() string {
	before := ""
	if a.IsOlder() {
		before = instant(a.before)
	}
	return a.with("now", instant(a.Alerts.Now), "before", before)
}

// Periods returns links to the usual periods.
func (a *activity) Periods() (tabs []tab) {
	for _, p := range [][2]string{{"24h", "24 hours"}, {"7d", "7 days"}, {"30d", "30 days"}, {"", "All time"}} {
		isCurrent := p[0] == a.params.Get("since") && !a.params.Has("until")
		tabs = append(tabs, tab{link{p[1], a.with("since", p[0], "until", "")}, isCurrent})
	}
	return tabs
}

// BlockPath returns the URL of the form that blocks an address, or "" if the user may not.
func (a *activity) BlockPath(ip string) string {
	if !a.mayBlock {
		return ""
	}
	reason := "Seen with the " + string(a.Kind) + " " + a.Name
	var worst *activityStep
	for _, s := range a.Steps {
		if s.Address == ip && (worst == nil || s.Level > worst.Level) {
			worst = s
		}
	}
	if worst != nil {
		reason = worst.Title()
	} else if a.Kind == addressKind {
		reason = ""
	}
	return blockFormPath(ip, reason, a.path)
}

// OutsideBlockPath is like BlockPath, but only for an outside address other than the view's own.
func (a *activity) OutsideBlockPath(ip string) string {
	if a.Kind == addressKind || !isOutside(ip) {
		return ""
	}
	return a.BlockPath(ip)
}
