package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// Options configures Integrity.
type Options struct {
	Tree     Tree
	Workers  int
	Interval time.Duration // time between a worker's integrity checks
	Changes  int           // number of file changes, each made after all workers have the previous one
	Rounds   int           // number of idle intervals over which CPU time is measured
	Runs     int
	Shared   bool   // the nodes share a key, instead of joining
	Dir      string // directory in which the nodes are installed; empty for a temporary one

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
	// Done, if not nil, is called with the number of steps finished so far.
	// [Options.Parts] returns the total.
	Done func(parts int)
}

// Parts returns the total number of steps, for a progress bar. Each run has one step
// for the baseline, one for the first sync, one for each idle interval and one for each
// file change.
func (o Options) Parts() int { return o.Runs * (2 + o.Rounds + o.Changes) }

// Report is the result of Integrity. Times are in seconds, memory in bytes.
type Report struct {
	Machine  Machine `json:"machine"`
	Files    int     `json:"files"`
	Size     int64   `json:"size"`
	Workers  int     `json:"workers"`
	Interval float64 `json:"interval"`
	Runs     int     `json:"runs"`

	Limit     Figure  `json:"limit"`      // baseline: copying the files over TCP without a protocol
	FirstSync Figure  `json:"first_sync"` // time from connecting until in sync, for the slowest worker
	Ratio     float64 `json:"first_sync_over_limit"`
	Change    Figure  `json:"change"` // time from saving a file on the master until a worker has it
	AllHave   Figure  `json:"change_all_workers"`

	Master Process `json:"master"`
	Worker Process `json:"worker"` // all workers' samples combined; PeakRSS is the highest of any worker
}

// Process holds the CPU time and memory that a node used.
type Process struct {
	SyncCPU  Figure `json:"sync_cpu"`  // CPU time from startup until in sync
	RoundCPU Figure `json:"round_cpu"` // CPU time per integrity check that finds no differences
	PeakRSS  int64  `json:"peak_rss"`
}

// integritySamples collects the samples of all runs.
type integritySamples struct {
	limit, first, change, allHave Samples
	masterSync, workerSync        Samples
	masterRound, workerRound      Samples
	masterPeak, workerPeak        int64

	parts  int // number of finished steps, for the progress bar
	onDone func(parts int)
}

// finishPart counts a finished part and reports the progress.
func (m *integritySamples) finishPart() {
	m.parts++
	m.onDone(m.parts)
}

// Integrity measures the synchronisation of files.
func Integrity(ctx context.Context, o Options) (*Report, error) {
	o.Progress = orDiscard(o.Progress)
	m := integritySamples{onDone: orDiscard(o.Done)}
	for run := range o.Runs {
		o.Tree.Seed = uint64(run)
		o.Progress(fmt.Sprintf("run %d of %d", run+1, o.Runs))
		if err := oneRun(ctx, o, &m); err != nil {
			return nil, fmt.Errorf("run %d: %w", run+1, err)
		}
	}
	r := &Report{
		Machine: thisMachine(),
		Files:   o.Tree.Files, Size: o.Tree.Size, Workers: o.Workers, Interval: o.Interval.Seconds(), Runs: o.Runs,
		Limit: figure(m.limit), FirstSync: figure(m.first), Change: figure(m.change), AllHave: figure(m.allHave),
		Master: Process{figure(m.masterSync), figure(m.masterRound), m.masterPeak},
		Worker: Process{figure(m.workerSync), figure(m.workerRound), m.workerPeak},
	}
	if r.Limit.Median > 0 {
		r.Ratio = r.FirstSync.Median / r.Limit.Median
	}
	return r, nil
}

// clusterJSON returns a cluster.json that sets only the workers' integrity interval.
func clusterJSON(interval time.Duration) string {
	return fmt.Sprintf(`{"intervals": {"worker": {"sync_integrity": %d}}}`, int(interval.Seconds()))
}

