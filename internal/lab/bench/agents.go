package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/lab/localcluster"
)

// The parts of the Agents benchmark.
const (
	InfoFull      = "info-full"      // a worker sends changed data of all agents to the master
	InfoKeepalive = "info-keepalive" // a worker sends only new keep-alive times to the master
	Groups        = "groups"         // the master sends new groups of all agents to two workers
	KeepaliveRate = "keepalive-rate" // keep-alive writes to one database under concurrent reads
	Queries       = "queries"        // lists, counts and filters on a large database
)

// AgentParts returns the names of all parts of the Agents benchmark.
func AgentParts() []string {
	return []string{InfoFull, InfoKeepalive, Groups, KeepaliveRate, Queries}
}

// AgentOptions configures Agents.
type AgentOptions struct {
	Agents   int           // number of agents in all parts except Queries
	Many     int           // number of agents in the Queries part
	Parts    []string      // subset of AgentParts; empty for all
	Runs     int           // number of measurements of each synchronisation, all in the same cluster
	Rate     int           // keep-alives per second in the KeepaliveRate part
	RateTime time.Duration // duration of the KeepaliveRate part
	Samples  int           // repetitions of each query
	Dir      string        // directory in which the nodes are installed; empty for a temporary one

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

// ErrPart is returned for an unknown name in AgentOptions.Parts.
var ErrPart = errors.New("no such part")

// AgentReport is the result of Agents. Times are in seconds unless a field's name gives
// another unit; memory is in bytes.
type AgentReport struct {
	Machine       Machine         `json:"machine"`
	Agents        int             `json:"agents"`
	Runs          int             `json:"runs"`
	InfoFull      *ExchangeReport `json:"info_full,omitempty"`
	InfoKeepalive *ExchangeReport `json:"info_keepalive,omitempty"`
	Groups        *ExchangeReport `json:"groups,omitempty"`
	Rate          *RateReport     `json:"keepalive_rate,omitempty"`
	Queries       *QueryReport    `json:"queries,omitempty"`
}

// ExchangeReport describes how long a change to all agents took to reach the other
// nodes.
type ExchangeReport struct {
	Workers   int    `json:"workers"`
	Wall      Figure `json:"wall"`   // time until the receiving nodes have confirmed all changes
	Logged    Figure `json:"logged"` // duration of the exchange according to the workers' logs
	MasterCPU Figure `json:"master_cpu"`
	WorkerCPU Figure `json:"worker_cpu"` // CPU time of the busiest worker

	// FirstMasterPeak and FirstWorkerPeak are the peak memory from startup until the
	// workers have sent all their agents to the master once. MasterPeak and WorkerPeak
	// are the peak memory during the measured exchanges. These two include memory left
	// over from the benchmark's SQL UPDATE of all agents, which a real node never runs.
	FirstMasterPeak int64 `json:"first_master_peak_rss"`
	FirstWorkerPeak int64 `json:"first_worker_peak_rss"`
	MasterPeak      int64 `json:"master_peak_rss"`
	WorkerPeak      int64 `json:"worker_peak_rss"`
}

// RateReport describes how a database copes with a stream of keep-alives.
type RateReport struct {
	Asked    float64 `json:"asked_per_s"`
	Achieved float64 `json:"achieved_per_s"`
	Seconds  float64 `json:"seconds"`
	WriteMS  Figure  `json:"write_ms"` // latency of one keep-alive
	ReadMS   Figure  `json:"read_ms"`  // latency of one concurrent read
	CPU      float64 `json:"cpu"`      // CPU seconds of the node per second
	PeakRSS  int64   `json:"peak_rss"`
}

// QueryReport describes how fast a large database answers.
type QueryReport struct {
	Agents  int          `json:"agents"`
	Start   float64      `json:"start"` // startup time of the node
	Queries []QueryTimes `json:"queries"`
	PeakRSS int64        `json:"peak_rss"`
}

// QueryTimes holds the latency of one kind of query, in milliseconds.
type QueryTimes struct {
	Query string `json:"query"`
	MS    Figure `json:"ms"`
}

// agentBench is the state of one call of Agents.
type agentBench struct {
	o      AgentOptions
	report AgentReport
}

// Agents measures the agent databases and their synchronisation between nodes.
func Agents(ctx context.Context, o AgentOptions) (*AgentReport, error) {
	o.Progress = orDiscard(o.Progress)
	if len(o.Parts) == 0 {
		o.Parts = AgentParts()
	}
	for _, part := range o.Parts {
		if !slices.Contains(AgentParts(), part) {
			return nil, fmt.Errorf("%w: %s; there are %s", ErrPart, part, strings.Join(AgentParts(), ", "))
		}
	}
	b := &agentBench{o: o, report: AgentReport{
		Machine: thisMachine(), Agents: o.Agents, Runs: o.Runs,
	}}
	steps := []struct {
		parts   []string
		workers int
		agents  int
		run     func(context.Context, *localcluster.Cluster) error
	}{
		{[]string{InfoFull, InfoKeepalive}, 1, o.Agents, b.info},
		{[]string{Groups}, 2, o.Agents, b.groups},
		{[]string{KeepaliveRate}, 0, o.Agents, b.keepaliveRate},
		{[]string{Queries}, 0, o.Many, b.queries},
	}
	for _, step := range steps {
		if !slices.ContainsFunc(step.parts, b.wants) {
			continue
		}
		name := strings.Join(slices.DeleteFunc(step.parts, func(p string) bool { return !b.wants(p) }), ", ")
		o.Progress(fmt.Sprintf("%s: making %d agents", name, step.agents))
		cluster := localcluster.Options{Workers: step.workers, Dir: o.Dir, ClusterJSON: agentsClusterJSON, Prepare: seedAgents(ctx, step.agents)}
		if err := withFleet(ctx, cluster, step.run); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return &b.report, nil
}

func (b *agentBench) wants(part string) bool { return slices.Contains(b.o.Parts, part) }

// agentsClusterJSON shortens the sync intervals to one second, so that waiting for the
// next sync adds little to the measured times. All other settings keep their defaults.
const agentsClusterJSON = `{"intervals": {"worker": {"sync_agent_info": 1}, "master": {"sync_agent_groups": 1, "agent_group_start_delay": 1}}}`

// peaksOf returns the peak memory of the master and the highest peak of any worker.
func peaksOf(f *localcluster.Cluster) (master, worker int64, err error) {
	err = eachUsage(f, func(n *localcluster.Node, u localcluster.Usage) {
		if n.Role == "master" {
			master = u.PeakRSS
		} else {
			worker = max(worker, u.PeakRSS)
		}
	})
	return master, worker, err
}
