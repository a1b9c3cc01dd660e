package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Upper limits for the values in Options.
const (
	maxAgents      = 1_000_000
	maxGroups      = 1000
	maxNodes       = 64
	maxConnections = 64
)

// Options configures a Simulation.
type Options struct {
	Nodes       []string      // directory or database socket of each node, including the master
	Count       int           // number of agents, 1 to 1,000,000
	Keepalive   time.Duration // keep-alive interval of each agent, at least 100 ms
	Light       bool          // keep-alives update only the time and status, not all agent data
	Churn       float64       // fraction of agents, 0 to 1, that move, leave or change group per minute
	Groups      int           // number of groups besides "default", 0 to 1000
	Duration    time.Duration // how long to send keep-alives; 0 means until Run's context ends
	Seed        uint64        // seed for the random choice of agents and events
	Connections int           // connections per database, 1 to 64; 0 for 16
	Patience    time.Duration // timeout for a write to reach the other nodes, and for Settle; 0 for one minute
	Setup       time.Duration // timeout for the workers to receive all agents and groups; 0 for ten minutes

	// Step is called at the start of each phase, Progress as a phase advances, and
	// Status once a second during Run. Each may be nil.
	Step     func(text string)
	Progress func(what string, done, total int)
	Status   func(Status)
}

// ErrOptions is returned for invalid options.
var ErrOptions = errors.New("cannot simulate that")

// limit is the result of validating one option.
type limit struct {
	broken bool
	text   string // describes the allowed values
}

// checkLimits returns ErrOptions, describing the first option that is out of range.
func checkLimits(limits []limit) error {
	for _, l := range limits {
		if l.broken {
			return fmt.Errorf("%w: wanted %s", ErrOptions, l.text)
		}
	}
	return nil
}

func (o Options) withDefaults() (Options, error) {
	if err := checkLimits([]limit{
		{len(o.Nodes) < 1 || len(o.Nodes) > maxNodes, fmt.Sprintf("1 to %d nodes", maxNodes)},
		{o.Count < 1 || o.Count > maxAgents, fmt.Sprintf("1 to %d agents", maxAgents)},
		{o.Keepalive < 100*time.Millisecond, "keep-alives at least 100 ms apart"},
		{!(o.Churn >= 0 && o.Churn <= 1), "a churn between 0% and 100%"},
		{o.Groups < 0 || o.Groups > maxGroups, fmt.Sprintf("0 to %d groups", maxGroups)},
		{o.Duration < 0 || o.Patience < 0 || o.Setup < 0, "no negative times"},
		{o.Connections < 0 || o.Connections > maxConnections, fmt.Sprintf("1 to %d connections", maxConnections)},
	}); err != nil {
		return o, err
	}
	o.Connections = cmp.Or(o.Connections, 16)
	o.Patience = cmp.Or(o.Patience, time.Minute)
	o.Setup = cmp.Or(o.Setup, 10*time.Minute)
	if o.Step == nil {
		o.Step = func(string) {}
	}
	if o.Progress == nil {
		o.Progress = func(string, int, int) {}
	}
	if o.Status == nil {
		o.Status = func(Status) {}
	}
	return o, nil
}
