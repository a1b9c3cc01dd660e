package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// InventoryOptions configures Inventory.
type InventoryOptions struct {
	Agents   int    // number of connected agents
	Rows     int    // size of each agent's inventory, at least agentmodel.MinRows
	Dir      string // directory in which the node is installed; "" for a temporary one
	Progress func(text string)
}

// inventoryBench is the state of one call of Inventory.
type inventoryBench struct {
	*storeTarget
	o      InventoryOptions
	node   *localcluster.Node
	tables []*agentmodel.Table
	agents []*agentmodel.Agent
	report InventoryReport

	// All agents have the same inventory and the same secret, so each message is
	// encrypted only once. Otherwise the agents would be slower than the node.
	key    *envelope.Key
	sealed sync.Map // encrypted messages by their text
}

// Inventory measures how a new node copes when all agents synchronise their whole inventory
// at once, as fast as the node can read. Each agent checks its tables, sends the rows that
// the node asks for, and checks them again. The run ends when the rows are committed;
// Inventory then compares them with the agents' tables.
func Inventory(ctx context.Context, o InventoryOptions) (report *InventoryReport, err error) {
	o.Progress = orDiscard(o.Progress)
	if err := allowFiles(o.Agents); err != nil {
		return nil, err
	}
	o.Progress("starting a node")
	keys := sharedKeys(o.Agents)
	f, err := startEventNode(ctx, o.Dir, func(n *localcluster.Node) error { return install(n.Home, "", keys) })
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b := &inventoryBench{
		o: o, node: f.Master(), tables: agentmodel.Inventory(1, o.Rows), key: envelope.NewKey(keys[0].Text, keys[0].Name, keys[0].Secret),
		report: InventoryReport{Machine: thisMachine(), Agents: o.Agents},
	}
	if b.storeTarget, err = newStoreTarget(ctx, b.node.Home, keys); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.close()) }()
	o.Progress(fmt.Sprintf("%d agents connect", o.Agents))
	runs := make([]func(context.Context), 0, len(keys))
	for _, key := range keys {
		a, err := b.newAgent(key)
		if err != nil {
			return nil, err
		}
		b.agents, runs = append(b.agents, a), append(runs, a.Run)
	}
	defer poll.Start(ctx, runs...)()
	if err := awaitConnections(ctx, func() int64 { return int64(b.total().Connections) }, o.Agents); err != nil {
		return nil, fmt.Errorf("connect the agents: %w", err)
	}
	id, err := b.measure(ctx)
	if err != nil {
		return nil, err
	}
	o.Progress("comparing the tables")
	return &b.report, b.verify(ctx, id)
}

const (
	// inventoryBuffer is the number of messages that an agent queues.
	inventoryBuffer = 64
	// socketBuffer is the size of an agent's send buffer in the kernel. By default the
	// buffers of all agents would grow to hold their inventories, which takes gigabytes.
	socketBuffer = 16 << 10
)

func (b *inventoryBench) newAgent(key agent.Key) (*agentmodel.Agent, error) {
	dialer := &net.Dialer{Control: func(_, _ string, socket syscall.RawConn) error {
		var setErr error
		err := socket.Control(func(fd uintptr) {
			setErr = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_SNDBUF, socketBuffer)
		})
		return errors.Join(err, setErr)
	}}
	a, err := agentmodel.NewAgent(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: b.node.AgentAddress()}},
		Buffer: inventoryBuffer, RetryInterval: time.Second, Dialer: dialer,
	}, b.tables)
	if err != nil {
		return nil, err
	}
	a.Offer = func(message []byte) bool {
		sealed, found := b.sealed.Load(string(message))
		if !found {
			var err error
			if sealed, err = b.key.SealAs(nil, "", envelope.AES, envelope.Counter{}.Next(), message); err != nil {
				return a.Line.Offer(message)
			}
			b.sealed.Store(string(message), sealed)
		}
		return a.Line.OfferSealed(sealed.([]byte))
	}
	return a, nil
}

// total returns the sum of the agents' counters.
func (b *inventoryBench) total() (sum agentmodel.Counts) {
	for _, a := range b.agents {
		c := a.Counts()
		sum.Connections += c.Connections
		sum.Sent += c.Sent
		sum.States += c.States
		sum.Replies += c.Replies
	}
	return sum
}

// measure times two synchronisations: the agents first send all their rows, and then check
// their tables again. It returns the id of the second synchronisation.
func (b *inventoryBench) measure(ctx context.Context) (id int, err error) {
	r := &b.report
	before, err := b.usage()
	if err != nil {
		return 0, err
	}
	began := time.Now()
	b.o.Progress(fmt.Sprintf("the agents send %d rows", b.o.Agents*b.o.Rows))
	if _, err := b.synchronise(ctx, b.o.Rows); err != nil {
		return 0, err
	}
	b.o.Progress("the agents check their tables again")
	if id, err = b.synchronise(ctx, 0); err != nil {
		return 0, err
	}
	if err := b.commit(ctx, b.keys); err != nil {
		return 0, err
	}
	r.Seconds = time.Since(began).Seconds()
	r.PerSecond = float64(b.total().States) / r.Seconds
	after, err := b.usage()
	r.CPU, r.PeakRSS = micros(after.CPU-before.CPU)/float64(b.o.Agents*b.o.Rows), after.PeakRSS
	return id, errors.Join(err, r.sample(ctx, b.node))
}

// synchronise starts a synchronisation in which each agent should send the given number
// of rows, and returns its id. It waits until the analysis has finished all messages, or
// has made no progress for the duration eventSettle.
func (b *inventoryBench) synchronise(ctx context.Context, rows int) (id int, err error) {
	want := b.total().Sent + b.o.Agents*(len(b.tables)+rows)
	for _, a := range b.agents {
		id = a.Synchronise()
	}
	finished, since := 0, time.Now()
	err = poll.Until(ctx, sampleEvery, func() (bool, error) {
		counts, err := b.counts(ctx)
		if errors.Is(err, os.ErrDeadlineExceeded) && time.Since(since) < eventSettle {
			return false, nil // try again: an overloaded machine can cause a timeout
		}
		if counts.synchronised != finished {
			finished, since = counts.synchronised, time.Now()
		}
		return finished >= want || time.Since(since) > eventSettle, errors.Join(err, b.report.sample(ctx, b.node))
	})
	total := b.total()
	b.report.Sent, b.report.Lost, b.report.Reconnects = total.Sent, max(total.Sent-finished, 0), total.Connections-b.o.Agents
	return id, err
}

// verify compares the agents' tables with the database. It also counts the tables whose
// checksum didn't match in the synchronisation with the given id.
func (b *inventoryBench) verify(ctx context.Context, id int) error {
	for _, key := range b.keys {
		c, err := agentmodel.Compare(ctx, b.db, key.ID, b.tables)
		if err != nil {
			return err
		}
		b.report.Comparison = b.report.Plus(c)
		matched, err := agentmodel.Matched(ctx, b.db, key.ID, id)
		if err != nil {
			return err
		}
		b.report.Unmatched += len(b.tables) - matched
	}
	return nil
}
