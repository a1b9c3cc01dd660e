package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// seeded returns the options of a cluster with an API whose nodes have b.count agents.
// The node with the name except starts empty.
func (b *scaleBench) seeded(ctx context.Context, except string) (localcluster.Options, error) {
	seed, err := b.seed(ctx, b.count)
	return localcluster.Options{API: true, Prepare: func(n *localcluster.Node) error {
		if n.Name == except {
			return nil
		}
		return errors.Join(copySeed(seed, n), rewrite(filepath.Join(n.Home, config.APIConfPath), noRequestLimit()))
	}}, err
}

// fixedMaster measures a master with two workers, and the first sync of a third.
func (b *scaleBench) fixedMaster(ctx context.Context) error {
	o, err := b.seeded(ctx, "worker3")
	if err != nil {
		return err
	}
	o.Workers = 3
	return b.withCluster(ctx, o, func(ctx context.Context, c *scaleCluster) error {
		if err := c.start(ctx, c.Nodes()[:3]...); err != nil {
			return err
		}
		if err := c.steadyState(ctx, "fixed", 0.6, 0.6e9); err != nil {
			return err
		}
		for _, step := range []struct {
			row string
			run func(context.Context) error
		}{{"summary", c.summary}, {"sync", c.firstSync}, {"restart", c.restart}} {
			if !c.wants(step.row) {
				continue
			}
			if err := c.settle(ctx); err != nil {
				return fmt.Errorf("%s: %w", step.row, err)
			}
			if err := step.run(ctx); err != nil {
				return fmt.Errorf("%s: %w", step.row, err)
			}
		}
		return nil
	})
}

// electedMaster measures three master-eligible nodes.
func (b *scaleBench) electedMaster(ctx context.Context) error {
	o, err := b.seeded(ctx, "")
	if err != nil {
		return err
	}
	o.Workers, o.Masters = eligibleNodes-1, eligibleNodes
	return b.withCluster(ctx, o, func(ctx context.Context, c *scaleCluster) error {
		if err := c.Start(ctx, nil); err != nil {
			return err
		}
		if err := c.steadyState(ctx, "elected", 1.5, 0.9e9); err != nil || !c.wants("failover") {
			return err
		}
		return c.failover(ctx)
	})
}

// steadyState measures single changes, and the master's idle cost and memory. kind is
// "fixed" or "elected".
func (c *scaleCluster) steadyState(ctx context.Context, kind string, idleGoal, memoryGoal float64) error {
	changes := c.wants("enrol", "remove", "group") && (kind == "fixed" || c.o.Elected)
	if !changes && !c.wants("memory") {
		return nil
	}
	if err := c.measureIdle(ctx); err != nil {
		return err
	}
	c.record(quantity{name: kind + " master: CPU in an idle minute", unit: "s", goal: idleGoal}, 60*c.idle.cpu/c.idle.seconds)
	if changes {
		if err := c.singleChanges(ctx, kind); err != nil {
			return err
		}
	}
	if !c.wants("memory") {
		return nil
	}
	master, masterErr := c.Master().Usage()
	worker, workerErr := c.Workers()[0].Usage()
	disk, diskErr := treeSize(c.Master().Home)
	if err := errors.Join(masterErr, workerErr, diskErr); err != nil {
		return err
	}
	c.record(quantity{name: kind + " master: memory", unit: "B", goal: memoryGoal}, float64(master.RSS))
	c.record(quantity{name: kind + " master: peak memory", unit: "B", goal: noGoal}, float64(master.PeakRSS))
	c.record(quantity{name: kind + " master: a worker's memory", unit: "B", goal: noGoal}, float64(worker.RSS))
	c.record(quantity{name: kind + " master: size of its home", unit: "B", goal: noGoal}, float64(disk))
	return nil
}

// treeSize returns the total size of the files below dir.
func treeSize(dir string) (size int64, err error) {
	err = filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		} else if errors.Is(err, os.ErrNotExist) { // the node has deleted a temporary file
			return nil
		}
		return err
	})
	return size, err
}

func (c *scaleCluster) apiConfig() client.Config {
	return client.Config{URL: c.Master().APIURL(), CAFile: c.Master().APICertificate(), User: localcluster.APIUser, Password: c.APIPassword()}
}

