package health

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/platform/status"
)

func TestElsewhere_CountsOnlyNodesThatTakeAgents(t *testing.T) {
	m := healthyWorld().master()
	reports := []Report{
		{Node: "m", State: Well},
		{Node: "hung", State: Behind, refusesAgents: true},
		{Node: "frozen", State: Well, Silent: true},
		{Node: "gone", State: Gone},
	}
	m.noteTakers(reports)
	if m.OthersTakeAgents() || m.elsewhereFor("hung", true).Worker {
		t.Errorf("these take agents: %q", *m.takers.Load())
	}
	m.noteTakers(append(reports, Report{Node: "well", State: Well}))
	if !m.OthersTakeAgents() || !m.elsewhereFor("hung", false).Worker || m.elsewhereFor("well", false).Worker {
		t.Errorf("these take agents: %q", *m.takers.Load())
	}

	w := NewWorker(WorkerConfig{})
	if !w.OthersTakeAgents() {
		t.Error("a worker keeps its agents, although its master hasn't said that no other node takes them")
	}
	w.elsewhere.Store(&elsewhere{Master: true})
	if w.OthersTakeAgents() {
		t.Error("a worker sends its agents to a master that it has lost")
	}
}

func TestMuteness_FitsIntoARequest(t *testing.T) {
	m := healthyWorld().master()
	m.cfg.Health = status.NewBoard()
	long := strings.Repeat("<", 2000)
	m.cfg.Health.Raise(status.Declaration{Name: "mute", Severity: Critical, StopsAlerts: true}, long, long)
	if text, _ := json.Marshal(m.assignDuties([]Report{{Node: "w", State: Well}})["w"]); len(text) > fanout.MaxRequest-200 {
		t.Errorf("the request leaves no room for names: %s", text)
	}
}

func TestAssess_MembersWhoseDisksHang(t *testing.T) {
	election := threeMembers()
	election.Members[1].Ailment = replica.Ailment{Name: "disk-hung", Detail: "A write to /logs hangs."}
	reports := reportsOf(func(w *world) { w.absent = []member.Departure{departure("b")} })
	reports[1].Findings = append(reports[1].Findings, DescribeElection(election).Findings()...)
	a := Assess(reports)
	if got := describeProblems(a); got != "disk-hung [b] down" || a.Problems[0].Line() != "On b: A write to /logs hangs." {
		t.Errorf("got %q: %+v", got, a.Problems)
	}

	election.Members[2].Ailment = election.Members[1].Ailment
	master := Report{Node: "m", ToldBy: "m", Witnesses: []string{"w"}, Findings: DescribeElection(election).Findings()}
	standby := raising("b", status.Declaration{Name: "disk-hung", Severity: Critical})
	if got := describeProblems(Assess([]Report{master, standby})); got != "disk-hung [w] has problems; disk-hung [b] has problems" {
		t.Errorf("with a witness and a connected standby: %q", got)
	}
}

func TestAssess_SuspectsAMasterThatHasLostAllWorkers(t *testing.T) {
	master := Report{Node: "m", ToldBy: "m", State: Well, Checked: true}
	silent := Report{Node: "v", ToldBy: "m", State: Well, Silent: true}
	isSuspected := func(reports ...Report) bool {
		return slices.ContainsFunc(Assess(reports).Notes, func(note string) bool { return strings.HasPrefix(note, "No worker reaches the master m.") })
	}
	if !isSuspected(master, silent) || isSuspected(master) || isSuspected(master, silent, raising("w")) {
		t.Error("only a master without any of its workers must be suspected")
	}
}
