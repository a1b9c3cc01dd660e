package response

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/respond/guard"
)

const (
	// maxQueued is the capacity of the broadcast queue and of the relay queue.
	maxQueued = 256
	// relayers is the number of commands that can be relayed to other nodes at once.
	relayers = 4
	// lookupTime is how long an analysis worker waits for the database.
	lookupTime = 2 * time.Second
	// requestTime is the timeout for reading one page of agents from the database, and for
	// a request to another node.
	requestTime = 30 * time.Second
)

var (
	errQueueFull = fmt.Errorf("%d responses are waiting already; let fewer rules trigger this one", maxQueued)
	errStopped   = errors.New("the node is stopping")
)

// agentRow holds the columns of an agent's database row that decide how a command is
// formatted and routed.
type agentRow struct {
	guard.Agent
	Version string
	Node    string `json:"node_name"`
	Status  string `json:"connection_status"`
}

// deliver sends or queues a command. If a word in <location> contains several keywords, only one
// counts, as in Wazuh: the first that matches in the switch below.
func (r *Responder) deliver(ctx context.Context, m *message, a *Alert) error {
	switch {
	case len(m.json) > maxMessage:
		return errTooLong
	case m.at(server), m.at(local) && a.Event.AgentID == "000":
		r.send(module.ExecQueue, m.json)
		return nil
	case m.isForMany():
		return enqueue(r.broadcasts, m)
	case m.at(definedAgent):
		for _, id := range m.Agents() { // one agent's failure must not keep the command from the others
			r.failIf(m.name, r.toAgent(ctx, m, id, true))
		}
		return nil
	}
	id, err := strconv.Atoi(a.Event.AgentID)
	if err != nil {
		return fmt.Errorf("%.20q is not an agent's id", a.Event.AgentID)
	}
	return r.toAgent(ctx, m, id, a.OfCluster)
}

func (r *Responder) send(to module.Socket, text string) {
	r.c.Sender.Send(to, text)
	r.sent.Add(1)
}

func enqueue[T any](queue chan<- T, item T) error {
	select {
	case queue <- item:
		return nil
	default:
		return errQueueFull
	}
}

// toAgent sends a command to one agent. anyNode says that the agent may be connected to
// another node.
func (r *Responder) toAgent(ctx context.Context, m *message, id int, anyNode bool) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	rows, _, err := agentlabels.Rows[agentRow](ctx, r.c.Database, "global get-agent-info "+strconv.Itoa(id))
	switch {
	case err != nil:
		return fmt.Errorf("look up agent %03d: %w", id, err)
	case len(rows) == 0:
		return fmt.Errorf("there is no agent %03d", id)
	}
	if r.spares(ctx, m, r.ownCheck(m), rows[0]) {
		return nil
	}
	isHere := rows[0].Node == r.c.Node && (rows[0].Status == "active" || rows[0].Status == "pending")
	if !anyNode || isHere || r.c.Relay == nil {
		return r.toListener(m, rows[0])
	}
	return r.queueRelays(m, rows[:1])
}

// toListener passes a command for an agent to this node's listener.
func (r *Responder) toListener(m *message, agent agentRow) error {
	text, err := m.forAgent(agent.ID, agent.Version)
	if err != nil {
		return fmt.Errorf("agent %03d: %w", agent.ID, err)
	}
	r.send(module.AgentQueue, text)
	return nil
}

// Run sends the queued commands until ctx ends. Commands that are still queued then
// count as failed. Stop the callers of Respond before cancelling ctx.
func (r *Responder) Run(ctx context.Context) error {
	var senders sync.WaitGroup
	senders.Go(func() {
		consume(ctx, r.broadcasts, func(m *message) { r.failIf(m.name, r.broadcast(ctx, m)) })
	})
	for range relayers {
		senders.Go(func() { consume(ctx, r.relays, func(c Command) { r.relay(ctx, c) }) })
	}
	r.keepGuard(ctx)
	senders.Wait()
	return nil
}

// consume calls handle for each item of a queue, until ctx has ended and the queue is
// empty.
func consume[T any](ctx context.Context, queue <-chan T, handle func(T)) {
	for ctx.Err() == nil || len(queue) > 0 {
		select {
		case item := <-queue:
			handle(item)
		case <-ctx.Done():
		}
	}
}
