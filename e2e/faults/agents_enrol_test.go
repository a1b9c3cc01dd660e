package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/keyhistory"
	"testudo/internal/testkit/long"
)

// authSocket is the master's socket for adding and removing agents.
const authSocket = "queue/sockets/auth"

// enrolTest is a cluster at which agents enrol while faults are injected.
type enrolTest struct {
	t       *testing.T
	f       *localcluster.Cluster
	h       *keyhistory.History
	proxies map[string]*proxy // each worker's proxy to the master, by worker name

	mu     sync.Mutex
	random *rand.Rand
	done   []keyhistory.Entry // registrations that were acknowledged
	fresh  int                // number of the most recent agent
}

func (e *enrolTest) randomBelow(n int) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.random.IntN(n)
}

// nap sleeps for a random time below limit. It returns false if ctx ends first.
func (e *enrolTest) nap(ctx context.Context, limit time.Duration) bool {
	select {
	case <-time.After(time.Duration(e.randomBelow(int(limit)))):
		return true
	case <-ctx.Done():
		return false
	}
}

func newEnrolTest(t *testing.T, workers int, seed uint64) *enrolTest {
	e := &enrolTest{
		t: t, proxies: map[string]*proxy{}, random: rand.New(rand.NewPCG(seed, 9)),
	}
	e.h = &keyhistory.History{Master: "master", KeepsRemoved: e.randomBelow(2) == 0, Grace: 2 * time.Second}
	e.f = e2e.StartCluster(t, localcluster.Options{Workers: workers, Prepare: func(n *localcluster.Node) error {
		if n.Role == "master" {
			if e.h.KeepsRemoved {
				return keepRemoved(n)
			}
			return nil
		}
		e.proxies[n.Name] = newProxy(t)
		return e.proxies[n.Name].route(n)
	}})
	return e
}

// keepRemoved configures a master to keep the lines of removed agents in client.keys.
func keepRemoved(n *localcluster.Node) error {
	path := filepath.Join(n.Home, "etc/ossec.conf")
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	changed := strings.Replace(string(content), "<purge>yes</purge>", "<purge>no</purge>", 1)
	if changed == string(content) {
		return fmt.Errorf("%s has no <purge>yes</purge>", path)
	}
	return os.WriteFile(path, []byte(changed), 0o640)
}

func (e *enrolTest) node() *localcluster.Node { return e.f.Nodes()[e.randomBelow(len(e.f.Nodes()))] }

// attempt sends one enrolment request to a random node.
func (e *enrolTest) attempt(ctx context.Context, r keyhistory.Registration) *keyhistory.Registration {
	n := e.node()
	r.Node = n.Name
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return e.remember(e.h.Enrol(ctx, n.EnrolAddress(), r))
}

// remember adds a successful registration to the agents that the test may later remove.
// It returns r.
func (e *enrolTest) remember(r *keyhistory.Registration) *keyhistory.Registration {
	if r.Outcome == keyhistory.Done {
		e.mu.Lock()
		e.done = append(e.done, r.Entry)
		e.mu.Unlock()
	}
	return r
}

// next returns a new registration. Most have a unique name, and own is true. Some share
// a name or an address with other agents, and own is false.
func (e *enrolTest) next() (r keyhistory.Registration, own bool) {
	kind := e.randomBelow(10)
	shared, address := e.randomBelow(40), e.randomBelow(40)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.fresh++
	r.Agent = fmt.Sprintf("agent-%05d", e.fresh)
	r.Name, own = r.Agent, kind > 1
	switch kind {
	case 0:
		r.Name = fmt.Sprintf("shared-%02d", shared)
	case 1:
		r.Address = fmt.Sprintf("10.1.0.%d", address)
	}
	return r, own
}

// agents enrols agents one after another until the callback "until" returns true. It
// retries requests that get no answer, and fails the test if an agent with a unique
// name is refused.
func (e *enrolTest) agents(ctx context.Context, until func() bool) {
	for !until() && ctx.Err() == nil {
		agent, own := e.next()
		for {
			r := e.attempt(ctx, agent)
			if r.Outcome == keyhistory.Done || r.Outcome == keyhistory.Refused && !own {
				break
			}
			if r.Outcome == keyhistory.Refused && r.Text != "" {
				e.t.Errorf("%s: %s", agent.Name, r.Text) // History.Check reports the details
				return
			}
			if !e.nap(ctx, 300*time.Millisecond) {
				e.t.Errorf("%s has no key in the end", agent.Name)
				return
			}
		}
	}
}

// administrate removes and replaces random agents through the master's socket until ctx
// ends.
func (e *enrolTest) administrate(ctx context.Context) {
	socket := filepath.Join(e.f.Master().Home, authSocket)
	for e.nap(ctx, 60*time.Millisecond) {
		once, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		switch kind := e.randomBelow(10); {
		case kind < 6:
			if id := e.someID(); id != "" {
				e.h.RemoveAt(once, socket, id, kind < 3)
			}
		default:
			r := keyhistory.Registration{Agent: "administrator", Node: "master", Name: fmt.Sprintf("shared-%02d", e.randomBelow(40))}
			if kind == 9 {
				r.Address = fmt.Sprintf("10.1.0.%d", e.randomBelow(40))
			}
			e.remember(e.h.AddAt(once, socket, r))
		}
		cancel()
	}
}

