package blocking

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/agents/link/listener"
	"testudo/internal/analysis/respond/block"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
)

// Feature is announced by the workers that pass blocks on.
const Feature = "blocks"

// nodeCommand passes commands to a worker, and asks for its agents' sessions and reports.
var nodeCommand = operator.Command[question, answer]{Name: "t_blk_sync"}

// Bounds of the exchange, and of a node's memory.
const (
	maxCommands        = 5000 // in one question
	maxAgentCommands   = 50   // for one agent in one question; a Windows agent queues 128
	maxReports         = 20_000
	maxReportsPerAgent = 2 * maxActive
	maxMessageBytes    = 16 << 20
)

// maxSilence is how long an agent counts as connected without a message.
const maxSilence = time.Minute

type command struct {
	Agent agent.ID `json:"agent"`
	block.Command
}

type report struct {
	Agent agent.ID `json:"agent"`
	block.Report
}

// cursor marks the end of a node's reports.
type cursor struct {
	Run   string `json:"run"` // changes with each start of the node
	Count uint64 `json:"count"`
}

type question struct {
	Agents   []agent.ID `json:"agents"` // the agents to watch until the next question
	Commands []command  `json:"commands,omitempty"`
	// CommandFile is the block.CommandFile that an agent gets ahead of its commands.
	CommandFile string `json:"command_file,omitempty"`
	Saved       cursor `json:"saved"` // the master has saved the reports up to here
}

type answer struct {
	HasNoPort bool `json:"no_port,omitempty"`
	// Sessions has a text for each connected agent, which changes whenever the agent may have lost its blocks.
	Sessions map[agent.ID]string `json:"sessions"`
	Reports  []report            `json:"reports,omitempty"`
	End      cursor              `json:"end"`
}

// Port is a node's port for agents; see listener.Listener.
type Port interface {
	Link(id agent.ID) (listener.Link, bool)
	Stay(id string) listener.Stay
	Send(id string, message []byte) error
}

// Guard knows the addresses that must not be blocked; see guard.Guard.
type Guard interface {
	WhyProtected(ctx context.Context, source string) string
	WhyLift(ctx context.Context, source string) string
	Owners(ctx context.Context, ids []agent.ID, sources ...string) (map[agent.ID]string, error)
}

// watched is an agent that the master has asked about.
type watched struct {
	transcript block.Transcript
	reports    int // in Node.reports
	liveness
}

// Node is one node's end of the exchange. It outlives the node's roles, so that a new master gets the reports
// that the last one hasn't saved. It is safe for concurrent use.
type Node struct {
	// Port, SendFile and Ask reach this node's agents. Set them before the node runs; they stay nil without such a port.
	Port     Port
	SendFile func(id agent.ID, name string, content []byte) error
	Ask      func(ctx context.Context, id string, request []byte) ([]byte, error)

	guard Guard
	run   string

	mu      sync.Mutex
	asked   time.Time // the time of the master's last question
	agents  map[agent.ID]*watched
	reports []report
	dropped uint64 // the number of reports before those in reports
}

// NewNode returns a Node. The caller must call Run once it has set Port, SendFile and Ask.
func NewNode(guard Guard) *Node { return &Node{guard: guard, run: rand.Text()[:8]} }

// Offer implements member.Exchange for a worker.
func (n *Node) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(Feature)
	fanout.HandleSlow(mux, nodeCommand.Name, maxMessageBytes, operator.Handle(nodeCommand, n.answer))
	return nil
}

