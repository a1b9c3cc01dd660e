package report

import (
	"strings"
	"testing"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/testkit/check"
)

func TestSummary_IsGreenOnlyIfNothingIsOpenOrUnseen(t *testing.T) {
	gap, failure := Limits{Gaps: []string{"A node is missing."}}, Limits{Failure: "It is denied."}
	for _, c := range []struct {
		change func(*Report)
		tone   Tone
		text   string
	}{
		{func(*Report) {}, Good, "Nothing is open"},
		{func(r *Report) { r.Incidents.Total = 1 }, Good, "Nothing is open"},
		{func(r *Report) { r.Open.Total, r.Open.High = 3, 1 }, Bad, "Action is needed: 1 incident is still open."},
		{func(r *Report) { r.Exploited.CVEs = []string{"a", "b"} }, Bad, "2 known exploited CVEs are unpatched."},
		{func(r *Report) { r.Open.Total, r.FailedChecks = 3, 1 }, Warn, "found, but 3 rows of the inbox are open and 1 check fails."},
		{func(r *Report) { r.Absent.Total, r.Open.Limits = 1, gap }, Warn, "in what could be seen, but 1 host or log is silent."},
		{func(r *Report) { r.Silent.Total = 2 }, Warn, "2 hosts or logs are silent"},
		{func(r *Report) { r.Coverage.Report.Blind = 1 }, Warn, "1 host has blind spots"},
		{func(r *Report) { r.Open.Limits = gap }, Unknown, "missing for: Still open."},
		{func(r *Report) { r.Checks.Limits = failure }, Unknown, "missing for: Failing checks."},
		{func(r *Report) { r.Coverage = Coverage{Limits: failure} }, Unknown, "missing for: Coverage."},
		{func(r *Report) { r.Updates.Limits, r.Updates.IsOff = failure, true }, Unknown, "vulnerabilities is off"},
		{func(r *Report) { r.Coverage.Report.Unknown = 2 }, Unknown, "events of 2 hosts are unknown"},
		{func(r *Report) { r.Losses.Rows = make([]searchapi.Item, 1) }, Unknown, "lost events"},
		{func(r *Report) { r.Alerts.Oldest = may(12) }, Unknown, "alerts begin after"},
		{func(r *Report) { r.Agents = 0 }, Unknown, "No agent"},
	} {
		r := &Report{Scope: Scope{Since: may(10)}, Agents: 5, Coverage: Coverage{Report: new(coverage.Report)}}
		c.change(r)
		s := r.Summary()
		if text := s.Verdict + " " + strings.Join(s.Unseen, " "); s.Tone != c.tone || !strings.Contains(text, c.text) {
			t.Errorf("got %s, %q; want %s, %q", s.Tone, text, c.tone, c.text)
		}
	}
}

func TestFigure_ZeroIsGreenOnlyIfComplete(t *testing.T) {
	gap, failure := Limits{Gaps: []string{"A node is missing."}}, Limits{Failure: "It is denied."}
	for _, c := range []struct {
		figure               Figure
		tone                 Tone
		isUnknown, isPartial bool
	}{
		{newFigure(0, Bad, Limits{}), Good, false, false},
		{newFigure(0, Bad, Limits{}, gap), Unknown, false, true},
		{newFigure(0, Bad, failure), Unknown, true, true},
		{newFigure(2, Bad, Limits{}, failure), Bad, false, true},
	} {
		if f := c.figure; f.Tone() != c.tone || f.IsUnknown != c.isUnknown || f.IsPartial != c.isPartial {
			t.Errorf("got %+v with the tone %s, want %s", f, f.Tone(), c.tone)
		}
	}
}

func TestStandards_NameEveryShippedControl(t *testing.T) {
	source, err := ruleset.Shipped()
	check.Must(t, err)
	rules, _, err := source.Compile()
	check.Must(t, err)
	var groups []string
	for _, r := range rules.Rules.All {
		groups = append(groups, strings.Split(r.Groups, ",")...)
	}
	for _, r := range rules.Sigma.Rules {
		groups = append(groups, strings.Split(r.Groups, ",")...)
	}
	tags := 0
	for _, s := range standards {
		for _, group := range groups {
			tag, isTag := strings.CutPrefix(group, strings.TrimPrefix(s.field, "rule.")+"_")
			if !isTag {
				continue
			}
			tags++
			if s.titles[tag] == "" {
				t.Fatalf("add a title for %s %s to controls.go", s.name, tag)
			}
		}
	}
	if tags == 0 {
		t.Error("the shipped rules have no tags")
	}
}
