package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/lazyregexp"
)

const (
	// lastAgentInterval is the polling interval for the last agent's row.
	lastAgentInterval = 10 * time.Millisecond
	// countInterval is the polling interval for counting all agents. It is longer
	// because counting loads the node.
	countInterval = 50 * time.Millisecond
)

// exchangeSamples collects the measurements from all runs of one exchange.
type exchangeSamples struct {
	wall, logged, masterCPU, workerCPU Samples
	masterPeak, workerPeak             int64
}

// startAndSync starts the nodes and waits until every worker has sent all its agents to
// the master once. It returns the nodes' peak memory up to then.
func (b *agentBench) startAndSync(ctx context.Context, f *localcluster.Cluster) (master, worker int64, err error) {
	if err := f.Start(ctx, nil); err != nil {
		return 0, 0, err
	}
	b.o.Progress("the workers' first report of all agents")
	for _, w := range f.Workers() {
		if err := b.awaitCount(ctx, w, unreported, 0, countInterval); err != nil {
			return 0, 0, err
		}
	}
	return peaksOf(f)
}

// info measures the agent-info exchange, in which one worker sends all its agents to
// the master.
func (b *agentBench) info(ctx context.Context, f *localcluster.Cluster) error {
	firstMaster, firstWorker, err := b.startAndSync(ctx, f)
	if err != nil {
		return err
	}
	last := time.Now().Unix()
	// Keep-alive updates (InfoKeepalive) can only be measured once the master has the
	// agents' full data. InfoFull therefore always runs at least once, but its result
	// is reported only if it was requested.
	for _, part := range []string{InfoFull, InfoKeepalive} {
		runs := b.o.Runs
		if !b.wants(part) {
			if part == InfoKeepalive {
				continue
			}
			runs = 1
		}
		var s exchangeSamples
		for run := range runs {
			b.o.Progress(fmt.Sprintf("%s, run %d of %d", part, run+1, runs))
			last = max(last+1, time.Now().Unix())
			if err := b.runInfo(ctx, f, part, last, run, &s); err != nil {
				return err
			}
		}
		report := s.report(f, firstMaster, firstWorker)
		if part == InfoKeepalive {
			b.report.InfoKeepalive = report
		} else if b.wants(part) {
			b.report.InfoFull = report
		}
	}
	return nil
}

const unreported = "SELECT count(*) AS n FROM agent WHERE id > 0 AND sync_status = 'syncreq'"

// runInfo updates all agents on the worker with one statement and waits until the
// master has the changes.
func (b *agentBench) runInfo(ctx context.Context, f *localcluster.Cluster, part string, heard int64, run int, s *exchangeSamples) error {
	worker := f.Workers()[0]
	change := fmt.Sprintf("last_keepalive = %d, sync_status = 'syncreq'", heard)
	arrived := fmt.Sprintf("SELECT count(*) AS n FROM agent WHERE id > 0 AND last_keepalive = %d", heard)
	if part == InfoFull {
		sum := fmt.Sprintf("%032x", heard)
		change += fmt.Sprintf(", os_version = '22.04.%d LTS', config_sum = '%s'", run+10, sum)
		arrived += " AND config_sum = '" + sum + "'"
	}
	return b.exchange(f, s, []*localcluster.Node{worker}, "[Agent-info sync]", func() error {
		return b.sql(ctx, worker, "UPDATE agent SET "+change+" WHERE id > 0")
	}, func() error {
		if err := b.awaitLast(ctx, f.Master(), fmt.Sprintf("last_keepalive = %d", heard)); err != nil {
			return err
		}
		if err := b.awaitCount(ctx, f.Master(), arrived, b.o.Agents, countInterval); err != nil {
			return err
		}
		return b.awaitCount(ctx, worker, unreported, 0, countInterval)
	})
}

// groups measures the agent-groups exchange, in which the master sends the groups of
// all agents to two workers.
func (b *agentBench) groups(ctx context.Context, f *localcluster.Cluster) error {
	firstMaster, firstWorker, err := b.startAndSync(ctx, f)
	if err != nil {
		return err
	}
	var s exchangeSamples
	for run := range b.o.Runs {
		b.o.Progress(fmt.Sprintf("%s, run %d of %d", Groups, run+1, b.o.Runs))
		if err := b.runGroups(ctx, f, run+1, &s); err != nil {
			return err
		}
	}
	b.report.Groups = s.report(f, firstMaster, firstWorker)
	return nil
}

// runGroups moves every agent to the next group and waits until the workers have the
// change.
func (b *agentBench) runGroups(ctx context.Context, f *localcluster.Cluster, shift int, s *exchangeSamples) error {
	master := f.Master()
	group := fmt.Sprintf("printf('default,bench-%%02d', (id + %d) %% %d)", shift, seedGroups)
	prepare := []string{
		"sql " + fmt.Sprintf("UPDATE belongs SET id_group = (id_agent + %d) %% %d + 2 WHERE priority = 1", shift, seedGroups),
		"recalculate-agent-group-hashes",
	}
	for _, command := range prepare {
		if err := b.command(ctx, master, command); err != nil {
			return err
		}
	}
	return b.exchange(f, s, f.Workers(), "[Agent-groups recv", func() error {
		return b.sql(ctx, master, "UPDATE agent SET group_sync_status = 'syncreq' WHERE id > 0")
	}, func() error {
		g, both := errgroup.WithContext(ctx)
		for _, w := range f.Workers() {
			g.Go(func() error {
				if err := b.awaitLast(both, w, `"group" = `+group); err != nil {
					return err
				}
				return b.awaitCount(both, w, `SELECT count(*) AS n FROM agent WHERE id > 0 AND "group" = `+group, b.o.Agents, countInterval)
			})
		}
		if err := g.Wait(); err != nil {
			return err
		}
		return b.awaitCount(ctx, master, "SELECT count(*) AS n FROM agent WHERE id > 0 AND group_sync_status = 'syncreq'", 0, countInterval)
	})
}

