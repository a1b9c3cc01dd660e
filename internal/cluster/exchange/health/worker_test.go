package health

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/pairtest"
)

// link is a fake Link.
type link struct {
	connected time.Time
	problem   status.Problem
	through   string
}

func (l link) Connected() time.Time          { return l.connected }
func (l link) MasterAddress() string         { return "192.0.2.1:1516" }
func (l link) MasterParting() member.Parting { return member.Unannounced }
func (l link) Through() string               { return l.through }
func (l link) Problem() status.Problem       { return l.problem }

func worker(l link, inStep bool, board *status.Board) *Worker {
	return NewWorker(WorkerConfig{
		Name: "w1", Link: func() Link { return l }, InStep: func() bool { return inStep }, Health: board, Started: began,
		NodeHealth: func(context.Context) (nodeinfo.Health, error) {
			return nodeinfo.Health{Nodes: []nodeinfo.NodeHealth{{Name: "m"}}}, nil
		},
	})
}

// enrolment is a fake Enrolment with a fixed problem.
type enrolment status.Problem

func (e enrolment) Problem() status.Problem { return status.Problem(e) }

// A worker's report warns when agents can't enrol at it.
func TestWorker_Enrolment(t *testing.T) {
	cut := link{problem: status.Problem{Since: began, Last: began, Failures: 2, Text: "no answer in time"}}
	failing := enrolment{Since: began, Last: began, Failures: 3, Text: "no process answers at queue/sockets/auth"}
	for name, c := range map[string]struct {
		link  link
		keys  Enrolment
		state State
		want  string
	}{
		"all is well":              {link{connected: began}, enrolment{}, Well, ""},
		"no master":                {cut, enrolment{}, Gone, "this worker isn't connected to it"},
		"no master at first":       {link{}, enrolment{}, Gone, "this worker isn't connected to it"},
		"master's enrolment fails": {link{connected: began}, failing, Behind, "did not answer 3 times, last at " + began.UTC().Format(time.DateTime) + " UTC: no process answers at queue/sockets/auth."},
		"master is back":           {link{connected: began.Add(time.Second)}, failing, Well, ""},
		"no enrolment here":        {cut, nil, Gone, ""},
	} {
		w := worker(c.link, true, nil)
		w.cfg.Enrolment = c.keys
		r := w.Report()
		found := finding{Warning, "Agents can't enrol at this node", 0, "", ""}.in(r)
		if r.State != c.state || found != (c.want != "") || found && !(finding{Warning, c.want, 0, "", " "}).in(r) {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestWorker_NamesItsRelay(t *testing.T) {
	r := worker(link{connected: began, through: "b"}, true, nil).Report()
	if r.State != Well || !(finding{Note, "It is connected through b,", 0, "", " "}).in(r) {
		t.Errorf("%+v", r)
	}
}

func TestWorker_Report(t *testing.T) {
	problem := status.Problem{Since: began, Last: began, Failures: 2, Text: "the master refuses this worker", Remedy: "Do this.", Err: errcode.New(errcode.WrongVersion, nil)}
	without := problem
	without.Remedy = ""
	for name, c := range map[string]struct {
		w     *Worker
		state State
		want  finding
	}{
		"well":            {worker(link{connected: began}, true, nil), Well, finding{Note, "connected to its master", 0, "", ""}},
		"not yet in step": {worker(link{connected: began}, false, nil), Behind, finding{Warning, "not matched the master's", 0, "", ""}},
		"refused":         {worker(link{problem: problem}, true, nil), Gone, finding{Critical, "at 192.0.2.1:1516, tried twice", errcode.WrongVersion, "next connection attempt", "Do this."}},
		"without a hint":  {worker(link{problem: without}, true, nil), Gone, finding{Critical, "refuses", errcode.WrongVersion, "", "to auto"}},
		"just started":    {worker(link{}, false, nil), Gone, finding{Warning, "not reached its master yet", 0, "first connection attempt", ""}},
	} {
		if r := c.w.Report(); r.State != c.state || !c.want.in(r) {
			t.Errorf("%s: %+v", name, r)
		}
	}
	board := status.NewBoard()
	board.Raise(status.Declaration{Name: "files-not-applied", Severity: status.Warning}, "disk full", "make room")
	if r := worker(link{connected: began}, true, board).Report(); r.State != Behind || !(finding{Warning, "disk full", 0, "", "Make room."}).in(r) {
		t.Errorf("%+v", r)
	}
}

func ask(t *testing.T, w *Worker, name string) []Report {
	t.Helper()
	text, err := w.Ask(t.Context(), []byte(name))
	if err != nil {
		t.Fatal(err)
	}
	reports, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return reports
}

func TestWorker_AsksItsMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		world := healthyWorld()
		world.members[0].Connected, world.members[0].LastKeepAlive = began, began
		w := worker(link{connected: began}, true, nil)
		_, _, stop := pairtest.Connect(t, "w1", false, pairtest.Of(world.master().Offer), pairtest.Of(w.Offer))
		synctest.Wait()
		if r := ask(t, w, "w1"); len(r) != 2 || r[0].ToldBy != "w1" || r[1].ToldBy != "m" {
			t.Errorf("of itself: %+v", r)
		}
		if r := ask(t, w, "w9"); len(r) != 1 || r[0].ToldBy != "m" || r[0].State != Unknown {
			t.Errorf("of another: %+v", r)
		}
		if r := ask(t, w, ""); len(r) != 3 {
			t.Errorf("of all: %+v", r)
		}
		stop()
		if r := ask(t, w, "w9"); len(r) != 1 || r[0].ToldBy != "w1" || r[0].State != Unknown {
			t.Errorf("without a master: %+v", r)
		}
		if r := ask(t, w, "w1"); len(r) != 1 || r[0].ToldBy != "w1" {
			t.Errorf("of itself without a master: %+v", r)
		}
	})
}

