package agentcopy

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

const (
	timeout = time.Minute
	settle  = 5 * time.Second
)

// node is a real database with the agents 1 to 3.
type node struct {
	*agentdb.Store
	t          *testing.T
	name, path string
	isMaster   bool
	stop       func()
}

func (n *node) start() {
	store, err := agentdb.Open(n.t.Context(), agentdb.Options{Path: n.path, Node: n.name})
	check.Must(n.t, err)
	ended := make(chan error, 1)
	go func() { ended <- store.Run(context.Background()) }()
	n.Store = store
	n.stop = sync.OnceFunc(func() { check.Must(n.t, store.Close(), <-ended) })
	n.t.Cleanup(n.stop)
	check.Must(n.t, n.ResetConnectionsAt(n.t.Context(), n.name, "synced"))
}

func (n *node) restart() {
	n.stop()
	n.start()
}

func (n *node) enrol(first, last agent.ID) {
	var all []agentdb.NewAgent
	for id := first; id <= last; id++ {
		all = append(all, agentdb.NewAgent{ID: id, Name: id.String(), InternalKey: new(id.String())})
	}
	check.Must(n.t, n.FollowAgents(n.t.Context(), all))
}

// hear stores a keep-alive.
func (n *node) hear(id agent.ID, label string) {
	mark := "syncreq"
	if n.isMaster {
		mark = "synced"
	}
	check.Must(n.t, n.UpdateData(n.t.Context(), agentdb.Data{
		ID:                id,
		NodeName:          &n.name,
		OSName:            new("Debian"),
		OSArch:            new("arm"),
		Version:           new("Wazuh v4.14.7"),
		AgentIP:           new("10.0.0.1"),
		ConnectionStatus:  new("active"),
		GroupConfigStatus: new("synced"),
		SyncStatus:        &mark,
		Labels:            new("site:" + label),
	}))
}

// lead makes n the master of w, until cut is called. If plain is set, they use no extensions.
func (n *node) lead(w *node, plain bool) (cut func()) {
	n.isMaster, w.isMaster = true, false
	check.Must(n.t, n.Lead(n.t.Context(), nil))
	w.Follow()
	masterInfo := agentinfo.NewMaster(agentinfo.MasterConfig{}, n.Store)
	workerInfo := agentinfo.NewWorker(agentinfo.WorkerConfig{Node: w.name, Interval: time.Second}, w.Store)
	_, _, cut = pairtest.Connect(n.t, w.name, plain,
		pairtest.Of(NewMaster(n.Store, noStandbys).Offer, masterInfo.Offer),
		pairtest.Of(Worker{Store: w.Store, AlertAge: timeout}.Offer, workerInfo.Offer))
	pairtest.Quiet(settle)
	return cut
}

func noStandbys() []string { return nil }

func (n *node) rows() string {
	const query = "SELECT concat_ws(' ', id, connection_status, node_name, ip, version, os_name, os_arch, value, last_keepalive, disconnection_time)" +
		" FROM agent LEFT JOIN labels USING (id) WHERE id > 0 ORDER BY id"
	var text strings.Builder
	check.Must(n.t, n.Query(n.t.Context(), query, nil, func(st *sqlitedb.Stmt) error {
		text.WriteString(st.ColumnText(0) + "\n")
		return nil
	}))
	return text.String()
}

// agree checks that both nodes soon have the same rows, and that these contain the texts.
func agree(a, b *node, texts ...string) {
	a.t.Helper()
	pairtest.Quiet(settle)
	ours, theirs := a.rows(), b.rows()
	for _, text := range texts {
		if ours != theirs || !strings.Contains(ours, text) {
			a.t.Fatalf("want %q in both:\n%.600s\n%.600s", text, ours, theirs)
		}
	}
}

func (n *node) timeOut() {
	pairtest.Quiet(timeout + settle)
	_, err := n.DisconnectSilent(n.t.Context(), 0, timeout, "synced")
	check.Must(n.t, err)
}

