package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/terminal"
)

// ElectionCostOptions configures ElectionCost.
type ElectionCostOptions struct {
	Rounds     int    // repetitions of all measurements
	Clients    []int  // numbers of concurrent clients; each is measured separately
	Enrolments int    // enrolments in each measurement
	Changes    int    // changes of a rule file in each round
	Dir        string // directory below which the nodes are installed; empty for a temporary one

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

// ElectionCostReport is the result of ElectionCost.
type ElectionCostReport struct {
	Machine    Machine     `json:"machine"`
	Rounds     int         `json:"rounds"`
	Enrolments []EnrolCost `json:"enrolments"`
	Change     Comparison  `json:"change_ms"` // from saving a rule file on the master until the last worker has it
}

// EnrolCost compares the enrolment performance of the two clusters for one number of
// clients, spread over all nodes.
type EnrolCost struct {
	Clients   int        `json:"clients"`
	PerSecond Comparison `json:"per_s"`
	CPU       Comparison `json:"cpu_us"` // CPU time of all nodes together, per enrolment
}

// Comparison holds the medians of one quantity with one master and with three.
type Comparison struct {
	One   float64 `json:"one_master"`
	Three float64 `json:"three_masters"`
	Ratio float64 `json:"ratio"` // Three / One

	samples [2]Samples // the samples behind One and Three
}

func (c *Comparison) add(side int, value float64) {
	c.samples[side] = append(c.samples[side], value)
	c.One, c.Three = c.samples[0].Median(), c.samples[1].Median()
	if c.One > 0 {
		c.Ratio = c.Three / c.One
	}
}

// costBench is the state of one call of ElectionCost.
type costBench struct {
	o       ElectionCostOptions
	report  ElectionCostReport
	sides   [2]*localcluster.Cluster // the cluster with a fixed master, and the one with an elected master
	changes int                      // number of file changes so far
}

// ElectionCost compares two clusters of three nodes: one with a fixed master, and one
// whose nodes are all master-eligible. Both run at the same time and are measured
// alternately, so that other load on the machine affects them equally.
func ElectionCost(ctx context.Context, o ElectionCostOptions) (report *ElectionCostReport, err error) {
	o.Progress = orDiscard(o.Progress)
	b := &costBench{o: o, report: ElectionCostReport{Machine: thisMachine(), Rounds: o.Rounds}}
	for side, masters := range []int{0, eligibleNodes} {
		cluster := localcluster.Options{Workers: eligibleNodes - 1, Masters: masters, Dir: o.Dir, Prepare: func(n *localcluster.Node) error {
			return rewrite(filepath.Join(n.Home, layout.Settings), noRateLimit())
		}}
		f, newErr := localcluster.New(ctx, cluster) // both clusters can share o.Dir, because their node names differ
		if newErr != nil {
			return nil, newErr
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		b.sides[side] = f
		if err := withTimeout(ctx, func(ctx context.Context) error { return f.Start(ctx, nil) }); err != nil {
			return nil, err
		}
		if _, _, err := measureEnrolments(ctx, f, 4, warmAgents); err != nil {
			return nil, err
		}
	}
	for _, clients := range o.Clients {
		b.report.Enrolments = append(b.report.Enrolments, EnrolCost{Clients: clients})
	}
	for round := range o.Rounds {
		o.Progress(fmt.Sprintf("round %d of %d", round+1, o.Rounds))
		if err := b.round(ctx, []int{round % 2, 1 - round%2}); err != nil {
			return nil, err
		}
	}
	return &b.report, nil
}

// round takes each measurement on both clusters, in the given order.
func (b *costBench) round(ctx context.Context, order []int) error {
	for range b.o.Changes {
		b.changes++
		for _, side := range order {
			if err := withTimeout(ctx, func(ctx context.Context) error { return b.change(ctx, side) }); err != nil {
				return err
			}
		}
	}
	for i := range b.report.Enrolments {
		e := &b.report.Enrolments[i]
		for _, side := range order {
			rate, cpu, err := measureEnrolments(ctx, b.sides[side], e.Clients, b.o.Enrolments)
			if err != nil {
				return err
			}
			e.PerSecond.add(side, rate)
			e.CPU.add(side, cpu)
		}
	}
	return nil
}

func (b *costBench) change(ctx context.Context, side int) error {
	if _, err := b.sides[side].WaitEqual(ctx); err != nil {
		return err
	}
	took, err := changeFile(ctx, b.sides[side], filepath.Join(layout.RulesDir, ruleName(0)), ruleContent(b.changes))
	if err == nil {
		b.report.Change.add(side, stats.Milliseconds(slices.Max(took)))
	}
	return err
}

// measureEnrolments enrols count agents at all nodes of a fleet, and waits until all nodes
// have their keys. It returns the enrolments per second, and the nodes' CPU time for each
// in microseconds.
func measureEnrolments(ctx context.Context, f *localcluster.Cluster, clients, count int) (rate, cpu float64, err error) {
	e, err := simulate.NewEnrolment(simulate.EnrolOptions{Servers: enrolAddresses(f), Count: count, Clients: clients})
	if err != nil {
		return 0, 0, err
	}
	before, err := totalCPU(f)
	if err != nil {
		return 0, 0, err
	}
	e.Run(ctx)
	r := e.Report()
	if r.Problem != "" {
		return 0, 0, errors.Join(ctx.Err(), fmt.Errorf("%s: %v", r.Problem, r.Failures))
	}
	if err := withTimeout(ctx, func(ctx context.Context) error {
		_, err := f.WaitEqual(ctx)
		return err
	}); err != nil {
		return 0, 0, err
	}
	after, err := totalCPU(f)
	return r.Achieved, micros(after-before) / float64(count), errors.Join(err, ctx.Err())
}

func totalCPU(f *localcluster.Cluster) (sum time.Duration, err error) {
	for _, n := range f.Nodes() {
		u, err := n.Usage()
		if err != nil {
			return 0, err
		}
		sum += u.CPU
	}
	return sum, nil
}

// Table formats the report as a text table of the given width.
func (r *ElectionCostReport) Table(width int) string {
	row := func(name, format string, c Comparison) []string {
		return []string{name, fmt.Sprintf(format, c.One), fmt.Sprintf(format, c.Three), fmt.Sprintf("%.2f", c.Ratio)}
	}
	rows := make([][]string, 0, 2*len(r.Enrolments)+1)
	for _, e := range r.Enrolments {
		rows = append(rows,
			row(fmt.Sprintf("enrolments a second, %d at a time", e.Clients), "%.0f", e.PerSecond),
			row("  CPU of all nodes for each", "%.0fus", e.CPU))
	}
	rows = append(rows, row("changed file to the last worker", "%.1fms", r.Change))
	return terminal.Table(tableColumns(1, fmt.Sprintf("three nodes, medians of %d rounds", r.Rounds), "one master", "three masters", "ratio"), rows, width)
}
