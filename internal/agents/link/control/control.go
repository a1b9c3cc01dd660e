// Package control handles the control messages of agents: start-up, keep-alive,
// shutdown, and answers to requests.
//
// Messages are acknowledged immediately, without waiting for the agent database. Run
// then updates each agent's row, in message order. Only an agent's latest state is
// queued, so a database outage delays no agent and uses bounded memory.
package control

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Sender sends messages to agents. listener.Listener implements it.
type Sender interface {
	// Reply sends a message to an agent, over the connection that the Peer describes.
	Reply(to listener.Peer, message []byte) error
	// IsCurrent reports whether p still describes the agent's connection.
	IsCurrent(p listener.Peer) bool
}

// Store is the agent database: agentdb.Store or wdb.External.
type Store interface {
	AgentState(ctx context.Context, id agent.ID, node string) (agentdb.AgentState, error)
	UpdateSeen(ctx context.Context, agents []agentdb.Seen, sync string) error
	UpdateData(ctx context.Context, d agentdb.Data) error
	StatusStore
}

// StatusStore is the part of Store that updates only the status of agents.
type StatusStore interface {
	// UpdateArrival records that an agent has connected to the given node, and sets its
	// status to "pending".
	UpdateArrival(ctx context.Context, id agent.ID, node, sync string) error
	UpdateKeepalive(ctx context.Context, id agent.ID, status, sync string) error
	UpdateConnectionStatus(ctx context.Context, id agent.ID, status, sync string, code int64) error
	UpdateStatusCode(ctx context.Context, id agent.ID, code int64, sync string, version *string) error
	// ResetConnectionsAt marks all connected agents of a node as disconnected.
	ResetConnectionsAt(ctx context.Context, node, sync string) error
}

// Files distributes the shared files of groups to agents.
type Files interface {
	// Sum returns the MD5 of merged.mg, the bundle of shared files, for a
	// comma-separated list of groups. ok is false if this node doesn't have the file.
	Sum(groups string) (sum string, ok bool)
	// Push starts sending the groups' merged.mg to an agent, unless a transfer to that
	// agent is already in progress. It doesn't block.
	Push(to listener.Peer, groups string)
	// Stop cancels the file transfer to an agent. No more of the file is sent after
	// Stop returns.
	Stop(id string)
}

// Groups assigns a group to agents that have none.
type Groups interface {
	// Assign returns the agent's groups after the assignment. sum is the MD5 of the
	// agent's merged.mg, or "x" if it has none.
	Assign(ctx context.Context, id agent.ID, sum string) (groups string, err error)
}

// Events passes events to the analysis engine.
type Events interface {
	// Submit queues an event. It blocks while the analysis engine can't keep up.
	Submit(ctx context.Context, event []byte) error
}

// Config configures a Handler. The Sender is set separately, with Attach.
type Config struct {
	// IsEphemeral reports whether an agent's shutdown raises no event. It may be nil.
	IsEphemeral func(agent.ID) bool

	Store  Store
	Files  Files
	Groups Groups
	Events Events
	Counts *traffic.Counts
	// Answer receives an agent's answer to a request, as "COUNTER TEXT". It must not
	// block or retain text.
	Answer func(from listener.Peer, text []byte)

	Node    string                // this node's name; "undefined" without a cluster
	Host    string                // host name
	Release *wazuhversion.Current // the manager's release
	// IsWorker reports whether changed rows must be marked for synchronisation to the
	// master. nil means never.
	IsWorker func() bool
	// AllowHigher accepts agents whose version is newer than the manager's
	// (<agents><allow_higher_versions>).
	AllowHigher bool
	// TooNew, if set, is called for each agent that is refused for its version. It must
	// not block.
	TooNew func(id agent.ID, from listener.Peer, version string)

	Log     *slog.Logger
	Metrics *status.Registry // may be nil
}

// Handler handles control messages. It implements listener.Handler.
type Handler struct {
	c       Config
	sender  Sender
	log     *slog.Logger
	seed    maphash.Seed
	dropped *droppedinput.Log

	mu     sync.Mutex
	agents map[agent.ID]*trackedAgent

	queue     queue
	seen      batch[agentdb.Seen]  // agents that only need their keep-alive time updated
	deferred  batch[*trackedAgent] // agents whose writes can wait; added to queue within batchInterval
	postponed chan struct{}        // signalled when deferred has grown
	stopped   chan string          // "Agent stopped" events waiting to be passed to the analysis engine
	waiting   atomic.Int64

	inserted, replaced, processed atomic.Uint64 // see traffic.ControlQueue

	orphaned  atomic.Uint64
	outage    logging.Recurring
	ungrouped logging.Recurring
}

// maxStopped limits the number of queued "Agent stopped" events.
const maxStopped = 1 << 16

// New returns a Handler. Call Attach before the first message.
func New(c Config) *Handler {
	c.Log = logging.OrDiscard(c.Log)
	if c.Counts == nil {
		c.Counts = new(traffic.Counts)
	}
	h := &Handler{
		c:         c,
		log:       c.Log.With(logging.Task("Agents")),
		seed:      maphash.MakeSeed(),
		agents:    make(map[agent.ID]*trackedAgent),
		stopped:   make(chan string, maxStopped),
		postponed: make(chan struct{}, 1),
	}
	h.dropped = droppedinput.New(h.log, c.Metrics)
	h.queue.init()
	return h
}

