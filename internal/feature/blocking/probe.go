package blocking

import (
	"context"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/lifecycle"
)

// An agent of 4.14 that reloads its settings ends all its blocks, but keeps its connection, and its last lines may
// get lost. The start time of its log collector shows the reload (docs/internals/blocks.md#restarts).

const (
	probeInterval = 30 * time.Second
	probeTimeout  = 5 * time.Second
	maxProbes     = 32 // at a time
	// watchTime is how long a node watches its agents after the master's last question.
	watchTime = 10 * time.Minute
)

// collectorStart finds the start in the answer to "logcollector getstate". A long answer is cut, and so isn't JSON.
var collectorStart = lazyregexp.New(`"global":\s*\{\s*"start":\s*"([^"]{1,40})"`)

// Run looks for restarts of the watched agents until ctx ends.
func (n *Node) Run(ctx context.Context) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	slots := make(chan struct{}, maxProbes)
	for lifecycle.WaitTick(ctx, time.Second) {
		for _, id := range n.dueAgents() {
			slots <- struct{}{}
			probes.Go(func() {
				n.probe(ctx, id)
				<-slots
			})
		}
	}
	return nil
}

// dueAgents returns the agents to probe now.
func (n *Node) dueAgents() (due []agent.ID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.asked) > watchTime {
		n.agents = nil
	}
	for id, w := range n.agents {
		if time.Since(w.probed) >= probeInterval {
			w.probed = time.Now()
			due = append(due, id)
		}
	}
	return due
}

func (n *Node) probe(ctx context.Context, id agent.ID) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	state, err := n.Ask(ctx, id.String(), []byte("logcollector getstate"))
	if err != nil {
		return
	}
	start := "" // in its first minute, the log collector has no statistics
	if match := collectorStart.FindSubmatch(state); match != nil {
		start = string(match[1])
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	w := n.agents[id]
	if w == nil {
		return
	}
	if w.start != nil && *w.start != start {
		w.restarts++
	}
	w.start = &start
}
