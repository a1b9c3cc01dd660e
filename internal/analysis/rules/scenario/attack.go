package scenario

import (
	"slices"

	"testudo/internal/analysis/rules/logtime"
)

const (
	// reminder is the number of seconds after which an attack that goes on is reported again.
	reminder = 3600
	// step is the precision in seconds with which the last failure of a reported attack is kept.
	step = 10
	// maxAttacks bounds the reported attacks that a client remembers.
	maxAttacks = 8
	// maxBreakIns bounds the logins that are reported after one report of guessing.
	maxBreakIns = 16
)

// attack is guessing that a rule has reported.
type attack struct {
	report Note
	last   logtime.Moment // time of its last failure
}

// includes reports whether a failure belongs to the attack. A silence holds only for its host.
func (a *attack) includes(n *Note) bool {
	at, r := n.Moment(), &a.report
	if r.Kind == Excuse && r.Host != n.Host {
		return false
	}
	return at.Distance(a.last) <= r.Pause && at.Distance(r.Moment()) <= max(reminder, r.Pause)
}

// leadsTo reports whether a login comes during the attack, or within timeframe seconds of it.
func (a *attack) leadsTo(login *Note, timeframe int64) bool {
	at, r := login.Moment().Decided(), &a.report
	if r.IsSlow {
		if r.Account != 0 && r.Account != login.Account {
			return false // probably an outdated password, and another user at the same address
		}
		timeframe = max(timeframe, reminder)
	}
	return !at.Precedes(r.Moment()) && (at.Precedes(a.last) || at.Distance(a.last) <= timeframe)
}

// Reported returns reports of the attacks to which a failure belongs: one that concerns its host, and
// one that doesn't. Either may be nil. Fast attacks come first, and then newer ones.
func (c *Client) Reported(failure *Note) (here, elsewhere *Note) {
	if c == nil {
		return nil, nil
	}
	for i := range c.attacks {
		a := &c.attacks[i]
		best := &elsewhere
		if a.report.Concerns(failure.Host) {
			best = &here
		}
		if a.includes(failure) && (*best == nil || (*best).IsSlow || !a.report.IsSlow) {
			*best = &a.report
		}
	}
	return here, elsewhere
}

// IsBreakIn reports whether a login follows a reported attack within timeframe seconds, or within
// an hour if the attack was slow. Each account and host counts once. Hearsay counts only on a node that
// has become the master since.
func (c *Client) IsBreakIn(login *Note, timeframe int64, isMaster bool) bool {
	isSame := func(n Note) bool { return n.Account == login.Account && n.Host == login.Host }
	if c == nil || len(c.breakIns) == maxBreakIns || slices.ContainsFunc(c.breakIns, isSame) {
		return false
	}
	return slices.ContainsFunc(c.attacks, func(a attack) bool {
		counts := a.report.Kind == Report || a.report.Kind == Hearsay && isMaster
		return counts && a.leadsTo(login, timeframe)
	})
}

// isProlongedBy reports whether a failure comes noticeably after the last one of an attack.
func (c *Client) isProlongedBy(failure *Note) bool {
	for i := range c.attacks {
		a := &c.attacks[i]
		isLater := failure.Moment().Distance(a.last) >= min(step, a.report.Pause/2)
		if isLater && a.includes(failure) {
			return true
		}
	}
	return false
}

// prolong makes a failure the last one of the attacks to which it belongs.
func (c *Client) prolong(failure *Note) {
	for i := range c.attacks {
		a := &c.attacks[i]
		if !a.includes(failure) {
			continue
		}
		if at := failure.Moment(); !at.Precedes(a.last) {
			a.last = at
		}
		if failure.Account != a.report.Account {
			a.report.Account = 0
		}
	}
}

// addReport begins an attack. It replaces one that a product's rule has reported for the same host.
func (c *Client) addReport(n *Note) {
	c.forget(n.explains)
	if n.Kind == Report {
		c.breakIns = nil
	}
	c.attacks = slices.DeleteFunc(c.attacks, func(a attack) bool {
		return a.report.Host == n.Host && a.report.Kind == n.Kind && a.report.Products == 0 && a.includes(n)
	})
	if len(c.attacks) == maxAttacks {
		earliest := 0
		for i := range c.attacks {
			if c.attacks[i].last.Precedes(c.attacks[earliest].last) {
				earliest = i
			}
		}
		c.attacks = slices.Delete(c.attacks, earliest, earliest+1)
	}
	c.attacks = append(c.attacks, attack{report: *n, last: n.Moment()})
}