func TestWorker_WarnsOfAWazuhMasterWithLongHashes(t *testing.T) {
	for _, c := range []struct {
		version        string
		isWazuh, warns bool
	}{{"4.14.9", true, false}, {"4.14.10", true, true}, {"4.14.10", false, false}} {
		synctest.Test(t, func(t *testing.T) {
			w := worker(link{connected: time.Now()}, true, nil)
			pairtest.ConnectAs(t, c.version, "w1", c.isWazuh, pairtest.Of(), pairtest.Of(w.Offer))
			synctest.Wait()
			if r := w.Report(); (finding{Warning, "the master (4.14.10)", 0, "", "only one group"}).in(r) != c.warns {
				t.Errorf("%+v: %+v", c, r)
			}
		})
	}
}

func TestMaster_AsksForConditions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world, board := healthyWorld(), status.NewBoard()
		world.members[0].Connected, world.members[0].LastKeepAlive = time.Now(), time.Now()
		for i := range maxConditions + 1 {
			board.Raise(status.Declaration{Name: fmt.Sprint("flood-", i), Severity: status.Warning}, "Agent 007 floods.", "Slow it down.")
		}
		m, w := world.master(), worker(link{connected: time.Now()}, true, board)
		silent := func(_ *session.Session, mux *session.Mux) func(context.Context) {
			mux.Offer(protocol.Feature)
			mux.HandleLate(protocol.NodeCommand, func(context.Context, *session.Session, []byte, func(session.Reply, error)) {})
			return nil
		}
		older := func(*session.Session, *session.Mux) func(context.Context) { return nil }
		for _, c := range []struct {
			offer func(*session.Session, *session.Mux) func(context.Context)
			state State
			want  finding
		}{
			{w.Offer, Behind, finding{Warning, "On w1: Agent 007 floods.", 0, "", "Slow it down."}},
			{w.Offer, Behind, finding{Note, "33 conditions in all", 0, "", "on that node"}},
			{silent, Well, finding{Note, "hasn't reported its own problems", 0, "", "on that node"}},
			{older, Well, finding{Note, "it runs an older Testudo", 0, "", "on that node"}},
		} {
			_, _, stop := pairtest.Connect(t, "w1", false, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of(c.offer))
			synctest.Wait()
			text, _ := m.Ask(t.Context(), []byte("w1"))
			if r, err := Parse(text); err != nil || r[0].State != c.state || !c.want.in(r[0]) {
				t.Errorf("want %+v in %s (%v)", c.want, text, err)
			}
			if c.state == Behind && ask(t, w, "w1")[1].State != Well {
				t.Error("the worker gets its own conditions twice")
			}
			stop()
		}
	})
}

// A Wazuh master doesn't know Command, so the worker falls back on get_health.
func TestWorker_FallsBackOnHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := worker(link{connected: time.Now()}, true, nil)
		pairtest.Connect(t, "w1", true, func(*pairtest.End) {}, pairtest.Of(w.Offer))
		synctest.Wait()
		if r := ask(t, w, "m"); len(r) != 1 || r[0].State != Well || r[0].ToldBy != "m" {
			t.Errorf("%+v", r)
		}
		if r := ask(t, w, "w9"); len(r) != 1 || r[0].State != Gone || len(r[0].Known) != 1 {
			t.Errorf("%+v", r)
		}
		w.cfg.NodeHealth = func(context.Context) (nodeinfo.Health, error) { return nodeinfo.Health{}, errors.New("stuck") }
		if r := ask(t, w, "w9"); len(r) != 1 || r[0].State != Unknown || !(finding{Critical, "Stuck.", 0, "", ""}).in(r[0]) && len(r[0].Findings) != 1 {
			t.Errorf("%+v", r)
		}
	})
}

func TestFromHealth(t *testing.T) {
	now := time.Now()
	h := nodeinfo.Health{Nodes: []nodeinfo.NodeHealth{
		{Name: "w1", Address: "192.0.2.2", Status: &nodeinfo.Status{IntegrityFree: true, LastKeepAlive: now, Check: nodeinfo.Span{Started: now, Ended: now}}},
		{Name: "w2", Status: &nodeinfo.Status{LastKeepAlive: now.Add(-lateKeepAlive - time.Second)}},
		{Name: "w3", Status: &nodeinfo.Status{LastKeepAlive: now, Check: nodeinfo.Span{Started: now, Ended: now}}},
		{Name: "m"},
	}}
	all := FromHealth("", h, now)
	if len(all) != 4 || all[0].State != Well || all[1].State != Behind || all[3].State != Well {
		t.Errorf("%+v", all)
	}
	if !(finding{Warning, "keep-alive is overdue", 0, "", ""}).in(all[1]) || !(finding{Warning, "not been compared", 0, "", ""}).in(all[1]) ||
		!(finding{Note, "under way", 0, "", ""}).in(all[2]) || !(finding{Note, "were compared", 0, "", ""}).in(all[0]) {
		t.Errorf("%+v", all)
	}
}