func (e *enrolTest) someID() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.done) == 0 {
		return ""
	}
	return e.done[e.random.IntN(len(e.done))].ID
}

// injectFaults kills random nodes, or cuts or stalls their connections to the master,
// until ctx ends.
func (e *enrolTest) injectFaults(ctx context.Context, limit time.Duration, nodes []*localcluster.Node) (kills, cuts int) {
	for e.nap(ctx, limit) {
		n := nodes[e.randomBelow(len(nodes))]
		p := e.proxies[n.Name]
		over := e.h.Disturb(n.Name)
		switch what := e.randomBelow(4); {
		case p != nil && what == 0:
			p.cut(true)
			e.nap(ctx, 500*time.Millisecond)
			p.cut(false)
			cuts++
		case p != nil && what == 1:
			p.hold(true)
			e.nap(ctx, 3*time.Second)
			p.cut(false)
			p.hold(false)
			cuts++
		default:
			e.kill(n)
			kills++
		}
		over()
	}
	return kills, cuts
}

// kill kills a node and restarts it. One time in five it stops the node cleanly
// instead.
func (e *enrolTest) kill(n *localcluster.Node) {
	var err error
	if e.randomBelow(5) == 0 {
		err = n.Stop(e2e.Within(e.t, 20*time.Second))
	} else {
		err = n.Kill()
	}
	if err != nil {
		e.t.Errorf("%v; its log ends:\n%s", err, e2e.LogTail(n, 5))
		return
	}
	if err := n.Start(); err != nil {
		e.t.Error(err)
		return
	}
	if err := n.WaitReady(e2e.Within(e.t, time.Minute)); err != nil && n.Role == "master" {
		e.t.Errorf("%v; its log ends:\n%s", err, e2e.LogTail(n, 5))
	}
}

// Agents enrol at all nodes and are removed and replaced at the master, while nodes are
// killed and connections are cut. No ID is issued twice, no issued key is lost and no
// agent is locked out. In the end all nodes have the same keys and the same agents in
// their databases.
func TestEnrolment_History(t *testing.T) {
	t.Parallel() // much of the time is spent waiting for nodes
	span, clients := long.Pick(1500*time.Millisecond, 25*time.Second), long.Pick(4, 24)
	if testing.Short() {
		span, clients = min(span, 6*time.Second), min(clients, 12)
	}
	e := newEnrolTest(t, 2, seedOf(t))
	all, stopAll := context.WithTimeout(t.Context(), span+2*time.Minute)
	defer stopAll()
	harmful, endHarm := context.WithTimeout(all, span)
	defer endHarm()
	var enrolling, others sync.WaitGroup
	for range clients {
		enrolling.Go(func() { e.agents(all, func() bool { return harmful.Err() != nil }) })
	}
	for range 2 {
		others.Go(func() { e.administrate(harmful) })
	}
	var masters int
	others.Go(func() { masters, _ = e.injectFaults(harmful, min(span, 5*time.Second), e.f.Nodes()[:1]) })
	kills, cuts := e.injectFaults(harmful, time.Second, e.f.Workers())
	others.Wait()
	enrolling.Wait()
	// A worker that has missed the removal of most agents would hold it back for minutes.
	for i := range min(e.h.Count().Done, 100) {
		e.enrolLast(fmt.Sprint("late-", i))
	}
	last := e.enrolLast("last")
	e.checkDetectsLoss(e.verdict(), last)
	c := e.h.Count()
	t.Logf("lines of removed agents stay: %t; %d kills of the master, %d of workers, %d cuts: %d registrations answered, %d refused, %d without answer, %d removals",
		e.h.KeepsRemoved, masters, kills, cuts, c.Done, c.Refused, c.Unknown, c.Removals)
	verify(t, e.f)
}

// New keys reach the other nodes even while agents enrol continuously.
func TestEnrolment_KeysSpreadMeanwhile(t *testing.T) {
	t.Parallel()
	e := newEnrolTest(t, 2, 1)
	rounds := long.Pick(2, 5)
	if testing.Short() {
		rounds = 2
	}
	ctx, stop := context.WithCancel(e2e.Within(t, 2*time.Minute))
	defer stop()
	asking, end := context.WithCancel(ctx)
	var enrolling sync.WaitGroup
	for range long.Pick(1, 4) {
		enrolling.Go(func() { e.agents(ctx, func() bool { return asking.Err() != nil }) })
	}
	for round := range rounds {
		name := fmt.Sprintf("watched-%d", round)
		r := e.h.Enrol(ctx, e.f.Nodes()[round%3].EnrolAddress(), keyhistory.Registration{Agent: name, Node: e.f.Nodes()[round%3].Name, Name: name})
		if r.Outcome != keyhistory.Done {
			t.Errorf("%s: %s", name, r.Text)
			break
		}
		for _, w := range e.f.Workers() {
			check.Within(t, 30*time.Second, func() string {
				f, err := finalState(ctx, w)
				if err != nil {
					return err.Error()
				}
				if !strings.Contains(string(f.Keys), r.Entry.Key) {
					return w.Name + " does not know " + name
				}
				return ""
			})
		}
	}
	before := e.h.Count().Done
	end()
	enrolling.Wait()
	t.Logf("%d agents enrolled meanwhile", before)
	e.verdict()
	verify(t, e.f)
}
