package bench

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
)

const (
	// probeAgents is the number of extra agents whose events measure alert latency.
	// Together they send probeRate events per second.
	probeAgents = 4
	probeRate   = 100
)

// measure runs the node at full load, and then at half of the rate reached under full
// load.
func (b *lineBench) measure(ctx context.Context) (full, half EventRun, err error) {
	b.o.Progress("full load")
	if full, err = b.run(ctx, 0); err != nil {
		return full, half, err
	}
	b.o.Progress(fmt.Sprintf("%.0f events a second", full.PerSecond/2))
	// The probe agents send logins and measure how soon the alerts appear.
	probes, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: b.keys(b.o.Idle+b.o.Agents, probeAgents), Servers: b.servers(), Rate: probeRate, RetryInterval: time.Second,
		Homes: []string{b.node.Home}, Alerts: true, Patience: 5 * time.Second,
	})
	if err != nil {
		return full, half, err
	}
	stop := poll.Start(ctx, probes.Run)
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

// run measures one load. A rate of 0 sends as fast as the node accepts events.
func (b *lineBench) run(ctx context.Context, rate float64) (EventRun, error) {
	r, err := b.target.run(ctx, func(int) (int, error) { return b.send(ctx, rate), nil })
	r.Where = "agents"
	return r, err
}

// sendEvery is the interval at which the agents' buffers are refilled and counters are
// polled.
const sendEvery = 2 * time.Millisecond

// send keeps queuing events in the agents' send buffers until LineOptions.Time has
// elapsed. It returns the number of events queued.
func (b *lineBench) send(ctx context.Context, rate float64) (sent int) {
	ticker := time.NewTicker(sendEvery)
	defer ticker.Stop()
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
		<-ticker.C
	}
}

// idleNotify is the keep-alive interval of idle agents, the default of real agents.
const idleNotify = 10 * time.Second

// idle connects agents that send only keep-alives and measures their cost to the node.
func (b *lineBench) idle(ctx context.Context) (*IdleRun, error) {
	b.o.Progress(fmt.Sprintf("%d idle agents connect", b.o.Idle))
	agents, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: b.keys(0, b.o.Idle), Servers: b.servers(), Keepalive: idleNotify, RetryInterval: time.Second, Ramp: 2000,
	})
	if err != nil {
		return nil, err
	}
	before, err := b.node.Usage()
	if err != nil {
		return nil, err
	}
	stop := poll.Start(ctx, agents.Run)
	defer stop()
	if err := awaitConnections(ctx, agents.Connections, b.o.Idle); err != nil {
		return nil, err
	}
	// Wait two keep-alive intervals before measuring. After its first keep-alive an
	// agent downloads its group's files, and its second keep-alive reports their
	// checksum. Only then is it idle.
	b.o.Progress(fmt.Sprintf("%d idle agents send keep-alives", b.o.Idle))
	if err := poll.Sleep(ctx, 2*idleNotify); err != nil {
		return nil, err
	}
	settled, err := b.node.Usage()
	if err != nil {
		return nil, err
	}
	if err := poll.Sleep(ctx, idleNotify); err != nil {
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

// connectTime bounds how long agents may take to connect.
const connectTime = 2 * time.Minute

// awaitConnections waits until count reaches want.
func awaitConnections(ctx context.Context, count func() int64, want int) error {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	return poll.UntilTrue(ctx, sendEvery, func() bool { return count() >= int64(want) })
}

// spareFiles is the number of file descriptors that a process needs besides the agents'
// connections.
const spareFiles = 1000

// allowFiles raises the hard limit on open files if it is too low for the given number
// of connections. The node inherits the limit.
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