// alerts lets all agents time out, and checks for which the node would raise an alert.
func (n *node) alerts(want ...agent.ID) {
	n.t.Helper()
	n.timeOut()
	due := n.DueAlerts(timeout, 0, 10)
	var got []agent.ID
	for _, silence := range due {
		got = append(got, silence.ID)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		n.t.Fatalf("%s alerts for %v, want %v:\n%s", n.name, got, want, n.rows())
	}
	check.Must(n.t, n.MarkAlerted(n.t.Context(), due))
}

func withPair(t *testing.T, test func(t *testing.T, a, b *node)) {
	synctest.Test(t, func(t *testing.T) {
		a, b := &node{name: "a", isMaster: true}, &node{name: "b"}
		for _, n := range []*node{a, b} {
			n.t = t
			n.path = filepath.Join(t.TempDir(), "global.db")
			n.start()
			n.enrol(1, 3)
		}
		test(t, a, b)
	})
}

func TestCopies_FollowTheMaster(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *node) {
		a.hear(1, "north")
		b.hear(2, "south")
		a.lead(b, false)
		agree(a, b, "1 active a 10.0.0.1 Wazuh v4.14.7 Debian arm north", "2 active b", "3 never_connected")
		a.hear(1, "east")
		a.hear(2, "south")
		agree(a, b, "east", "2 active a")
		b.timeOut()
		agree(a, b, "1 active a")
		check.Must(t, b.EachState(t.Context(), []agent.ID{1}, func(_ agent.ID, status agent.Status, _ string) {
			if status == agent.Active {
				t.Error("the worker would send commands to the master's agent")
			}
		}))
	})
}

// The rows exceed one message, and the worker gets the keys after the states.
func TestCopies_ManyLateAgents(t *testing.T) {
	withPair(t, func(_ *testing.T, a, b *node) {
		const last = agentreport.MaxCopies + 100
		a.enrol(4, last)
		for id := agent.ID(last); id > 0; id -= 50 {
			a.hear(id, strings.Repeat("x", rowBytes/30))
		}
		a.lead(b, false)
		b.enrol(4, last)
		pairtest.Quiet(settle)
		agree(a, b, fmt.Sprint(last, " active a"))
	})
}

func TestCopies_MasterThatWasAwayCatchesUp(t *testing.T) {
	withPair(t, func(_ *testing.T, a, b *node) {
		a.hear(1, "old")
		a.hear(2, "old")
		a.lead(b, false)()
		b.lead(a, false)()
		b.hear(2, "new")
		b.hear(3, "new")
		b.alerts(1, 2, 3)
		a.restart()
		b.restart()
		a.lead(b, false)
		agree(a, b, "1 disconnected a", "2 disconnected b", "3 disconnected b", "new")
		a.alerts()
	})
}

func TestCopies_ReusedID(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *node) {
		a.hear(1, "old")
		a.lead(b, false)()
		check.Must(t, a.DeleteAgent(t.Context(), 1))
		check.Must(t, a.InsertAgent(t.Context(), agentdb.NewAgent{ID: 1, Name: "next", InternalKey: new("other")}))
		a.lead(b, false)()
		check.Must(t, b.SetKey(t.Context(), agent.Key{ID: 1, Secret: agent.NewSecret("other")}))
		a.lead(b, false)
		agree(a, b, "1 never_connected unknown 0")
	})
}

func TestCopies_RestrictedWorkerTellsOnlyThePastOfOtherNodes(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *node) {
		b.hear(1, "own")
		b.hear(3, "future")
		b.name = "c"
		b.hear(2, "foreign")
		copies, _, err := b.WholeCopies(t.Context(), []agent.ID{1, 2, 3}, rowBytes)
		copies[2].Keepalive += 60
		check.Must(t, err, a.AdoptCopies(t.Context(), copies, "b"))
		if got := a.rows(); !strings.Contains(got, "own") || strings.Count(got, "never_connected") != 2 {
			t.Error(got)
		}
		pairtest.Quiet(time.Second)
		a.restart()
		check.Must(t, a.AdoptCopies(t.Context(), copies, "b"))
		if got := a.rows(); !strings.Contains(got, "2 active c") {
			t.Errorf("after a restart: %s", got)
		}
	})
}

