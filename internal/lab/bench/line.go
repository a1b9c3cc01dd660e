package bench

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
)

// LineOptions configures Line.
type LineOptions struct {
	Ruleset string        // a directory with decoders, rules and lists; "" for the starter rules
	Mix     string        // kinds of events, as in package eventmix
	Agents  int           // number of agents that send events
	Idle    int           // number of extra agents that send only keep-alives; 0 skips that part
	Time    time.Duration // duration of each run
	Rounds  int           // how often to repeat the two runs, at full rate and at half rate
	Dir     string        // directory in which the node is installed; "" for a temporary one

	Progress func(text string) // may be nil
}

// LineReport is the result of Line.
type LineReport struct {
	Machine Machine    `json:"machine"`
	Mix     string     `json:"mix"`
	Agents  int        `json:"agents"`
	Idle    *IdleRun   `json:"idle,omitempty"`
	Runs    []EventRun `json:"runs"`
}

// IdleRun describes the cost of agents that send only keep-alives.
type IdleRun struct {
	Connections int              `json:"connections"`
	Memory      int64            `json:"memory"` // the node's memory per connection, in bytes
	CPU         float64          `json:"cpu_us"` // the node's CPU time per keep-alive
	Share       float64          `json:"share"`  // fraction of one CPU that all idle agents take together
	Acks        simulate.Latency `json:"ack_ms"` // time from a keep-alive to its acknowledgement
}

// lineBench is the state of one call of Line.
type lineBench struct {
	o      LineOptions
	node   *localcluster.Node
	target *eventTarget
	// All agents share one secret, so they can all send the same pre-encrypted events.
	// This keeps the sender's CPU time very low.
	allKeys []agent.Key
	sealed  [][]byte
	agents  []*fakeagent.Agent
	next    int // index in sealed of the next event to send
}

// Line measures the whole path from connected agents to alerts on disk. It first
// measures the cost of idle agents. Then it sends as many events as the node accepts.
// Finally it sends at half that rate and measures how soon an alert can be read.
func Line(ctx context.Context, o LineOptions) (report *LineReport, err error) {
	o.Progress = orDiscard(o.Progress)
	b := &lineBench{o: o, allKeys: sharedKeys(o.Agents + o.Idle + probeAgents)}
	if err := errors.Join(b.seal(), allowFiles(o.Agents+o.Idle)); err != nil {
		return nil, err
	}
	o.Progress("starting a node")
	f, err := startEventNode(ctx, o.Dir, func(n *localcluster.Node) error { return install(n.Home, o.Ruleset, b.allKeys) })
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

// seal generates and encrypts the events in advance.
func (b *lineBench) seal() error {
	source, err := eventmix.New(b.o.Mix, 1)
	if err != nil {
		return err
	}
	k := b.allKeys[0]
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

// keys returns count consecutive keys, starting at index first.
func (b *lineBench) keys(first, count int) []agent.Key { return b.allKeys[first : first+count] }

func (b *lineBench) servers() []fakeagent.Server {
	return []fakeagent.Server{{Address: b.node.AgentAddress()}}
}

// connectionCounter is a fakeagent.Watcher that counts accepted connections.
type connectionCounter struct {
	fakeagent.NopWatcher
	count atomic.Int64
}

// Connected counts a connection.
func (e *connectionCounter) Connected(fakeagent.Server, time.Duration) { e.count.Add(1) }

// lineBuffer is the size of each agent's event buffer, large enough to keep the agent
// sending.
const lineBuffer = 256

// connect connects the agents that send events. stop disconnects them.
func (b *lineBench) connect(ctx context.Context) (stop func(), err error) {
	b.o.Progress(fmt.Sprintf("%d agents connect", b.o.Agents))
	var in connectionCounter
	runs := make([]func(context.Context), 0, b.o.Agents)
	for _, key := range b.keys(b.o.Idle, b.o.Agents) {
		a, err := fakeagent.New(fakeagent.Config{Key: key, Servers: b.servers(), Buffer: lineBuffer, RetryInterval: time.Second, Watcher: &in})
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
