package engine

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/scenario"
)

// This file applies the scenarios (docs/reference/shipped-rules.md#scenarios). They are tried after the other
// rules, so they never take an event from a product's own counting rule.

// scenarios holds the rules with <scenario>.
type scenarios struct {
	roots    []*node
	shortest int64 // the shortest timeframe in which one counts failures
	limits   scenario.Limits
}

func newScenarios(roots []*node) scenarios {
	s := scenarios{shortest: math.MaxInt64}
	for _, n := range roots {
		r := n.rule
		timeframe := int64(n.rule.Timeframe)
		if r.Scenario == "" {
			continue
		}
		s.roots = append(s.roots, n)
		s.limits.Frequency = max(s.limits.Frequency, r.Frequency)
		if r.Scenario != rule.BreakIn {
			s.shortest = min(s.shortest, timeframe)
		}
		if timeframe > s.limits.Timeframe {
			s.limits.Timeframe = timeframe
			s.limits.Rule = r.ID
		}
	}
	return s
}

// loginState is the current event as the scenarios see it.
type loginState struct {
	scenario.Note
	rule            *rule.Rule // the rule that matched; nil if the event isn't a login
	hasAddress      bool
	staysCounted    bool // a scenario has taken the event, but users' rules still count it for its rule
	known           *scenario.Client
	here, elsewhere *scenario.Note // see scenario.Client.Reported

	// A product's own counting rule comes first if it has counted as many events as a scenario needs.
	productCount     int
	productTimeframe int64 // timeframe of that rule, if it has fired
}

// escalate returns the scenario, or a rule below it, that fires for an event of the given rule.
// Otherwise it returns that rule.
func (w *Worker) escalate(fired *rule.Rule) *rule.Rule {
	if fired == nil || fired.Login == rule.NoLogin || w.rules.scenarios.roots == nil || !w.beginLogin(fired) {
		return fired
	}
	if fired.Context { // a rule that has completed its own count keeps its alert
		return fired
	}
	if w.recorder != nil {
		w.recorder.last = nil // the next step is a root
	} else if w.login.known == nil && w.login.Times == 1 {
		return fired
	}
	parent := w.parent
	for _, root := range w.rules.scenarios.roots {
		if !root.rule.Scenario.Takes(fired.Login) || root.rule.Level < fired.Level {
			continue
		}
		w.parent = nil
		if raised := w.try(root); raised != nil && !w.progress.isStale {
			w.parent = cmp.Or(w.parent, fired)
			w.report(root.rule, raised)
			return raised
		}
	}
	w.parent = parent
	return fired
}

// noteKinds maps the meaning of a rule to the note about its events.
var noteKinds = [...]scenario.Kind{
	rule.FailedLogin:     scenario.Failure,
	rule.GoodLogin:       scenario.Success,
	rule.Guessing:        scenario.Report,
	rule.ExcusedGuessing: scenario.Excuse,
}

// beginLogin fills in w.login, and locks the shared memory if the login can change it. It returns false
// if the event is an echo, or has neither an address nor an account.
func (w *Worker) beginLogin(fired *rule.Rule) bool {
	l, e := &w.login, w.event
	l.IsEcho = e.Refinement == rule.Echo
	if l.IsEcho && fired.Login == rule.FailedLogin {
		return false
	}
	l.Account = w.account()
	l.Client, l.hasAddress = w.client(l.Account)
	if l.Client == 0 {
		return false
	}

	l.rule = fired
	l.Kind = noteKinds[fired.Login]
	if l.Kind == scenario.Failure {
		l.Products = w.product()
		e.BuildText() // failures are stored with their text; build it before taking the lock
	}
	l.Time = w.now
	l.Delay = w.moment().Delay
	l.Times = 1 + e.Repeats
	l.Host = w.host()
	l.Pause = cmp.Or(l.productTimeframe, min(w.rules.scenarios.shortest, w.rules.scenarios.limits.Timeframe))

	w.progress.hasCounted = true
	wasLocked := w.counter.locked
	w.lockGlobal()
	l.known = w.engine.memories.logins.Client(l.Client)
	l.here, l.elsewhere = l.known.Reported(&l.Note)
	if l.Kind == scenario.Success && l.known == nil && !wasLocked { // the usual login, which changes nothing
		w.unlockGlobal()
	}
	return true
}

// secondLogTime is the number of seconds within which a second log repeats a reported attack, as a web
// server's error log does after its access log.
const secondLogTime = 10

// isReportedByOtherRule reports whether a product's counting rule stays silent although its count is complete,
// because another rule reports the same attack. Users' rules, and rules that start an active response,
// always fire.
func (w *Worker) isReportedByOtherRule(r *rule.Rule) bool {
	if r.Login != rule.Guessing || !r.IsShipped() || r.NoAlert || w.responds(r) {
		return false
	}
	key, _ := w.client(w.account())
	at := w.moment()
	product := w.product()
	isEcho := w.event.Refinement == rule.Echo
	w.lockGlobal()
	known := w.engine.memories.logins.Client(key)
	failure := scenario.Note{Time: at.Arrival, Delay: at.Delay, Host: w.host()}
	report, _ := known.Reported(&failure)
	switch {
	case report == nil || report.IsSlow:
		return isEcho && len(known.Failures(w.counter.failures[:0], at, int64(r.Timeframe))) >= r.Frequency/2
	case isEcho:
		return !report.IsEcho
	case report.Products == 0 || report.Products == product || report.Host != w.host() || report.Kind == scenario.Excuse:
		return false
	default:
		return report.Products&product == product || at.Distance(report.Moment()) <= secondLogTime
	}
}

