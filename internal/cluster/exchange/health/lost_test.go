package health

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

func TestMaster_LostNodesComeFirst(t *testing.T) {
	refusal := func(name string, code errcode.Code) func(*world) {
		return func(w *world) { w.refusals = []member.Refusal{refused(name, code)} }
	}
	for name, c := range map[string]struct {
		change func(*world)
		kind   Kind
		text   string
	}{
		"absent":            {func(w *world) { w.absent = []member.Departure{departure("w2")} }, AbsentWorker, "Worker w2 (192.0.2.3) is absent"},
		"key":               {func(w *world) { w.undecryptable = []member.Stranger{{}} }, UndecryptablePeer, "different cluster key"},
		"clock":             {func(w *world) { w.undecryptable = []member.Stranger{{WrongClock: true}} }, UndecryptablePeer, "token_age"},
		"cluster":           {refusal("w2", errcode.WrongCluster), RefusedPeer, "cluster c"},
		"version":           {refusal("w2", errcode.WrongVersion), RefusedPeer, "version 4.7.4"},
		"a worker's name":   {refusal("w1", errcode.DuplicateName), RefusedPeer, "Node w1 (192.0.2.9)"},
		"the master's name": {refusal("m", errcode.SameAsMaster), RefusedPeer, "Node m (192.0.2.9)"},
	} {
		w := healthyWorld()
		c.change(w)
		if r := w.master().Report("m"); r.State != Behind {
			t.Errorf("%s: the master is %s", name, r.State)
		}
		w.health.Raise(status.Declaration{Name: "x", Severity: status.Critical}, "disk full", "make room")
		if f := w.master().Report("m").Findings[0]; f.Kind != c.kind || !strings.Contains(f.Text, c.text) || f.Remedy == "" {
			t.Errorf("%s: first finding %+v", name, f)
		}
	}
}

func TestMaster_PortScanIsNoAlarm(t *testing.T) {
	w := healthyWorld()
	w.strangers = []member.Stranger{{Address: "192.0.2.77", Reason: "no hello"}}
	if r := w.master().Report("m"); r.State != Well || len(r.Findings) > 0 {
		t.Errorf("%+v", r)
	}
}

func TestLostNodes_Bounded(t *testing.T) {
	w := healthyWorld()
	for i := range 200 {
		w.absent = append(w.absent, departure(fmt.Sprint("n", i)))
	}
	lost := LostNodes(w)
	findings, summary := lost.Findings, lost.summary
	if len(findings) != maxLost+1 || summary != "200 workers are absent" || !strings.Contains(findings[maxLost].Text, summary) {
		t.Errorf("%d findings: %s", len(findings), summary)
	}
}

func TestLostSnapshot_Metrics(t *testing.T) {
	w := healthyWorld()
	w.absent, w.undecryptable = []member.Departure{departure("a"), departure("b")}, []member.Stranger{{Address: "192.0.2.7"}}
	r := status.NewRegistry("testudo")
	status.Publish(r, "", func() LostSnapshot { return LostNodes(w) })
	page := httptest.NewRecorder()
	export.Metrics(r).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for kind, n := range map[string]int{"absent": 2, "undecryptable": 1, "refused": 0} {
		if line := fmt.Sprintf("testudo_lost_nodes{kind=%q} %d\n", kind, n); !strings.Contains(page.Body.String(), line) {
			t.Errorf("no line %s", line)
		}
	}
}

func TestMaster_SaysSinceWhenAFormerMasterIsGone(t *testing.T) {
	w := healthyWorld()
	w.absent = []member.Departure{{Name: "former", BeforeStart: true}}
	f := w.master().Report("former").Findings[0]
	if !strings.Contains(f.Text, "at least since "+formatTime(began)) || f.Since == nil || strings.Contains(f.Waits, "worker") {
		t.Errorf("%+v", f)
	}
}
