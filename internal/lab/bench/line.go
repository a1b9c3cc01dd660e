package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/agents/agentline"
	"testudo/internal/agents/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
)

// LineOptions say how to measure the way from connected agents to alerts.
type LineOptions struct {
	Ruleset string        // a directory with decoders, rules and lists; "" for the starter rules
	Mix     string        // kinds of events, as in package eventmix
	Agents  int           // that send events
	Idle    int           // further agents that only keep themselves alive; 0 leaves them out
	Time    time.Duration // of each run
	Rounds  int           // of all runs
	Dir     string        // for the node's home; "" for a temporary directory

	Progress func(text string) // may be nil
}

// LineReport is what Line has measured.
type LineReport struct {
	Machine Machine    `json:"machine"`
	Mix     string     `json:"mix"`
	Agents  int        `json:"agents"`
	Idle    *IdleRun   `json:"idle,omitempty"`
	Runs    []EventRun `json:"runs"`
}

// IdleRun is what agents cost that only keep themselves alive.
type IdleRun struct {
	Connections int              `json:"connections"`
	Memory      int64            `json:"memory"` // of the node, for each connection
	CPU         float64          `json:"cpu_us"` // of the node, for each keep-alive
	Share       float64          `json:"share"`  // of one processor, for all of them
	Acks        simulate.Latency `json:"ack_ms"` // from a keep-alive to its answer
}

// lineBench measures one node.
type lineBench struct {
	o      LineOptions
	node   *fleet.Node
	target *eventTarget
	// All agents have one secret: then they can send the same encrypted events, and
	// the sender costs next to nothing.
	secret string
	sealed [][]byte
	agents []*agentline.Agent
	next   int // event
}

// Line measures how fast events of connected agents become alerts on the disk: as many
// events as the node takes, then half as many, with the time until an alert is
// readable. Before that it measures what idle agents cost.
func Line(ctx context.Context, o LineOptions) (report *LineReport, err error) {
	o.Progress = orDiscard(o.Progress)
	b := &lineBench{o: o, secret: rand.Text()}
	if err := errors.Join(b.seal(), allowFiles(o.Agents+o.Idle)); err != nil {
		return nil, err
	}
	o.Progress("a node of its own")
	f, err := startEventNode(ctx, o.Dir, b.prepare)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b.node = f.Master()
	if b.target, err = newEventTarget(ctx, b.node.Home); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.target.close()) }()
	report = &LineReport{Machine: thisMachine(), Mix: o.Mix, Agents: o.Agents}
	if o.Idle > 0 {
		if report.Idle, err = b.idle(ctx); err != nil {
			return nil, fmt.Errorf("measure idle agents: %w", err)
		}
	}
	stop, err := b.connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("connect the agents: %w", err)
	}
	defer stop()
	for round := range o.Rounds {
		full, half, err := b.measure(ctx)
		if err != nil {
			return nil, err
		}
		full.Round, half.Round = round+1, round+1
		report.Runs = append(report.Runs, full, half)
	}
	return report, nil
}

func (b *lineBench) key(i int) agent.Key {
	id := agent.ID(i + 1)
	return agent.Key{ID: id, Text: id.String(), Name: "bench-" + id.String(), Address: "any", Secret: agent.NewSecret(b.secret)}
}

// prepare gives the node its rules and the keys of all agents.
func (b *lineBench) prepare(n *fleet.Node) error {
	if err := useRuleset(n.Home, b.o.Ruleset); err != nil {
		return err
	}
	var text strings.Builder
	for i := range b.o.Agents + b.o.Idle + probeAgents {
		text.WriteString(b.key(i).Line() + "\n")
	}
	return os.WriteFile(filepath.Join(n.Home, herdKeys), []byte(text.String()), 0o640)
}

// seal encrypts the events.
func (b *lineBench) seal() error {
	source, err := eventmix.New(b.o.Mix, 1)
	if err != nil {
		return err
	}
	k := b.key(0)
	key, counter := envelope.NewKey(k.Text, k.Name, k.Secret), envelope.Counter{}
	var event []byte
	b.sealed = make([][]byte, eventCount)
	for i := range b.sealed {
		counter = counter.Next()
		event = source.Next().Append(event[:0])
		if b.sealed[i], err = key.SealAs(nil, "", envelope.AES, counter, event); err != nil {
			return err
		}
	}
	return nil
}

// keys returns the keys of count agents, beginning with agent first.
func (b *lineBench) keys(first, count int) []agent.Key {
	keys := make([]agent.Key, count)
	for i := range keys {
		keys[i] = b.key(first + i)
	}
	return keys
}

func (b *lineBench) servers() []agentline.Server {
	return []agentline.Server{{Address: b.node.AgentAddress()}}
}

// entrance counts the agents that are let in.
type entrance struct {
	agentline.Unwatched
	count atomic.Int64
}

// Connected counts one.
func (e *entrance) Connected(agentline.Server, time.Duration) { e.count.Add(1) }

// lineBuffer is how many events wait at each agent: enough to keep it busy.
const lineBuffer = 256

// connect connects the agents that send events, and returns what ends them.
func (b *lineBench) connect(ctx context.Context) (stop func(), err error) {
	b.o.Progress(fmt.Sprintf("%d agents connect", b.o.Agents))
	var in entrance
	runs := make([]func(context.Context), 0, b.o.Agents)
	for _, key := range b.keys(b.o.Idle, b.o.Agents) {
		a, err := agentline.New(agentline.Config{Key: key, Servers: b.servers(), Buffer: lineBuffer, RetryInterval: time.Second, Watcher: &in})
		if err != nil {
			return nil, err
		}
		b.agents, runs = append(b.agents, a), append(runs, a.Run)
	}
	stop = poll.Start(ctx, runs...)
	if err := awaitConnections(ctx, in.count.Load, b.o.Agents); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}
