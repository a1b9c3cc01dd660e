package report

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/distinct"
)

// Tone says how much attention something needs. Its values are classes of the style sheet.
type Tone string

// The tones.
const (
	Good    Tone = "good"
	Unknown Tone = "off"
	Warn    Tone = "warn"
	Bad     Tone = "bad"
)

// summaryRows bounds each list of the summary, so that it fits on one page.
const summaryRows = 4

// Summary is the report's first page.
type Summary struct {
	Tone    Tone
	Verdict string // one sentence

	Open, Incidents, Exploited, Checks, Silent, Blind Figure

	OpenRows     []Row
	IncidentRows []Incident
	Unseen       []string // sentences about what the report lacks
}

// Figure is a number of the summary.
type Figure struct {
	Value     int
	IsUnknown bool
	IsPartial bool     // the true value may be higher
	Names     []string // the first of the things counted
	Distinct  int      // the number of names that exist

	alarm Tone // the tone if Value isn't 0
}

// Tone is Good only for a figure that is surely 0.
func (f Figure) Tone() Tone {
	switch {
	case f.Value > 0:
		return f.alarm
	case f.IsUnknown || f.IsPartial:
		return Unknown
	}
	return Good
}

// newFigure returns a figure that rests on some sections.
func newFigure(value int, alarm Tone, sections ...Limits) Figure {
	f := Figure{Value: value, Distinct: value, alarm: alarm}
	hasFailed := func(l Limits) bool { return l.Failure != "" }
	f.IsUnknown = value == 0 && slices.ContainsFunc(sections, hasFailed)
	f.IsPartial = slices.ContainsFunc(sections, func(l Limits) bool { return hasFailed(l) || len(l.Gaps) > 0 })
	return f
}

// Summary sums up the sections.
func (r *Report) Summary() *Summary {
	s := &Summary{
		Open:         newFigure(r.Open.Total, Warn, r.Open.Limits),
		Incidents:    newFigure(r.Incidents.Total, Warn, r.Incidents.Limits),
		Exploited:    r.exploitedFigure(),
		Checks:       r.checksFigure(),
		Silent:       r.silentFigure(),
		Blind:        r.blindFigure(),
		OpenRows:     r.Open.Rows[:min(len(r.Open.Rows), summaryRows)],
		IncidentRows: r.Incidents.Rows[:min(len(r.Incidents.Rows), summaryRows-1)],
		Unseen:       r.unseen(),
	}
	if r.Open.High > 0 {
		s.Open.alarm = Bad
	}
	s.judge(r.Open.High)
	return s
}

func (r *Report) exploitedFigure() Figure {
	f := newFigure(len(r.Exploited.CVEs), Bad, r.Updates.Limits, r.Exploited.Limits)
	f.Names = r.Exploited.Updates
	f.Distinct = len(f.Names)
	f.IsPartial = f.IsPartial || r.Updates.Coverage.HasUncovered()
	return f
}

// checksFigure counts a check once for each host, as the overview does.
func (r *Report) checksFigure() Figure {
	f := newFigure(r.FailedChecks, Warn, r.Checks.Limits)
	f.Distinct = r.Checks.Total
	return f
}

func (r *Report) silentFigure() Figure {
	f := newFigure(r.Absent.Total+r.Silent.Total, Warn, r.Absent.Limits, r.Silent.Limits)
	for _, a := range r.Absent.Rows {
		f.Names = append(f.Names, a.Name)
	}
	for _, source := range r.Silent.Rows {
		f.Names = append(f.Names, source.Title())
	}
	return f
}

func (r *Report) blindFigure() Figure {
	found := r.Coverage.Report
	if found == nil {
		return newFigure(0, Warn, r.Coverage.Limits)
	}
	f := newFigure(found.Blind, Warn, r.Coverage.Limits)
	f.IsPartial = f.IsPartial || found.Unknown > 0
	for _, h := range found.Hosts[:min(len(found.Hosts), found.Blind)] {
		f.Names = append(f.Names, h.Name)
	}
	return f
}

// unseen returns a sentence for each kind of thing that the report couldn't see.
func (r *Report) unseen() (sentences []string) {
	add := func(isTrue bool, format string, values ...any) {
		if isTrue {
			sentences = append(sentences, fmt.Sprintf(format, values...))
		}
	}
	var sections []string
	for _, lack := range r.Lacks() {
		sections = distinct.Append(sections, lack.Sections...)
	}
	add(len(sections) > 0, "Data is missing for: %s.", strings.Join(sections, ", "))
	add(r.Agents == 0 && r.Absent.Failure == "", "No agent is enrolled.")
	add(r.Updates.IsOff, "Scanning for vulnerabilities is off.")
	add(r.Updates.Coverage.HasUncovered(), "No feed of CVEs covers some packages.")
	if found := r.Coverage.Report; found != nil {
		add(found.Unknown > 0, "The events of %s are unknown.", count(found.Unknown, "host", "hosts"))
		add(len(found.Unjudged) > 0, "Some events arrive that no rule can judge.")
	}
	add(len(r.Losses.Rows) > 0, "Outages or lost events were announced in the period.")
	add(!r.Alerts.Oldest.IsZero() && !r.Since.IsZero(), "The stored alerts begin after the period does.")
	return sentences
}

// judge sets the verdict. high is the number of open rows with a high alert.
func (s *Summary) judge(high int) {
	urgent := clauses(
		clause{high, "incident is still open", "incidents are still open"},
		clause{s.Exploited.Value, "known exploited CVE is unpatched", "known exploited CVEs are unpatched"},
	)
	waiting := clauses(
		clause{s.Open.Value, "row of the inbox is open", "rows of the inbox are open"},
		clause{s.Checks.Value, "check fails", "checks fail"},
		clause{s.Silent.Value, "host or log is silent", "hosts or logs are silent"},
		clause{s.Blind.Value, "host has blind spots", "hosts have blind spots"},
	)
	nothingUrgent := "Nothing urgent was found"
	if len(s.Unseen) > 0 {
		nothingUrgent += " in what could be seen"
	}
	switch {
	case urgent != "":
		s.Tone, s.Verdict = Bad, "Action is needed: "+urgent+"."
	case waiting != "":
		s.Tone, s.Verdict = Warn, nothingUrgent+", but "+waiting+"."
	case len(s.Unseen) > 0:
		s.Tone, s.Verdict = Unknown, "Nothing open was found, but the report couldn’t see everything."
	default:
		s.Tone, s.Verdict = Good, "Nothing is open, and no host is silent or has blind spots."
	}
}

type clause struct {
	number    int
	one, many string
}

// clauses joins those whose number isn't 0, as in "a, b and c".
func clauses(all ...clause) string {
	var texts []string
	for _, c := range all {
		if c.number > 0 {
			texts = append(texts, count(c.number, c.one, c.many))
		}
	}
	if len(texts) < 2 {
		return strings.Join(texts, "")
	}
	return strings.Join(texts[:len(texts)-1], ", ") + " and " + texts[len(texts)-1]
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprint(n, " ", many)
}
