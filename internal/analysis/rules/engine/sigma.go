package engine

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/analysis/rules/sigmawindow"
)

// sigmaRules holds the Sigma rules of a ruleset.
type sigmaRules struct {
	*sigma.Set
	tallies      []*tally // indexed by sigma.Rule.Index
	byKey        map[uint64]*sigma.Rule
	byIdentity   map[uint64]*sigma.Rule // the correlations
	correlations []*sigmawindow.Rule
}

func newSigmaRules(set *sigma.Set) sigmaRules {
	s := sigmaRules{Set: set, byKey: make(map[uint64]*sigma.Rule, len(set.Rules)), byIdentity: map[uint64]*sigma.Rule{}}
	for _, r := range set.Rules {
		s.tallies, s.byKey[r.Key] = append(s.tallies, new(tally)), r
		if c := r.Correlation; c != nil {
			s.byIdentity[c.Identity], s.correlations = r, append(s.correlations, &c.Rule)
		}
	}
	return s
}

// Finding is a match of a Sigma rule. If only correlations use the rule, it has the options
// no_log and no_ar, so that the finding is no alert.
type Finding struct {
	Rule    *sigma.Rule
	Event   *event.Event // may be a copy with further fields; for a correlation, its last event
	Verdict event.Verdict
}

// Sigma applies the Sigma rules to an event that Process or Evaluate has just got. The result is
// valid until the next event.
func (w *Worker) Sigma(e *event.Event) []Finding {
	return w.findingsOf(e, w.matchSigma(e))
}

// matchSigma tracks the process that an event reports, and returns the event's matches.
func (w *Worker) matchSigma(e *event.Event) []sigma.Match {
	if w.matcher == nil {
		return nil
	}
	if w.matcher.ReportedProcess(e, &w.process) {
		e.Ancestry = w.processes.Add(e, &w.process)
	}
	return w.matcher.Match(e)
}

// findingsOf returns the findings of an event's matches, and of the correlations that they complete.
func (w *Worker) findingsOf(e *event.Event, matches []sigma.Match) []Finding {
	w.findings = w.findings[:0]
	if len(matches) == 0 {
		return w.findings
	}
	if w.drops(e) || w.event != e { // the XML rules haven't seen it
		w.begin(e)
	}
	w.moment()
	var counted []sigmaMatch
	for _, m := range matches {
		if w.YieldedTo(m.Rule) == nil {
			w.note(m.Rule, withFields(e, m.Details...), nil, nil)
		}
		if m.Rule.Feeds != nil {
			counted = append(counted, sigmaMatch{m.Rule.Key, m.Fields})
		}
	}
	if counted == nil {
		return w.findings
	}
	e.BuildText()
	if o := &w.engine.options; o.Share != nil && (o.IsShared == nil || o.IsShared()) {
		w.counter.forwarded.Sigma = counted
		w.share()
	} else {
		k := w.counting()
		k.event = withFields(e, matches[0].Details...)
		w.correlate(k, counted)
	}
	return w.findings
}

// withFields returns e, or a copy of it with further fields.
func withFields(e *event.Event, fields ...event.DynamicField) *event.Event {
	if len(fields) == 0 {
		return e
	}
	described := *e
	described.Dynamic = slices.Concat(e.Dynamic, fields)
	return &described
}

// YieldedTo returns the XML rule that takes the place of a detection for the current event, or nil.
func (w *Worker) YieldedTo(detection *sigma.Rule) *rule.Rule {
	for _, r := range [...]*rule.Rule{w.fired, w.parent} {
		if r != nil && slices.Contains(detection.YieldsTo, r.ID) {
			return r
		}
	}
	return nil
}

// Matcher returns the worker's matcher, for explanations. It is nil if there are no Sigma rules.
func (w *Worker) Matcher() *sigma.Matcher { return w.matcher }

func (w *Worker) note(r *sigma.Rule, e *event.Event, earlier []string, origins []event.Origin) {
	e.UseLocator(w.rules.locator)
	fired := w.rules.sigma.tallies[r.Index].hits.Add(1)
	verdict := event.Verdict{Rule: &r.Rule, Description: r.Description, Fired: int(fired), Earlier: earlier, Origins: origins}
	w.findings = append(w.findings, Finding{r, e, verdict})
}

// counting is the state of counting one event for correlations.
type counting struct {
	event *event.Event
	at    int64
	delay logtime.Delay
	done  map[sigmawindow.Hit]bool // a window counts the event once, however many rules lead to it
}

func newCounting(e *event.Event, at int64) counting {
	return counting{event: e, at: at, done: map[sigmawindow.Hit]bool{}}
}

// counting returns the state for the current event.
func (w *Worker) counting() counting {
	k := newCounting(w.event, w.event.Received.UnixNano())
	k.delay = w.moment().Delay
	return k
}