func (n *Node) answer(ctx context.Context, q question) (answer, error) {
	if n.Port == nil {
		return answer{HasNoPort: true}, nil
	}
	n.mu.Lock()
	n.dropSaved(q.Saved)
	n.watch(q.Agents)
	n.mu.Unlock()
	if err := n.deliver(ctx, q.Commands, []byte(q.CommandFile)); err != nil {
		return answer{}, err
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	a := answer{
		Sessions: map[agent.ID]string{},
		Reports:  slices.Clone(n.reports),
		End:      cursor{n.run, n.dropped + uint64(len(n.reports))},
	}
	for id, w := range n.agents {
		link, isLinked := n.Port.Link(id)
		if isLinked && (link.IsLive || time.Since(n.Port.Stay(id.String()).Heard) < maxSilence) {
			a.Sessions[id] = fmt.Sprintf("%s.%d.%d", n.run, link.Number, w.restarts)
		}
	}
	return a, nil
}

// deliver sends commands to agents. It reports those as refused that would block an agent's own address, which
// only the agent's node knows for sure.
func (n *Node) deliver(ctx context.Context, commands []command, commandFile []byte) error {
	targets := map[netip.Addr][]agent.ID{}
	for _, c := range commands {
		if c.Timeout != block.LiftTimeout {
			targets[c.IP] = append(targets[c.IP], c.Agent)
		}
	}
	refusals := map[agentAddress]string{}
	for ip, ids := range targets {
		protected := n.guard.WhyLift(ctx, ip.String()) // the master has accepted the block
		owners, err := n.guard.Owners(ctx, ids, ip.String())
		if err != nil {
			return fmt.Errorf("look up the agents' own addresses: %w", err)
		}
		for _, id := range ids {
			refusals[agentAddress{id, ip}] = cmp.Or(protected, owners[id])
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	allowed := map[agent.ID][]command{}
	for _, c := range commands {
		if why := refusals[agentAddress{c.Agent, c.IP}]; why != "" {
			n.keep(c.Agent, block.Report{IP: c.IP, Result: block.Refused, Tag: c.Tag, Detail: why})
		} else {
			allowed[c.Agent] = append(allowed[c.Agent], c)
		}
	}
	for id, commands := range allowed {
		_ = n.send(id, commands, commandFile) // the master repeats a command without an answer
	}
	return nil
}

// send gives an agent the file that lists its commands, and then the commands.
func (n *Node) send(id agent.ID, commands []command, commandFile []byte) error {
	if err := n.SendFile(id, block.CommandFile, commandFile); err != nil {
		return err
	}
	for _, c := range commands {
		if err := n.Port.Send(id.String(), c.Message()); err != nil {
			return err
		}
	}
	return nil
}

// dropSaved forgets the reports that the master has saved. The caller holds n.mu.
func (n *Node) dropSaved(saved cursor) {
	if saved.Run != n.run || saved.Count <= n.dropped {
		return
	}
	count := min(saved.Count-n.dropped, uint64(len(n.reports)))
	for _, r := range n.reports[:count] {
		if w := n.agents[r.Agent]; w != nil {
			w.reports = max(w.reports-1, 0)
		}
	}
	n.reports = slices.Clone(n.reports[count:])
	n.dropped += count
}

// watch replaces the watched agents. The caller holds n.mu.
func (n *Node) watch(ids []agent.ID) {
	agents := make(map[agent.ID]*watched, len(ids))
	for _, id := range ids {
		agents[id] = n.agents[id]
		if agents[id] == nil {
			agents[id] = new(watched)
		}
	}
	n.agents = agents
	n.asked = time.Now()
}

// Tap returns an input that passes all events on to next, and reads the agents' answers among them. It works
// below the analysis, so that it depends on no rule.
func (n *Node) Tap(next listener.Events) listener.Events {
	if spool, ok := next.(eventqueue.Spool); ok {
		return spoolTap{spool, tap{n, next}}
	}
	return tap{n, next}
}

// spoolTap is the tap of an eventqueue.Spool. It has the spool's methods, without which the listener would
// buffer events in memory, and let one agent fill the spool.
type spoolTap struct {
	eventqueue.Spool
	tap tap
}

// Submit implements listener.Events.
func (t spoolTap) Submit(ctx context.Context, event []byte) error { return t.tap.Submit(ctx, event) }

type tap struct {
	node *Node
	next listener.Events
}

// Submit implements listener.Events.
func (t tap) Submit(ctx context.Context, event []byte) error {
	if err := t.next.Submit(ctx, event); err != nil {
		return err
	}
	if id, line, isAnswer := cutResponseLog(event); isAnswer {
		t.node.read(id, string(line))
	}
	return nil
}

// cutResponseLog returns the agent and the line of an event such as
// `1:[007] (web-01) any->logs/active-responses.log:LINE`. It refuses all other locations, because anybody can
// write a line into most logs.
func cutResponseLog(event []byte) (id agent.ID, line []byte, ok bool) {
	rest, isLog := bytes.CutPrefix(event, []byte("1:["))
	if !isLog {
		return 0, nil, false
	}
	end := 0
	for { // a colon within the location has a '|' before it
		colon := bytes.IndexByte(rest[end:], ':')
		if colon < 0 {
			return 0, nil, false
		}
		end += colon + 1
		if end < 2 || rest[end-2] != '|' {
			break
		}
	}
	if !bytes.HasSuffix(rest[:end], []byte("active-responses.log:")) {
		return 0, nil, false
	}
	number, _, _ := bytes.Cut(rest, []byte("]"))
	id, err := agent.ParseID(string(number))
	return id, rest[end:], err == nil
}

// read takes a line of an agent's active-responses.log.
func (n *Node) read(id agent.ID, line string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	w := n.agents[id]
	if w == nil {
		return
	}
	if block.AnnouncesRestart(line) {
		w.expectReload()
	}
	if r, isEnd := w.transcript.Read(line); isEnd {
		n.keep(id, r)
	}
}

// keep queues a report for the master. The caller holds n.mu.
func (n *Node) keep(id agent.ID, r block.Report) {
	switch w := n.agents[id]; {
	case w == nil:
	case w.reports >= maxReportsPerAgent || len(n.reports) >= maxReports:
		w.restarts++ // the lost report may have ended a block, so the master must ask again
	default:
		w.reports++
		n.reports = append(n.reports, report{id, r})
	}
}
