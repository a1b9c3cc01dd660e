package alertsearch

import (
	"fmt"
	"slices"
	"time"
)

const (
	// LongOutage is the length from which an outage makes searches incomplete, until it is accepted.
	LongOutage = 15 * time.Minute

	// AcceptOutages is the command that accepts outages.
	AcceptOutages = "testudo alerts gaps accept --outages"

	// wholeCluster is the Gap.Node of an outage.
	wholeCluster = "the cluster"

	// An answer names up to maxNamedOutages open outages, and as many that aren't open. It sums up earlier outages.
	maxNamedOutages = 5
)

// Outage is a period in which no node is known to have analysed events. It concerns every agent.
type Outage struct {
	From    time.Time `json:"from"`
	Until   time.Time `json:"until"`
	Planned bool      `json:"planned"` // it began with a clean stop
	// Unknown has the nodes that may have analysed events meanwhile.
	Unknown []string `json:"unknown_nodes,omitempty"`
	// Count is above 1 if the period sums up several outages, with uptime between them.
	Count    int  `json:"count"`
	Accepted bool `json:"accepted"` // by an operator
}

// IsLong reports whether o has lasted at least LongOutage.
func (o Outage) IsLong() bool { return o.Until.Sub(o.From) >= LongOutage }

// IsOpen reports whether o makes searches incomplete.
func (o Outage) IsOpen() bool { return o.IsLong() && !o.Accepted }

// Period returns words such as "from … to …", widened to whole minutes.
func (o Outage) Period() string { return Loss{From: o.From, Until: o.Until}.Period() }

// String describes o in one or two sentences.
func (o Outage) String() string {
	switch {
	case o.Count > 1:
		return fmt.Sprintf("The cluster had %d outages %s.", o.Count, o.Period())
	case len(o.Unknown) > 0:
		return "No node is known to have analysed events " + o.Period() + ". There is no record of " + listOf(o.Unknown) + " for that time."
	}
	return "No node analysed events " + o.Period() + "."
}

// describeOutages describes the outages from since to just before until; a zero time is no limit. An open
// outage becomes a gap, and any other a note.
func describeOutages(all []Outage, since, until time.Time) (gaps []Gap, notes []string) {
	var open, others []Outage
	for _, o := range all {
		isInPeriod := o.Until.After(since) && isBefore(o.From, until)
		switch {
		case !isInPeriod:
		case o.IsOpen():
			open = append(open, o)
		default:
			others = append(others, o)
		}
	}
	for _, o := range sumUpOldest(open) {
		reason := o.String() + " An operator can accept this with '" + AcceptOutages + "'."
		gaps = append(gaps, Gap{Node: wholeCluster, Partial: true, Reason: reason})
	}
	for _, o := range sumUpOldest(others) {
		notes = append(notes, o.String()+" Alerts of that time may be missing.")
	}
	return gaps, notes
}

// sumUpOldest replaces all but the newest maxNamedOutages outages with one summary.
func sumUpOldest(outages []Outage) []Outage {
	surplus := len(outages) - maxNamedOutages
	if surplus < 2 {
		return outages
	}
	sum := Outage{From: outages[0].From, Until: outages[surplus-1].Until}
	for _, o := range outages[:surplus] {
		sum.Count += max(o.Count, 1)
	}
	return slices.Concat([]Outage{sum}, outages[surplus:])
}