// correlate counts an event for the correlations of the rules that it has matched.
func (w *Worker) correlate(k counting, matches []sigmaMatch) {
	type pending struct {
		feed  *sigma.Feed
		match sigmaMatch
		hit   sigmawindow.Hit
	}
	var all []pending
	for _, m := range matches {
		r := w.rules.sigma.byKey[m.Key]
		for i := 0; r != nil && i < len(r.Feeds); i++ { // r is nil if the sending node has other rules
			hit, ok := w.hitOf(&r.Feeds[i], m.Fields)
			key := sigmawindow.Hit{Key: hit.Key, Value: hit.Value}
			if ok && !k.done[key] {
				k.done[key] = true
				all = append(all, pending{&r.Feeds[i], m, hit})
			}
		}
	}
	// Later steps of a sequence come first, so that one event can't take two in a row.
	slices.SortStableFunc(all, func(a, b pending) int { return b.feed.Input - a.feed.Input })
	for _, p := range all {
		slides := p.feed.To.Correlation.Slides()
		p.hit.Time = k.at
		p.hit.Origin = k.event.Origin()
		if slides {
			p.hit.Evidence = strings.Clone(k.event.Full)
		} else { // the alert comes later, and needs the whole event
			whole := forwardedEvent{Event: k.event, Sigma: []sigmaMatch{p.match}}
			p.hit.Evidence = string(whole.appendTo(nil))
		}
		outcome, ended := w.addHit(&p.feed.To.Correlation.Rule, p.hit, k.delay)
		switch {
		case ended && slides:
			w.changes.outcome(&outcome)
			a := outcome.Alerts[0]
			earlier := a.Evidence[min(1, len(a.Evidence)):]
			w.fire(k, p.feed, p.match.Fields, a.Measure, earlier, outcome.Origins)
		case ended:
			w.closed(&outcome, k.event.Received)
		}
	}
}

// hitOf returns what a correlation counts of an event with the given fields. It returns false if
// the event lacks one, or if a number isn't one.
func (w *Worker) hitOf(feed *sigma.Feed, fields []event.DynamicField) (hit sigmawindow.Hit, ok bool) {
	c := feed.To.Correlation
	hash := func(names []string) (sum uint64, ok bool) {
		for _, name := range names {
			value, ok := fieldOf(fields, name)
			if !ok {
				return 0, false
			}
			sum = frequency.Mix(sum, hashText(w.engine.memories.seed, sigma.Fold(value)))
		}
		return sum, true
	}
	hit.Rule, hit.Count = c.Identity, 1
	if hit.Group, ok = hash(feed.GroupBy); !ok {
		return hit, false
	}
	switch c.Kind {
	case sigmawindow.Events:
	case sigmawindow.Inputs, sigmawindow.Sequence:
		hit.Value = uint64(feed.Input)
	case sigmawindow.Values, sigmawindow.Share:
		hit.Value, ok = hash(feed.Fields)
	case sigmawindow.Sum, sigmawindow.Average, sigmawindow.Percentile, sigmawindow.Median:
		text, _ := fieldOf(fields, feed.Fields[0])
		hit.Sum, ok = sigma.ParseNumber(text)
		if c.Kind == sigmawindow.Percentile || c.Kind == sigmawindow.Median {
			hit.Value = math.Float64bits(hit.Sum)
		}
	}
	return hit, ok
}

func fieldOf(fields []event.DynamicField, name string) (string, bool) {
	for _, f := range fields {
		if f.Name == name {
			return f.Value, true
		}
	}
	return "", false
}

// fire notes the finding of the correlation that feed leads to, and counts it for those above.
func (w *Worker) fire(k counting, feed *sigma.Feed, fields []event.DynamicField, measure float64, earlier []string, origins []event.Origin) {
	r, e := feed.To, k.event
	group, shown := make([]event.DynamicField, len(feed.GroupBy)), make([]string, len(feed.GroupBy))
	for i, name := range r.Correlation.GroupBy {
		value, _ := fieldOf(fields, feed.GroupBy[i])
		group[i], shown[i] = event.DynamicField{Name: name, Value: value}, name+"="+value
	}
	described := withFields(e,
		event.DynamicField{Name: "sigma.group", Value: strings.Join(shown, ", ")},
		event.DynamicField{Name: "sigma.measure", Value: strconv.FormatFloat(measure, 'f', -1, 64)})
	w.note(r, described, earlier, origins)
	w.correlate(k, []sigmaMatch{{r.Key, slices.Concat(group, fields)}}) // an alias hides a field of its name
}

// closed raises the alerts of a window that doesn't slide.
func (w *Worker) closed(o *sigmawindow.Outcome, now time.Time) {
	w.changes.outcome(o)
	r := w.rules.sigma.byIdentity[o.Rule]
	for _, a := range o.Alerts {
		if r == nil || len(a.Evidence) == 0 {
			continue
		}
		s, err := parseForwarded([]byte(a.Evidence[0]))
		if err != nil || len(s.Sigma) == 0 || w.rules.sigma.byKey[s.Sigma[0].Key] == nil {
			continue // impossible while the identity is the same
		}
		feeds := w.rules.sigma.byKey[s.Sigma[0].Key].Feeds
		s.Event.Received = now
		i := slices.IndexFunc(feeds, func(f sigma.Feed) bool { return f.To == r })
		w.fire(newCounting(s.Event, o.To), &feeds[i], s.Sigma[0].Fields, a.Measure, nil, o.Origins)
	}
}

// CloseWindows judges the windows of correlations that ended more than delay before now. It
// takes them in the order of their ends, so that the correlations above them count each result in
// time. A finding's event has the time of that end.
func (w *Worker) CloseWindows(now time.Time, delay time.Duration) []Finding {
	for w.findings = nil; ; {
		o, ok := w.engine.windows.CloseNext(now, delay+w.engine.backlog())
		if !ok {
			return slices.Clone(w.findings)
		}
		w.closed(&o, time.Unix(0, o.To))
	}
}

// HasCorrelations reports whether the current ruleset has Sigma correlations.
func (e *Engine) HasCorrelations() bool { return e.rules.Load().sigma.correlations != nil }

func (e *Engine) backlog() time.Duration {
	return time.Duration(e.memories.backlog.Load()) * time.Second
}

// lateness returns how long correlations keep events beyond their timespan.
func (e *Engine) lateness() time.Duration {
	if e.options.Share != nil {
		return NodeLateness + e.backlog()
	}
	return workerLateness + e.backlog()
}