// singleChanges measures a series of enrolments, of removals and of changes of group.
func (c *scaleCluster) singleChanges(ctx context.Context, kind string) error {
	api, err := client.New(c.apiConfig())
	if err != nil {
		return err
	}
	defer api.Close()
	enrol := func(ctx context.Context, _ int) (func(*localcluster.Node) error, error) {
		return c.enrolAt(ctx, c.Master())
	}
	remove := func(ctx context.Context, i int) (func(*localcluster.Node) error, error) {
		id := c.count/2 + i
		answer, err := api.DeleteAgents(ctx, &client.DeleteAgentsParams{
			AgentsList: []string{agent.ID(id).String()}, Status: []string{"all"}, OlderThan: "0s", WaitForComplete: true,
		})
		if err != nil {
			return nil, err
		}
		return awaitAnswer(ctx, fmt.Sprintf("select-agent-name %d", id), "[]"), client.Failure(answer.Data.FailedItems)
	}
	move := func(ctx context.Context, i int) (func(*localcluster.Node) error, error) {
		id, group := i+1, seedGroup(i+2)
		answer, err := api.AddAgentToGroup(ctx, agent.ID(id).String(), group, &client.AddAgentToGroupParams{ForceSingleGroup: true, WaitForComplete: true})
		if err != nil {
			return nil, err
		}
		return awaitAnswer(ctx, fmt.Sprintf("select-agent-group %d", id), fmt.Sprintf(`[{"group":%q}]`, group)), client.Failure(answer.Data.FailedItems)
	}
	for _, s := range []struct {
		row, name string
		apply     change
	}{{"enrol", "one enrolment", enrol}, {"remove", "one removal", remove}, {"group", "one change of group", move}} {
		if !c.wants(s.row) {
			continue
		}
		if _, err := api.Token(ctx); err != nil { // a login costs more than a change
			return err
		}
		each, err := c.series(ctx, s.apply)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		c.record(quantity{s.name + ": CPU of the " + kind + " master", "s", 0.005, true}, each.cpu)
		if kind == "fixed" { // the metric doesn't count the traffic of the election
			c.record(quantity{s.name + ": sent to each worker", "B", 1e3, true}, each.bytes/float64(len(c.runningWorkers())))
		}
	}
	return nil
}

// summary measures the median time of a request for the counts of agents.
func (c *scaleCluster) summary(ctx context.Context) error {
	return withAPI(ctx, c.apiConfig(), func(api *localcluster.APIClient) error {
		var took Samples
		for range 11 {
			began := time.Now()
			if err := api.Get(ctx, "/agents/summary/status", io.Discard); err != nil {
				return err
			}
			took.Add(time.Since(began))
		}
		c.record(quantity{name: "GET /agents/summary/status", unit: "s", goal: 0.005}, took.Median())
		return nil
	})
}

// firstSync measures the time from the start of an empty worker until it is ready and has
// the group of the last generated agent.
func (c *scaleCluster) firstSync(ctx context.Context) error {
	began, worker := time.Now(), c.Nodes()[3]
	if err := c.start(ctx, worker); err != nil {
		return err
	}
	if err := awaitAnswer(ctx, fmt.Sprintf("select-agent-group %d", c.count), fmt.Sprintf(`[{"group":%q}]`, seedGroup(c.count)))(worker); err != nil {
		return err
	}
	c.record(quantity{name: "first sync of a new worker", unit: "s", goal: 25}, time.Since(began).Seconds())
	return worker.Stop(ctx)
}

// restart measures the time from the start of a stopped master until it has enrolled an agent.
func (c *scaleCluster) restart(ctx context.Context) error {
	if err := c.Master().Stop(ctx); err != nil {
		return err
	}
	began := time.Now()
	if err := c.start(ctx, c.Master()); err != nil {
		return err
	}
	if err := c.awaitEnrolment(ctx, c.Master()); err != nil {
		return err
	}
	c.record(quantity{name: "restart of a fixed master", unit: "s", goal: 5}, time.Since(began).Seconds())
	return nil
}

// awaitEnrolment tries to enrol an agent at a node until it succeeds.
func (c *scaleCluster) awaitEnrolment(ctx context.Context, n *localcluster.Node) (last error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTime)
	defer cancel()
	_ = poll.UntilTrue(ctx, 50*time.Millisecond, func() bool { // on a timeout, last is the more useful error
		_, last = c.enrolAt(ctx, n)
		return last == nil
	})
	return last
}

