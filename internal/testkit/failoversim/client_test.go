package failoversim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
)

// client is a simulated client that sends one request at a time.
type client struct {
	sim    *sim
	number int
	rand   *rand.Rand
	serial int
}

func (s *sim) newClient(number int) *client {
	return &client{sim: s, number: number, rand: rand.New(rand.NewPCG(s.seed, uint64(number)))}
}

// readFunc reads a key's state from a master, and verifies that the master's copy was up to
// date.
type readFunc func(ctx context.Context, m *master, k key) (string, error)

// run sends random requests until ctx ends, each to any node that believes it is the
// master.
func (c *client) run(ctx context.Context) {
	changes := []func(*client, *master){
		(*client).changeAgent, (*client).changeAgent, (*client).changeAgent, (*client).changeMembers,
		(*client).changeMembers, (*client).changeFiles, (*client).changeUser, (*client).changeTeam, (*client).readAny,
	}
	for lifecycle.Sleep(ctx, between(c.rand, 0, 2*c.sim.thinkTime)) {
		if masters := c.sim.masters(); len(masters) > 0 {
			oneOf(c.rand, changes...)(c, oneOf(c.rand, masters...))
		}
	}
}

// token returns a string that is unique to one request.
func (c *client) token() string {
	c.serial++
	return fmt.Sprintf("%dx%d", c.number, c.serial)
}

// pick returns one of a few keys, so that clients collide.
func (c *client) pick(s *space, keys int) key { return c.sim.history.pick(s, c.rand.IntN(keys)) }

func (c *client) readAny(m *master) {
	c.read(m, c.pick(oneOf(c.rand, agents, members, files, users), 2))
}

func (c *client) read(m *master, k key) string {
	return c.call(m, operation{key: k, verb: verbRead}, func(ctx context.Context) (string, error) { return k.space.read(ctx, m, k) })
}

// call sends a request, and records it in the history.
func (c *client) call(m *master, op operation, request func(context.Context) (string, error)) string {
	called, answer := c.sim.history.now(), ""
	sent, err := c.send(m, op.String(), func(ctx context.Context) (_ string, err error) {
		answer, err = request(ctx)
		return answer, err
	})
	if err != nil {
		answer = unknown
	}
	if sent {
		c.sim.history.record(c.number, op, called, answer)
	}
	return answer
}

// send runs a request at a master, unless its stores are closed. Some requests get a short
// timeout.
func (c *client) send(m *master, what string, request func(context.Context) (string, error)) (sent bool, err error) {
	if !m.admit() {
		return false, ledger.ErrDeposed
	}
	defer m.tasks.Done()
	timeout := 3 * time.Second
	if c.rand.IntN(30) == 0 && !c.sim.isCalm() {
		timeout = between(c.rand, 0, 5*time.Millisecond)
	}
	ctx, cancel := context.WithTimeout(m.alive, timeout)
	defer cancel()
	start := time.Now()
	answer, err := request(ctx)
	if m.alive.Err() != nil {
		err = errKilled
	}
	c.sim.trace.printf(fmt.Sprint("#", c.number), "at %s, term %d, %v: %s: %q %v", m.name, m.lease.Term(), time.Since(start), what, answer, err)
	if err != nil && !isExpected(err) {
		m.fail(what, err)
	}
	return true, err
}

// isExpected reports whether err is a normal consequence of the injected faults. It returns
// false for a refused request.
func isExpected(err error) bool {
	for _, expected := range []error{ledger.ErrDeposed, ledger.ErrContents, context.DeadlineExceeded, syscall.ENOSPC} {
		if errors.Is(err, expected) {
			return true
		}
	}
	failure, ok := errors.AsType[*errcode.Error](err)
	return ok && failure.Code == errcode.MasterChanged
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func between(r *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(r.Int64N(int64(high-low)))
}
