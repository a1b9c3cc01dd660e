// Package demo runs a cluster as local processes, with a made-up week in its homes. An attack
// becomes an alert, the master dies, and nothing is lost; the demo checks each claim against the
// running nodes. It then points to the break-in of the week.
// On request it tours further features. The cluster keeps running for the user to try.
package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/stats"
	"testudo/internal/lab/week"
	"testudo/internal/platform/terminal"
)

const (
	// masters is the number of master-eligible nodes.
	masters = 3
	// stepTimeout bounds one step of the demo. Under an emulator, the nodes need minutes to start.
	stepTimeout = 5 * time.Minute
	// pollInterval is the interval between checks for a file, key or alert.
	pollInterval = 5 * time.Millisecond
	// clusterJSON makes a master send groups after one second instead of 30.
	clusterJSON = `{"intervals": {"master": {"agent_group_start_delay": 1}}}`
)

// Options configures Run.
type Options struct {
	Screen  *terminal.Screen
	Workers int    // number of nodes besides the master, at least 2
	Hosts   int    // number of hosts in the made-up firm; 0 for twelve a worker, and two more
	Verbose bool   // print details, and the tour
	Once    bool   // stop at the end; the tour then always runs, for a complete Result
	Keep    bool   // don't delete the nodes' directories at the end
	Command string // name of this program in the suggested commands
	Program string // executable that the nodes run; empty for this program
}

// Result holds the measurements of the demo. Times are in milliseconds.
type Result struct {
	Converged bool               `json:"converged"` // every step succeeded, and all nodes ended with the same files
	Problem   string             `json:"problem,omitempty"`
	Workers   int                `json:"workers"`
	Files     int                `json:"files"`       // number of synchronised files per node
	Ready     float64            `json:"ready_ms"`    // time from starting the processes until all nodes were in sync
	Changed   map[string]float64 `json:"changed_ms"`  // time until each worker had a rule that was changed on the master
	Healed    float64            `json:"healed_ms"`   // time from tampering with a worker's file until it was restored
	Agents    map[string]int     `json:"agents"`      // number of agents per node before the attack, without its victim
	Reported  float64            `json:"reported_ms"` // time from connecting the agents until the master listed all as active
	Moved     float64            `json:"moved_ms"`    // time until the master knew that an agent had moved to another worker
	Enrolled  *Enrolled          `json:"enrolled"`    // the agent of the attacked server
	Alert     *Alert             `json:"alert"`       // the first brute-force alert
	Call      *Call              `json:"call"`        // the API call that restarted an agent
	Web       *Web               `json:"web"`         // results for the web UI and the HTTP API
	Failover  *Failover          `json:"failover"`    // what became of the attack's events
	Assigned  map[string]float64 `json:"assigned_ms"` // time until each worker knew of a group assigned on the master
	Returned  float64            `json:"returned_ms"` // time from restarting the killed node until it had caught up
	Takeover  *Takeover          `json:"takeover"`    // what happened when the master was killed
	Week      *Week              `json:"week"`        // the made-up week
	Took      float64            `json:"took_ms"`     // duration of the whole run
	Homes     string             `json:"homes,omitempty"`
}

// show is the state of one run of the demo.
type show struct {
	o      Options
	out    *terminal.Screen
	fleet  *localcluster.Cluster
	week   *week.Week
	result Result
	victim *liveAgent   // the agent of the attacked server
	agents []*liveAgent // all agents
	sent   []string     // the log lines of the attack

	unsaved map[string]*week.Share // by node
}

