// Package control handles the control messages of agents: start-up, keep-alive,
// shutdown, and answers to requests.
//
// A message is acknowledged at once, whatever the agent database does. What it means
// for the agent's row is written by Run, in order for each agent. Only the latest
// state of an agent waits, so a database that is away delays nobody and needs no
// memory beyond that.
package control

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/agentdb"
	"testudo/internal/agents/listener"
	"testudo/internal/agents/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

// Line carries messages to agents. listener.Listener is one.
type Line interface {
	// Reply sends a message over the connection that a control message came on.
	Reply(to listener.Peer, message []byte) error
	// IsCurrent reports whether the agent still has that connection.
	IsCurrent(p listener.Peer) bool
}

// Store is the agent database: agentdb.Store or wdb.External.
type Store interface {
	AgentState(ctx context.Context, id agent.ID, node string) (agentdb.AgentState, error)
	UpdateSeen(ctx context.Context, ids []agent.ID, sync string) error
	UpdateData(ctx context.Context, d agentdb.Data) error
	StatusStore
}

// StatusStore is the part of a Store that writes an agent's status alone.
type StatusStore interface {
	// UpdateArrival sets an agent to pending at a node.
	UpdateArrival(ctx context.Context, id agent.ID, node, sync string) error
	UpdateKeepalive(ctx context.Context, id agent.ID, status, sync string) error
	UpdateConnectionStatus(ctx context.Context, id agent.ID, status, sync string, code int64) error
	UpdateStatusCode(ctx context.Context, id agent.ID, code int64, sync string, version *string) error
	// ResetConnectionsAt sets the connected agents of a node to disconnected.
	ResetConnectionsAt(ctx context.Context, node, sync string) error
}

// Files are the files that agents share with their group.
type Files interface {
	// Sum returns the MD5 of the merged.mg of an agent's groups, given as names joined
	// by commas. ok is false if this node has no such file.
	Sum(groups string) (sum string, ok bool)
	// Push sends that file to an agent, unless it is being sent already. It returns
	// at once.
	Push(to listener.Peer, groups string)
	// Stop ends a push to an agent. Nothing of it is sent after Stop returns.
	Stop(id string)
}

// Groups gives a group to agents that have none.
type Groups interface {
	// Assign returns the groups that the agent has from now on. sum is the MD5 of the
	// agent's merged.mg, or "x".
	Assign(ctx context.Context, id agent.ID, sum string) (groups string, err error)
}

// Events takes events for the analysis.
type Events interface {
	// Submit blocks while the analysis is behind.
	Submit(ctx context.Context, event []byte) error
}

// Config configures a Handler. Line is set by Attach.
type Config struct {
	Store  Store
	Files  Files
	Groups Groups
	Events Events
	Counts *traffic.Counts
	// Answer takes the answer of an agent to a request: "COUNTER TEXT". It must return
	// at once and not keep text.
	Answer func(from listener.Peer, text []byte)

	Node    string // name of this node in its cluster; "undefined" outside of one
	Host    string // name of the machine
	Version string // of the manager: "4.7.5"
	Worker  bool   // rows are reported to the master
	// AllowHigher lets in agents that are newer than the manager
	// (<agents><allow_higher_versions>).
	AllowHigher bool

	Log *slog.Logger
}

// Handler handles control messages. It is a listener.Handler.
type Handler struct {
	c    Config
	line Line
	log  *slog.Logger
	odd  *slog.Logger // for lines that agents cause
	sync string       // what the rows' sync_status becomes
	seed maphash.Seed

	mu     sync.Mutex
	agents map[agent.ID]*member

	queue   queue
	light   batch[agent.ID] // agents of which only the last keep-alive is new
	later   batch[*member]  // agents that can wait for the next tick
	stopped chan string     // events about agents that have stopped
	waiting atomic.Int64

	orphaned   atomic.Uint64
	lostEvents atomic.Uint64
	away       logging.Recurring
	broken     logging.Recurring
	ungrouped  logging.Recurring
}

// maxStopped is how many events about stopped agents may wait for the analysis.
const maxStopped = 1 << 16

// New returns a Handler. Attach gives it the line before the first message comes.
func New(c Config) *Handler {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Counts == nil {
		c.Counts = new(traffic.Counts)
	}
	h := &Handler{
		c: c, log: c.Log.With(logging.Task("Agents")), sync: "synced", seed: maphash.MakeSeed(),
		agents: make(map[agent.ID]*member), stopped: make(chan string, maxStopped),
	}
	h.odd = logging.Limited(h.log)
	if c.Worker {
		h.sync = "syncreq"
	}
	h.queue.init()
	return h
}

// Attach sets the line over which agents are answered.
func (h *Handler) Attach(line Line) { h.line = line }

// Orphaned returns how many messages were dropped because the agent's connection had
// ended before they could be written to the database.
func (h *Handler) Orphaned() uint64 { return h.orphaned.Load() }

var ackMessage = []byte("#!-agent ack ")

const (
	answerMark   = "req "
	startupMark  = "agent startup "
	shutdownText = "agent shutdown "
)