func TestCopies_UseTheWorkersClock(t *testing.T) {
	withPair(t, func(t *testing.T, a, _ *node) {
		a.hear(1, "")
		want := time.Now().Add(time.Hour).Unix()
		got := make(chan int64, 1)
		ahead := func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
			if copies, err := agentreport.ParseCopies(payload); err == nil {
				got <- copies[0].Keepalive
			}
			text, err := json.Marshal(reply{Clock: time.Now().Add(time.Hour).UnixMilli(), Differ: []agent.ID{0}})
			return session.OK(text), err
		}
		pairtest.Connect(t, "b", false, pairtest.Of(NewMaster(a.Store, noStandbys).Offer), func(e *pairtest.End) {
			e.Mux.Offer(feature)
			e.Mux.Handle(cmdSums, ahead)
			e.Mux.Handle(cmdCopies, ahead)
		})
		if at := <-got; at != want {
			t.Errorf("the keep-alive is at %d, want %d", at, want)
		}
	})
}

func TestAlerts_OncePerSilence(t *testing.T) {
	// In each story, a is the master at first, and has just lost b. Agent 1 was last heard at b.
	for name, story := range map[string]func(a, b *node){
		"the worker returns after the alert": func(a, b *node) {
			b.hear(1, "")
			a.alerts(1)
		},
		"the worker restarts after the alert": func(a, b *node) {
			b.hear(1, "")
			a.alerts(1)
			b.restart()
		},
		"the worker notices first, also of an agent that the master hasn't seen": func(a, b *node) {
			b.hear(2, "")
			b.timeOut()
			a.lead(b, false)()
			a.alerts(1, 2)
		},
		"the agent has moved to a master that restarts twice": func(a, _ *node) {
			a.hear(1, "")
			a.restart()
			a.restart()
			a.alerts(1)
			a.restart()
		},
		"the master changes between timeout and alert": func(a, b *node) {
			a.timeOut()
			a.lead(b, false)()
			b.lead(a, false)()
			b.alerts(1)
		},
		"the agent has moved and stopped": func(a, b *node) {
			a.hear(1, "")
			check.Must(a.t, a.UpdateConnectionStatus(a.t.Context(), 1, "disconnected", "synced", agentreport.CodeStopped))
			b.timeOut()
		},
		"the agent falls silent again": func(a, b *node) {
			a.alerts(1)
			b.hear(1, "")
			a.lead(b, false)()
			a.alerts(1)
		},
		"a master without copies has raised it": func(a, b *node) {
			cut := a.lead(b, true)
			a.alerts(1)
			cut()
			b.alerts()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPair(t, func(_ *testing.T, a, b *node) {
				b.hear(1, "")
				a.lead(b, false)()
				story(a, b)
				a.lead(b, false)()
				agree(a, b, "1 disconnected")
				a.alerts()
				b.lead(a, false)
				b.alerts()
			})
		})
	}
}

func TestReports_RestoredWorkerDoesNotAgeAnAgent(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *node) {
		b.hear(1, "")
		b.timeOut()
		pairtest.Quiet(time.Hour)
		a.name = "b"
		a.hear(1, "")
		a.lead(b, false)
		if got := a.rows(); !strings.Contains(got, "1 active b") {
			t.Error(got)
		}
	})
}

func TestMessages_Bounds(t *testing.T) {
	for _, r := range []reply{
		{Differ: make([]agent.ID, maxSums+1)},
		{NeedRow: make([]agent.ID, agentreport.MaxCopies+1)},
		{Newer: make([]byte, maxJSONBytes)},
	} {
		text, _ := json.Marshal(r)
		if _, err := parseReply(text); err == nil {
			t.Errorf("accepted %.40s", text)
		}
	}
	sums := map[int]int{}
	for i := range maxSums + 1 {
		sums[i] = 1
	}
	text, _ := json.Marshal(sums)
	if _, err := new(Worker).compare(t.Context(), text); err == nil {
		t.Error("accepted too many sums")
	}
}