// Run creates a cluster and performs the demo. Unless o.Once is set, it then keeps the
// cluster running until ctx ends, which is not an error. The result is valid even if
// Run fails; it holds the steps completed so far.
func Run(ctx context.Context, o Options) (result Result, err error) {
	began := time.Now()
	s := &show{o: o, out: o.Screen, result: Result{Workers: o.Workers, Agents: map[string]int{}}}
	defer func() {
		result = s.result
		result.Took = since(began)
		if err != nil {
			result.Problem, result.Converged = err.Error(), false
		}
	}()
	s.out.Linef("1. A cluster of %d nodes starts", o.Workers+1)
	s.week, err = week.New(week.Options{Hosts: cmp.Or(o.Hosts, agentsEach*o.Workers+2), Seed: seed, End: began})
	if err != nil {
		return result, err
	}
	s.unsaved, err = s.raiseWeek(ctx)
	if err != nil {
		return result, fmt.Errorf("make up a week: %w", err)
	}
	s.detail("node1 invites the others with 'ctl invite', and each makes its home with 'join'.")
	s.fleet, err = localcluster.New(ctx, localcluster.Options{
		Workers: o.Workers, Masters: masters, Join: true, Keep: o.Keep, Program: o.Program, API: true, ClusterJSON: clusterJSON,
		Cluster: clusterName, BeforeJoin: s.prepareMaster, Prepare: s.saveWeek,
	})
	if err != nil {
		return result, fmt.Errorf("make the cluster: %w", err)
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if o.Keep {
		s.result.Homes = s.fleet.Dir()
	}
	if err := s.perform(ctx); err != nil {
		return result, err
	}
	s.invite()
	if !o.Once {
		s.keepRunning(ctx)
	}
	return result, nil
}

func (s *show) close() error {
	for _, a := range s.agents {
		a.stop()
	}
	if err := s.fleet.Close(); err != nil {
		return fmt.Errorf("end the cluster: %w", err)
	}
	return nil
}

// perform runs the steps of the demo in order.
func (s *show) perform(ctx context.Context) error {
	for _, step := range []struct {
		name   string
		run    func(ctx context.Context) error
		isTour bool
	}{
		{"start the nodes", s.start, false},
		{"enrol an agent", s.enrol, false},
		{"connect the agents", s.connect, false},
		{"raise an alert", s.attack, false},
		{"kill the master", s.killMaster, false},
		{"count the alerts", s.recount, false},
		{"furnish the web UI", s.furnish, false},
		{"change a rule", s.change, true},
		{"move an agent", s.move, true},
		{"assign a group", s.assign, true},
		{"ask any node", s.call, true},
		{"use the HTTP API", s.useAPI, true},
		{"compare all nodes", s.compare, false},
	} {
		if step.isTour && !s.o.Verbose && !s.o.Once {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, stepTimeout)
		err := step.run(limited)
		cancel()
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	s.result.Converged = true
	return nil
}

// start starts all nodes and waits until they are ready.
func (s *show) start(ctx context.Context) error {
	s.say("Each node is a process, with its home in %s%s.", s.fleet.Dir(), map[bool]string{true: " (kept)"}[s.o.Keep])
	began := time.Now()
	err := s.fleet.Start(ctx, func(n *localcluster.Node) {
		s.detail("%s is ready (process %d, %.0f ms).", n.Name, n.PID(), since(began))
	})
	if err != nil {
		return err
	}
	s.result.Ready = since(began)
	s.say("%s is the elected master. Two standbys can take over.", s.fleet.Master().Name)
	return nil
}

func (s *show) compare(ctx context.Context) (err error) {
	if s.result.Files, err = s.fleet.WaitEqual(ctx); err == nil {
		s.detail("All %d files are in sync on all %d nodes.", s.result.Files, len(s.fleet.Nodes()))
	}
	return err
}

// say prints a line of the story.
func (s *show) say(format string, args ...any) { s.out.Linef("   "+format, args...) }

// detail prints a line only with Options.Verbose.
func (s *show) detail(format string, args ...any) {
	if s.o.Verbose {
		s.say(format, args...)
	}
}

// login returns the settings for a client of a node's API.
func (s *show) login(n *localcluster.Node) client.Config {
	return client.Config{URL: n.APIURL(), CAFile: n.APICertificate(), User: localcluster.APIUser, Password: s.fleet.APIPassword()}
}

// withAPI calls use with a client of the master's API.
func (s *show) withAPI(use func(*client.Client) error) error {
	api, err := client.New(s.login(s.fleet.Master()))
	if err != nil {
		return err
	}
	defer api.Close()
	return use(api)
}

func since(began time.Time) float64 { return stats.Milliseconds(time.Since(began)) }