// Control handles a control message without its mark "#!-". It returns at once.
func (h *Handler) Control(from listener.Peer, text []byte) {
	id, err := agent.ParseID(from.ID)
	if err != nil || id == agent.Manager {
		h.odd.Warn("An agent with an impossible id sends messages; mend its line in client.keys", slog.String("agent", from.ID))
		return
	}
	switch kind, rest := classify(text); kind {
	case traffic.Answer:
		h.c.Counts.Add(id, kind)
		if h.c.Answer != nil {
			h.c.Answer(from, rest)
		}
	case traffic.Startup:
		h.c.Counts.Add(id, kind)
		h.startup(id, from, rest)
	case traffic.Shutdown:
		h.c.Counts.Add(id, kind)
		h.log.Debug(fmt.Sprintf("Agent %s sent HC_SHUTDOWN from '%s'", from.Name, from.Remote.Addr()))
		h.reportStop(from)
		h.enqueue(id, from, change{kind: kind})
	case traffic.Keepalive:
		h.c.Counts.Add(id, kind)
		h.reply(id, from, ackMessage)
		h.enqueue(id, from, change{kind: kind, text: rest})
	default:
		h.odd.Warn(fmt.Sprintf("Invalid message from agent: '%s' (%s)", from.Name, from.ID))
	}
}

// classify returns the kind of a control message and what follows its mark. The kind
// of an invalid one is traffic.Discarded.
func classify(text []byte) (kind traffic.Kind, rest []byte) {
	if rest, ok := cutPrefix(text, answerMark); ok {
		return traffic.Answer, rest
	}
	if rest, ok := cutPrefix(text, startupMark); ok {
		return traffic.Startup, rest
	}
	if string(text) == shutdownText {
		return traffic.Shutdown, nil
	}
	for _, c := range text {
		if c == '\n' {
			return traffic.Keepalive, text
		}
		if c == 0 {
			break
		}
	}
	return traffic.Discarded, nil
}

func cutPrefix(text []byte, prefix string) (rest []byte, ok bool) {
	if len(text) < len(prefix) || string(text[:len(prefix)]) != prefix {
		return nil, false
	}
	return text[len(prefix):], true
}

// reply answers an agent. One that reads too slowly or is gone gets nothing; it will
// connect again.
func (h *Handler) reply(id agent.ID, to listener.Peer, message []byte) {
	switch err := h.line.Reply(to, message); {
	case err == nil:
		h.c.Counts.Add(id, traffic.Ack)
	case errors.Is(err, listener.ErrQueueFull):
		h.c.Counts.Add(id, traffic.Discarded)
	}
}

// reportStop hands the event about a stopped agent over to Run.
func (h *Handler) reportStop(from listener.Peer) {
	event := "1:" + from.Origin() + "->wazuh-remoted:ossec: Agent stopped: '" + from.Name + "->" + from.ShownAddress() + "'."
	select {
	case h.stopped <- event:
	default:
		h.lostEvents.Add(1)
	}
}

// stopTimeout bounds how long Run writes what is left after its context has ended.
const stopTimeout = 5 * time.Second

// Run writes to the database until ctx ends, and then what is left, for up to five
// seconds. It has to end after the listener. It begins by taking down that no agent is
// connected any more.
func (h *Handler) Run(ctx context.Context) error {
	working, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	var writing, helping sync.WaitGroup
	h.reset(ctx)
	for range writers {
		writing.Go(func() { h.write(working) })
	}
	written := make(chan struct{})
	helping.Go(func() { h.writeLight(working, written) })
	helping.Go(func() { h.sendStops(working, written) })
	<-ctx.Done()
	h.queue.push(h.later.take()...)
	h.queue.close()
	timer := time.AfterFunc(stopTimeout, kill)
	defer timer.Stop()
	writing.Wait()
	close(written)
	helping.Wait()
	if lost := h.lostEvents.Load(); lost > 0 {
		h.log.Warn("Events about stopped agents were lost because the analysis was behind", slog.Uint64("events", lost))
	}
	return nil
}

// reset sets this node's agents to disconnected until they have reported again. It
// waits for a database that is away; agents are answered meanwhile.
func (h *Handler) reset(ctx context.Context) {
	for ctx.Err() == nil {
		err := h.c.Store.ResetConnectionsAt(ctx, h.c.Node, "synced")
		if err == nil || isRefusal(err) {
			return
		}
		h.reportAway(err)
		pause(ctx, awayPause)
	}
}

// reportAway logs once that the database fails.
func (h *Handler) reportAway(err error) {
	h.away.Fail(h.log, slog.LevelWarn, "The agent database doesn't take the states of agents; they are answered and wait", slog.Any("err", err))
}

// sendStops hands events about stopped agents to the analysis until ending is closed
// and none is left.
func (h *Handler) sendStops(ctx context.Context, ending <-chan struct{}) {
	for {
		select {
		case event := <-h.stopped:
			if h.c.Events.Submit(ctx, []byte(event)) != nil {
				h.lostEvents.Add(1)
			}
		case <-ending:
			if len(h.stopped) == 0 {
				return
			}
		}
	}
}
