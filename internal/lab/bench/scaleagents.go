package bench

import (
	"context"
	"fmt"
	"os"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
)

// withAgents starts a cluster, connects eventAgents agents that list all its nodes, and calls
// run. It then disconnects the agents and returns their report. The nodes' alerts are searched
// for the agents' events.
func (b *scaleBench) withAgents(ctx context.Context, o localcluster.Options, rate float64, run func(context.Context, *scaleCluster) error) (r simulate.FleetReport, err error) {
	load := simulate.FleetOptions{
		Keys: sharedKeys(eventAgents), Rate: rate, Alerts: true, RetryInterval: b.o.Window / 2,
		Killed: func(fakeagent.Server, time.Time) bool { return false },
	}
	o.Prepare = func(n *localcluster.Node) error { return install(n.Home, "", load.Keys) }
	err = b.withCluster(ctx, o, func(ctx context.Context, c *scaleCluster) error {
		if err := c.Start(ctx, nil); err != nil {
			return err
		}
		if err := c.settle(ctx); err != nil {
			return err
		}
		for _, n := range c.Nodes() {
			load.Servers = append(load.Servers, fakeagent.Server{Address: n.AgentAddress()})
		}
		if rate > 0 { // the path is valid outside the node's mount namespace too
			load.Homes = []string{fmt.Sprintf("/proc/%d/root%s", c.Master().PID(), c.Master().Home)}
		}
		agents, err := simulate.NewFleet(load)
		if err != nil {
			return err
		}
		stop := poll.Start(ctx, agents.Run)
		defer stop()
		if err := c.awaitAgents(ctx); err != nil {
			return err
		}
		if err := run(ctx, c); err != nil {
			return err
		}
		if err := c.awaitAgents(ctx); err != nil {
			return err
		}
		stop()
		r = agents.Report()
		return nil
	})
	return r, err
}

// fullDisk measures a node whose disk is full for three windows, while it gets 1,000 events a
// second. The node has the first window to notice.
func (b *scaleBench) fullDisk(ctx context.Context) error {
	dir, err := os.MkdirTemp(b.dir, "")
	if err != nil {
		return err
	}
	return withMemoryDisk(dir, func(setFull func(bool) error) error {
		ready := 0
		r, err := b.withAgents(ctx, localcluster.Options{Dir: dir, OnCallersThread: true}, 1000, func(ctx context.Context, c *scaleCluster) error {
			if err := poll.Sleep(ctx, b.pause()); err != nil {
				return err
			}
			if err := setFull(true); err != nil {
				return err
			}
			if err := poll.Sleep(ctx, b.o.Window); err != nil {
				return err
			}
			for range readyProbes {
				if err := poll.Sleep(ctx, 2*b.o.Window/readyProbes); err != nil {
					return err
				}
				if _, err := c.Master().Get(ctx, "/readyz"); err == nil {
					ready++
				}
			}
			if err := setFull(false); err != nil {
				return err
			}
			return c.Master().WaitReady(ctx)
		})
		if err != nil {
			return err
		}
		b.record(quantity{name: "full disk: events", goal: noGoal}, float64(r.Sent+r.Full)+float64(r.Unsent))
		b.record(quantity{name: "full disk: of these, lost"}, float64(r.Lost+r.Full)+float64(r.Unsent))
		b.record(quantity{name: "full disk: of these, doubled"}, float64(r.Twice))
		b.record(quantity{name: "full disk: /readyz says 200", unit: "%"}, 100*float64(ready)/readyProbes)
		return nil
	})
}

// readyProbes is the number of times that fullDisk asks for /readyz.
const readyProbes = 20

// agentsReturn measures whether one of b.count nodes gets its agents back: after "ctl
// restart", and after an outage and "ctl rebalance".
func (b *scaleBench) agentsReturn(ctx context.Context) error {
	_, err := b.withAgents(ctx, localcluster.Options{Workers: b.count - 1}, 0, func(ctx context.Context, c *scaleCluster) error {
		worker := c.Workers()[0]
		if _, err := c.Master().Run(ctx, "", "ctl", "restart", "--help"); err != nil {
			b.report.Unmeasured = append(b.report.Unmeasured, Unmeasured{"ctl restart, " + programName(b.program), "it lacks the command", true})
		} else if err := c.shareAfter(ctx, worker, "ctl restart", "ctl", "restart", worker.Name); err != nil {
			return err
		}
		if err := worker.Stop(ctx); err != nil {
			return err
		}
		if err := c.awaitAgents(ctx); err != nil {
			return err
		}
		if err := c.start(ctx, worker); err != nil {
			return err
		}
		return c.shareAfter(ctx, worker, "outage, ctl rebalance", "ctl", "rebalance")
	})
	return err
}

// shareAfter runs a command on the master, and records how far a worker then is below an
// equal share of the agents.
func (c *scaleCluster) shareAfter(ctx context.Context, worker *localcluster.Node, name string, command ...string) error {
	began := time.Now()
	if _, err := c.Master().Run(ctx, "", command...); err != nil {
		c.o.Progress("  " + err.Error()) // an older release lacks the command; the figure shows the effect
	}
	if err := c.awaitAgents(ctx); err != nil {
		return err
	}
	connected, err := metric(ctx, worker, connectedMetric)
	if err == nil {
		share := float64(eventAgents / c.count)
		c.record(quantity{name: name + ": the node lacks of its share", unit: "%", goal: 10}, 100*max(share-connected, 0)/share)
		c.record(quantity{name: name + ": until all agents are connected", unit: "s", goal: noGoal}, time.Since(began).Seconds())
	}
	return err
}

const connectedMetric = "testudo_agents_connected"

// awaitAgents waits until all agents of withAgents are connected to running nodes.
func (c *scaleCluster) awaitAgents(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTime)
	defer cancel()
	var sum float64
	err := poll.Until(ctx, 100*time.Millisecond, func() (bool, error) {
		sum = 0
		for _, n := range append(c.runningWorkers(), c.Master()) {
			connected, err := metric(ctx, n, connectedMetric)
			if err != nil {
				return false, err
			}
			sum += connected
		}
		return sum == eventAgents, nil
	})
	if err != nil {
		return fmt.Errorf("%.0f of %d agents are connected: %w", sum, eventAgents, err)
	}
	return nil
}
