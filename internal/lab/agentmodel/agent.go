package agentmodel

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/wakeup"
)

// maxReplies limits how many of the node's replies an Agent queues. Further replies are
// dropped.
const maxReplies = 1 << 16

// Agent is a connected agent that synchronises its tables with its node.
type Agent struct {
	// Line is the agent's connection.
	Line *fakeagent.Agent
	// Offer queues a message, and returns false if the buffer is full. NewAgent sets it to
	// Line.Offer. Only Run calls it, so it may be replaced until Run starts.
	Offer func(message []byte) bool

	counts   counts
	tables   []*Table
	work     chan struct{}  // wakes Run
	using    sync.Mutex     // held while the tables are in use
	accepted map[*Table]int // the highest id of a reply that each table accepts; guarded by using

	mu      sync.Mutex
	id      int      // id of the latest synchronisation
	due     bool     // the first checks of synchronisation id still have to be sent
	replies []string // the node's replies that wait to be handled
}

// counts holds an Agent's counters. It passes each call on to the caller's Watcher.
type counts struct {
	fakeagent.Watcher
	connections, sent, states, replies atomic.Int64
	room                               chan struct{} // notified when the connection has sent messages
}

func (c *counts) Connected(server fakeagent.Server, took time.Duration) {
	c.Watcher.Connected(server, took)
	c.connections.Add(1)
}

func (c *counts) Sent(events int) {
	c.Watcher.Sent(events)
	c.sent.Add(int64(events))
	wakeup.Notify(c.room)
}

// Counts holds the counters of an Agent.
type Counts struct {
	Connections int // connections that a node has accepted
	Sent        int // messages written to a connection
	States      int // rows queued for sending
	Replies     int // replies to checks
}

// NewAgent returns an agent that isn't connected yet. It sets c.Command.
// Agents may share tables that don't change.
func NewAgent(c fakeagent.Config, tables []*Table) (*Agent, error) {
	a := &Agent{tables: tables, accepted: map[*Table]int{}, work: make(chan struct{}, 1)}
	a.counts.room = make(chan struct{}, 1)
	a.counts.Watcher = cmp.Or[fakeagent.Watcher](c.Watcher, fakeagent.NopWatcher{})
	c.Watcher, c.Command = &a.counts, a.receive
	if c.Answer == nil {
		c.Answer = describeModules
	}
	var err error
	if a.Line, err = fakeagent.New(c); err != nil {
		return nil, err
	}
	a.Offer = a.Line.Offer
	return a, nil
}

// describeModules answers the requests for the configuration of the modules that have tables.
func describeModules(_, request string) string {
	switch request {
	case "getconfig wmodules":
		return `ok {"wmodules":[{"syscollector":{"disabled":"no"}}]}`
	case "getconfig syscheck":
		return `ok {"syscheck":{"disabled":"no"}}`
	}
	return ""
}

// Counts returns the current counters.
func (a *Agent) Counts() Counts {
	c := &a.counts
	return Counts{int(c.connections.Load()), int(c.sent.Load()), int(c.states.Load()), int(c.replies.Load())}
}

// Synchronise starts a synchronisation of all tables, as a real agent does after each
// interval. It returns the synchronisation's id, and doesn't wait. Before its first one, the
// agent ignores the node's questions.
func (a *Agent) Synchronise() (id int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.id, a.due = max(a.id+1, epoch), true
	wakeup.Notify(a.work)
	return a.id
}

// Change calls change while the agent isn't using its tables, so that change may modify
// them.
func (a *Agent) Change(change func()) {
	a.using.Lock()
	defer a.using.Unlock()
	change()
}

// receive queues a command from the node if it is a reply to a check.
func (a *Agent) receive(command string) {
	if _, rest, _ := strings.Cut(command, " "); !strings.HasPrefix(rest, "dbsync ") {
		return
	}
	a.counts.replies.Add(1)
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.replies) < maxReplies {
		a.replies = append(a.replies, command)
		wakeup.Notify(a.work)
	}
}

// Run keeps the agent connected and answers the node until ctx ends.
func (a *Agent) Run(ctx context.Context) {
	var line sync.WaitGroup
	defer line.Wait()
	line.Go(func() { a.Line.Run(ctx) })
	for {
		select {
		case <-a.work:
			a.Change(func() { a.step(ctx) })
		case <-ctx.Done():
			return
		}
	}
}

// step starts a synchronisation that is due, and handles the waiting replies.
func (a *Agent) step(ctx context.Context) {
	a.mu.Lock()
	id, due, replies := a.id, a.due, a.replies
	a.due, a.replies = false, nil
	a.mu.Unlock()
	if due {
		for _, t := range a.tables {
			a.accepted[t] = id
			a.sendCheck(ctx, t, fakeagent.FirstCheck(t, id))
		}
	}
	for _, reply := range replies {
		a.handle(ctx, id, reply)
	}
}

// handle reacts to a reply of the form "COMPONENT dbsync RESULT JSON". Like the real agent, it
// accepts a lower id than its own, and then ignores the replies to its own checks.
func (a *Agent) handle(ctx context.Context, id int, reply string) {
	component, rest, _ := strings.Cut(reply, " dbsync ")
	result, data, _ := strings.Cut(rest, " ")
	at := slices.IndexFunc(a.tables, func(t *Table) bool { return t.Component() == component })
	var c fakeagent.Check
	if at < 0 || json.Unmarshal([]byte(data), &c) != nil || c.ID > a.accepted[a.tables[at]] {
		return
	}
	if c.ID >= epoch && c.ID < id { // a real agent's synchronisations are too far apart for late replies
		return
	}
	t := a.tables[at]
	a.accepted[t] = c.ID
	checks, states := fakeagent.React(t, c, result)
	if result == "checksum_fail" && c.Begin != c.End { // the real agent can't split a wider range with one row
		states = nil
	}
	for _, c := range checks {
		a.sendCheck(ctx, t, c)
	}
	for _, i := range states {
		a.send(ctx, t.State(i).Append(nil))
		a.counts.states.Add(1)
	}
}

func (a *Agent) sendCheck(ctx context.Context, t *Table, c fakeagent.Check) {
	a.send(ctx, t.message(c.Type, c.Data()).Append(nil))
}

// send queues a message. It waits for room, unless ctx ends.
func (a *Agent) send(ctx context.Context, message []byte) {
	for ctx.Err() == nil && !a.Offer(message) {
		select {
		case <-a.counts.room:
		case <-ctx.Done():
		}
	}
}
