package nodeinfo

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

// tallyEvery is how often a Tally recounts the agents.
const tallyEvery = 10 * time.Second

// Tally implements [Agents] for a node whose agent database is served by another
// program, such as wazuh-db. It counts the agents in the background, so that requests
// never wait for that program.
type Tally struct {
	count  func(context.Context) (map[string]map[agent.Status]int, error)
	log    *slog.Logger
	failed logging.Recurring
	latest atomic.Pointer[map[string]map[agent.Status]int]
}

// NewTally returns a Tally. count must return the number of agents by node and state,
// excluding the manager itself (id 0).
func NewTally(count func(context.Context) (map[string]map[agent.Status]int, error), log *slog.Logger) *Tally {
	return &Tally{count: count, log: log}
}

// ActiveAgents implements Agents. It returns 0 before the first count.
func (t *Tally) ActiveAgents(node string) int {
	if latest := t.latest.Load(); latest != nil {
		return (*latest)[node][agent.Active]
	}
	return 0
}

// Run counts the agents periodically until ctx ends, and then returns nil.
func (t *Tally) Run(ctx context.Context) error {
	tick := time.NewTicker(tallyEvery)
	defer tick.Stop()
	for {
		counts, err := t.count(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			t.failed.Fail(t.log, slog.LevelWarn, "Can't count the agents in the external database; keeping the last numbers.", slog.Any("error", err))
		default:
			t.failed.Recovered(t.log, "Counting agents works again.")
			t.latest.Store(&counts)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}
