package bench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
)

// EnrolOptions configures Enrol.
type EnrolOptions struct {
	Many    int           // initial number of agents in a second cluster; 0 skips that cluster
	Clients []int         // numbers of concurrent clients; each is measured separately
	Rate    float64       // agents per second in an extra fixed-rate run (0 skips it); latency counts from the scheduled start
	Time    time.Duration // duration of each measurement
	Rounds  int           // repetitions of all measurements
	Dir     string        // directory in which the nodes are installed; empty for a temporary one

	// Servers lists the enrolment addresses of running Testudo or Wazuh nodes. If it is
	// set, those nodes are measured and no cluster is started. If there is only one
	// server, PID may be set to its process id to measure its CPU time too.
	Servers  []string
	PID      int
	Password agent.Secret // enrolment password for the nodes listed in Servers

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

// EnrolReport is the result of Enrol. Each registration includes the connection, the
// TLS handshake, the request, the durable write of the key and the answer.
type EnrolReport struct {
	Machine Machine    `json:"machine"`
	Sync    Figure     `json:"sync_ms"` // baseline: appending a line to a file and syncing it
	Bare    []EnrolRun `json:"bare"`    // baseline: a TLS server in this process that stores nothing
	Runs    []EnrolRun `json:"runs"`
}

// EnrolRun summarises all rounds of one load on one server.
type EnrolRun struct {
	Where     string         `json:"where"`
	Agents    int            `json:"agents"`         // initial number of agents; -1 if unknown
	Clients   int            `json:"clients"`        // maximum number of concurrent clients
	Rate      float64        `json:"rate,omitempty"` // requested agents per second; 0 for as fast as possible
	Count     int            `json:"registrations"`  // number of registrations in all rounds together
	PerSecond float64        `json:"per_s"`          // registrations per second: median over all rounds
	MS        Figure         `json:"ms"`             // latency: median of the rounds' medians, and median of their p99s
	CPU       CPUCost        `json:"cpu_us"`         // CPU time per registration, averaged over all rounds
	Failures  map[string]int `json:"failures,omitempty"`

	rates, medians, p99s Samples
	spent                CPUCost
}

// enrolSite is one enrolment server under test.
type enrolSite struct {
	where    string
	agents   int
	server   string
	password agent.Secret
	meter    cpuMeter
}

// enrolBench is the state of one call of Enrol.
type enrolBench struct {
	o      EnrolOptions
	report EnrolReport
}

// Enrol measures how fast agents get their keys, from the master and through a worker,
// in an empty cluster and in one with many agents. Both clusters run at the same time
// and are measured alternately, so that other load on the machine affects them equally.
func Enrol(ctx context.Context, o EnrolOptions) (report *EnrolReport, err error) {
	o.Progress = orDiscard(o.Progress)
	b := &enrolBench{o: o, report: EnrolReport{Machine: thisMachine()}}
	if err := b.baselines(ctx); err != nil {
		return nil, err
	}
	var sites []enrolSite
	for _, server := range o.Servers {
		sites = append(sites, enrolSite{server, -1, server, o.Password, cpuMeter{master: o.PID}})
	}
	if len(sites) > 0 {
		return &b.report, b.measureAll(ctx, sites)
	}
	for _, agents := range slices.Compact([]int{0, o.Many}) {
		f, startErr := b.cluster(ctx, agents)
		if f != nil {
			defer func() { err = errors.Join(err, f.Close(), removeIfThere(f.Dir())) }()
		}
		if startErr != nil {
			return nil, startErr
		}
		for _, n := range f.Nodes() {
			sites = append(sites, enrolSite{n.Role, agents, n.EnrolAddress(), agent.Secret{}, meterOf(f)})
		}
	}
	return &b.report, b.measureAll(ctx, sites)
}

// noRateLimit edits testudo.yaml to turn off the rate limit per address, because all
// agents of a benchmark come from one address.
func noRateLimit() *strings.Replacer {
	return strings.NewReplacer("#rate_per_address: 1000", "rate_per_address: 0")
}

// cluster starts a master and one worker with the given number of agents.
func (b *enrolBench) cluster(ctx context.Context, agents int) (*localcluster.Cluster, error) {
	b.o.Progress(fmt.Sprintf("a master and a worker with %d agents", agents))
	herd := seedAgents(ctx, agents)
	dir := b.o.Dir
	if dir != "" {
		dir = filepath.Join(dir, fmt.Sprintf("%d", agents))
		if err := os.Mkdir(dir, 0o750); err != nil {
			return nil, err
		}
	}
	f, err := localcluster.New(ctx, localcluster.Options{
		Workers: 1, Dir: dir,
		Prepare: func(n *localcluster.Node) error {
			if err := rewrite(filepath.Join(n.Home, layout.Settings), noRateLimit()); err != nil || agents == 0 {
				return err
			}
			return herd(n)
		},
	})
	if err != nil {
		return f, err
	}
	return f, f.Start(ctx, nil)
}

// removeIfThere removes an empty directory. A missing directory is not an error.
func removeIfThere(dir string) error {
	if err := os.Remove(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// rewrite applies text replacements to the file at path.
func rewrite(path string, change *strings.Replacer) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(change.Replace(string(text))), 0o660) //nolint:gosec // the path is in the benchmark's own home
}

// measureAll runs every load against every server and stores the results in the report.
func (b *enrolBench) measureAll(ctx context.Context, sites []enrolSite) error {
	var runs []EnrolRun
	for _, s := range sites {
		for _, clients := range b.o.Clients {
			runs = append(runs, EnrolRun{Where: s.where, Agents: s.agents, Clients: clients})
		}
		if b.o.Rate > 0 {
			runs = append(runs, EnrolRun{Where: s.where, Agents: s.agents, Clients: rateClients, Rate: b.o.Rate})
		}
	}
	each := len(runs) / len(sites)
	for _, s := range sites {
		if err := warm(ctx, s); err != nil {
			return err
		}
	}
	for round := range b.o.Rounds {
		// Run each load on all servers before moving to the next load, so that results
		// that will be compared are measured close together in time.
		for kind := range each {
			for i, s := range sites {
				r := &runs[i*each+kind]
				b.o.Progress(fmt.Sprintf("round %d: %s, %d agents, %s", round+1, r.Where, r.Agents, r.load()))
				if err := r.measure(ctx, s, b.o.Time); err != nil {
					return err
				}
			}
		}
	}
	for i := range runs {
		runs[i].finish()
	}
	b.report.Runs = runs
	return nil
}

const (
	// rateClients bounds the concurrent clients in the fixed-rate measurement.
	rateClients = 512
	// warmAgents is the number of enrolments that warm up each server before it is
	// measured.
	warmAgents = 50
	// maxEnrolments bounds the enrolments of one measurement.
	maxEnrolments = 1_000_000
)

func warm(ctx context.Context, s enrolSite) error {
	r, err := enrolAt(ctx, s, simulate.EnrolOptions{Count: warmAgents, Clients: 4})
	if err == nil && r.Enrolled == 0 {
		err = fmt.Errorf("no agent gets a key from %s: %v", s.server, r.Failures)
	}
	return err
}

func enrolAt(ctx context.Context, s enrolSite, o simulate.EnrolOptions) (r simulate.EnrolReport, err error) {
	o.Servers, o.Password = []string{s.server}, s.password
	e, err := simulate.NewEnrolment(o)
	if err != nil {
		return r, err
	}
	e.Run(ctx)
	return e.Report(), ctx.Err()
}

func (r *EnrolRun) load() string {
	if r.Rate > 0 {
		return fmt.Sprintf("%.0f/s", r.Rate)
	}
	return fmt.Sprint(r.Clients)
}

// measure runs one round of duration d and adds its results to r.
func (r *EnrolRun) measure(ctx context.Context, s enrolSite, d time.Duration) error {
	var got simulate.EnrolReport
	cost, err := s.meter.measure(func() (err error) {
		got, err = enrolAt(ctx, s, simulate.EnrolOptions{Count: maxEnrolments, Clients: r.Clients, Rate: r.Rate, Duration: d})
		return err
	})
	if err != nil {
		return err
	}
	r.Count += got.Enrolled
	r.rates = append(r.rates, got.Achieved)
	r.medians = append(r.medians, got.Latency.P50)
	r.p99s = append(r.p99s, got.Latency.P99)
	r.spent = r.spent.plus(1, cost)
	for text, n := range got.Failures {
		if r.Failures == nil {
			r.Failures = map[string]int{}
		}
		r.Failures[text] += n
	}
	return nil
}

// finish computes the exported fields from all rounds.
func (r *EnrolRun) finish() {
	r.CPU = r.spent.per(r.Count)
	r.PerSecond = r.rates.Median()
	r.MS = Figure{Median: r.medians.Median(), P99: r.p99s.Median(), Samples: r.Count}
}