// exchange calls change and then measures how long wait takes. It also reads the
// duration that the nodes in logs recorded themselves, from the log lines that contain
// tag.
func (b *agentBench) exchange(f *localcluster.Cluster, s *exchangeSamples, logs []*localcluster.Node, tag string, change, wait func() error) error {
	tails := make([]*poll.Tail, len(logs))
	for i, n := range logs {
		tail, err := poll.OpenTail(filepath.Join(n.Home, layout.ClusterLog))
		if err != nil {
			return err
		}
		defer tail.Close()
		tails[i] = tail
	}
	if err := change(); err != nil {
		return err
	}
	began := time.Now()
	before := map[string]time.Duration{}
	if err := eachUsage(f, func(n *localcluster.Node, u localcluster.Usage) { before[n.Name] = u.CPU }); err != nil {
		return err
	}
	for _, n := range f.Nodes() {
		if err := n.ResetPeak(); err != nil && !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	if err := wait(); err != nil {
		return err
	}
	s.wall.Add(time.Since(began))
	var worst time.Duration
	err := eachUsage(f, func(n *localcluster.Node, u localcluster.Usage) {
		if n.Role == "master" {
			s.masterCPU.Add(u.CPU - before[n.Name])
			s.masterPeak = max(s.masterPeak, u.PeakRSS)
		} else {
			worst = max(worst, u.CPU-before[n.Name])
			s.workerPeak = max(s.workerPeak, u.PeakRSS)
		}
	})
	s.workerCPU.Add(worst)
	var logged time.Duration
	for _, tail := range tails {
		took, readErr := finishedIn(tail, tag)
		logged = max(logged, took)
		err = errors.Join(err, readErr)
	}
	if logged > 0 { // a transfer may take less than the log's millisecond
		s.logged.Add(logged)
	}
	return err
}

var finishedLine = lazyregexp.New(`Finished in (\d+\.\d+)s\. Updated ([1-9]\d*) chunks`)

// finishedIn sums the durations in a log's new "Finished in" lines that contain tag. It
// ignores syncs that transferred nothing.
func finishedIn(log *poll.Tail, tag string) (sum time.Duration, err error) {
	err = log.Drain(func(line []byte) {
		if found := finishedLine.FindSubmatch(line); found != nil && bytes.Contains(line, []byte(tag)) {
			took, _ := time.ParseDuration(string(found[1]) + "s") // can't fail: the pattern matches only numbers
			sum += took
		}
	})
	return sum, err
}

func (s *exchangeSamples) report(f *localcluster.Cluster, firstMaster, firstWorker int64) *ExchangeReport {
	return &ExchangeReport{
		Workers: len(f.Workers()), Wall: figure(s.wall), Logged: figure(s.logged), MasterCPU: figure(s.masterCPU), WorkerCPU: figure(s.workerCPU),
		FirstMasterPeak: firstMaster, FirstWorkerPeak: firstWorker, MasterPeak: s.masterPeak, WorkerPeak: s.workerPeak,
	}
}

// command sends one command to a node's database.
func (b *agentBench) command(ctx context.Context, n *localcluster.Node, command string) error {
	conn, err := wdb.ConnectHome(ctx, n.Home)
	if err != nil {
		return err
	}
	defer conn.Close()
	return conn.Do(ctx, "global "+command)
}

func (b *agentBench) sql(ctx context.Context, n *localcluster.Node, statement string) error {
	return b.command(ctx, n, "sql "+statement)
}

// awaitLast waits until the agent with the highest id meets an SQL condition. That
// agent is transferred last, and checking one row is cheap.
func (b *agentBench) awaitLast(ctx context.Context, n *localcluster.Node, condition string) error {
	return b.awaitCount(ctx, n, fmt.Sprintf("SELECT count(*) AS n FROM agent WHERE id = %d AND %s", b.o.Agents, condition), 1, lastAgentInterval)
}

// exchangeTime bounds the wait for one exchange.
const exchangeTime = 5 * time.Minute

// awaitCount polls a node until statement, an SQL count query, returns want.
func (b *agentBench) awaitCount(ctx context.Context, n *localcluster.Node, statement string, want int, every time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTime)
	defer cancel()
	conn, err := wdb.ConnectHome(ctx, n.Home)
	if err != nil {
		return err
	}
	defer conn.Close()
	have := 0
	err = poll.Until(ctx, every, func() (done bool, err error) {
		have, err = agentreader.Count(ctx, conn, statement)
		return have == want, err
	})
	if err != nil {
		return fmt.Errorf("%s: %d of %d: %w", n.Name, have, want, err)
	}
	return nil
}
