package scenario

import (
	"slices"

	"testudo/internal/analysis/rules/logtime"
)

// Client holds the recent logins of one address. A nil *Client has none.
type Client struct {
	key          uint64
	older, newer *Client // neighbours in the store's ring
	touched      int64   // the latest arrival
	textBytes    int

	failures []Note   // that no alert has counted and no login has forgiven, in the order of their arrival
	attacks  []attack // oldest first
	breakIns []Note   // since the last report
}

// Failures returns the failures within timeframe seconds of a moment, newest first. found is an empty
// buffer.
func (c *Client) Failures(found []*Note, at logtime.Moment, timeframe int64) []*Note {
	if c == nil {
		return found
	}
	for i := len(c.failures) - 1; i >= 0; i-- {
		if f := &c.failures[i]; at.Distance(f.Moment()) <= timeframe {
			found = append(found, f)
		}
	}
	if at.Delay.IsBacklog() {
		return densest(found, at.Own(), timeframe)
	}
	return found
}

// densest keeps the failures of the one timeframe around now that has the most. Backlogs arrive one
// after another, so failures can lie on both sides of now.
func densest(failures []*Note, now, timeframe int64) []*Note {
	isOutside := func(f *Note, end int64) bool {
		age := end - f.Moment().Own()
		return age < 0 || age > timeframe
	}
	count := func(end int64) (n int) {
		for _, f := range failures {
			if !isOutside(f, end) {
				n++
			}
		}
		return n
	}
	best, most := now, count(now)
	for _, f := range failures[:min(len(failures), MinKept)] {
		if end := f.Moment().Own(); end > now && count(end) > most {
			best, most = end, count(end)
		}
	}
	return slices.DeleteFunc(failures, func(f *Note) bool { return isOutside(f, best) })
}

// Needs reports whether a note would change what is known about the client. Most logins, and most
// guesses of a reported attack, don't.
func (c *Client) Needs(n *Note) bool {
	switch n.Kind {
	case Success:
		return c != nil && slices.ContainsFunc(c.failures, n.forgives)
	case Further:
		return c != nil && c.isProlongedBy(n)
	default:
		return true
	}
}

// add applies a note. It keeps up to keep failures that have arrived since oldest.
func (c *Client) add(n *Note, keep int, oldest int64) {
	switch n.Kind {
	case Failure:
		c.prolong(n)
		c.addFailure(n, keep, oldest)
	case Further:
		c.prolong(n)
	case Success:
		c.forget(n.forgives)
	case BreakIn:
		if len(c.breakIns) < maxBreakIns {
			c.breakIns = append(c.breakIns, *n)
		}
	default:
		c.addReport(n)
	}
}

func (c *Client) addFailure(n *Note, keep int, oldest int64) {
	for len(c.failures) >= keep || len(c.failures) > 0 && c.failures[0].Time < oldest {
		c.textBytes -= len(c.failures[0].Text)
		c.failures = slices.Delete(c.failures, 0, 1)
	}
	c.failures = append(c.failures, *n)
	c.textBytes += len(n.Text)
}

func (c *Client) forget(isGone func(Note) bool) {
	c.failures = slices.DeleteFunc(c.failures, isGone)
	if len(c.failures) == 0 {
		c.failures = nil
	}
	c.textBytes = 0
	for i := range c.failures {
		c.textBytes += len(c.failures[i].Text)
	}
}

// size estimates the client's memory in bytes.
func (c *Client) size() int64 {
	const clientBytes, noteBytes, attackBytes = 160, 144, 160 + 8*MaxHosts
	notes := cap(c.failures) + cap(c.breakIns)
	return int64(clientBytes + noteBytes*notes + attackBytes*cap(c.attacks) + c.textBytes + c.textBytes/8)
}