func oneRun(ctx context.Context, o Options, m *integritySamples) (err error) {
	f, err := localcluster.New(ctx, localcluster.Options{
		Workers: o.Workers, Join: !o.Shared, Dir: o.Dir, ClusterJSON: clusterJSON(o.Interval),
		Prepare: func(n *localcluster.Node) error {
			if n.Role != "master" {
				return nil
			}
			// Turn off the building of merged.mg, which is not part of this benchmark.
			options := filepath.Join(n.Home, layout.LocalInternalOptions)
			if err := os.WriteFile(options, []byte("auth.open_enrolment=1\nremoted.merge_shared=0\n"), 0o640); err != nil {
				return err
			}
			return o.Tree.Write(n.Home)
		},
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	o.Progress("baseline copy")
	took, err := copyBaseline(ctx, o.Tree, f.Master().Home, filepath.Join(f.Dir(), "limit"))
	if err != nil {
		return err
	}
	m.limit.Add(took)
	m.finishPart()
	steps := []struct {
		what string
		do   func(context.Context, Options, *localcluster.Cluster, *integritySamples) error
	}{
		{"first sync", firstSync},
		{"rounds in which nothing changes", idleRounds},
		{"changes", changes},
		{"memory", peaks},
	}
	for _, step := range steps {
		o.Progress(step.what)
		if err := step.do(ctx, o, f, m); err != nil {
			return fmt.Errorf("%s: %w", step.what, err)
		}
	}
	return nil
}

func firstSync(ctx context.Context, _ Options, f *localcluster.Cluster, m *integritySamples) error {
	if err := f.Start(ctx, nil); err != nil {
		return err
	}
	nodes, err := waitInStep(ctx, f)
	if err != nil {
		return err
	}
	var last time.Duration
	for _, n := range nodes {
		last = max(last, n.InStepSince.Sub(n.ConnectedSince))
	}
	m.first.Add(last)
	m.finishPart()
	return eachUsage(f, func(n *localcluster.Node, u localcluster.Usage) {
		if n.Role == "master" {
			m.masterSync.Add(u.CPU)
		} else {
			m.workerSync.Add(u.CPU)
		}
	})
}

// waitInStep waits until the master has recorded every worker as in sync, and returns
// the workers' states.
func waitInStep(ctx context.Context, f *localcluster.Cluster) (inStep []filestate.NodeState, err error) {
	err = poll.Until(ctx, 50*time.Millisecond, func() (bool, error) {
		all, err := f.States(ctx)
		inStep = slices.DeleteFunc(all, func(n filestate.NodeState) bool {
			return n.Role != "worker" || !n.Connected || n.InStepSince.IsZero()
		})
		return len(inStep) == len(f.Workers()), err
	})
	if err != nil {
		return nil, fmt.Errorf("%d of %d workers in sync: %w", len(inStep), len(f.Workers()), err)
	}
	return inStep, nil
}

// idleRounds measures the CPU time of integrity checks that find no differences.
func idleRounds(ctx context.Context, o Options, f *localcluster.Cluster, m *integritySamples) error {
	if err := poll.Sleep(ctx, cooldown); err != nil {
		return err
	}
	before := map[string]time.Duration{}
	if err := eachUsage(f, func(n *localcluster.Node, u localcluster.Usage) { before[n.Name] = u.CPU }); err != nil {
		return err
	}
	for range o.Rounds {
		if err := poll.Sleep(ctx, o.Interval); err != nil {
			return err
		}
		m.finishPart()
	}
	return eachUsage(f, func(n *localcluster.Node, u localcluster.Usage) {
		each := (u.CPU - before[n.Name]) / time.Duration(o.Rounds)
		if n.Role == "master" {
			m.masterRound.Add(each / time.Duration(len(f.Workers())))
		} else {
			m.workerRound.Add(each)
		}
	})
}

// cooldown is the pause between the first sync and the measurement of idle CPU time.
// Nodes save their file states up to two seconds after a sync, which must not count as
// idle work.
const cooldown = 3 * time.Second

// changes modifies one file at a time on the master and measures how long it takes to
// reach each worker.
func changes(ctx context.Context, o Options, f *localcluster.Cluster, m *integritySamples) error {
	for i := range o.Changes {
		took, err := changeFile(ctx, f, o.Tree.Path(i%o.Tree.Files), fmt.Appendf(nil, "changed %d\n", i))
		if err != nil {
			return err
		}
		last := time.Duration(0)
		for _, d := range took {
			m.change.Add(d)
			last = max(last, d)
		}
		m.allHave.Add(last)
		m.finishPart()
	}
	return nil
}

// changeFile saves a file on the master, and returns how long each worker takes to get it.
func changeFile(ctx context.Context, f *localcluster.Cluster, path string, content []byte) ([]time.Duration, error) {
	target := filepath.Join(f.Master().Home, path)
	if err := os.WriteFile(target+".tmp", content, 0o660); err != nil {
		return nil, err
	}
	if err := os.Rename(target+".tmp", target); err != nil {
		return nil, err
	}
	saved := time.Now()
	took := make([]time.Duration, len(f.Workers()))
	g, ctx := errgroup.WithContext(ctx)
	for w, n := range f.Workers() {
		g.Go(func() error {
			err := waitContent(ctx, filepath.Join(n.Home, path), content)
			took[w] = time.Since(saved)
			return err
		})
	}
	return took, g.Wait()
}

func waitContent(ctx context.Context, path string, want []byte) error {
	err := poll.UntilTrue(ctx, 2*time.Millisecond, func() bool {
		if info, err := os.Stat(path); err != nil || info.Size() != int64(len(want)) {
			return false
		}
		got, err := os.ReadFile(path)
		return err == nil && bytes.Equal(got, want)
	})
	if err != nil {
		return fmt.Errorf("%s has not arrived: %w", path, err)
	}
	return nil
}

func peaks(_ context.Context, _ Options, f *localcluster.Cluster, m *integritySamples) error {
	master, worker, err := peaksOf(f)
	m.masterPeak, m.workerPeak = max(m.masterPeak, master), max(m.workerPeak, worker)
	return err
}

func eachUsage(f *localcluster.Cluster, each func(*localcluster.Node, localcluster.Usage)) error {
	for _, n := range f.Nodes() {
		u, err := n.Usage()
		if err != nil {
			return err
		}
		each(n, u)
	}
	return nil
}
