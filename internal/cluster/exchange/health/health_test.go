package health

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/pairtest"
	"testudo/internal/testkit/stall"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world holds the cluster state that a Master under test reports on.
type world struct {
	members       []member.Member
	absent        []member.Departure
	refusals      []member.Refusal
	strangers     []member.Stranger
	undecryptable []member.Stranger
	files         filesync.Status
	left          []filesync.LeftOut
	leftTotal     int
	transfers     status.Problem
	health        *status.Board
}

func (w *world) Members() []member.Member         { return w.members }
func (w *world) Absent() []member.Departure       { return w.absent }
func (w *world) Refusals() []member.Refusal       { return w.refusals }
func (w *world) Strangers() []member.Stranger     { return w.strangers }
func (w *world) Undecryptable() []member.Stranger { return w.undecryptable }

func (w *world) leftOut(string) ([]filesync.LeftOut, int) { return w.left, w.leftTotal }

func (w *world) snapshot(m member.Member) nodeinfo.Snapshot {
	s := nodeinfo.Snapshot{Member: m, Files: w.files}
	s.Info.Problem, s.Groups.Problem = w.transfers, w.transfers
	return s
}

var began = time.Now().Add(-time.Hour)

// healthyWorld returns a master with one healthy worker, w1.
func healthyWorld() *world {
	return &world{
		members: []member.Member{{Name: "w1", Type: "worker", Version: "4.7.5", Address: "192.0.2.2", Connected: began, LastKeepAlive: time.Now()}},
		files:   filesync.Status{Ready: true, InStepSince: began}, health: status.NewBoard(),
	}
}

func (w *world) master() *Master {
	return NewMaster(MasterConfig{
		Cluster: &fanout.Cluster{Self: "m"}, Registry: func() Registry { return w }, Snapshot: w.snapshot, LeftOut: w.leftOut,
		Health: w.health, Silence: 2 * time.Minute, Started: began,
	})
}

func refused(name string, code errcode.Code) member.Refusal {
	return member.Refusal{Name: name, Address: "192.0.2.9", Cluster: "c", Version: "4.7.4", Since: began, Last: began, Times: 3, Numbered: errcode.New(code, nil)}
}

func departure(name string) member.Departure {
	return member.Departure{Name: name, Version: "4.7.5", Address: "192.0.2.3", Connected: began, Ended: began.Add(time.Minute), Reason: "connection reset by peer"}
}

// finding is an expected Finding. Its strings are matched as substrings.
type finding struct {
	severity Severity
	text     string
	code     errcode.Code
	waits    string
	remedy   string
}

func (want finding) in(r Report) bool {
	for _, f := range r.Findings {
		if f.Severity == want.severity && strings.Contains(f.Text, want.text) && f.Code == want.code &&
			strings.Contains(f.Waits, want.waits) && strings.Contains(f.Remedy, want.remedy) {
			return true
		}
	}
	return false
}

