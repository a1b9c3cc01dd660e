package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
)

// FailoverOptions configures Failover.
type FailoverOptions struct {
	Kills      int     // number of times that the master is killed
	Enrolments float64 // enrolments per second, spread over all nodes
	Uploads    float64 // rule files uploaded per second, spread over all nodes
	Agents     int     // number of connected agents
	Events     float64 // events per second, for all agents together
	Dir        string  // directory in which the nodes are installed; empty for a temporary one
	Keep       bool    // don't delete the nodes' directories

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

const (
	// eligibleNodes is the number of master-eligible nodes in the benchmarks.
	eligibleNodes = 3
	// steadyTime is how long the whole cluster works under load before each kill.
	steadyTime = time.Second
	// recoveryTime is the timeout for each step that waits for the cluster.
	recoveryTime = time.Minute
)

// failoverBench is the state of one call of Failover.
type failoverBench struct {
	o      FailoverOptions
	fleet  *localcluster.Cluster
	report FailoverReport
	kills  killLog

	first      *simulate.Enrolment // the enrolment that gave the connected agents their keys
	enrolments *simulate.Enrolment
	agents     *simulate.Fleet
	uploads    *uploader
}

// Failover repeatedly kills the elected master of a cluster under load. It measures how
// long agents can't enrol, and checks after each kill and at the end that every acknowledged
// change has survived.
// Lost changes and a cluster that doesn't recover aren't returned as errors; see
// FailoverReport.OK.
func Failover(ctx context.Context, o FailoverOptions) (*FailoverReport, error) {
	o.Progress = orDiscard(o.Progress)
	b := &failoverBench{o: o, report: FailoverReport{Machine: thisMachine(), Agents: o.Agents}}
	cluster := localcluster.Options{Workers: eligibleNodes, Masters: eligibleNodes, API: true, Dir: o.Dir, Keep: o.Keep, Prepare: func(n *localcluster.Node) error {
		return errors.Join(
			rewrite(filepath.Join(n.Home, layout.Settings), noRateLimit()),
			rewrite(filepath.Join(n.Home, config.APIConfPath), noRequestLimit()),
			rewrite(filepath.Join(n.Home, config.ConfPath), strings.NewReplacer("<logall_json>no<", "<logall_json>yes<")))
	}}
	return &b.report, withFleet(ctx, cluster, b.run)
}

func (b *failoverBench) run(ctx context.Context, f *localcluster.Cluster) error {
	b.fleet = f
	b.o.Progress(fmt.Sprintf("%d master-eligible nodes and a worker in %s; %d agents enrol and connect", eligibleNodes, f.Dir(), b.o.Agents))
	if err := withTimeout(ctx, b.prepare); err != nil {
		return err
	}
	stopAgents := poll.Start(ctx, b.agents.Run)
	defer stopAgents()
	if err := withTimeout(ctx, b.awaitAgents); err != nil {
		return err
	}
	stopChanges := poll.Start(ctx, b.enrolments.Run, b.uploads.run)
	defer stopChanges()
	for i := 0; i < b.o.Kills && b.report.Problem == ""; i++ {
		err := withTimeout(ctx, b.round)
		if err == nil {
			err = b.checkLosses(ctx)
		}
		if err != nil {
			b.report.Problem = fmt.Sprintf("kill %d: %v", i+1, err) // stop here, but still report the earlier rounds
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	b.o.Progress("comparing the homes, and looking for every key, rule and event")
	stopChanges()
	stopAgents()
	return b.verify(ctx)
}

// withTimeout runs a step with the timeout recoveryTime.
func withTimeout(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTime)
	defer cancel()
	return step(ctx)
}

// enrolAddresses returns the addresses at which the nodes of a fleet enrol agents.
func enrolAddresses(f *localcluster.Cluster) []string {
	addresses := make([]string, len(f.Nodes()))
	for i, n := range f.Nodes() {
		addresses[i] = n.EnrolAddress()
	}
	return addresses
}

// prepare starts the cluster, enrols the agents that will connect, and sets up the loads.
func (b *failoverBench) prepare(ctx context.Context) (err error) {
	if err := b.fleet.Start(ctx, nil); err != nil {
		return err
	}
	enrol := simulate.EnrolOptions{Servers: enrolAddresses(b.fleet), Count: b.o.Agents, Clients: 16, Tries: 20, Pause: 500 * time.Millisecond}
	if b.first, err = simulate.NewEnrolment(enrol); err != nil {
		return err
	}
	b.first.Run(ctx)
	if r := b.first.Report(); r.Problem != "" {
		return fmt.Errorf("enrol the agents: %s: %v", r.Problem, r.Failures)
	}
	if _, err := b.fleet.WaitEqual(ctx); err != nil {
		return err
	}
	// Allow many concurrent clients: requests block during an election, and new ones must
	// still start on schedule.
	enrol.Count, enrol.Rate, enrol.Clients, enrol.Enrolled = maxEnrolments, b.o.Enrolments, 2048, b.kills.enrolled
	if b.enrolments, err = simulate.NewEnrolment(enrol); err != nil {
		return err
	}
	if b.uploads, err = newUploader(ctx, b.fleet, b.o.Uploads); err != nil {
		return err
	}
	// Connect agents only to master-eligible nodes. The plain worker is never killed, so
	// all agents would end up there.
	servers := make([]fakeagent.Server, eligibleNodes)
	for i := range servers {
		servers[i].Address = b.fleet.Nodes()[i].AgentAddress()
	}
	b.agents, err = simulate.NewFleet(simulate.FleetOptions{
		Keys: b.first.Keys(), Servers: servers, Rate: b.o.Events, Retries: 1, RetryInterval: 250 * time.Millisecond,
		Homes: localcluster.Homes(b.fleet.Nodes()), Patience: 10 * time.Second, Killed: b.kills.killedSince,
	})
	return err
}

func (b *failoverBench) awaitAgents(ctx context.Context) error {
	if err := poll.UntilTrue(ctx, 10*time.Millisecond, func() bool { return b.agents.Connected() == int64(b.o.Agents) }); err != nil {
		return fmt.Errorf("%d of %d agents are connected: %w", b.agents.Connected(), b.o.Agents, err)
	}
	return nil
}

// round kills the master, waits for the next enrolment, and brings the node back. It ends
// when all agents are connected and the new master has acknowledged an upload.
func (b *failoverBench) round(ctx context.Context) error {
	if err := poll.Sleep(ctx, steadyTime); err != nil {
		return err
	}
	victim, err := b.fleet.WaitMaster(ctx)
	if err != nil {
		return err
	}
	outage, err := b.kills.kill(ctx, victim)
	if err != nil {
		return err
	}
	restarted, uploads := time.Now(), len(b.uploads.uploaded())
	if err := victim.Start(); err != nil {
		return err
	}
	if err := victim.WaitReady(ctx); err != nil {
		return err
	}
	if err := b.fleet.WaitMembers(ctx); err != nil {
		return err
	}
	k := Kill{Node: victim.Name, Next: b.fleet.Master().Name, Outage: outage.Seconds(), Return: time.Since(restarted).Seconds()}
	b.report.Kills = append(b.report.Kills, k)
	b.o.Progress(fmt.Sprintf("kill %d of %d: %s died, %s enrols after %.2f s; %[3]s was back %.2[6]f s later",
		len(b.report.Kills), b.o.Kills, k.Node, k.Next, k.Outage, k.Return))
	if err := b.awaitAgents(ctx); err != nil {
		return err
	}
	return b.uploads.awaitMore(ctx, uploads)
}

// checkLosses waits until every home has each key and rule file acknowledged so far, and each
// event sent so far has arrived. The loads go on meanwhile.
func (b *failoverBench) checkLosses(ctx context.Context) error {
	homes := localcluster.Homes(b.fleet.Nodes())
	var keys Changes
	for _, e := range []*simulate.Enrolment{b.first, b.enrolments} {
		if err := e.CheckHomes(ctx, homes, recoveryTime); err != nil {
			return err
		}
		keys.addEnrolment(e.Report())
	}
	if keys.Lost > 0 {
		return fmt.Errorf("%d acknowledged keys are missing", keys.Lost)
	}
	return withTimeout(ctx, func(ctx context.Context) error {
		if err := b.uploads.await(ctx, homes); err != nil {
			return err
		}
		return b.agents.AwaitSent(ctx)
	})
}

// verify compares the homes and completes the report. Call it after the loads have stopped.
func (b *failoverBench) verify(ctx context.Context) error {
	r := &b.report
	err := withTimeout(ctx, func(ctx context.Context) (err error) {
		r.Files, err = b.fleet.WaitEqual(ctx)
		return err
	})
	if errors.Is(err, localcluster.ErrDiffers) {
		r.Difference = err.Error()
	} else if err != nil {
		return err
	}
	homes := localcluster.Homes(b.fleet.Nodes())
	for _, e := range []*simulate.Enrolment{b.first, b.enrolments} {
		if err := e.CheckHomes(ctx, homes, 0); err != nil {
			return err
		}
		r.Keys.addEnrolment(e.Report())
	}
	r.Rules = b.uploads.check(homes)
	r.EnrolmentRate, r.Events = b.enrolments.Report().Achieved, b.agents.Report()
	r.summarise()
	return nil
}

// killLog kills nodes and records when, so that enrolments and broken connections can be
// attributed to a kill.
type killLog struct {
	mu      sync.Mutex
	byAgent map[string]time.Time // time of each node's last kill, keyed by the address of its agent port
	dead    time.Time            // when the last killed node exited
	next    chan time.Time       // receives the time of the next enrolment; nil unless the method kill is waiting
}

// kill kills a node. It returns the outage: the time from the signal until the first
// successful enrolment that began after the node exited.
func (l *killLog) kill(ctx context.Context, n *localcluster.Node) (outage time.Duration, err error) {
	next := make(chan time.Time, 1)
	l.mu.Lock()
	signalled := time.Now()
	err = n.Kill()
	l.dead, l.next = time.Now(), next
	if l.byAgent == nil {
		l.byAgent = map[string]time.Time{}
	}
	l.byAgent[n.AgentAddress()] = l.dead
	l.mu.Unlock()
	if err != nil {
		return 0, err
	}
	select {
	case answered := <-next:
		return answered.Sub(signalled), nil
	case <-ctx.Done():
		return 0, fmt.Errorf("no agent has enrolled since %s died: %w", n.Name, ctx.Err())
	}
}

// enrolled records a successful enrolment whose request started at the time "began".
func (l *killLog) enrolled(began time.Time) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.next != nil && began.After(l.dead) {
		l.next <- now
		l.next = nil
	}
}

// killedSince reports whether a node has been killed after the given time.
func (l *killLog) killedSince(server fakeagent.Server, since time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byAgent[server.Address].After(since)
}
