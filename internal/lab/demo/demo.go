// Package demo shows a cluster at work: a master and its workers as processes
// on this machine, a rule that is changed and arrives, a file that is tampered
// with and healed, agents that report, move and change groups. An agent gets its key
// from a worker and connects to another one; somebody guesses passwords there, and the
// alert appears; a request finds its way to the agent. Its worker is killed, the agent
// goes on at the other, and no event is lost. Then the user may try the rest.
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
	// stepTime is how long one step of the show may take until it has failed.
	stepTime = 20 * time.Second
	// showTime is how long all of them may take when nobody watches.
	showTime = 55 * time.Second
	// readTime is for people to read what has happened.
	readTime = 1500 * time.Millisecond
)

// Options says how to show it.
type Options struct {
	Screen  *screen.Screen
	Workers int    // beside the master, at least 2
	Once    bool   // end after the show
	Keep    bool   // leave the homes in place
	Command string // how the user calls this program, for the hints
	Program string // executable of the nodes; empty for this very program
}

// Result is what the show found. Times are in milliseconds.
type Result struct {
	Converged bool               `json:"converged"` // every step was seen, and all trees are equal at the end
	Problem   string             `json:"problem,omitempty"`
	Workers   int                `json:"workers"`
	Files     int                `json:"files"`       // synchronised, on each node
	Ready     float64            `json:"ready_ms"`    // from nothing to all nodes in step
	Changed   map[string]float64 `json:"changed_ms"`  // a changed rule on the master, until it was at each worker
	Healed    float64            `json:"healed_ms"`   // a file tampered with on a worker, until it was the master's again
	Agents    map[string]int     `json:"agents"`      // simulated ones, by the node that they report to, as the master says
	Reported  float64            `json:"reported_ms"` // their first report, until the master knew all of them
	Moved     float64            `json:"moved_ms"`    // an agent that reports to another worker, until the master knew
	Enrolled  *Enrolled          `json:"enrolled"`    // an agent that asked the first worker for a key
	Alert     *Alert             `json:"alert"`       // of the brute-force attack, at the last worker
	Call      *Call              `json:"call"`        // a request made on the first worker for an agent of the last
	Failover  *Failover          `json:"failover"`    // the agent's events while its worker was killed
	Assigned  map[string]float64 `json:"assigned_ms"` // a group given on the master, until it was at each worker
	Returned  float64            `json:"returned_ms"` // a killed worker, from its restart until it had what it had missed
	Took      float64            `json:"took_ms"`     // all of it
	Homes     string             `json:"homes,omitempty"`
}

// show is one run.
type show struct {
	o      Options
	out    *screen.Screen
	fleet  *fleet.Fleet
	result Result
	agents *simulate.Simulation // nil until there are agents
	key    agent.Key            // of the agent that enrolled
	guest  *guest               // the agent that enrolled; nil unless it is connected

	started atomic.Bool // all nodes were ready once
}

// Run makes the cluster, shows what it does and, unless that is once only, goes
// on until ctx ends. The result is there in any case; the error says what did
// not work. The end of ctx after the show is no error.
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
	s.fleet, err = fleet.New(ctx, fleet.Options{
		Workers: o.Workers, Keep: o.Keep, Program: o.Program, Prepare: prepare, ClusterJSON: clusterJSON,
	})
	if err != nil {
		return result, fmt.Errorf("make the cluster: %w", err)
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if o.Keep {
		s.result.Homes = s.fleet.Dir()
	}
	if o.Once {
		ctx, cancel := context.WithTimeout(ctx, showTime)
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
	s.guest.leave()
	if err := s.fleet.Close(); err != nil {
		return fmt.Errorf("end the cluster: %w", err)
	}
	if s.o.Keep {
		s.out.Linef("The homes are left in %s.", s.fleet.Dir())
	}
	return nil
}

// perform goes through the show.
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
		{"kill a worker and start it again", s.killAndReturn},
		{"compare all nodes", s.compare},
	}
	for _, step := range steps {
		limited, cancel := context.WithTimeout(ctx, stepTime)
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

// pause lets a person at a terminal follow.
func (s *show) pause(ctx context.Context) {
	if s.out.Terminal() && !s.o.Once {
		_ = poll.Sleep(ctx, readTime) // the next step notices the end of ctx
	}
}
