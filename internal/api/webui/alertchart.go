package webui

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

// barChart is the data of the template "alert-chart".
type barChart struct {
	Width     int
	All, High string // SVG paths
	Label     string // a text description of the chart
	From, To  string
	Scale     string
}

// Chart returns a bar chart that shows all alerts above the baseline and the high-level
// alerts below it. It returns nil while the search doesn't know its period.
func (l *alertList) Chart() *barChart {
	if len(l.Bars) == 0 {
		return nil
	}
	const pitch, line, above, below = 10, 44, 42, 10
	most, mostHigh, busiest := 0, 0, 0
	for i, b := range l.Bars {
		mostHigh = max(mostHigh, b.High)
		if b.All > most {
			most, busiest = b.All, i
		}
	}
	var all, high []byte
	for i, b := range l.Bars {
		if b.All > 0 {
			all = fmt.Appendf(all, "M%d %dv-%dh8v%[3]d", i*pitch+1, line, max(2, b.All*above/most))
		}
		if b.High > 0 {
			high = fmt.Appendf(high, "M%d %dv%dh8v-%[3]d", i*pitch+1, line+2, max(3, b.High*below/mostHigh))
		}
	}
	start := func(bar int) string { return exactTime(l.FirstBar.Add(time.Duration(bar) * l.Step)) }
	per := capitalise(l.Filter.Noun()) + "s per " + roughly(l.Step)
	c := &barChart{Width: len(l.Bars) * pitch, All: string(all), High: string(high), From: start(0), To: start(len(l.Bars)), Scale: per}
	c.Label = per + " " + l.Filter.period() + "."
	if most > 0 {
		c.Label += " Most from " + start(busiest) + ": " + l.Number(most) + "."
		c.Scale += ", up to " + l.Number(most)
	}
	if l.Until.IsZero() && l.Filter.isRecent() {
		c.To = "Now"
	}
	return c
}

// GroupChart returns the SVG path of a group's small chart, which has its own scale.
func (*alertList) GroupChart(g *alertsearch.Group) string {
	const pitch, height = 4, 18
	var path strings.Builder
	most := slices.Max(g.Bars[:])
	for i, n := range g.Bars {
		if n > 0 {
			fmt.Fprintf(&path, "M%d %dv-%dh3v%[3]d", i*pitch, height, max(2, n*height/most))
		}
	}
	return path.String()
}
