package faults

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// syncRows is the number of rows in the tables that the agents synchronise.
const syncRows = 200

// syncingAgent is a simulated agent that reaches its node through a proxy.
type syncingAgent struct {
	*agentmodel.Agent
	t      *testing.T
	id     agent.ID
	tables []*agentmodel.Table
	proxy  *proxy
	node   *localcluster.Node // the proxy's target

	untilFault atomic.Int64  // rows left until the fault; the proxy stalls the row that brings it to 0
	stuck      chan struct{} // signalled when the stalled row has been queued
	resume     chan struct{} // lets the agent continue
}

func startSyncingAgent(t *testing.T, key agent.Key, tables []*agentmodel.Table, node *localcluster.Node) *syncingAgent {
	t.Helper()
	a := &syncingAgent{t: t, id: key.ID, tables: tables, proxy: newProxy(t), stuck: make(chan struct{}, 1), resume: make(chan struct{}, 1)}
	a.routeTo(node)
	var err error
	a.Agent, err = agentmodel.NewAgent(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: a.proxy.listener.Addr().String()}}, RetryInterval: 20 * time.Millisecond,
	}, tables)
	if err != nil {
		t.Fatal(err)
	}
	a.Offer = a.offer
	t.Cleanup(poll.Start(t.Context(), a.Run))
	a.awaitConnection(1)
	if c := a.compare(); c.Rows > 0 {
		t.Fatalf("a new agent has %d rows", c.Rows)
	}
	return a
}

func (a *syncingAgent) routeTo(n *localcluster.Node) {
	a.proxy.mu.Lock()
	defer a.proxy.mu.Unlock()
	a.node, a.proxy.target = n, n.AgentAddress()
}

func (a *syncingAgent) offer(message []byte) bool {
	if !bytes.HasSuffix(message, []byte(`"type":"state"}`)) || a.untilFault.Add(-1) != 0 {
		return a.Line.Offer(message)
	}
	// Let the earlier rows reach the node, so that the fault hits a half-written table.
	_ = poll.UntilTrue(a.t.Context(), time.Millisecond, func() bool { return a.Line.Waiting() == 0 && a.compare().Rows > 0 })
	a.proxy.hold(true)
	queued := a.Line.Offer(message)
	a.stuck <- struct{}{}
	select {
	case <-a.resume:
	case <-a.t.Context().Done():
	}
	return queued
}

func (a *syncingAgent) awaitConnection(number int) {
	a.t.Helper()
	if err := poll.UntilTrue(e2e.Within(a.t, time.Minute), time.Millisecond, func() bool { return a.Counts().Connections >= number }); err != nil {
		a.t.Fatalf("the agent doesn't connect:\n%s", e2e.LogTail(a.node, 20))
	}
}

// compare compares the agent's tables with those of its node. It waits until the node's
// database knows the agent.
func (a *syncingAgent) compare() (c agentmodel.Comparison) {
	ctx, cancel := context.WithTimeout(a.t.Context(), time.Minute)
	defer cancel()
	db, err := dialDatabase(ctx, a.node.Home)
	if err != nil {
		a.t.Error(err)
		return c
	}
	defer db.Close()
	if poll.UntilTrue(ctx, 10*time.Millisecond, func() bool {
		c, err = agentmodel.Compare(ctx, db, a.id, a.tables)
		return err == nil
	}) != nil {
		a.t.Error(err)
	}
	return c
}

// interrupt starts a synchronisation, and cuts the connection once the agent has sent the
// given number of rows. The last row never arrives. It calls fault before it lets the agent
// reconnect.
func (a *syncingAgent) interrupt(rows int, fault func(*syncingAgent)) {
	a.t.Helper()
	ctx := e2e.Within(a.t, time.Minute)
	a.untilFault.Store(int64(rows))
	a.Synchronise()
	select {
	case <-a.stuck:
	case <-ctx.Done():
		a.t.Fatalf("the node asked for too few rows: %+v\n%s", a.Counts(), e2e.LogTail(a.node, 20))
	}
	if err := poll.UntilTrue(ctx, time.Millisecond, func() bool { return a.Line.Waiting() == 0 }); err != nil {
		a.t.Fatal(err)
	}
	connections := a.Counts().Connections
	a.proxy.cut(true)
	a.proxy.hold(false)
	fault(a)
	if a.compare().Wrong == 0 {
		a.t.Fatal("the fault has lost no row")
	}
	a.proxy.cut(false)
	a.resume <- struct{}{}
	a.awaitConnection(connections + 1)
}

// repair checks that one synchronisation makes the tables agree.
func (a *syncingAgent) repair() {
	a.t.Helper()
	a.Synchronise()
	check.Within(a.t, time.Minute, func() string {
		if c := a.compare(); c.Wrong > 0 {
			return fmt.Sprintf("%d of %d rows are wrong\n%s", c.Wrong, c.Rows, e2e.LogTail(a.node, 20))
		}
		return ""
	})
}

// changeSilently modifies, deletes and adds rows, as if the events about them were lost.
func (a *syncingAgent) changeSilently() {
	a.Change(func() {
		for _, table := range a.tables {
			for i := 0; i < table.Len(); i += 5 {
				table.Modify(i)
			}
			for i := 0; i < table.Len()-1; i += 11 {
				table.Delete(i)
				table.Add()
			}
		}
	})
}

// The tables agree again after a fault. Each fault interrupts two synchronisations: the
// first, in which the agent sends all rows, and a later one, in which it splits ranges to
// find the changed rows.
func TestTables_AgreeAfterInterruptedSynchronisation(t *testing.T) {
	t.Parallel()
	keys := make([]agent.Key, 6)
	lines := ""
	for i := range keys {
		id := agent.ID(i + 1)
		keys[i] = agent.Key{ID: id, Text: id.String(), Name: agentName(i + 1), Address: "any", Secret: agent.NewSecret(fmt.Sprintf("%064d", i))}
		lines += keys[i].Line() + "\n"
	}
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1, Prepare: func(n *localcluster.Node) error { return e2e.Save(n.Home, "etc/client.keys", []byte(lines)) }})
	master, worker := f.Master(), f.Workers()[0]
	for _, fault := range []struct {
		name  string
		apply func(*syncingAgent)
	}{
		{"connection cut", func(*syncingAgent) {}},
		{"agent moved", func(a *syncingAgent) {
			a.routeTo(map[*localcluster.Node]*localcluster.Node{master: worker, worker: master}[a.node])
		}},
		{"node killed", func(a *syncingAgent) {
			if err := errors.Join(a.node.Kill(), a.node.Start(), a.node.WaitReady(e2e.Within(a.t, time.Minute))); err != nil {
				a.t.Fatal(err)
			}
		}},
	} {
		for name, tables := range map[string][]*agentmodel.Table{
			"files":     {agentmodel.Files(1, syncRows)},
			"inventory": agentmodel.Inventory(1, syncRows),
		} {
			key := keys[0]
			keys = keys[1:]
			t.Run(fault.name+"/"+name, func(t *testing.T) {
				a := startSyncingAgent(t, key, tables, master)
				a.interrupt(syncRows/2, fault.apply)
				a.repair()
				a.changeSilently()
				a.interrupt(syncRows/10, fault.apply)
				a.repair()
			})
		}
	}
}
