package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// scaleCluster is a cluster that Scale measures.
type scaleCluster struct {
	*scaleBench
	*localcluster.Cluster
	idle     cost // cost of the master while nothing changes
	enrolled int  // number of attempts to enrol
}

// cost is the master's CPU time and traffic during a measurement.
type cost struct {
	seconds float64 // duration of the measurement
	cpu     float64 // in seconds
	bytes   float64 // sent to all workers together
}

const (
	// startingNodes is the number of nodes that start at a time. It is below the master's
	// limit for unfinished handshakes from one address.
	startingNodes = 8
	// busyShare is the share of one core above which a node isn't idle.
	busyShare = 0.15
	// minChanges is the least number of changes in a series.
	minChanges = 3
	// arrivalInterval is the interval at which a worker is asked whether it has a change.
	arrivalInterval = 5 * time.Millisecond
)

// pause is the unit of the short waits, one second by default.
func (b *scaleBench) pause() time.Duration { return b.o.Window / 20 }

// start starts the given nodes of a cluster with a fixed master, and waits until they are ready.
func (c *scaleCluster) start(ctx context.Context, nodes ...*localcluster.Node) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(startingNodes)
	for _, n := range nodes {
		g.Go(func() error {
			if err := n.Start(); err != nil {
				return err
			}
			return n.WaitReady(ctx)
		})
	}
	return g.Wait()
}

// runningWorkers returns the workers that have a process.
func (c *scaleCluster) runningWorkers() (workers []*localcluster.Node) {
	for _, n := range c.Workers() {
		if n.PID() != 0 {
			workers = append(workers, n)
		}
	}
	return workers
}

// settle waits until no node has been busy for three pauses in a row. A node that never
// becomes idle ends the wait after six windows; its load then shows in the idle cost.
func (c *scaleCluster) settle(ctx context.Context) error {
	used, quiet, began := map[*localcluster.Node]time.Duration{}, 0, time.Now()
	return poll.Until(ctx, c.pause(), func() (bool, error) {
		quiet++
		for _, n := range append(c.runningWorkers(), c.Master()) {
			u, err := n.Usage()
			if err != nil {
				return false, err
			}
			if (u.CPU - used[n]).Seconds() > busyShare*c.pause().Seconds() {
				quiet = 0
			}
			used[n] = u.CPU
		}
		return quiet >= 3 || time.Since(began) > 6*c.o.Window, nil
	})
}

// measure returns the master's cost of work and of the following half window, in which the
// master finishes its deferred work. The CPU time excludes reading the metrics.
func (c *scaleCluster) measure(ctx context.Context, work func() error) (spent cost, err error) {
	if err := c.settle(ctx); err != nil {
		return spent, err
	}
	const sent = "testudo_sent_bytes_total"
	before, err := metric(ctx, c.Master(), sent)
	if err != nil {
		return spent, err
	}
	began := time.Now()
	cpu, err := cpuMeter{master: c.Master().PID()}.measure(func() error {
		if err := work(); err != nil {
			return err
		}
		return poll.Sleep(ctx, c.o.Window/2)
	})
	if err != nil {
		return spent, err
	}
	elapsed := time.Since(began)
	after, err := metric(ctx, c.Master(), sent)
	return cost{elapsed.Seconds(), cpu.Master / 1e6, after - before}, err
}

// measureIdle sets c.idle. It first waits for a window, in which the nodes' periodic work
// runs for the first time.
func (c *scaleCluster) measureIdle(ctx context.Context) (err error) {
	if err := poll.Sleep(ctx, c.o.Window); err != nil {
		return err
	}
	c.idle, err = c.measure(ctx, func() error { return poll.Sleep(ctx, c.o.Window) })
	return err
}

// change makes change number i at the master. The returned function waits until a worker has it.
type change func(ctx context.Context, i int) (await func(*localcluster.Node) error, err error)

// series makes one change at a time for a window. It returns the master's average cost of a
// change beyond the idle cost; cost.seconds is the median time until all workers have it.
func (c *scaleCluster) series(ctx context.Context, apply change) (cost, error) {
	var took Samples
	total, err := c.measure(ctx, func() error {
		for began := time.Now(); len(took) < minChanges || time.Since(began) < c.o.Window; {
			asked := time.Now()
			await, err := apply(ctx, len(took))
			if err != nil {
				return err
			}
			if err := c.awaitWorkers(await); err != nil {
				return err
			}
			took.Add(time.Since(asked))
			// With longer pauses, the variation of the idle cost would exceed the cost of the changes.
			if err := poll.Sleep(ctx, c.pause()/10); err != nil {
				return err
			}
		}
		return nil
	})
	each := func(spent, idle float64) float64 {
		if idle *= total.seconds / c.idle.seconds; idle < spent { // otherwise the master wasn't idle, and we report an upper bound
			spent -= idle
		}
		return spent / float64(len(took))
	}
	return cost{took.Median(), each(total.cpu, c.idle.cpu), each(total.bytes, c.idle.bytes)}, err
}

// awaitWorkers waits until all workers have a change. It asks them together, because on a busy
// machine the questions take longer than the change.
func (c *scaleCluster) awaitWorkers(await func(*localcluster.Node) error) error {
	var g errgroup.Group
	for _, n := range c.runningWorkers() {
		g.Go(func() error {
			if err := await(n); err != nil {
				return fmt.Errorf("wait for a change at %s: %w", n.Name, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// enrolAt enrols a new agent at a node. The returned function waits until a worker has it.
func (c *scaleCluster) enrolAt(ctx context.Context, n *localcluster.Node) (await func(*localcluster.Node) error, err error) {
	port, err := enrolport.NewClient(enrolport.ClientConfig{Address: n.EnrolAddress(), Timeout: exchangeTime})
	if err != nil {
		return nil, err
	}
	c.enrolled++
	key, err := port.Enrol(ctx, enrolment.Request{Name: fmt.Sprintf("new-%d", c.enrolled), Version: "v4.7.5"}, agent.Secret{})
	return awaitAnswer(ctx, fmt.Sprintf("select-agent-name %d", int(key.ID)), fmt.Sprintf(`[{"name":%q}]`, key.Name)), err
}

// awaitAnswer returns a function that waits until a node's database answers a query with want.
func awaitAnswer(ctx context.Context, query, want string) func(*localcluster.Node) error {
	return func(n *localcluster.Node) error {
		ctx, cancel := context.WithTimeout(ctx, exchangeTime)
		defer cancel()
		conn, err := wdb.ConnectHome(ctx, n.Home)
		if err != nil {
			return err
		}
		defer conn.Close()
		var got []byte
		err = poll.Until(ctx, arrivalInterval, func() (done bool, err error) {
			got, _, err = conn.Call(ctx, "global "+query)
			return string(got) == want, err
		})
		if err != nil {
			return fmt.Errorf("%s gives %.100s instead of %s: %w", query, got, want, err)
		}
		return nil
	}
}

// metric returns the value of a node's metric without labels. It retries while the node is
// too busy to answer.
func metric(ctx context.Context, n *localcluster.Node, name string) (float64, error) {
	var page []byte
	err := awaitSuccess(ctx, func(ctx context.Context) (err error) {
		page, err = n.Get(ctx, "/metrics")
		return err
	}, true)
	if err != nil {
		return 0, err
	}
	_, rest, found := bytes.Cut(page, []byte("\n"+name+" "))
	if !found {
		return 0, errors.New(n.Name + " has no metric " + name)
	}
	value, _, _ := bytes.Cut(rest, []byte("\n"))
	return strconv.ParseFloat(string(value), 64)
}