// reportTests are test cases. Each changes a healthy cluster and gives the expected report
// on one node.
var reportTests = []struct {
	name    string
	node    string
	change  func(*world)
	state   State
	summary string
	want    []finding
}{
	{"all is well", "w1", func(*world) {}, Well, "connected and in sync", []finding{
		{Note, "connected from 192.0.2.2", 0, "", ""}, {Note, "files match the master's", 0, "", ""},
	}},
	{"the master", "m", func(*world) {}, Well, "is the master and is running.", nil},
	{"the master with a condition", "m", func(w *world) {
		w.health.Raise(status.Declaration{Name: "x", Severity: status.Critical}, "disk full", "make room")
	}, Behind, "but has problems", []finding{
		{Critical, "On this node: disk full.", 0, "", "Make room."},
	}},
	{"a worker of such a master", "w1", func(w *world) {
		w.health.Raise(status.Declaration{Name: "shrink-held", Severity: status.Critical}, "x", "y")
	}, Well, "in sync", []finding{
		{Note, "shrink-held", 0, "", "'testudo doctor m'"},
	}},
	{"silent", "w1", func(w *world) { w.members[0].LastKeepAlive = time.Now().Add(-100 * time.Second) }, Behind, "has problems", []finding{
		{Warning, "keep-alive is overdue", errcode.RequestTimeout, "after 2m0s", "network"},
	}},
	{"never a keep-alive", "w1", func(w *world) { w.members[0].LastKeepAlive = time.Time{} }, Behind, "has problems", []finding{
		{Warning, "keep-alive is overdue", errcode.RequestTimeout, "", ""},
	}},
	{"master not ready", "w1", func(w *world) { w.files = filesync.Status{} }, Behind, "", []finding{{Warning, "not read its own yet", 0, "first scan", ""}}},
	{"not compared", "w1", func(w *world) { w.files = filesync.Status{Ready: true} }, Behind, "", []finding{{Warning, "not been compared since it connected", 0, "next check", ""}}},
	{"behind", "w1", func(w *world) {
		w.files = filesync.Status{Ready: true, Compared: true, BehindSince: began, Missing: 1, Shared: 2, Extra: 3}
		w.leftTotal, w.left = 5, []filesync.LeftOut{{Path: "a", Reason: "too large"}, {Path: "b"}, {Path: "c"}, {Path: "d"}}
	}, Behind, "has problems", []finding{
		{Warning, "1 to create, 2 to update and 3 to delete", 0, "next check", ""},
		{Warning, "5 of the files do not reach it: a (too large); b (); c (); and others.", 0, "", "testudo files --node w1"},
	}},
	{"behind, differences unknown", "w1", func(w *world) { w.files = filesync.Status{Ready: true, BehindSince: began} }, Behind, "", []finding{
		{Warning, "differences aren't known yet", 0, "next check", ""},
	}},
	{"behind and busy", "w1", func(w *world) { w.files = filesync.Status{Ready: true, BehindSince: began, Busy: began} }, Behind, "", []finding{
		{Warning, "Its files differ", 0, "that began at", ""},
	}},
	{"failing", "w1", func(w *world) {
		err := fmt.Errorf("receive metadata: %w", errcode.New(errcode.ReceiveTimeout, nil))
		w.files.Problem = status.Problem{Failures: 2, Text: err.Error(), Err: err}
	}, Behind, "", []finding{{Warning, "failed twice: receive metadata: Error 3039", errcode.ReceiveTimeout, "next check", "network"}}},
	{"agents", "w1", func(w *world) { w.transfers = status.Problem{Failures: 1, Text: "disk I/O error"} }, Behind, "", []finding{
		{Warning, "states of its agents in this master's database failed once, last with disk I/O error", 0, "", ""},
		{Warning, "groups of agents in its database failed", 0, "", ""},
	}},
	{"its name is used twice", "w1", func(w *world) { w.refusals = []member.Refusal{refused("w1", errcode.DuplicateName)} }, Behind, "", []finding{
		{Critical, "A node of this name, at 192.0.2.9, was refused 3 times", errcode.DuplicateName, "", "unique"},
	}},
	{"gone", "w2", func(w *world) { w.absent = []member.Departure{departure("w2")} }, Gone, "no longer connected", []finding{
		{Critical, "Its session from 192.0.2.3", 0, "retries automatically", "testudo doctor"},
	}},
	{"gone with another key since", "w2", func(w *world) {
		w.absent = []member.Departure{departure("w2")}
		w.undecryptable = []member.Stranger{
			{Address: "192.0.2.3", Since: began, Last: began, Times: 9, Reason: "Error 3025", Numbered: errcode.New(errcode.Decrypt, nil)}, {Address: "192.0.2.77"},
		}
	}, Gone, "", []finding{{Warning, "A peer at 192.0.2.3 connects without a valid hello (9 times", errcode.Decrypt, "", "<key>"}}},
	{"gone and refused since", "w2", func(w *world) {
		w.absent, w.refusals = []member.Departure{departure("w2")}, []member.Refusal{refused("w2", errcode.WrongVersion)}
	}, Gone, "", []finding{{Critical, "and version 4.7.4", errcode.WrongVersion, "", "accepts 4.4.0 and later"}}},
	{"refused", "w3", func(w *world) { w.refusals = []member.Refusal{refused("w3", errcode.WrongCluster)} }, Refused, "is refused", []finding{
		{Critical, "presents cluster c", errcode.WrongCluster, "", "<name>"},
	}},
	{"unknown", "w\n4", func(w *world) {
		w.strangers = []member.Stranger{{Address: "192.0.2.77", Times: 1, Reason: "no hello"}}
	}, Unknown, `No node called w\n4`, []finding{
		{Critical, "No node with this name", 0, "", "<node_name>"}, {Warning, "A peer at 192.0.2.77", 0, "", ""},
	}},
}

