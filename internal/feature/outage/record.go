package outage

import (
	"slices"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/distinct"
	"testudo/internal/platform/timeorder"
)

// maxOutages bounds the records. Beyond it, the oldest ones are joined.
const maxOutages = 200

// record is one outage. Its lists are shared between copies, so they are replaced and never changed.
type record struct {
	From      time.Time `json:"from"`
	Until     time.Time `json:"until"`
	IsPlanned bool      `json:"planned,omitempty"`

	Unheard []string `json:"unheard,omitempty"` // the nodes that haven't reported their uptime yet
	Unknown []string `json:"unknown,omitempty"` // the nodes that have no record of the period

	Joined      int  `json:"joined,omitempty"` // the number of further outages within the period
	IsAnnounced bool `json:"announced,omitempty"`
	IsAccepted  bool `json:"accepted,omitempty"`
}

func (r record) length() time.Duration { return r.Until.Sub(r.From) }

// isCritical reports whether r is long, and every node has confirmed it.
func (r record) isCritical() bool {
	o := r.outage()
	return o.IsLong() && len(o.Unknown) == 0
}

func (r record) outage() alertsearch.Outage {
	unknown := slices.Concat(r.Unheard, r.Unknown)
	slices.Sort(unknown)
	return alertsearch.Outage{
		From:     r.From,
		Until:    r.Until,
		Planned:  r.IsPlanned,
		Unknown:  unknown,
		Count:    r.Joined + 1,
		Accepted: r.IsAccepted,
	}
}

// without returns the parts of r outside some periods, except those below minOutage.
func (r record) without(periods []span) []record {
	parts := []record{r}
	for _, s := range periods {
		var rest []record
		for _, p := range parts {
			if s.length() < 0 || !s.From.Before(p.Until) || !s.Until.After(p.From) {
				rest = append(rest, p)
				continue
			}
			head, tail := p, p
			head.Until = s.From.UTC()
			tail.From = s.Until.UTC()
			tail.IsPlanned = s.IsPlanned
			rest = append(rest, head, tail)
		}
		parts = slices.DeleteFunc(rest, func(p record) bool { return p.length() < minOutage })
	}
	return parts
}

// afterReport returns what is left of r after a worker's report. now is the master's time.
func (r record) afterReport(node string, from report, now time.Time) []record {
	hasWrongEnd := r.Until.Sub(now) > tolerance // Master.correctFuture comes first
	if hasWrongEnd || !slices.Contains(r.Unheard, node) {
		return []record{r}
	}
	if now.Sub(from.Now).Abs() > tolerance { // its dates count once the clocks agree
		return r.without([]span{{From: now.Add(-from.UpFor), Until: now}})
	}
	r.Unheard = slices.DeleteFunc(slices.Clone(r.Unheard), func(name string) bool { return name == node })
	parts := r.without(from.Uptimes)
	for i, p := range parts {
		if from.Since.Sub(p.From) > tolerance {
			parts[i].Unknown = distinct.Append(slices.Clone(p.Unknown), node)
		}
		if parts[i].isCritical() && !p.IsAccepted { // an earlier alert was only a warning
			parts[i].IsAnnounced = false
		}
	}
	return parts
}

// endsInFuture reports whether the present lies within r. The clock was then ahead when r ended, or
// is behind now.
func (r record) endsInFuture(now time.Time) bool {
	return r.From.Before(now) && r.Until.Sub(now) > tolerance
}

// asOf returns the part of r that has really passed, given the master's own uptimes. It returns false
// if that part is no outage.
func (r record) asOf(own report) (_ record, exists bool) {
	if r.endsInFuture(own.Now) {
		for _, s := range own.Uptimes {
			if s.Until.Sub(r.From) > tolerance {
				r.Until = timeorder.Earlier(r.Until, s.From)
			}
		}
	}
	r.Until = timeorder.Earlier(r.Until, own.Now)
	return r, r.length() >= minOutage
}

// records is a list of outages, the oldest first.
type records []record

// asOf returns the outages that have really passed.
func (all records) asOf(own report) (past records) {
	for _, r := range all {
		if r, exists := r.asOf(own); exists {
			past = append(past, r)
		}
	}
	return past
}

// with returns the records with those parts of a further outage that they lack.
func (all records) with(r record, own report) records {
	known := make([]span, 0, len(all))
	for _, other := range all.asOf(own) {
		known = append(known, span{From: other.From, Until: other.Until, IsPlanned: r.IsPlanned})
	}
	return slices.Concat(all, r.without(known)).tidied()
}

// tidied sorts the records, and joins the oldest ones if there are too many.
func (all records) tidied() records {
	slices.SortStableFunc(all, func(a, b record) int { return a.From.Compare(b.From) })
	for len(all) > maxOutages {
		a, b := all[0], all[1]
		all = all[1:]
		all[0] = record{
			From:        a.From,
			Until:       timeorder.Later(a.Until, b.Until),
			Joined:      a.Joined + b.Joined + 1,
			IsAnnounced: true,
			IsAccepted:  !a.outage().IsOpen() && !b.outage().IsOpen(),
		}
	}
	return all
}

func (all records) outages() []alertsearch.Outage {
	outages := make([]alertsearch.Outage, len(all))
	for i, r := range all {
		outages[i] = r.outage()
	}
	return outages
}
