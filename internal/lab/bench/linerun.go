package bench

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/agents/agentline"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/simulate"
)

const (
	// probeAgents send the events whose alerts are waited for, probeRate a second.
	probeAgents = 4
	probeRate   = 100
)

// measure sends as many events as the node takes, then half as many.
func (b *lineBench) measure(ctx context.Context) (full, half EventRun, err error) {
	b.o.Progress("as many events as the node takes")
	if full, err = b.run(ctx, 0); err != nil {
		return full, half, err
	}
	b.o.Progress(fmt.Sprintf("%.0f events a second", full.PerSecond/2))
	probes, stop, err := b.probe(ctx)
	if err != nil {
		return full, half, err
	}
	defer stop()
	if half, err = b.run(ctx, full.PerSecond/2); err != nil {
		return full, half, err
	}
	stop()
	half.Half = true
	if l := probes.Report().Latency; l.Samples > 0 {
		half.MS = &Figure{Median: l.P50, P99: l.P99, Samples: l.Samples}
	}
	return full, half, nil
}

// probe has a few more agents send logins and wait for their alerts. stop may be called
// more than once.
func (b *lineBench) probe(ctx context.Context) (probes *simulate.Fleet, stop func(), err error) {
	keys := make([]agent.Key, 0, probeAgents)
	for i := range probeAgents {
		keys = append(keys, b.key(b.o.Idle+b.o.Agents+i))
	}
	probes, err = simulate.NewFleet(simulate.FleetOptions{
		Keys: keys, Servers: []agentline.Server{b.server()}, Rate: probeRate, RetryInterval: time.Second,
		Homes: []string{b.node.Home}, Alerts: true, Patience: 5 * time.Second,
	})
	if err != nil {
		return nil, nil, err
	}
	online, end := context.WithCancel(context.WithoutCancel(ctx))
	var task sync.WaitGroup
	task.Go(func() { probes.Run(online) })
	return probes, func() { end(); task.Wait() }, nil
}

// run has the agents send events for a while, at a rate or as fast as the node takes
// them, and waits until they are analysed.
func (b *lineBench) run(ctx context.Context, rate float64) (r EventRun, err error) {
	r.Where = "agents"
	before, err := b.spent(ctx)
	if err != nil {
		return r, err
	}
	began := time.Now()
	r.Sent = b.send(ctx, rate)
	counts, err := b.target.settle(ctx, before.processed+r.Sent)
	if err != nil {
		return r, err
	}
	took := time.Since(began)
	after, err := b.spent(ctx)
	if err != nil {
		return r, err
	}
	sent := float64(max(r.Sent, 1))
	r.PerSecond = sent / took.Seconds()
	r.Lost = max(before.processed+r.Sent-counts.processed, 0)
	r.Alerts = counts.alerts - before.alerts
	r.CPU, r.ClientCPU = (after.node-before.node)/sent, (after.own-before.own)/sent
	r.PeakRSS = after.peak
	return r, nil
}

// lineSpent is what the processes have cost, in microseconds, and done.
type lineSpent struct {
	eventCounts
	node, own float64
	peak      int64
}

func (b *lineBench) spent(ctx context.Context) (s lineSpent, err error) {
	if s.eventCounts, err = b.target.counts(ctx); err != nil {
		return s, err
	}
	usage, err := b.node.Usage()
	if err != nil {
		return s, err
	}
	s.node, s.peak = micros(usage.CPU), usage.PeakRSS
	s.own, err = ownCPU()
	return s, err
}

// sendEvery is the pause between two rounds through all agents.
const sendEvery = 2 * time.Millisecond

// send fills the agents' buffers until the time is over, and returns the number of
// events.
func (b *lineBench) send(ctx context.Context, rate float64) (sent int) {
	turn := time.NewTicker(sendEvery)
	defer turn.Stop()
	began := time.Now()
	for at := 0; ; {
		elapsed := time.Since(began)
		if elapsed >= b.o.Time || ctx.Err() != nil {
			return sent
		}
		due := len(b.agents) * lineBuffer
		if rate > 0 {
			due = int(rate*elapsed.Seconds()) - sent
		}
		for full := 0; due > 0 && full < len(b.agents); at++ {
			if !b.agents[at%len(b.agents)].OfferSealed(b.sealed[b.next%len(b.sealed)]) {
				full++
				continue
			}
			b.next++
			sent++
			due--
		}
		<-turn.C
	}
}

// idleNotify is the time between two keep-alives of an idle agent, as that of real ones.
const idleNotify = 10 * time.Second

// idle connects agents that send nothing, and measures what they cost.
func (b *lineBench) idle(ctx context.Context) (*IdleRun, error) {
	b.o.Progress(fmt.Sprintf("%d idle agents connect", b.o.Idle))
	keys := make([]agent.Key, 0, b.o.Idle)
	for i := range b.o.Idle {
		keys = append(keys, b.key(i))
	}
	agents, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: keys, Servers: []agentline.Server{b.server()}, Keepalive: idleNotify, RetryInterval: time.Second, Ramp: 2000,
	})
	if err != nil {
		return nil, err
	}
	before, err := b.node.Usage()
	if err != nil {
		return nil, err
	}
	online, end := context.WithCancel(context.WithoutCancel(ctx))
	var task sync.WaitGroup
	task.Go(func() { agents.Run(online) })
	defer func() { end(); task.Wait() }()
	if err := await(ctx, func() bool { return agents.Connections() >= int64(b.o.Idle) }); err != nil {
		return nil, err
	}
	// With the first keep-alives each agent gets its group and its files, with the second
	// ones it reports them. What follows is rest.
	b.o.Progress(fmt.Sprintf("%d idle agents keep themselves alive", b.o.Idle))
	if err := waitFor(ctx, 2*idleNotify); err != nil {
		return nil, err
	}
	settled, err := b.node.Usage()
	if err != nil {
		return nil, err
	}
	if err := waitFor(ctx, idleNotify); err != nil {
		return nil, err
	}
	after, err := b.node.Usage()
	if err != nil {
		return nil, err
	}
	spent := after.CPU - settled.CPU
	return &IdleRun{
		Connections: b.o.Idle, Memory: max(after.RSS-before.RSS, 0) / int64(b.o.Idle), CPU: micros(spent) / float64(b.o.Idle),
		Share: spent.Seconds() / idleNotify.Seconds(), Acks: agents.Report().Acks,
	}, nil
}

func waitFor(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func awaitCount(ctx context.Context, count *atomic.Int64, want int64) error {
	return await(ctx, func() bool { return count.Load() >= want })
}

// connectTime bounds how long agents may take to connect.
const connectTime = 2 * time.Minute

// await looks until something is so.
func await(ctx context.Context, so func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	turn := time.NewTicker(sendEvery)
	defer turn.Stop()
	for !so() {
		select {
		case <-turn.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// spareFiles are the descriptors of a process besides those of agents.
const spareFiles = 1000

// allowFiles lets this process and the node have so many connections.
func allowFiles(connections int) error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("read the limit of open files: %w", err)
	}
	need := uint64(connections + spareFiles)
	if limit.Max >= need {
		return nil
	}
	limit.Cur, limit.Max = need, need
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("%d connections need more open files; call \"ulimit -n %d\" first: %w", connections, need, err)
	}
	return nil
}