// failover kills the master once.
func (c *scaleCluster) failover(ctx context.Context) error {
	if err := c.settle(ctx); err != nil {
		return err
	}
	if err := c.WaitMembers(ctx); err != nil {
		return err
	}
	const term = "testudo_masters_term"
	first, err := metric(ctx, c.Master(), term)
	if err != nil {
		return err
	}
	standbys := c.Workers()
	var outage time.Duration
	cpu, err := cpuMeter{standbys[0].PID(), standbys[1].PID()}.measure(func() error {
		began := time.Now()
		if err := c.Master().Kill(); err != nil {
			return err
		}
		err := c.awaitEnrolment(ctx, standbys[0])
		outage = time.Since(began)
		return err
	})
	if err != nil {
		return fmt.Errorf("failover: %w", err)
	}
	c.record(quantity{name: "failover: until an enrolment works", unit: "s", goal: 3}, outage.Seconds())
	c.record(quantity{name: "failover: CPU of the busier standby", unit: "s", goal: 3}, max(cpu.Master, cpu.Worker)/1e6)
	if _, err := c.WaitMaster(ctx); err != nil {
		return err
	}
	if err := c.settle(ctx); err != nil { // the winner may still lose its term
		return err
	}
	last, err := metric(ctx, c.Master(), term)
	if err == nil {
		c.record(quantity{name: "failover: elections", goal: 1}, last-first)
	}
	return err
}

// manyWorkers measures enrolments at a master with many workers. The workers run without
// an analysis, so that they fit on one machine.
func (b *scaleBench) manyWorkers(ctx context.Context) error {
	seed, err := b.seed(ctx, b.o.Agents[0])
	if err != nil {
		return err
	}
	o := localcluster.Options{Workers: b.count, Prepare: func(n *localcluster.Node) error {
		if err := copySeed(seed, n); err != nil || n.Role == "master" {
			return err
		}
		return rewrite(filepath.Join(n.Home, layout.Settings), strings.NewReplacer(`#analysis: "embedded"`, "analysis: external"))
	}}
	return b.withCluster(ctx, o, func(ctx context.Context, c *scaleCluster) error {
		each, err := c.startSeries(ctx, func(ctx context.Context, _ int) (func(*localcluster.Node) error, error) {
			return c.enrolAt(ctx, c.Master())
		})
		if err != nil {
			return err
		}
		c.record(quantity{name: "many workers, one enrolment: CPU of the master", unit: "s", goal: 0.05}, each.cpu)
		c.record(quantity{name: "many workers, one enrolment: sent to all", unit: "B", goal: 200e3}, each.bytes)
		c.record(quantity{name: "many workers, one enrolment: until all have it", unit: "s", goal: 1}, each.seconds)
		return nil
	})
}

// startSeries starts all nodes, and measures the idle cost and one series.
func (c *scaleCluster) startSeries(ctx context.Context, apply change) (cost, error) {
	if err := c.start(ctx, c.Nodes()...); err != nil {
		return cost{}, err
	}
	if err := c.measureIdle(ctx); err != nil {
		return cost{}, err
	}
	return c.series(ctx, apply)
}

// manyGroups measures changes of one agent.conf at a master with two workers.
func (b *scaleBench) manyGroups(ctx context.Context) error {
	name := func(i int) string { return fmt.Sprintf("group-%d", i%b.count) }
	o := localcluster.Options{Workers: 2, Prepare: func(n *localcluster.Node) error { return makeGroups(n.Home, b.count, name) }}
	return b.withCluster(ctx, o, func(ctx context.Context, c *scaleCluster) error {
		each, err := c.startSeries(ctx, func(ctx context.Context, i int) (func(*localcluster.Node) error, error) {
			dir := filepath.Join(layout.SharedDir, name(i))
			content := fmt.Appendf(nil, "<agent_config>\n<!-- change %d -->\n</agent_config>\n", i)
			return func(n *localcluster.Node) error {
				return poll.UntilTrue(ctx, arrivalInterval, func() bool {
					merged, err := os.ReadFile(filepath.Join(n.Home, dir, layout.MergedName))
					return err == nil && bytes.Contains(merged, content)
				})
			}, os.WriteFile(filepath.Join(c.Master().Home, dir, "agent.conf"), content, 0o660)
		})
		if err != nil {
			return err
		}
		c.record(quantity{name: "one changed agent.conf: CPU of the master", unit: "s", goal: 0.02}, each.cpu)
		c.record(quantity{name: "one changed agent.conf: sent to each worker", unit: "B", goal: 10e3}, each.bytes/float64(o.Workers))
		return nil
	})
}
