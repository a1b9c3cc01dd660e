// Package demo runs a cluster with an elected master as local processes and walks through the
// cluster's features:
//   - A changed rule reaches the workers, and a tampered file is restored.
//   - Simulated agents report, move between workers and change groups.
//   - An agent enrols at one worker and connects to another.
//   - A brute-force attack on that agent raises an alert, and an API call restarts it.
//   - A token from one worker's HTTP API is good at another.
//   - The agent's worker is killed; the agent fails over, and the demo counts lost events.
//   - The master is killed just after an enrolment; another takes over and has the key.
//
// Afterwards the cluster keeps running for the user to experiment with.
package demo

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/screen"
)

const (
	// masters is the number of master-eligible nodes.
	masters = 3
	// stepTimeout bounds one step of the demo.
	stepTimeout = 20 * time.Second
	// totalTimeout bounds all steps together when Options.Once is set.
	totalTimeout = 55 * time.Second
	// readTime is the pause after each step that lets the user read its output.
	readTime = 1500 * time.Millisecond
)

// Options configures Run.
type Options struct {
	Screen  *screen.Screen
	Workers int    // number of workers, at least 2
	Once    bool   // stop after the last step instead of keeping the cluster running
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
	Agents    map[string]int     `json:"agents"`      // number of simulated agents per node, according to the master
	Reported  float64            `json:"reported_ms"` // time from connecting the agents until the master listed all as active
	Moved     float64            `json:"moved_ms"`    // time until the master knew that an agent had moved to another worker
	Enrolled  *Enrolled          `json:"enrolled"`    // the agent that enrolled at the first worker
	Alert     *Alert             `json:"alert"`       // the brute-force alert on the last worker
	Call      *Call              `json:"call"`        // the API call that restarted the agent
	Web       *Web               `json:"web"`         // results for the web page and the HTTP API
	Failover  *Failover          `json:"failover"`    // what happened to the agent's events when its worker was killed
	Assigned  map[string]float64 `json:"assigned_ms"` // time until each worker knew of a group assigned on the master
	Returned  float64            `json:"returned_ms"` // time from restarting the killed worker until it had caught up
	Takeover  *Takeover          `json:"takeover"`    // what happened when the master was killed
	Took      float64            `json:"took_ms"`     // duration of the whole run
	Homes     string             `json:"homes,omitempty"`
}

// show is the state of one run of the demo.
type show struct {
	o      Options
	out    *screen.Screen
	fleet  *fleet.Fleet
	result Result
	agents *simulate.Simulation // nil until the simulated agents are registered
	key    agent.Key            // key of the enrolled agent
	live   *liveAgent           // the enrolled agent; nil until it connects

	started atomic.Bool // set once all nodes have been ready
}

// Run creates a cluster and performs the demo. Unless o.Once is set, it then keeps the
// cluster running until ctx ends, which is not an error. The result is valid even if
// Run fails; it holds the steps completed so far.
func Run(ctx context.Context, o Options) (result Result, err error) {
	began := time.Now()
	s := &show{o: o, out: o.Screen}
	s.result = Result{Workers: o.Workers, Changed: map[string]float64{}, Agents: map[string]int{}, Assigned: map[string]float64{}}
	defer func() {
		result = s.result
		result.Took = stats.Milliseconds(time.Since(began))
		if err != nil {
			result.Problem, result.Converged = err.Error(), false
		}
	}()
	s.out.Linef("node1 invites %d more nodes with 'ctl invite', and each makes its home with 'join'.", o.Workers)
	s.fleet, err = fleet.New(ctx, fleet.Options{
		Workers: o.Workers, Masters: masters, Join: true, Keep: o.Keep, Program: o.Program, API: true, Prepare: prepare, ClusterJSON: clusterJSON,
	})
	if err != nil {
		return result, fmt.Errorf("make the cluster: %w", err)
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if o.Keep {
		s.result.Homes = s.fleet.Dir()
	}
	if o.Once {
		ctx, cancel := context.WithTimeout(ctx, totalTimeout)
		defer cancel()
		return result, s.perform(ctx)
	}
	if s.out.Terminal() {
		stop := poll.Start(ctx, s.drawTable)
		defer stop()
	}
	if err := s.perform(ctx); err != nil {
		return result, err
	}
	s.hints()
	s.keepRunning(ctx)
	return result, nil
}

func (s *show) close() error {
	s.out.Linef("Stopping all nodes.")
	if s.agents != nil {
		s.agents.Close()
	}
	s.live.disconnect()
	if err := s.fleet.Close(); err != nil {
		return fmt.Errorf("end the cluster: %w", err)
	}
	if s.o.Keep {
		s.out.Linef("The homes are left in %s.", s.fleet.Dir())
	}
	return nil
}

// perform runs the steps of the demo in order.
func (s *show) perform(ctx context.Context) error {
	steps := []struct {
		name string
		run  func(ctx context.Context) error
	}{
		{"start the nodes", s.start},
		{"change a rule", s.change},
		{"heal a file", s.heal},
		{"let agents report", s.report},
		{"move an agent", s.move},
		{"assign a group", s.assign},
		{"let an agent enrol", s.enrol},
		{"let it connect", s.connect},
		{"raise an alert", s.attack},
		{"ask any node", s.call},
		{"use the HTTP API", s.useAPI},
		{"kill a worker and start it again", s.killAndReturn},
		{"compare all nodes", s.compare},
		{"kill the master", s.killMaster},
	}
	for _, step := range steps {
		limited, cancel := context.WithTimeout(ctx, stepTimeout)
		err := step.run(limited)
		s.pause(limited)
		cancel()
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	s.result.Converged = true
	return nil
}

// pause gives a user at a terminal time to read.
func (s *show) pause(ctx context.Context) {
	if s.out.Terminal() && !s.o.Once {
		_ = poll.Sleep(ctx, readTime) // ignore the error: the next step also fails if ctx has ended
	}
}