func (w *Worker) responds(r *rule.Rule) bool {
	responds := w.engine.options.Responds
	return responds != nil && responds(&r.Rule)
}

// completes reports whether the current login completes a scenario.
func (w *Worker) completes(r *rule.Rule) bool {
	l, k, all := &w.login, &w.counter, &w.rules.scenarios
	at := l.Moment()
	timeframe := int64(r.Timeframe)
	k.seen = 0
	k.failures = k.failures[:0]
	if w.progress.isStale { // a pause has unlocked the client, and the walk will be repeated
		return false
	}
	if r.Scenario == rule.BreakIn {
		return l.hasAddress && l.known.IsBreakIn(&l.Note, timeframe, !w.sendsLogins())
	}

	silences := func(report *scenario.Note) bool {
		return report != nil && (!report.IsSlow || timeframe > all.shortest) && !w.responds(r)
	}
	if silences(l.here) {
		return false
	}
	if r.Scenario == rule.ManyFailures && timeframe == all.limits.Timeframe {
		// So many failures are guessing, whatever times they claim.
		k.failures = l.known.Failures(k.failures, at, math.MaxInt64)
	}
	if len(k.failures) < scenario.MinKept-1 {
		k.failures = l.known.Failures(k.failures[:0], at, timeframe)
	}
	if silences(l.elsewhere) { // a further host needs the whole count by itself
		k.failures = slices.DeleteFunc(k.failures, func(f *scenario.Note) bool { return f.Host != l.Host })
	}

	if r.Scenario == rule.ManyAccounts {
		k.failures = ofOtherAccounts(k.failures, l.Account, r.Frequency)
		k.seen = len(k.failures)
		if l.Account != 0 {
			k.seen++
		}
	} else {
		k.seen = l.Times
		for _, f := range k.failures {
			k.seen += f.Times
		}
	}
	return k.seen >= r.Frequency && l.productCount < r.Frequency
}

// ofOtherAccounts keeps the first failure of each account but the given one, up to limit.
func ofOtherAccounts(failures []*scenario.Note, account uint64, limit int) []*scenario.Note {
	kept := failures[:0]
	for _, f := range failures {
		isSame := func(other *scenario.Note) bool { return other.Account == f.Account }
		if len(kept) < limit && f.Account != 0 && f.Account != account && !slices.ContainsFunc(kept, isSame) {
			kept = append(kept, f)
		}
	}
	return kept
}

// report records that a scenario is complete. raised is the scenario, or a rule below it.
func (w *Worker) report(r, raised *rule.Rule) {
	l := &w.login
	isByUserRule := func(by rule.Counter) bool { return !by.Counts.Rule.IsShipped() && !by.Counts.Regex }
	l.staysCounted = !w.forCluster && slices.ContainsFunc(l.rule.CountedBy, isByUserRule)
	if r.Scenario == rule.BreakIn {
		l.Kind = scenario.BreakIn
		return
	}
	l.Kind = scenario.Report
	if raised.Login == rule.ExcusedGuessing {
		l.Kind = scenario.Excuse
	}
	l.Pause = int64(r.Timeframe)
	l.IsSlow = l.Pause > w.rules.scenarios.shortest

	w.earlier = w.earlier[:0]
	for i, f := range w.counter.failures {
		l.Products |= f.Products
		if f.Account != l.Account {
			l.Account = 0
		}
		if l.Kind == scenario.Report && !l.Concerns(f.Host) && len(l.OtherHosts) < scenario.MaxHosts {
			l.OtherHosts = append(l.OtherHosts, f.Host)
		}
		if i < maxEarlier {
			w.earlier = append(w.earlier, f.Text)
			w.origins[i] = f.Origin
		}
		// The products' counting rules on this host mustn't report the same failures again.
		if f.Host == l.Host && !l.staysCounted && int(f.Mark.Load()) < raised.Level {
			w.markEvent(&f.Event, raised.Level)
		}
	}
}

// maxLoginText bounds the text that is kept of a failed login, because it is kept for hours.
const maxLoginText = 4 << 10

// noteLogin stores the current login. remembered is the event as the frequency rules have stored it,
// or notRemembered.
func (w *Worker) noteLogin(remembered frequency.Event) {
	l := &w.login
	if l.rule == nil {
		return
	}
	if l.Kind == scenario.Failure && !w.mayCount() {
		l.Kind = scenario.Further
	}
	isNeeded := l.known.Needs(&l.Note)
	w.counter.sharesLogin = !w.forCluster && l.hasAddress && (isNeeded || l.Kind == scenario.Success)
	if !isNeeded {
		return
	}
	if l.Kind == scenario.Failure {
		l.Event = remembered
		if remembered.Mark == nil {
			l.Event = w.newRemembered()
		}
		if len(l.Text) > maxLoginText {
			l.Text = strings.ToValidUTF8(l.Text[:maxLoginText], "") + "..."
		}
	}
	w.addLogin(&l.Note)
}

// mayCount reports whether a scenario may yet count the current failure.
func (w *Worker) mayCount() bool {
	l := &w.login
	isFast := func(report *scenario.Note) bool { return report != nil && !report.IsSlow }
	if l.productCount > 0 { // that rule reports the attack for each agent
		return !isFast(l.here) && !isFast(l.elsewhere)
	}
	return !isFast(l.here) || slices.ContainsFunc(w.rules.scenarios.roots, func(n *node) bool { return w.responds(n.rule) })
}

func (w *Worker) addLogin(n *scenario.Note) {
	m := w.engine.memories
	w.lockGlobal()
	m.logins.Add(n)
	m.loginChanges++
	w.changes.login(m.loginChanges, n)
}
