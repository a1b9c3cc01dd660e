package balance

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// watchInterval is how often the master looks for nodes that have lost their agents.
	watchInterval = 5 * time.Second
	// arrivalStep is how often it counts the agents during a round.
	arrivalStep = 250 * time.Millisecond
	// A round waits this long for its agents. By default an agent tries a server five times, 10 s
	// apart, before it tries the next.
	reconnectTime, nextServerTime = 15 * time.Second, 75 * time.Second
	// askTime is how long a node takes for each agent that it asks to leave.
	askTime = time.Millisecond

	maxRounds = 30
	// maxDisturbed limits the rounds whose result is ignored because the cluster changed meanwhile.
	maxDisturbed = 4
	// maxRecalls limits how often in an hour agents are moved for the sake of one node, which may
	// keep failing, or lie about its agents.
	maxRecalls = 4
)

// Run rebalances when an operator asks, and when a node that has lost its agents takes agents
// again. It runs until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	for wakeup.WaitUntil(ctx, m.wake, time.After(lifecycle.Aligned(watchInterval))) {
		m.runIfDue(ctx)
	}
	return nil
}

// runIfDue runs the rebalancing that an operator has requested, or else a recall: a rebalancing
// that brings agents back to the nodes that have lost them. A recall waits while any node's agents
// may still return by themselves.
func (m *Master) runIfDue(ctx context.Context) {
	nodes, settle := m.survey(ctx, nil), map[string]Order{}
	for _, s := range nodes {
		if s.IsOpen() && s.Had > 0 && !s.Early {
			settle[s.Node] = Order{Settled: true}
		}
	}
	isEarly := func(s State) bool { return s.IsOpen() && s.Early }
	recalls := len(settle) > 0 && m.whyNoRecall() == "" && !slices.ContainsFunc(nodes, isEarly)
	if recalls && !m.countRecall(settle) {
		nodes, recalls = m.survey(ctx, settle), false
	}
	m.mu.Lock()
	isRequested := m.requested
	if isRequested || recalls {
		m.requested, m.stopped, m.progress = false, false, Progress{Running: true}
	}
	m.mu.Unlock()
	plan := func(nodes []State) map[string]int { return planRecall(nodes, m.recalls) }
	if isRequested {
		plan = planEven
	} else if !recalls {
		return
	}
	problem := m.rebalance(ctx, nodes, plan, !isRequested)
	if ctx.Err() != nil {
		return // the next master takes over
	}
	if problem != "" {
		m.cfg.Log.Warn("The agents aren't spread evenly: " + problem + ". 'testudo ctl rebalance' tries again.")
	}
	m.survey(ctx, settle)
	m.setProgress(Progress{Ended: true, Problem: problem})
}

// countRecall records that agents are to be moved for the sake of the given nodes. It reports
// whether one of them is within maxRecalls.
func (m *Master) countRecall(nodes map[string]Order) (allowed bool) {
	if time.Since(m.recallsSince) > time.Hour {
		m.recalls, m.recallsSince = map[string]int{}, time.Now()
	}
	for name := range nodes {
		m.recalls[name]++
		if m.recalls[name] == maxRecalls+1 {
			m.cfg.Log.Warn("A node keeps losing its agents, so the master stops bringing them back for up to an hour. 'testudo ctl rebalance' still does.", slog.String("node", name))
		}
		allowed = allowed || m.recalls[name] <= maxRecalls
	}
	return allowed
}

// rebalance moves agents in rounds until plan returns no moves, or else returns why it gave up. At
// first it only asks agents to reconnect, which takes them no time and is enough behind a load
// balancer. Once that doesn't help, their nodes also refuse them; with spare, only the quiet ones.
func (m *Master) rebalance(ctx context.Context, nodes []State, plan func([]State) map[string]int, spare bool) (problem string) {
	// A detour is a round that moves agents from full nodes to other full nodes. An agent with a
	// list of servers may have to pass all of them.
	least, detours, disturbed, refuse := surplusOf(nodes), 0, 0, false
	for round := 1; ; round++ {
		moves := plan(nodes)
		switch {
		case moves == nil:
			return ""
		case m.isStopped():
			return "an operator has stopped the rebalancing"
		case detours > 0 && detours >= len(loadsOf(nodes))-1:
			return "the agents move, but not to the emptier nodes; check that their lists of servers or the load balancer have all nodes"
		case round > maxRounds:
			return fmt.Sprintf("%d rounds weren't enough; use a load balancer that chooses the node with the fewest connections", maxRounds)
		}
		asked := sum(moves)
		m.setProgress(Progress{Running: true, Round: round, Asked: asked, Refusing: refuse})
		m.cfg.Log.Info("Asking agents to move to emptier nodes.", slog.Int("agents", asked), slog.Int("round", round), slog.Bool("refusing", refuse))
		after := m.move(ctx, nodes, moves, refuse, spare)
		if ctx.Err() != nil {
			return "" // nobody reads it: the role has ended
		}
		noise, missing := asked/20, totalOf(nodes)-totalOf(after) // other agents come and go meanwhile
		isDisturbed := len(loadsOf(after)) != len(loadsOf(nodes)) || -missing > asked/4
		switch surplus := surplusOf(after); {
		case isDisturbed && disturbed < maxDisturbed:
			least, disturbed = surplus, disturbed+1
		case missing > asked/2 && plan(after) != nil: // further rounds would empty the nodes
			return fmt.Sprintf("%d of the %d agents that were asked to move are missing; they are slow to retry, or went to a node whose agents aren't counted", min(missing, asked), asked)
		case surplus < least-noise:
			least, detours = surplus, 0
		case !refuse:
			refuse = true
		case departures(nodes, after) <= noise && spare:
			return "the agents came back to the full nodes, or are too busy to move without dropping log lines; 'testudo ctl rebalance' moves busy agents too"
		case departures(nodes, after) <= noise:
			return "the agents came back to the full nodes; they list no other server, or their load balancer always chooses the same node"
		default:
			detours++
		}
		nodes = after
	}
}

// move runs one round. It returns the nodes' states once the agents have connected again.
func (m *Master) move(ctx context.Context, before []State, moves map[string]int, refuse, spare bool) []State {
	orders, most := map[string]Order{}, 0
	for name, n := range moves {
		orders[name], most = Order{Shed: n, Refuse: refuse, Spare: refuse && spare}, max(most, n)
	}
	patience := reconnectTime
	if refuse {
		patience = nextServerTime
	}
	deadline := time.Now().Add(patience + time.Duration(most)*askTime)
	expected := totalOf(before) - sum(moves)/100 // some agents shut down meanwhile
	nodes := m.survey(ctx, orders)
	for time.Now().Before(deadline) && lifecycle.Sleep(ctx, arrivalStep) {
		nodes = m.survey(ctx, nil)
		if totalOf(nodes) >= expected && !slices.ContainsFunc(nodes, func(s State) bool { return moves[s.Node] > 0 && s.Leaving > 0 }) {
			break
		}
	}
	return nodes
}

// departures returns the sum of the nodes' losses of agents. One node's gain doesn't offset
// another's loss.
func departures(before, after []State) (n int) {
	for _, old := range before {
		now, _ := find(after, old.Node)
		n += max(old.Agents-now.Agents, 0)
	}
	return n
}
