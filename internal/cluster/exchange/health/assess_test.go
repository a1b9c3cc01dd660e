package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/pairtest"
)

// raising returns the master's report on a node that has raised conditions.
func raising(node string, conditions ...status.Declaration) Report {
	r := Report{Node: node, ToldBy: "m", State: Well, Checked: true}
	for _, d := range conditions {
		r.addConditions(status.Conditions{d.With("Detail of "+node, "")}, onNode(node))
	}
	return r
}

func reportsOf(change func(*world)) []Report {
	w := healthyWorld()
	change(w)
	return finishReports("m", w.master().All())
}

func describeProblems(a Assessment) string {
	var list []string
	for _, p := range a.Problems {
		list = append(list, fmt.Sprintf("%s %v %s", p.Name, p.Nodes, a.Nodes[p.Node]))
	}
	return strings.Join(list, "; ")
}

func TestAssess_EachFaultOnce(t *testing.T) {
	cause := status.Declaration{Name: "cause", Severity: Warning}
	shared := status.Declaration{Name: "cause", Severity: Warning, Shared: true}
	effect := status.Declaration{Name: "effect", Severity: Warning, CoveredBy: []string{"cause"}}
	election := threeMembers()
	election.Members[1].Reachable, election.Members[2].Reachable = false, false
	members := reportsOf(func(w *world) { w.absent = []member.Departure{departure("b")} })
	members[1].Findings = append(members[1].Findings, DescribeElection(election).Findings()...)
	frozen := raising("w", keepAliveLate)
	frozen.Silent = true
	behind := func(since time.Time) []Report {
		return reportsOf(func(w *world) { w.files = filesync.Status{Ready: true, BehindSince: since} })
	}
	leftOutFor := func(age time.Duration) []Report {
		r := raising("w", filesLeftOut)
		r.Findings[0].Since = &began
		r.At = began.Add(age)
		return []Report{r}
	}
	for name, c := range map[string]struct {
		reports []Report
		want    string
	}{
		"well":                       {reportsOf(func(*world) {}), ""},
		"an effect":                  {[]Report{raising("w", effect, cause)}, "cause [w] has problems"},
		"a worse effect":             {[]Report{raising("w", cause, effect.As(Critical))}, "effect [w] has problems; cause [w] has problems"},
		"causes of each other":       {[]Report{raising("w", effect, cause.Unless("effect"))}, "effect [w] has problems; cause [w] has problems"},
		"a cause on another node":    {[]Report{raising("v", effect), raising("w", cause)}, "effect [v] has problems; cause [w] has problems"},
		"a shared cause":             {[]Report{raising("u", effect), raising("v", shared), raising("w", shared)}, "cause [v w] has problems"},
		"two nodes, two faults":      {[]Report{raising("v", cause), raising("w", cause)}, "cause [v] has problems; cause [w] has problems"},
		"a frozen worker":            {[]Report{frozen}, "node-down [w] no answer"},
		"a lost standby and witness": {members, "node-down [b] down; node-down [w] no answer"},
		"files on their way":         {behind(time.Now().Add(time.Hour)), ""},
		"keys on their way":          {leftOutFor(time.Second), ""},
		"keys left out":              {leftOutFor(SettleTime), "files-left-out [w] has problems"},
		"files behind":               {behind(began), "files-behind [w1] has problems"},
		"absent, because it is refused": {reportsOf(func(w *world) {
			w.absent = []member.Departure{departure("w2")}
			w.refusals = []member.Refusal{refused("w2", errcode.WrongCluster)}
		}), "node-refused [w2] down"},
		"a worker's claim about others": {
			[]Report{frozen, raising("v", status.Declaration{Name: NodeRefused.Name, Severity: Warning, Shared: true})},
			"node-down [w] no answer; node-refused [v] has problems",
		},
		"a name used twice": {reportsOf(func(w *world) { w.refusals = []member.Refusal{refused("w1", errcode.DuplicateName)} }), "node-refused [w1] has problems"},
	} {
		if got := describeProblems(Assess(c.reports)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAssess_KeepsEachNodesOwnText(t *testing.T) {
	shared := status.Declaration{Name: "lost", Severity: Warning, Shared: true}
	for counts, want := range map[string]string{
		"4 4":           "a, b: Lost 4. | Send 4.",
		"1 2 1":         "On a, c: Lost 1. On b: Lost 2. | On a, c: Send 1. On b: Send 2.",
		"1 2 3 4 5 6 7": "On e: Send 5. For f, g, see 'testudo doctor NODE'.",
	} {
		var reports []Report
		for i, count := range strings.Fields(counts) {
			r := raising(fmt.Sprintf("%c", 'a'+i))
			r.addConditions(status.Conditions{shared.With("Lost "+count, "Send "+count)}, onNode(r.Node))
			reports = slices.Insert(reports, 0, r)
		}
		problems := Assess(reports).Problems
		got := problems[0].Line() + " | " + problems[0].Advice()
		if len(problems) != 1 || !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAssess_NamesEveryLostNode(t *testing.T) {
	a := Assess(reportsOf(func(w *world) {
		for i := range 3 * maxLost {
			w.absent = append(w.absent, departure(fmt.Sprint("n", i)))
		}
	}))
	if got := describeProblems(a); len(a.Problems) != 3*maxLost || strings.Count(got, "node-down [n") != 3*maxLost {
		t.Error(got)
	}
}

func TestAssess_TellsAStopFromACrash(t *testing.T) {
	type marks struct{ planned, sudden bool }
	for parting, want := range map[member.Parting]marks{
		member.NeverMet:    {planned: true},
		member.Announced:   {planned: true},
		member.Unannounced: {sudden: true},
		member.Unexplained: {},
	} {
		reports := reportsOf(func(w *world) { w.absent = []member.Departure{{Name: "w2", Parting: parting}} })
		p := Assess(reports).Problems[0]
		if got := (marks{p.Planned, p.Sudden}); got != want {
			t.Errorf("parting %d: got %+v, want %+v", parting, got, want)
		}
	}
}

func TestAssess_SaysWhatItLacks(t *testing.T) {
	a := Assess(reportsOf(func(*world) {})) // w1 hasn't told its conditions, like a Wazuh node
	if !slices.Equal(a.Unchecked, []string{"w1"}) || len(a.Notes) != 1 || !strings.Contains(a.Notes[0], "w1") {
		t.Errorf("%+v", a)
	}
}

func TestWorker_ConditionsFitOneReply(t *testing.T) {
	board := status.NewBoard()
	for i := range maxConditions {
		board.Raise(status.Declaration{Name: fmt.Sprint(i), Severity: Warning}, strings.Repeat("<", 1<<16), "")
	}
	text, err := worker(link{connected: began}, true, board).conditions(t.Context(), []byte("null"))
	if err != nil || len(text) > fanout.MaxState || !strings.Contains(string(text), `"name":"0"`) {
		t.Errorf("%d bytes, %v", len(text), err)
	}
}

func TestRound_Duties(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := healthyWorld()
		world.members = append([]member.Member{{Name: "wazuh"}}, world.members...)
		m := world.master()
		w := worker(link{connected: time.Now()}, true, nil)
		_, _, stop := pairtest.Connect(t, "w1", false, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of(w.Offer))
		synctest.Wait()
		for _, want := range []Duty{{Rank: 1}, {Rank: 0}} { // the first round shows that the other worker can't report
			m.Round(t.Context())
			if _, got := w.Round(t.Context()); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		stop()
		pairtest.Connect(t, "w1", true, func(*pairtest.End) {}, pairtest.Of(w.Offer))
		synctest.Wait()
		if _, got := w.Round(t.Context()); !got.Own {
			t.Error("nobody raises the alerts of a worker with a Wazuh master")
		}
	})
}

func TestRound_WorkerReportsAMuteMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := healthyWorld().master()
		w := worker(link{connected: time.Now()}, true, nil)
		m.cfg.Health = status.NewBoard()
		pairtest.Connect(t, "w1", false, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of(w.Offer))
		synctest.Wait()
		for _, severity := range []Severity{Critical, Warning} {
			m.cfg.Health.Raise(status.Declaration{Name: "ruleset-broken", Severity: severity, StopsAlerts: true}, "", "")
			m.Round(t.Context())
			a, duty := w.Round(t.Context())
			isMute := severity == Critical
			if duty.Mute != isMute || strings.Contains(describeProblems(a), MasterMute.Name) != isMute {
				t.Errorf("%s: got %+v and %q", severity, duty, describeProblems(a))
			}
		}
	})
}

func TestRound_KnowsUptimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := healthyWorld().master()
		w := worker(link{connected: time.Now()}, true, nil)
		m.cfg.Health = status.NewBoard()
		time.Sleep(time.Hour)
		w.cfg.Health = status.NewBoard()
		pairtest.Connect(t, "w1", false, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of(w.Offer))
		time.Sleep(time.Second)
		if got := m.Round(t.Context()).Uptimes; got["m"] != time.Hour+time.Second || got["w1"] != time.Second {
			t.Errorf("the master has %v", got)
		}
		if a, _ := w.Round(t.Context()); a.Uptimes["w1"] != time.Second {
			t.Errorf("the worker has %v", a.Uptimes)
		}
	})
}

func TestFinishReports_SaysWhereToRunCommands(t *testing.T) {
	const remedy = "Run 'testudo init --force', 'testudo reload' there, and 'testudo ctl undrain w'."
	for asked, want := range map[string]string{"w": remedy, "m": strings.Replace(remedy, "--force'", "--force' on w", 1)} {
		r := raising("w", keepAliveLate)
		r.Findings[0].Remedy = remedy
		relayed := finishReports(asked, finishReports(asked, []Report{r}))
		if got := relayed[0].Findings[0].Remedy; got != want {
			t.Errorf("%s says %q", asked, got)
		}
	}
}

// FuzzAssess checks that no answer makes Assess panic, or list a note as a problem.
func FuzzAssess(f *testing.F) {
	seed, _ := encode(reportsOf(func(w *world) { w.absent = []member.Departure{departure("w2")} }))
	f.Add(seed)
	f.Fuzz(func(t *testing.T, text []byte) {
		reports, _ := Parse(text)
		for _, p := range Assess(reports).Problems {
			if p.Severity == Note {
				t.Error(p.Line())
			}
		}
	})
}
