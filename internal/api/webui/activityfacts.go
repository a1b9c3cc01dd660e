package webui

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
)

// This file sums up the period of an activity.

// companionsInBrief is how many hosts, accounts or addresses a card shows before it folds the others.
const companionsInBrief = 5

// sighting is the time of an entity's first or last event.
type sighting struct {
	Time    time.Time // zero if there is none
	IsRough bool      // it is the start of a bar of the chart
}

// FirstSeen returns the time of the first event that was found.
func (a *activity) FirstSeen() (first sighting) {
	for _, s := range []*stream{a.Alerts, a.Events} {
		own := sighting{Time: s.first()}
		bar := slices.IndexFunc(s.Bars, func(b alertsearch.Bar) bool { return b.All > 0 })
		if own.Time.IsZero() && bar >= 0 {
			own = sighting{s.FirstBar.Add(time.Duration(bar) * s.Step), true}
		}
		if !own.Time.IsZero() && (first.Time.IsZero() || own.Time.Before(first.Time)) {
			first = own
		}
	}
	return first
}

// LastSeen returns the time of the last event that was found.
func (a *activity) LastSeen() (last sighting) {
	for _, s := range []*stream{a.Alerts, a.Events} {
		if len(s.Rows) > 0 {
			last.Time = latest(last.Time, s.Rows[0].Time)
		}
	}
	return last
}

// Charted returns the alerts, or the other events if there are no alerts.
func (a *activity) Charted() *alertList {
	if a.Alerts.Counts.Total() == 0 {
		return a.Events.alertList
	}
	return a.Alerts.alertList
}

// companions lists the hosts, accounts or addresses that occur in an entity's events.
type companions struct {
	Title      string
	Shown      []companion
	Folded     []companion
	IsCut      bool   // there are further ones
	ListPath   string // of the top values
	IsComplete bool
}

type companion struct {
	link
	Count int
	Block string // a URL; may be empty
}

// Number formats the number of companions.
func (c *companions) Number() string {
	text := number(len(c.Shown) + len(c.Folded))
	if c.IsCut || !c.IsComplete {
		text += "+"
	}
	return text
}

// Companions returns a list for each other kind of entity. Outside addresses come first, and the rarest
// of them first of all, so that routine doesn't hide one login.
func (a *activity) Companions() (lists []*companions) {
	if a.Kind != hostKind {
		lists = append(lists, a.companionsBy("Hosts", alertquery.AgentName))
	}
	if a.Kind != accountKind {
		lists = append(lists, a.companionsBy("Accounts", alertquery.User))
	}
	if a.Kind != addressKind {
		lists = append(lists, a.companionsBy("Source addresses", "srcip"))
	}
	return lists
}

func (a *activity) companionsBy(title, field string) *companions {
	c := &companions{Title: title, ListPath: a.Alerts.Filter.With("view", topView, "field", field), IsComplete: a.Alerts.Complete()}
	byPath := map[string]companion{}
	for _, s := range []*stream{a.Alerts, a.Events} {
		top := s.top(field)
		c.IsCut = c.IsCut || top.More
		for _, v := range top.Values {
			path := valuePath(field, v.Value)
			name := v.Value
			if ip, ok := alertquery.ParseAddress(name); ok && field == "srcip" {
				name = ip.String()
			}
			byPath[path] = companion{link: link{name, path}, Count: byPath[path].Count + v.Count}
		}
	}
	delete(byPath, "") // such as the "-" that Windows writes for no address
	rank := func(c companion) (class, count int) {
		if field == "srcip" && a.Kind == accountKind && isOutside(c.Name) {
			return 0, c.Count
		}
		return 1, -c.Count
	}
	all := slices.SortedFunc(maps.Values(byPath), func(x, y companion) int {
		classX, countX := rank(x)
		classY, countY := rank(y)
		return cmp.Or(classX-classY, countX-countY, strings.Compare(x.Name, y.Name))
	})
	for i := range all {
		if field == "srcip" {
			all[i].Block = a.OutsideBlockPath(all[i].Name)
		}
	}
	shown := min(len(all), companionsInBrief)
	c.Shown, c.Folded = all[:shown], all[shown:]
	return c
}

// ArchiveNotes says for which periods the timeline has the events without an alert. It leaves out what
// the notices about the alerts say too.
func (a *activity) ArchiveNotes() []string {
	if !a.Events.Done {
		return []string{"Events without an alert haven’t all been searched yet."}
	}
	isShared := func(g alertsearch.Gap) bool { return slices.Contains(a.Alerts.Gaps, g) }
	gaps := slices.DeleteFunc(slices.Clone(a.Events.Gaps), isShared)
	texts := describeGaps(gaps, "event")
	lead := "Events without an alert weren’t all kept."
	switch oldest := a.Events.Oldest; {
	case oldest.IsZero() && len(gaps) < len(a.Events.Gaps):
		lead = "No events without an alert were found, so this timeline has only alerts."
	case oldest.IsZero():
		lead = "No events without an alert were kept, so this timeline has only alerts."
	case len(gaps) == 0:
		lead = "Events without an alert are included. The archives begin at " + exactTime(oldest.Truncate(time.Minute)) + "."
	}
	for _, note := range a.Events.Notes {
		if !slices.Contains(a.Alerts.Notes, note) {
			texts = append(texts, note)
		}
	}
	return append([]string{lead}, texts...)
}