func TestMaster_Report(t *testing.T) {
	for _, c := range reportTests {
		t.Run(c.name, func(t *testing.T) {
			w := healthyWorld()
			c.change(w)
			text, err := w.master().Ask(t.Context(), []byte(c.node))
			if err != nil {
				t.Fatal(err)
			}
			got, err := Parse(text)
			if err != nil || len(got) != 1 {
				t.Fatal(len(got), err)
			}
			r := got[0]
			if r.State != c.state || !strings.Contains(r.Summary, c.summary) || r.ToldBy != "m" {
				t.Errorf("%s, %q, by %s", r.State, r.Summary, r.ToldBy)
			}
			for _, want := range c.want {
				if !want.in(r) {
					t.Errorf("no finding like %+v in\n%s", want, text)
				}
			}
			for i := 1; i < len(r.Findings); i++ {
				if r.Findings[i].Severity == Critical && r.Findings[i-1].Severity != Critical {
					t.Errorf("the worst does not come first: %s", text)
				}
			}
			if (c.state == Unknown) != (len(r.Known) > 0) {
				t.Errorf("known names: %v", r.Known)
			}
		})
	}
}

func TestMaster_All(t *testing.T) {
	w := healthyWorld()
	w.absent = []member.Departure{departure("w2")}
	w.refusals = []member.Refusal{refused("w2", errcode.WrongVersion), refused("w3", errcode.WrongVersion)}
	var got []string
	for _, r := range w.master().All() {
		got = append(got, fmt.Sprint(r.Node, " ", r.State))
	}
	if strings.Join(got, ", ") != "w2 gone, w3 refused, m behind, w1 well" {
		t.Error(got)
	}
	_, err := w.master().Ask(t.Context(), []byte(strings.Repeat("x", maxName+1)))
	if !errcode.Has(err, errcode.Unspecified) {
		t.Error(err)
	}
}

// A report names only the first few unidentified peers.
func TestMaster_ManyStrangers(t *testing.T) {
	w := healthyWorld()
	for i := range 100 {
		w.strangers = append(w.strangers, member.Stranger{Address: fmt.Sprint("192.0.2.", i)})
	}
	if r := w.master().Report("w9"); len(r.Findings) != 1+maxStrangers {
		t.Errorf("%d findings", len(r.Findings))
	}
}

// The master rejects an overlong node name that arrives over a session.
func TestOffer_RefusesLongNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := make(chan error, 1)
		pairtest.Connect(t, "w1", true, pairtest.Of(healthyWorld().master().Offer), pairtest.Of(func(s *session.Session, _ *session.Mux) func(context.Context) {
			return func(ctx context.Context) {
				_, err := s.Request(ctx, Command.Name, []byte(strings.Repeat("x", maxName+1)))
				got <- err
			}
		}))
		if err := <-got; !errcode.Has(err, errcode.Unspecified) {
			t.Error(err)
		}
	})
}

// shrinking is a fake Registry that loses its first worker after each call to Members.
type shrinking struct{ *world }

func (s shrinking) Members() []member.Member {
	members := s.members
	s.members = members[min(1, len(members)):]
	return members
}

func TestMaster_ReportWhileAnotherWorkerLeaves(t *testing.T) {
	w := healthyWorld()
	w.members = append([]member.Member{{Name: "w0"}}, w.members...)
	m := w.master()
	m.cfg.Registry = func() Registry { return shrinking{w} }
	if r := m.Report("w1"); r.State != Well {
		t.Errorf("a connected worker is reported as %s", r.State)
	}
}

func TestReport_NamesStuckComponents(t *testing.T) {
	components := status.NewRegistry("test")
	components.UseWatch(stall.Watch(t))
	status.Publish(components, "spool", func() Explainer {
		<-t.Context().Done()
		return nil
	})
	r := Report{Node: "w1", State: Well}
	r.addComponents(components)
	if r.State != Well || len(r.Findings) > 0 || !strings.HasSuffix(r.Remark, "slow disk: spool.") {
		t.Errorf("got %+v", r)
	}
}

func TestReport_KeepsWhatIsUnknownAboutAWorker(t *testing.T) {
	r := Report{Node: "w1", State: Well, isSyncUnknown: true}
	r.addOwnConditions(workerConditions{Checked: true, Remark: "It lacks a part."})
	if r.Summary != "w1 is connected." || r.Remark != "It lacks a part." {
		t.Errorf("got %+v", r)
	}
}
