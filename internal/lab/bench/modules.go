package bench

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/platform/terminal"
)

// ModuleOptions configures Modules.
type ModuleOptions struct {
	Homes    []string // directories of running Testudo or Wazuh nodes; empty to start a new node
	Ruleset  string   // directory with the new node's decoders, rules and lists; "" for the default
	Mix      string   // one of agentmodel.Mixes
	Agents   int      // number of agents; each of Homes must have that many simulated agents
	Rows     int      // initial size of each agent's table of files or inventory
	Count    int      // number of events after the initial ones
	Rounds   int      // number of times that the whole measurement is run
	Dir      string   // directory in which the new node is installed; "" for a temporary one
	Progress func(text string)
}

// ModuleReport is the result of Modules.
type ModuleReport struct {
	Machine Machine     `json:"machine"`
	Mix     string      `json:"mix"`
	Agents  int         `json:"agents"`
	Runs    []ModuleRun `json:"runs"`
}

// ModuleRun is the result of sending one phase of the workload to one node.
type ModuleRun struct {
	Where     string  `json:"where"`
	Round     int     `json:"round"`
	Phase     string  `json:"phase"` // "initial" fills the empty tables; "changes" follows it
	Sent      int     `json:"sent"`
	PerSecond float64 `json:"per_second"`
	Lost      int     `json:"lost"`     // events that the analysis didn't finish
	Alerts    int     `json:"alerts"`   // new lines in alerts.json
	CPU       float64 `json:"cpu_us"`   // CPU time of the analysis and the database per event
	PeakRSS   int64   `json:"peak_rss"` // peak memory of the analysis and the database, summed

	agentmodel.Comparison
}

// Modules measures how fast a node analyses and stores the messages of one agent module.
// Every node gets the same messages. A run ends when the database has committed the
// messages and their alerts are in alerts.json. Modules then compares the tables with the
// agents' data.
func Modules(ctx context.Context, o ModuleOptions) (report *ModuleReport, err error) {
	o.Progress = orDiscard(o.Progress)
	keysOf := func(home string) ([]agent.Key, error) { return simulate.EnrolledKeys(home, o.Agents) }
	nameOf := func(home string) string { return home }
	if len(o.Homes) == 0 {
		o.Progress("starting a node")
		keys := sharedKeys(o.Agents)
		f, startErr := startEventNode(ctx, o.Dir, func(n *localcluster.Node) error { return install(n.Home, o.Ruleset, keys) })
		if startErr != nil {
			return nil, startErr
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		o.Homes = []string{f.Master().Home}
		keysOf = func(string) ([]agent.Key, error) { return keys, nil }
		nameOf = func(string) string { return NewNode }
	}
	report = &ModuleReport{Machine: thisMachine(), Mix: o.Mix, Agents: o.Agents}
	for round := range o.Rounds {
		for _, home := range o.Homes {
			keys, err := keysOf(home)
			if err != nil {
				return nil, fmt.Errorf(`%w; add them with "testudo simulate enrol --servers ADDRESS"`, err)
			}
			runs, err := measureModule(ctx, o, home, keys)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", nameOf(home), err)
			}
			for _, r := range runs {
				r.Where, r.Round = nameOf(home), round+1
				report.Runs = append(report.Runs, r)
			}
		}
	}
	return report, nil
}

// moduleBench sends one workload to one node.
type moduleBench struct {
	*storeTarget
	workload *agentmodel.Workload
}

// measureModule empties the agents' tables in home, and runs the phases of the workload.
func measureModule(ctx context.Context, o ModuleOptions, home string, keys []agent.Key) (runs []ModuleRun, err error) {
	var b moduleBench
	if b.workload, err = agentmodel.NewWorkload(o.Mix, o.Agents, o.Rows); err != nil {
		return nil, err
	}
	if b.storeTarget, err = newStoreTarget(ctx, home, keys); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.close()) }()
	if b.workload.HasTables() {
		o.Progress(home + ": filling the tables")
		for _, key := range keys {
			if err := b.workload.Clear(ctx, b.db, key.ID); err != nil {
				return nil, err
			}
		}
		if err := b.commit(ctx, b.keys); err != nil {
			return nil, err
		}
		r, err := b.run(ctx, "initial", b.workload.Initial())
		if err != nil {
			return nil, err
		}
		runs = append(runs, r)
	}
	o.Progress(home + ": sending changes")
	r, err := b.run(ctx, "changes", b.workload.Changes(o.Count))
	return append(runs, r), err
}

