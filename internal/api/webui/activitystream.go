package webui

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
)

// A page of a timeline reads one batch of events. If a rule floods the batch, the page only counts that
// rule's events, and reads the batch again without them.
const (
	batchSize = 100 // each row may cost the inflation of a block
	floodSize = 10  // of a batch; the rule must also have more than a batch in the period

	maxRereads = 3
	maxFloods  = 12 // keeps the query that excludes them within its limits
)

// stream is an entity's alerts, or its other events. Its Result sums up the whole period.
type stream struct {
	*alertList
	fields  []string  // whose values the summary counts
	address string    // of an address's view; otherwise empty
	before  time.Time // see activity.before

	rows    []eventRow // of the page, without the floods; the newest first
	floods  []flood
	horizon time.Time // the time of the last row, if older ones are unread
}

// eventRow is a row with the values of its JSON.
type eventRow struct {
	alertsearch.Row
	values map[string][]string
}

func (e *eventRow) isLogin() bool {
	return slices.Contains(e.values["rule.groups"], "authentication_success")
}

// floodCondition selects the events that are folded with e. Logins are folded only with those from the
// same address, so that routine can't hide an intruder's.
func (s *stream) floodCondition(e *eventRow) string {
	rule := ruleCondition(e.Rule)
	switch ip := sourceOfAlert(e.values); {
	case !e.isLogin() || ip != "" && ip == s.address:
		return rule
	case ip != "":
		return "(" + rule + " " + sourceCondition(ip) + ")"
	}
	return "(" + rule + " not srcip:(0.0.0.0/0 or *:*:*))"
}

// sourceCondition selects the events from a valid address. As a network, it matches every spelling.
func sourceCondition(ip string) string {
	if strings.Contains(ip, ":") {
		return "srcip:" + ip + "/128"
	}
	return "srcip:" + ip + "/32"
}

// flood stands for events that are too many to read.
type flood struct {
	condition string
	newest    eventRow
}

// read searches the summary of the period, and the rows of the page.
func (s *stream) read(find finder) error {
	q := s.Filter.selection()
	q.Bars, q.Top, q.Values, q.Firsts = chartBars, s.fields, maxCompanions, true
	q.Rows, q.JSON = batchSize, true
	if !s.before.IsZero() {
		q.Rows = 1
	}
	summary, err := find(q)
	if err != nil {
		return err
	}
	s.Result = new(*summary) // other requests share the original
	batch := summary
	if !s.before.IsZero() {
		if batch, err = s.readBatch(find); err != nil {
			return err
		}
	}
	for rereads := 0; ; rereads++ {
		s.take(batch)
		if batch.Older == "" || rereads == maxRereads {
			return nil
		}
		hadFloods := s.removeFloods()
		if !hadFloods {
			return nil
		}
		if s.hasAllOtherRows() {
			s.horizon = time.Time{}
			return nil
		}
		if batch, err = s.readBatch(find); err != nil {
			return err
		}
	}
}

// pageQuery returns a query for the events from start to the end of the page, or false if there are none.
// It begins at the first event, which spares a search of the older blocks.
func (s *stream) pageQuery(start time.Time, condition string) (q alertsearch.Query, ok bool) {
	q = s.Filter.selection()
	q.Text = alertquery.All(q.Text, condition)
	start = latest(s.Since, latest(start, s.first()))
	if !start.IsZero() {
		q.Since = instant(start)
	}
	if s.before.IsZero() || !s.Until.IsZero() && s.Until.Before(s.before) {
		return q, s.Counts.Total() > 0
	}
	q.Until = instant(s.before)
	return q, s.Counts.Total() > 0 && start.Before(s.before) && s.before.UnixMilli() > 0
}

func (s *stream) readBatch(find finder) (*alertsearch.Result, error) {
	condition := ""
	if len(s.floods) > 0 {
		condition = "not " + anyFlood(s.floods)
	}
	q, ok := s.pageQuery(time.Time{}, condition)
	if !ok {
		return &alertsearch.Result{Done: true}, nil
	}
	q.Rows, q.JSON = batchSize, true
	return s.findPart(find, q)
}