// syncStatus returns the value for the sync_status column of a changed row.
func (h *Handler) syncStatus() string {
	if h.c.IsWorker != nil && h.c.IsWorker() {
		return "syncreq"
	}
	return "synced"
}

// Attach sets the [Sender] through which replies are sent to agents.
func (h *Handler) Attach(sender Sender) { h.sender = sender }

// Orphaned returns how many messages were dropped because the agent's connection had
// ended before they could be written to the database.
func (h *Handler) Orphaned() uint64 { return h.orphaned.Load() }

// Queue returns the counters of the control messages that are queued for the database.
func (h *Handler) Queue() traffic.ControlQueue {
	// Read processed first, so that it never exceeds inserted.
	return traffic.ControlQueue{Processed: h.processed.Load(), Inserted: h.inserted.Load(), Replaced: h.replaced.Load()}
}

var ackMessage = []byte(listener.Ack)

const (
	answerMark   = "req "
	startupMark  = "agent startup "
	shutdownText = "agent shutdown "
)

// Control handles a control message whose "#!-" prefix has been removed. It doesn't
// block.
func (h *Handler) Control(from listener.Peer, text []byte) {
	id, err := agent.ParseID(from.ID)
	if err != nil || id == agent.Manager {
		h.dropped.NoteEach(slog.LevelWarn, dropInvalidID, "agent "+from.ID, "Ignoring messages from an agent with an invalid id; fix its line in client.keys", slog.String("agent", from.ID))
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
		if h.c.IsEphemeral == nil || !h.c.IsEphemeral(id) {
			h.reportStop(from)
		}
		h.enqueue(id, from, change{kind: kind})
	case traffic.Keepalive:
		h.c.Counts.Add(id, kind)
		h.reply(id, from, ackMessage)
		h.enqueue(id, from, change{kind: kind, text: rest})
	default:
		h.dropped.NoteEach(slog.LevelWarn, listener.DropMalformedControl, "agent "+from.ID, fmt.Sprintf("Invalid message from agent: '%s' (%s)", from.Name, from.ID))
	}
}

// classify returns the kind of a control message and its payload. It returns
// traffic.Discarded for an invalid message.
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

// reply sends a reply and counts it. The reply is dropped if the agent is slow or
// disconnected; the agent then reconnects.
func (h *Handler) reply(id agent.ID, to listener.Peer, message []byte) {
	switch err := h.sender.Reply(to, message); {
	case err == nil:
		h.c.Counts.Add(id, traffic.Ack)
	case errors.Is(err, listener.ErrQueueFull):
		h.c.Counts.Add(id, traffic.Discarded)
	}
}

// reportStop queues an "Agent stopped" event, which Run submits to the analysis engine.
func (h *Handler) reportStop(from listener.Peer) {
	event := "1:" + from.Origin() + "->wazuh-remoted:ossec: Agent stopped: '" + from.Name + "->" + from.ShownAddress() + "'."
	select {
	case h.stopped <- event:
	default:
		h.noteLostStop(event)
	}
}

// noteLostStop logs that an "Agent stopped" event was dropped because the analysis was
// behind.
func (h *Handler) noteLostStop(event string) {
	id, _, _ := strings.Cut(strings.TrimPrefix(event, "1:["), "]")
	h.dropped.Note(slog.LevelWarn, dropStopEvent, "agent "+id, "Events about stopped agents were lost because the analysis was behind")
}

// stopTimeout limits how long Run flushes pending changes after its context ends.
const stopTimeout = 5 * time.Second

// Run marks this node's agents as disconnected and then writes changes to the database
// until ctx ends. It then flushes pending changes for up to five seconds. Stop it only
// after the listener has stopped.
func (h *Handler) Run(ctx context.Context) error {
	working, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	var writing, helping sync.WaitGroup
	h.reset(ctx)
	for range writers {
		writing.Go(func() { h.write(working) })
	}
	written := make(chan struct{})
	helping.Go(func() { h.writeBatches(working, written) })
	helping.Go(func() { h.sendStops(working, written) })
	<-ctx.Done()
	h.queue.push(h.deferred.take()...)
	h.queue.close()
	timer := time.AfterFunc(stopTimeout, kill)
	defer timer.Stop()
	writing.Wait()
	close(written)
	helping.Wait()
	return nil
}

// reset marks this node's agents as disconnected in the database. Each stays so until its
// next message. reset retries while the database is unavailable; agents still get replies
// meanwhile.
func (h *Handler) reset(ctx context.Context) {
	for ctx.Err() == nil {
		err := h.c.Store.ResetConnectionsAt(ctx, h.c.Node, "synced")
		if err == nil || isRefusal(err) {
			return
		}
		h.reportOutage(err)
		lifecycle.Sleep(ctx, retryDelay)
	}
}

// reportOutage logs a database failure, suppressing repeats.
func (h *Handler) reportOutage(err error) {
	h.outage.Fail(h.log, slog.LevelWarn, "Can't write agent states to the database; agents are still served, and their states are queued", slog.Any("err", err))
}

// sendStops submits "Agent stopped" events to the analysis engine. It returns once the
// "ending" channel is closed and no events are left.
func (h *Handler) sendStops(ctx context.Context, ending <-chan struct{}) {
	for {
		select {
		case event := <-h.stopped:
			if h.c.Events.Submit(ctx, []byte(event)) != nil {
				h.noteLostStop(event)
			}
		case <-ending:
			if len(h.stopped) == 0 {
				return
			}
		}
	}
}