// run measures one phase and verifies its result.
func (b *moduleBench) run(ctx context.Context, phase string, messages iter.Seq2[int, eventmix.Event]) (r ModuleRun, err error) {
	alerts, err := poll.OpenTail(filepath.Join(b.home, layout.AlertsJSON))
	if err != nil {
		return r, err
	}
	defer alerts.Close()
	before, err := b.counts(ctx)
	if err != nil {
		return r, err
	}
	usedBefore, err := b.usage()
	if err != nil {
		return r, err
	}
	began := time.Now()
	if r.Sent, err = b.sendAll(ctx, messages, before.finished()); err != nil {
		return r, err
	}
	if r.Lost, err = b.await(ctx, before.finished()+r.Sent); err != nil {
		return r, err
	}
	if b.workload.HasTables() {
		if err := b.commit(ctx, b.keys); err != nil {
			return r, err
		}
	}
	var ended time.Time
	if r.Alerts, ended, err = b.awaitAlerts(ctx, alerts, before.alerts); err != nil {
		return r, err
	}
	r.Phase, r.PerSecond = phase, float64(r.Sent)/ended.Sub(began).Seconds()
	used, err := b.usage()
	if err != nil {
		return r, err
	}
	r.CPU, r.PeakRSS = micros(used.CPU-usedBefore.CPU)/float64(max(r.Sent, 1)), used.PeakRSS
	for i, key := range b.keys {
		c, err := b.workload.Compare(ctx, b.db, i, key.ID)
		if err != nil {
			return r, err
		}
		r.Comparison = r.Plus(c)
	}
	return r, nil
}

// sendAll sends messages and returns their number. At most eventWindow of them are
// unprocessed at a time. finished is the analysis's count of processed events before the
// first message.
func (b *moduleBench) sendAll(ctx context.Context, messages iter.Seq2[int, eventmix.Event], finished int) (sent int, err error) {
	const step = eventWindow / 2
	var message []byte
	for i, event := range messages {
		if sent%step == 0 && sent > step {
			missing, err := b.await(ctx, finished+sent-step)
			if err != nil {
				return sent, err
			}
			finished -= missing // don't wait for the same lost events again
		}
		message = event.AppendFrom(message[:0], b.keys[i].Text, b.keys[i].Name)
		if err := b.send(ctx, message); err != nil {
			return sent, err
		}
		sent++
	}
	return sent, nil
}

// OK reports whether no event was lost and all tables were right.
func (r *ModuleReport) OK() bool {
	return !slices.ContainsFunc(r.Runs, func(run ModuleRun) bool { return run.Lost > 0 || run.Wrong > 0 })
}

// Table formats the report as text. The column "ratio" compares a run's events per CPU
// second with those of the first node in the same round.
func (r *ModuleReport) Table(width int) string {
	columns := tableColumns(2, fmt.Sprintf("%s of %d agents", r.Mix, r.Agents),
		"phase", "events", "a second", "a CPU second", "ratio", "lost", "alerts", "rows", "wrong", "peak memory")
	rows := make([][]string, 0, len(r.Runs))
	for _, run := range r.Runs {
		first := r.Runs[slices.IndexFunc(r.Runs, func(o ModuleRun) bool { return o.Round == run.Round && o.Phase == run.Phase })]
		rows = append(rows, []string{
			run.Where, run.Phase, fmt.Sprint(run.Sent), fmt.Sprintf("%.0f", run.PerSecond), fmt.Sprintf("%.0f", 1e6/run.CPU),
			fmt.Sprintf("%.1f", first.CPU/run.CPU), fmt.Sprint(run.Lost), fmt.Sprint(run.Alerts), fmt.Sprint(run.Rows),
			fmt.Sprint(run.Wrong), terminal.Size(run.PeakRSS),
		})
	}
	return terminal.Table(columns, rows, width)
}