// findPart runs a further search, and adds its state and the gaps of further nodes to the summary.
func (s *stream) findPart(find finder, q alertsearch.Query) (*alertsearch.Result, error) {
	part, err := find(q)
	if err != nil {
		return nil, err
	}
	s.Done = s.Done && part.Done
	s.Progress = min(s.Progress, part.Progress)
	for _, g := range part.Gaps {
		isKnown := func(known alertsearch.Gap) bool { return known.Node == g.Node && known.Partial == g.Partial }
		if !slices.ContainsFunc(s.Gaps, isKnown) {
			s.Gaps = append(slices.Clip(s.Gaps), g)
		}
	}
	return part, nil
}

func anyFlood(floods []flood) string {
	conditions := make([]string, len(floods))
	for i, f := range floods {
		conditions[i] = f.condition
	}
	return "(" + strings.Join(conditions, " or ") + ")"
}

func (s *stream) take(batch *alertsearch.Result) {
	s.rows = nil
	for _, row := range batch.Rows {
		s.rows = append(s.rows, eventRow{row, alertValues(row.JSON)})
	}
	s.horizon = time.Time{}
	if batch.Older != "" {
		s.horizon = s.rows[len(s.rows)-1].Time
	}
}

// removeFloods moves the floods out of the rows, and reports whether there were any.
func (s *stream) removeFloods() bool {
	sizes := map[string]int{}
	for i := range s.rows {
		sizes[s.floodCondition(&s.rows[i])]++
	}
	known := len(s.floods)
	s.rows = slices.DeleteFunc(s.rows, func(e eventRow) bool {
		condition := s.floodCondition(&e)
		if slices.ContainsFunc(s.floods, func(f flood) bool { return f.condition == condition }) {
			return true
		}
		isFlood := sizes[condition] >= floodSize && valueOfRule(s.Result, e.Rule).Count > batchSize && len(s.floods) < maxFloods
		if isFlood {
			s.floods = append(s.floods, flood{condition, e})
		}
		return isFlood
	})
	return len(s.floods) > known
}

// foldsWholeRules reports whether the summary has the counts of all floods.
func (s *stream) foldsWholeRules() bool {
	return !slices.ContainsFunc(s.floods, func(f flood) bool { return f.condition != ruleCondition(f.newest.Rule) })
}

// hasAllOtherRows reports whether the floods and the rows add up to all events.
func (s *stream) hasAllOtherRows() bool {
	found := len(s.rows)
	for _, f := range s.floods {
		found += valueOfRule(s.Result, f.newest.Rule).Count
	}
	return s.before.IsZero() && s.foldsWholeRules() && found == s.Counts.Total()
}

// floodSteps returns a step for each rule whose floods have events from start on.
func (s *stream) floodSteps(find finder, start time.Time) (steps []*activityStep, err error) {
	if len(s.floods) == 0 {
		return nil, nil
	}
	counted := s.Result
	isWholePeriod := start.IsZero() && s.before.IsZero()
	if !isWholePeriod || !s.foldsWholeRules() {
		q, ok := s.pageQuery(start, anyFlood(s.floods))
		if !ok {
			return nil, nil
		}
		q.Top, q.Values, q.Firsts = []string{alertquery.RuleID}, maxFloods, true
		if counted, err = s.findPart(find, q); err != nil {
			return nil, err
		}
	}
	byRule := map[int][]flood{}
	for _, f := range s.floods {
		byRule[f.newest.Rule] = append(byRule[f.newest.Rule], f)
	}
	for _, f := range s.floods {
		own := byRule[f.newest.Rule]
		if own[0].condition == f.condition && valueOfRule(counted, f.newest.Rule).Count > 0 {
			steps = append(steps, s.floodStep(own, counted, start))
		}
	}
	return steps, nil
}

// valueOfRule returns a rule's count in a Result whose first Top is that of the rules.
func valueOfRule(found *alertsearch.Result, rule int) alertsearch.Value {
	if len(found.Top) == 0 {
		return alertsearch.Value{}
	}
	if rule == 0 {
		return alertsearch.Value{Count: found.Top[0].Missing}
	}
	for _, v := range found.Top[0].Values {
		if v.Value == strconv.Itoa(rule) {
			return v
		}
	}
	return alertsearch.Value{}
}

// top returns the summary's values of a field. It is empty if the search hasn't counted them.
func (s *stream) top(field string) alertsearch.Top {
	for _, top := range s.Top {
		if top.Field == field {
			return top
		}
	}
	return alertsearch.Top{}
}

// first returns the time of the first event, or zero if that isn't known.
func (s *stream) first() (first time.Time) {
	for _, t := range s.Firsts {
		if s.Done && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}
