package engine

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
)

// verdict returns a new verdict in which no rule is set yet. If a <check_diff>
// condition found that the log has changed, the verdict includes the previous log, even
// if the rule with that condition didn't match in the end.
func (w *Worker) verdict() event.Verdict {
	if w.previous == nil {
		return event.Verdict{}
	}
	return event.Verdict{HasPrevious: true, Previous: *w.previous}
}

// conclude builds the verdict for a rule that fired, and remembers the event for
// frequency rules. The argument hits is the number of times that the rule has fired in
// the current hour.
func (w *Worker) conclude(r *rule.Rule, hits uint32) event.Verdict {
	v := w.verdict()
	v.Fired = int(hits)
	if standIn := w.trustedStandIn(r); standIn != nil {
		return w.concludeTrusted(r, standIn, v)
	}
	remember := r.Level > 0
	if remember && r.Counts != nil && r.Counts.IgnoresPerKey {
		w.beginIgnoring(r.Counts)
	}
	if remember && r.IgnoresAll() && w.ignored(r) {
		if w.engine.options.TestSession {
			v.Ignored, remember = true, false
		} else if r = w.parent; r == nil {
			w.noteLogin(notRemembered)
			return w.verdict()
		} else {
			v.IsParent = true
			w.earlier = w.earlier[:0]
		}
	}
	w.keep(r, remember)
	v.Rule = &r.Rule
	v.Description = w.describe(r)
	if len(w.earlier) > 0 {
		v.Earlier = slices.Clone(w.earlier)
		isOnlyDiff := v.HasPrevious && len(v.Earlier) == 2 && v.Earlier[1] == v.Previous
		if !isOnlyDiff {
			v.Origins = slices.Clone(w.origins[:len(w.earlier)])
		}
	}
	if remember {
		w.timeAlert(v.Rule)
	}
	return v
}

// keep stores the current event for the scenarios and, if isCounted, for the rules that count r. It
// unlocks the shared memory early, because every worker needs that lock for logins.
func (w *Worker) keep(r *rule.Rule, isCounted bool) {
	remembered := notRemembered
	if isCounted {
		remembered = w.rememberShared(r)
	}
	last := remembered
	if w.login.staysCounted && r != w.login.rule {
		w.rememberOwn(remembered)
		last = w.rememberShared(w.login.rule)
	}
	w.noteLogin(remembered)
	w.unlockGlobal()
	w.rememberOwn(last)
}

// minClockStep is in seconds. An ignore period that begins further in the future shows that the clock
// was set back.
const minClockStep = 60

// ignored reports whether the rule's "ignore" attribute still suppresses it after it
// last fired. If it doesn't, the rule is about to fire, so a new ignore period begins.
func (w *Worker) ignored(r *rule.Rule) bool {
	t := w.rules.tallies[r.Index]
	began := &t.ignoring
	since := began.Load()
	at := w.moment()
	now := at.Arrival
	if at.Delay.IsBacklog() {
		now = at.Own()
	}
	late := since - now - int64(workerLateness.Seconds())
	if at.Delay.IsBacklog() || late > 0 && late <= w.engine.memories.backlog.Load() {
		// The event has waited in a backlog, at its sender or since before the period began.
		began = &t.ignoringLate
		if since = began.Load(); since-now >= r.Ignore {
			began.CompareAndSwap(since, 0)
			since = 0
		}
	}
	wasClockSetBack := began == &t.ignoring && late > w.engine.memories.backlog.Load()+minClockStep
	if since != 0 && now-since < r.Ignore && !wasClockSetBack {
		return true
	}
	if since != 0 && w.engine.options.TestSession {
		began.Store(0) // like Wazuh's logtest: the next match, not this one, starts a new period
		return false
	}
	if !began.CompareAndSwap(since, now) {
		return true // another worker has just started the period
	}
	w.changes.ignoring(r.ID, t)
	return false
}

// maxDescribed limits the bytes of the fields' values in one description. A usual description
// then still fits into a keyword field of OpenSearch.
const maxDescribed = 16 << 10

// describe returns the rule's description with the event's fields substituted. Values beyond
// maxDescribed are cut, and end with "...".
func (w *Worker) describe(r *rule.Rule) string {
	if len(r.Parts) == 0 || len(r.Parts) == 1 && r.Parts[0].Text != "" {
		return r.Description
	}
	text, room := w.scratch[:0], maxDescribed
	for _, part := range r.Parts {
		if part.Text != "" {
			text = append(text, part.Text...)
			continue
		}
		value, _ := w.text(part.Subject)
		if r.Category == rule.ScenarioCategory && w.rules.tree.SubjectName(part.Subject) == "client" {
			value = w.clientName()
		}
		if len(value) <= room {
			text, room = append(text, value...), room-len(value)
			continue
		}
		w.event.Cut |= event.CutValue
		text, room = append(append(text, strings.ToValidUTF8(value[:room], "")...), "..."...), 0
	}
	w.scratch = text
	return string(text)
}

// GaveUpRule is the rule of the alert that is raised when a pattern search gives up at its
// limit (see match.GaveUp). It is built in, so that it works with every ruleset. Neither
// Wazuh's ruleset nor Testudo's uses its id.
var GaveUpRule = &event.Rule{
	ID: 12, Level: 10, Groups: "testudo,search_limit,", AlwaysLog: true, NoCounter: true,
	Description: "A pattern gave up on an event, which may hide an attack.",
	OwnAdvice: event.Advice{
		Means: "A rule or decoder needed too long for an event, so the event wasn't fully checked.",
		Check: "Read the log for signs of an attack, and see whether the named rule or decoder is your own.",
		Do:    "If the log is ordinary, simplify the pattern; 'testudo logtest' shows whether it still gives up.",
	},
}

// gaveUpStart begins the description of each alert of GaveUpRule.
const gaveUpStart = "A pattern of "

// IsGaveUpAlert reports whether an alert is of GaveUpRule, and not of a user's rule with its id.
func IsGaveUpAlert(id int, description string) bool {
	return id == GaveUpRule.ID && strings.HasPrefix(description, gaveUpStart)
}

// GaveUpVerdict returns the verdict of the further alert about an event that has a GaveUp.
func GaveUpVerdict(e *event.Event) *event.Verdict {
	return &event.Verdict{
		Rule:        GaveUpRule,
		Description: gaveUpStart + strings.Join(e.GaveUp, ", ") + " gave up on an event of agent " + e.AgentID + ", which may hide an attack.",
	}
}
