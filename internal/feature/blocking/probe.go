package blocking

import (
	"cmp"
	"context"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/lifecycle"
)

// An agent of 4.14 that reloads its settings ends all its blocks, but keeps its connection, and its last lines may
// get lost. The start time of its log collector shows the reload.

const (
	probeInterval = 30 * time.Second
	probeTimeout  = 5 * time.Second
	maxProbes     = 32 // at a time
	// watchTime is how long a node watches its agents after the master's last question.
	watchTime = 10 * time.Minute
	// reloadTime is how long an agent may take to reload. An idle one takes about six seconds.
	reloadTime = 15 * time.Second
)

// These values of liveness.start stand in for a time.
const (
	startTooRecent = "too recent" // in its first minute, the log collector has no statistics
	startMissed    = "missed"     // the first probe has failed, so a restart may come before the first answer
)

// liveness counts the restarts of an agent that its connection doesn't show.
type liveness struct {
	restarts int
	reloaded time.Time // when an expected reload is over; zero if none is expected

	link   uint64 // the listener.Link.Number that the next two fields are about; 0 at first
	probed time.Time
	start  string // when the log collector has started; "" before the first probe's end
}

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

// ExpectReload notes that an agent is about to reload, as it does when it has got new shared files.
func (n *Node) ExpectReload(id agent.ID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if w := n.agents[id]; w != nil {
		w.expectReload()
	}
}

// expectReload ends the agent's session now, and again after the reload. A command in between may still
// reach the old process.
func (l *liveness) expectReload() {
	l.restarts++
	l.reloaded = time.Now().Add(reloadTime)
}

// follow starts afresh with a new connection, which is a new session anyway. Otherwise it counts an expected
// reload once that must be over.
func (l *liveness) follow(link uint64, now time.Time) {
	switch {
	case l.link == 0:
		l.link = link
	case l.link != link:
		*l = liveness{restarts: l.restarts, link: link}
	case !l.reloaded.IsZero() && now.After(l.reloaded):
		l.restarts++
		l.reloaded = time.Time{}
	}
}

// dueAgents returns the connected agents to probe now.
func (n *Node) dueAgents() (due []agent.ID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	if now.Sub(n.asked) > watchTime {
		n.agents = nil
	}
	for id, w := range n.agents {
		link, isLinked := n.Port.Link(id)
		if !isLinked {
			continue
		}
		w.follow(link.Number, now)
		if now.Sub(w.probed) >= probeInterval {
			w.probed = now
			due = append(due, id)
		}
	}
	return due
}

// probe asks an agent when its log collector has started.
func (n *Node) probe(ctx context.Context, id agent.ID) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	state, err := n.Ask(ctx, id.String(), []byte("logcollector getstate"))
	start := startTooRecent
	if match := collectorStart.FindSubmatch(state); match != nil {
		start = string(match[1])
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	switch w := n.agents[id]; {
	case w == nil:
	case err != nil:
		w.start = cmp.Or(w.start, startMissed)
	case w.start == "":
		w.start = start
	case w.start != start:
		w.start = start
		w.restarts++
	}
}
