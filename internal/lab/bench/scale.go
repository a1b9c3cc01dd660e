package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
)

// ScaleRows returns the values for ScaleOptions.Rows.
func ScaleRows() []string {
	return []string{"enrol", "remove", "group", "workers", "failover", "memory", "summary", "sync", "restart", "conf", "kill", "disk", "return"}
}

// ScaleOptions configures Scale.
type ScaleOptions struct {
	Programs []string // executables to measure; "" is this program
	Rows     []string // a subset of ScaleRows
	Agents   []int    // sizes of the fleet; the row "workers" uses the smallest
	Workers  []int    // numbers of workers in the row "workers"
	Groups   int      // number of groups in the row "conf"
	Kills    int      // number of kills in the row "kill"
	Elected  bool     // measure single changes at an elected master too
	// Window is the duration of a series of changes. All other waiting times are
	// proportional to it.
	Window time.Duration
	Dir    string // directory below which the nodes are installed; empty for a temporary one

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

// scaleTime bounds the work with one cluster.
const scaleTime = 30 * time.Minute

// scaleBench is the state of one call of Scale.
type scaleBench struct {
	o      ScaleOptions
	report ScaleReport
	dir    string

	program string // the program that is being measured
	count   int    // the size of the measurement, such as the number of agents
	size    string // count with its unit
}

// Scale measures how the cost of a cluster grows with its agents, workers and groups, and
// what a failing node loses. It uses only the ports, sockets and files of the nodes, so it can
// measure other releases. A failed measurement isn't returned as an error; see
// ScaleReport.OK.
func Scale(ctx context.Context, o ScaleOptions) (report *ScaleReport, err error) {
	o.Progress = orDiscard(o.Progress)
	o.Agents = slices.Compact(slices.Sorted(slices.Values(o.Agents)))
	b := &scaleBench{o: o, report: ScaleReport{Machine: thisMachine(), Programs: o.Programs}}
	if b.dir, err = os.MkdirTemp(cmp.Or(o.Dir, localcluster.TempDir()), "scale-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	changes := []string{"enrol", "remove", "group"}
	elected := []string{"failover", "memory"}
	if o.Elected {
		elected = append(elected, changes...)
	}
	for _, agents := range o.Agents {
		b.run(ctx, "fixed master", agents, "agents", b.fixedMaster, append(changes, "memory", "summary", "sync", "restart")...)
		b.run(ctx, "elected master", agents, "agents", b.electedMaster, elected...)
	}
	for _, workers := range o.Workers {
		b.run(ctx, "many workers", workers, "workers", b.manyWorkers, "workers")
	}
	b.run(ctx, "many groups", o.Groups, "groups", b.manyGroups, "conf")
	b.run(ctx, "kill -9", o.Kills, "kills", b.kills, "kill")
	b.run(ctx, "full disk", int(3*o.Window/time.Second), "s", b.fullDisk, "disk")
	b.run(ctx, "restarted node", 3, "nodes", b.agentsReturn, "return")
	b.report.addGrowth()
	return &b.report, ctx.Err()
}

func (b *scaleBench) wants(rows ...string) bool {
	return slices.ContainsFunc(rows, func(row string) bool { return slices.Contains(b.o.Rows, row) })
}

// run calls measure once for each program, if any of the rows is wanted.
func (b *scaleBench) run(ctx context.Context, name string, count int, unit string, measure func(context.Context) error, rows ...string) {
	for _, program := range b.o.Programs {
		if !b.wants(rows...) || ctx.Err() != nil {
			return
		}
		b.program, b.count, b.size = program, count, fmt.Sprintf("%d %s", count, unit)
		title := fmt.Sprintf("%s, %s, %s", name, b.size, programName(program))
		b.o.Progress(title)
		if err := measure(ctx); err != nil {
			b.o.Progress("  not measured: " + err.Error())
			b.report.Unmeasured = append(b.report.Unmeasured, Unmeasured{title, err.Error(), errors.Is(err, errors.ErrUnsupported)})
		}
	}
}

// record adds a figure of the current program and cluster to the report.
func (b *scaleBench) record(q quantity, value float64) {
	f := q.figure(b.program, b.size, value)
	b.report.Figures = append(b.report.Figures, f)
	b.o.Progress(fmt.Sprintf("  %s: %s %s", f.Name, f.format(f.Value), f.Result))
}

// seed returns a home whose keys and database have the given number of agents. Each agent is
// disconnected and in one group. The measured program creates the database, because it may
// not know this program's schema. Later calls reuse the home.
func (b *scaleBench) seed(ctx context.Context, agents int) (string, error) {
	dir := filepath.Join(b.dir, fmt.Sprintf("%d-%d", slices.Index(b.o.Programs, b.program), agents))
	home := filepath.Join(dir, "master")
	if _, err := os.Stat(home); err == nil {
		return home, nil
	}
	if err := os.Mkdir(dir, 0o750); err != nil {
		return "", err
	}
	err := b.withCluster(ctx, localcluster.Options{Dir: dir, Keep: true}, func(ctx context.Context, c *scaleCluster) error { return c.Start(ctx, nil) })
	if err == nil {
		enrolled := time.Now().Add(-time.Hour).Format(time.DateTime)
		err = errors.Join(
			writeSeedKeys(filepath.Join(home, layout.Keys), agents),
			writeAgentLines(filepath.Join(home, layout.AgentTimestamps), agents, func(int) string { return enrolled }),
			fillDatabase(ctx, filepath.Join(home, layout.GlobalDB), agents, func(int) seedRow {
				return seedRow{node: "master", status: "disconnected", version: "Wazuh v4.7.5"}
			}))
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("generate %d agents: %w", agents, err), os.RemoveAll(dir))
	}
	return home, nil
}

// copySeed gives a node the agents and groups of a home that seed returned.
func copySeed(seed string, n *localcluster.Node) error {
	files := []string{layout.Keys, layout.GlobalDB}
	if n.Role == "master" {
		files = append(files, layout.AgentTimestamps)
	}
	for _, name := range files {
		if err := copyFile(filepath.Join(seed, name), filepath.Join(n.Home, name)); err != nil {
			return err
		}
	}
	return makeGroups(n.Home, seedGroups, seedGroup)
}

// withCluster creates a cluster of the measured program, passes it to run without starting
// it, and then removes it.
func (b *scaleBench) withCluster(ctx context.Context, o localcluster.Options, run func(context.Context, *scaleCluster) error) error {
	ctx, cancel := context.WithTimeout(ctx, scaleTime)
	defer cancel()
	o.Program, o.Dir = b.program, cmp.Or(o.Dir, b.dir)
	// By default the first sync of all groups comes after 30 s, within a measurement.
	o.ClusterJSON = `{"intervals": {"master": {"agent_group_start_delay": 1}}}`
	return withFleet(ctx, o, func(ctx context.Context, f *localcluster.Cluster) error {
		for _, n := range f.Nodes() {
			if err := dropEmptySections(filepath.Join(n.Home, layout.Settings)); err != nil {
				return err
			}
		}
		return run(ctx, &scaleCluster{scaleBench: b, Cluster: f})
	})
}

// dropEmptySections removes the comments and the sections without values from a new
// testudo.yaml, because an older release refuses sections that it doesn't know.
func dropEmptySections(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	settings := strings.Replace(string(text), "\n  tls: auto\n", "\n", 1) // the only value of "mail"; the nodes send none
	kept, nextIndent := "", 0
	for _, line := range slices.Backward(strings.Split(settings, "\n")) {
		content, indent := strings.TrimSpace(line), len(line)-len(strings.TrimLeft(line, " -"))
		if content != "" && content[0] != '#' && (!strings.HasSuffix(content, ":") || nextIndent > indent) {
			kept, nextIndent = line+"\n"+kept, indent
		}
	}
	return os.WriteFile(path, []byte(kept), 0o660)
}
