package listener

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	counterDirMode = 0o770
	senderCounter  = "sender_counter" // file that holds the counter of outgoing messages
	counterMode    = 0o640
	maxCounterFile = 64

	// counterReserve is a margin added to the outgoing message counter when it is saved
	// to disk. It ensures that no message number is reused after a crash, even at high
	// message rates. Its unit is one step of Counter.Global, which is 9,997 messages.
	counterReserve = 100
)

// counters tracks the sequence numbers of incoming and outgoing messages and persists
// them in queue/rids.
type counters struct {
	home   confine.Dir
	log    *slog.Logger
	verify bool
	flush  uint64

	refusals *slog.Logger // rate-limited logger, since agents can trigger its messages

	mu   sync.Mutex
	sent envelope.Counter

	received atomic.Uint64
	changed  map[string]envelope.Counter // counters to save, by agent id; guarded by mu
	failing  logging.Recurring
}

func newCounters(c Config, refusals *slog.Logger) (*counters, error) {
	if err := c.Home.MkdirAll(layout.CountersDir, counterDirMode); err != nil {
		return nil, fmt.Errorf("make %s: %w", layout.CountersDir, err)
	}
	n := &counters{
		home: c.Home, log: c.Log, verify: c.VerifyCounters, flush: uint64(c.CounterFlush),
		refusals: refusals, changed: map[string]envelope.Counter{},
	}
	n.sent = n.load(senderCounter)
	return n, nil
}

// next returns the counter for the next outgoing message. All agents share one
// sequence.
func (n *counters) next() envelope.Counter {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent = n.sent.Next()
	return n.sent
}

func (n *counters) latest() envelope.Counter {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sent
}

// accept records the counter of an incoming message. With Config.VerifyCounters, it
// refuses a counter that isn't higher than the previous one, and accepted counters are
// saved within a second.
func (n *counters) accept(s *sender, m envelope.Message) error {
	a := s.agent
	if n.verify {
		a.counterMu.Lock()
		defer a.counterMu.Unlock()
		if !a.counterLoaded {
			a.counter, a.counterLoaded = n.load(a.id), true
		}
		if !m.HasCounter || !m.Counter.After(a.counter) {
			n.refusals.Warn(fmt.Sprintf("Duplicate error:  global: %d, local: %d, saved global: %d, saved local: %d",
				m.Counter.Global, m.Counter.Local, a.counter.Global, a.counter.Local), slog.String("agent", a.id))
			return refusal{reason: Repeated, agent: a.id, level: slog.LevelError, text: fmt.Sprintf("(1407): Duplicated counter for '%s'.", s.registration.name)}
		}
		a.counter = m.Counter
	}
	if n.verify || n.received.Add(1)%n.flush == 0 && m.HasCounter {
		n.mu.Lock()
		if !n.verify {
			clear(n.changed) // nothing reads these files then, so save only one a second
		}
		n.changed[a.id] = m.Counter
		n.mu.Unlock()
	}
	return nil
}

// run saves counters until stop is closed. It then flushes pending saves and writes the
// exact counter of outgoing messages, without the margin of counterReserve.
func (n *counters) run(stop <-chan struct{}) {
	var reserved uint32
	reserve := func() {
		if now := n.latest().Global; now+counterReserve/2 >= reserved {
			reserved = now + counterReserve
			n.save(senderCounter, envelope.Counter{Global: reserved})
		}
	}
	reserve()
	for {
		select {
		case <-stop:
			n.saveChanged()
			n.save(senderCounter, n.latest())
			return
		case <-lifecycle.Tick(time.Second):
			reserve()
			n.saveChanged()
		}
	}
}

// saveChanged saves the counters that have changed since the last call.
func (n *counters) saveChanged() {
	n.mu.Lock()
	changed := n.changed
	n.changed = make(map[string]envelope.Counter, len(changed))
	n.mu.Unlock()
	for id, c := range changed {
		n.save(id, c)
	}
}

// load reads a counter file. It returns the zero counter if the file is missing or
// unreadable.
func (n *counters) load(name string) envelope.Counter {
	f, err := n.home.Open(layout.CountersDir + "/" + name)
	if errors.Is(err, fs.ErrNotExist) {
		return envelope.Counter{}
	}
	text := make([]byte, maxCounterFile)
	size := 0
	if err == nil {
		defer f.Close()
		size, _ = f.Read(text) // an empty file is the zero counter
	}
	c, ok := envelope.ParseCounter(string(text[:size]))
	if err != nil || !ok {
		n.log.Warn("Can't read a message counter; restarting it at 0", slog.String("file", layout.CountersDir+"/"+name), slog.Any("err", err))
	}
	return c
}

func (n *counters) save(name string, c envelope.Counter) {
	f, err := n.home.OpenFile(layout.CountersDir+"/"+name, os.O_WRONLY|os.O_CREATE, counterMode)
	if err == nil {
		text := c.String()
		_, err = f.WriteString(text)
		if err == nil {
			err = f.Truncate(int64(len(text)))
		}
		// If a power cut rolled this counter back, agents would refuse our messages.
		if err == nil && name == senderCounter {
			err = f.Sync()
		}
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		n.failing.Fail(n.log, slog.LevelWarn, "Can't save the message counters; this only matters if counters are verified", slog.Any("err", err))
	}
}
