package ctl

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/errcode"
)

func TestWhyText(t *testing.T) {
	t.Setenv("TZ", "UTC")
	since := at(-60)
	reports := []health.Report{
		{Node: "w1", ToldBy: "m", State: health.Gone, Since: &since, Summary: "w1 is no longer connected.", Findings: []health.Finding{
			{Severity: health.Critical, Text: "It ended: \x1b[2J.", Since: &since, Code: errcode.Decrypt, Waits: "the worker", Remedy: "Look."},
			{Severity: health.Note, Text: "It was there."},
		}},
		{Node: "x", ToldBy: "m", State: health.Unknown, Summary: "No node.", Known: []string{"m", "w1"}},
	}
	want := `w1 is no longer connected. (m says)
!! It ended: ?[2J.
     since:     ` + since.Local().Format("2006-01-02 15:04:05") + ` (1m0s ago)
     error:     3025, Could not decrypt message
     waits for: the worker
     to do:     Look.
   It was there.

No node. (m says)
Known nodes: m, w1
`
	if diff := cmp.Diff(want, WhyText(reports, noon)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	table := strings.Split(StatesTable(reports, noon, 0), "\n")
	if got := strings.Join(strings.Fields(table[2]), " "); got != "w1 gone 1m0s m It ended: ?[2J." {
		t.Error(got)
	}
	if got := strings.Join(strings.Fields(table[3]), " "); got != "x unknown - m" {
		t.Error(got)
	}
}

func TestProblemsText(t *testing.T) {
	absent := health.Finding{Severity: health.Warning, Kind: health.AbsentWorker, Node: "gone", Text: "Worker gone is absent."}
	reports := []health.Report{
		{Node: "gone", ToldBy: "m", State: health.Gone, Findings: []health.Finding{{Severity: health.Critical, Text: "Its session ended."}}},
		{Node: "m", ToldBy: "m", State: health.Behind, Findings: []health.Finding{absent, {Severity: health.Note, Text: "It works."}}},
		{Node: "full", ToldBy: "m", State: health.Behind, Findings: []health.Finding{{Severity: health.Critical, Text: "On full: No space."}}},
		{Node: "frozen", ToldBy: "m", State: health.Well, Silent: true},
	}
	problems := asFindings(health.Assess(reports).Problems)
	want := "!! full: No space.\n ! Worker gone is absent.\n ! frozen is connected, but doesn't answer the master in time.\n"
	if got := ProblemsText(problems); got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestOverview_LargeClusterFitsOneScreen(t *testing.T) {
	o := Overview{Nodes: []NodeState{{Node: "m", Role: "master", State: "well"}, {Node: "sick", Role: "worker", State: "down"}}}
	for range 50 {
		o.Nodes = append(o.Nodes, NodeState{Node: "fine", Role: "worker", State: "well"})
	}
	if got := o.NodesText(80); strings.Contains(got, "fine") || !strings.Contains(got, "sick") || !strings.Contains(got, "well: 50;") {
		t.Errorf("got\n%s", got)
	}
}
