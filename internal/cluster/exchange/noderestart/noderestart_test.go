package noderestart

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

type fakeNode struct {
	state      State
	restarting atomic.Bool
}

func (n *fakeNode) Restart() { n.restarting.Store(true) }

func (n *fakeNode) State() State {
	s := n.state
	s.Restarting = n.restarting.Load()
	return s
}

type fakeSettings struct{ applies bool }

func (s fakeSettings) Applies() bool                         { return s.applies }
func (fakeSettings) Rescan(context.Context)                  {}
func (fakeSettings) Publishes() bool                         { return true }
func (fakeSettings) Behind(_, edition string) (string, bool) { return "it has " + edition, true }

func newMaster(own Node) *Master {
	return NewMaster(MasterConfig{
		Cluster: &fanout.Cluster{Self: "m"}, Node: own, Replica: func() *replica.Replica { return nil },
		Settings: fakeSettings{},
	})
}

func connect(t *testing.T, m *Master, name string, role identity.Role, node Node) operator.Handler {
	var relay fanout.Relay
	w := &Worker{Node: node, FollowState: func() (bool, string) { return true, "e1" }}
	pairtest.Connect(t, name, false, func(e *pairtest.End) {
		e.SetIdentity(&identity.Peer{Name: name, Role: role})
		pairtest.Of(m.cfg.Cluster.Offer, m.Offer)(e)
	}, pairtest.Of(w.Offer, relay.Offer))
	synctest.Wait()
	return relay.Handler(Command.Name)
}

func report(t *testing.T, send operator.Handler, request string) (r Report) {
	t.Helper()
	answer, err := send(t.Context(), []byte(request))
	check.Must(t, err)
	check.Must(t, json.Unmarshal(answer, &r))
	return r
}

func TestMaster_ReportsEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMaster(new(fakeNode))
		w := connect(t, m, "a", identity.Worker, &fakeNode{state: State{Node: "m", Run: "r", NeedsRestart: []string{"log.format"}}})
		connect(t, m, "b", identity.Worker, &fakeNode{state: State{Failure: strings.Repeat("x", fanout.MaxState)}})
		pairtest.Connect(t, "old", false, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of())
		pairtest.Connect(t, "wazuh", true, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of())
		synctest.Wait()
		got, _ := json.Marshal(report(t, w, `{}`).Nodes)
		const want = `[{"node":"m"},{"node":"a","run":"r","needs_restart":["log.format"],"behind":"it has e1","arriving":true},{"node":"b","unknown":"its answer is too long"},` +
			`{"node":"old","unsupported":"it runs an older Testudo"},{"node":"wazuh","unsupported":"it runs Wazuh"}]`
		if string(got) != want {
			t.Errorf("%s, want %s", got, want)
		}
	})
}

func TestMaster_RestartsOneNodeForATrustedPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own, a := new(fakeNode), new(fakeNode)
		m := newMaster(own)
		plain, standby := connect(t, m, "a", identity.Worker, a), connect(t, m, "b", identity.Eligible, new(fakeNode))
		if _, err := plain(t.Context(), []byte(`{"restart":"m"}`)); err == nil || !strings.Contains(err.Error(), "on the master, m") {
			t.Errorf("a plain worker got %v", err)
		}
		for _, c := range [][2]string{{"c", "it isn't connected"}, {"a", ""}, {"m", "a is restarting"}} {
			if got := report(t, standby, `{"restart":"`+c[0]+`"}`).Wait; got != c[1] {
				t.Errorf("%s waits for %q, want %q", c[0], got, c[1])
			}
		}
		if own.restarting.Load() || !a.restarting.Load() {
			t.Error("the wrong node restarts")
		}
	})
}

func TestMaster_HasUnreadFilesUnlessItAppliesThem(t *testing.T) {
	for _, applies := range []bool{true, false} {
		m := newMaster(&fakeNode{state: State{Unread: []string{"etc/ossec.conf"}}})
		m.cfg.Settings = fakeSettings{applies}
		if own := m.askAll(t.Context()).Nodes[0]; own.IsDue() == applies {
			t.Errorf("it applies them: %t; state %+v", applies, own)
		}
	}
}

func TestKeepsMajority(t *testing.T) {
	self, well := replica.Member{Name: "x", Voter: true, Reachable: true}, replica.Member{Voter: true, Reachable: true, State: replica.StateStandby}
	for name, c := range map[string]struct {
		members []replica.Member
		may     bool
	}{
		"three":          {[]replica.Member{self, well, well}, true},
		"one is down":    {[]replica.Member{self, well, {Voter: true}}, false},
		"one is ailing":  {[]replica.Member{self, well, {Voter: true, Reachable: true, State: replica.StateStandby, Problem: "disk full"}}, false},
		"one has ended":  {[]replica.Member{self, well, {Voter: true, Reachable: true}}, false},
		"two voters":     {[]replica.Member{self, well}, false},
		"the only voter": {[]replica.Member{self}, true},
		"no voter":       {[]replica.Member{{Name: "x"}, well}, true},
	} {
		if wait := keepsMajority(c.members, "x"); (wait == "") != c.may {
			t.Errorf("%s: %q", name, wait)
		}
	}
}

func FuzzHandle(f *testing.F) {
	f.Add([]byte(`{"restart":"m","settle":true}`))
	f.Fuzz(func(t *testing.T, payload []byte) {
		if answer, err := operator.Handle(Command, newMaster(new(fakeNode)).Handle)(t.Context(), payload); err == nil && !json.Valid(answer) {
			t.Errorf("answer %q", answer)
		}
	})
}
