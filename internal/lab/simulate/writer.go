package simulate

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
)

// opKind is the type of an operation on an agent.
type opKind uint8

const (
	opConnect opKind = iota
	opKeepAlive
	opLeave
	opChangeGroup
)

// op is one change to an agent that a writer applies to a database.
type op struct {
	kind    opKind
	member  *member
	sampled bool
}

// maxRefusals is the maximum number of distinct database error texts that are counted.
const maxRefusals = 20

// tally holds the writers' counters.
type tally struct {
	done       [4]atomic.Int64 // completed operations by opKind
	reconnects atomic.Int64    // database reconnections
	refused    atomic.Int64

	mu       sync.Mutex
	refusals map[string]int // count by error text
}

func (t *tally) refuse(err error) {
	t.refused.Add(1)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.refusals == nil {
		t.refusals = map[string]int{}
	}
	if _, ok := t.refusals[err.Error()]; ok || len(t.refusals) < maxRefusals {
		t.refusals[err.Error()]++
	}
}

// write applies operations over one connection until ops is closed. If the database
// refuses an operation, it counts that and continues. Any other error stops it.
func (s *Simulation) write(ctx context.Context, n *node, ops <-chan op) error {
	c, err := dial(ctx, n)
	if err != nil {
		return err
	}
	defer func() {
		s.tally.reconnects.Add(int64(c.reconnects))
		c.close()
	}()
	for o := range ops {
		began := time.Now()
		err := s.apply(ctx, c, o, began)
		if _, ok := errors.AsType[*wdb.RefusedError](err); ok {
			s.tally.refuse(err)
			err = nil
		}
		o.member.busy.Store(false)
		if err != nil {
			return err
		}
	}
	return nil
}

// apply writes an operation to the database. If o.sampled is set, it also starts
// measuring how long the write takes to reach the other nodes.
func (s *Simulation) apply(ctx context.Context, c *client, o op, began time.Time) error {
	m := o.member
	var err error
	switch o.kind {
	case opConnect:
		if err = c.do(ctx, keepaliveCommand(m, agent.Pending, s.sync)); err == nil {
			err = s.writeData(ctx, c, m)
		}
	case opKeepAlive:
		if s.o.Light {
			err = c.do(ctx, keepaliveCommand(m, agent.Active, s.sync))
		} else {
			err = s.writeData(ctx, c, m)
		}
	case opLeave:
		err = c.do(ctx, leaveCommand(m, s.sync))
	case opChangeGroup:
		err = s.assign(ctx, c, m)
	default:
		err = fmt.Errorf("no such operation: %d", o.kind)
	}
	if err != nil {
		return err
	}
	s.tally.done[o.kind].Add(1)
	if o.kind != opChangeGroup {
		m.wrote = began.Unix()
	}
	if o.sampled {
		s.watch(o, began)
	}
	return nil
}

func (s *Simulation) writeData(ctx context.Context, c *client, m *member) error {
	command, err := dataCommand(m, c.node.name, s.sync, m.seq+1)
	if err != nil {
		return err
	}
	if err := c.do(ctx, command); err != nil {
		return err
	}
	m.seq++
	return nil
}

func (s *Simulation) assign(ctx context.Context, c *client, m *member) error {
	command, err := assignCommand([]assignment{{m.id, m.groups()}})
	if err != nil {
		return err
	}
	return c.do(ctx, command)
}

// watch starts measuring the replication lag of a write. It registers the write with
// each [probe] that polls a node to which the write must be replicated.
func (s *Simulation) watch(o op, began time.Time) {
	m := o.member
	if o.kind == opChangeGroup {
		want := groupText(m)
		for _, p := range s.groupProbes {
			p.add(m.id, began, func(r agentRow) bool { return r.Groups == want })
		}
		return
	}
	if s.stateProbe == nil {
		return
	}
	if o.kind == opKeepAlive && s.o.Light {
		wrote := m.wrote
		s.stateProbe.add(m.id, began, func(r agentRow) bool { return r.LastKeepalive >= wrote })
		return
	}
	seq := m.seq
	s.stateProbe.add(m.id, began, func(r agentRow) bool {
		have, ok := seqOf(r.ConfigSum)
		return ok && have >= seq
	})
}
