package alertsearch

import (
	"strings"
	"testing"
	"time"
)

func TestDescribeOutages(t *testing.T) {
	noon := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	long := Outage{From: noon, Until: noon.Add(time.Hour)}
	short := Outage{From: noon, Until: noon.Add(5 * time.Minute)}
	accepted := Outage{From: noon, Until: long.Until, Accepted: true}
	unsure := Outage{From: noon, Until: long.Until, Unknown: []string{"b", "c"}}
	var many []Outage
	for i := range time.Duration(20) {
		many = append(many, Outage{From: noon.Add(i * day), Until: long.Until.Add(i * day)})
	}
	for name, c := range map[string]struct {
		outages      []Outage
		since, until time.Time
		gaps, notes  int
		first        string
	}{
		"long":     {outages: []Outage{long}, gaps: 1, first: "No node analysed events from 2030-01-01 12:00"},
		"inside":   {outages: []Outage{long}, since: noon.Add(time.Minute), until: noon.Add(2 * time.Minute), gaps: 1},
		"before":   {outages: []Outage{long}, until: noon},
		"after":    {outages: []Outage{long}, since: long.Until},
		"short":    {outages: []Outage{short}, notes: 1, first: "No node analysed events from"},
		"accepted": {outages: []Outage{accepted}, notes: 1, first: "No node analysed events from"},
		"unsure":   {outages: []Outage{unsure}, gaps: 1, first: "There is no record of b, c"},
		"many":     {outages: many, gaps: maxNamedOutages + 1, first: "The cluster had 15 outages from 2030-01-01 12:00"},
	} {
		gaps, notes := describeOutages(c.outages, c.since, c.until)
		first := strings.Join(notes, "")
		if len(gaps) > 0 {
			first = gaps[0].Reason
		}
		if len(gaps) != c.gaps || len(notes) != c.notes || !strings.Contains(first, c.first) {
			t.Errorf("%s: got the gaps %v and the notes %q", name, gaps, notes)
		}
	}
}
