package failoversim

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
)

// agents is the key space that models agents, with one key per agent name. A key's state is
// the agent's secret, or "" if there is no such agent. A secret has the form "TOKEN-GROUP",
// where GROUP is the group into which the agent enrols.
var agents = &space{
	name: "agent",
	apply: func(state string, op operation) (answer, next string) {
		switch {
		case op.verb == "enrol" && (state == "" || state == op.old):
			return answerOK, op.arg
		case op.verb == "enrol":
			return "taken by " + state, state
		case state == op.old:
			return answerOK, ""
		}
		return "absent", state
	},
	read: func(ctx context.Context, m *master, k key) (string, error) {
		e, ok := m.keys.ByName(k.String())
		if !ok {
			return "", m.keys.Confirm(ctx)
		}
		m.sawAgent(e)
		return e.Secret.Reveal(), m.keys.Confirm(ctx)
	},
}

// register remembers every agent that a client has seen.
type register struct {
	mu     sync.Mutex
	byID   map[string]keystore.Entry
	byName map[string]keystore.Entry // the most recently seen agent with each name
}

// sawAgent checks that no other agent has ever had the id of e.
func (m *master) sawAgent(e keystore.Entry) {
	r := &m.sim.register
	r.mu.Lock()
	defer r.mu.Unlock()
	if earlier, ok := r.byID[e.ID]; ok && !earlier.Same(e) {
		m.sim.fail("id %s was given to %s and again to %s", e.ID, earlier.Secret.Reveal(), e.Secret.Reveal())
	}
	r.byID[e.ID], r.byName[e.Name] = e, e
}

func (r *register) last(name string) (keystore.Entry, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e, ok := r.byName[name]
	return e, ok
}

// changeAgent enrols, replaces or removes an agent. It acts on the last agent seen with
// that name, which may be out of date, so the master sometimes refuses.
func (c *client) changeAgent(m *master) {
	k := c.pick(agents, 4)
	old, known := c.sim.register.last(k.String())
	switch choice := c.rand.IntN(3); {
	case !known || choice == 0:
		c.enrol(m, k)
	case choice == 1:
		c.enrol(m, k, old)
	default:
		c.remove(m, k, old)
	}
}

// enrol adds the key and then the row, as package registrar does.
func (c *client) enrol(m *master, k key, replace ...keystore.Entry) {
	group := oneOf(c.rand, fixedGroups...)
	op := operation{key: k, verb: "enrol", arg: c.token() + "-" + group}
	for _, old := range replace {
		op.old = old.Secret.Reveal()
	}
	c.call(m, op, func(ctx context.Context) (string, error) {
		e, err := m.keys.Add(ctx, keystore.Addition{
			Entry:   keystore.Entry{Name: k.String(), Address: "any", Secret: agent.NewSecret(op.arg)},
			Replace: replace, Groups: []string{group},
		})
		if conflict, ok := errors.AsType[*keystore.ConflictError](err); ok {
			m.sawAgent(conflict.Present)
			return "taken by " + conflict.Present.Secret.Reveal(), nil
		}
		if err != nil {
			return "", err
		}
		// Ignore errors from the database updates below. The agent already has its key, and
		// the next master repairs the rows.
		ctx = context.WithoutCancel(ctx)
		for _, old := range replace {
			_ = m.agents.DeleteAgent(ctx, idOf(old))
		}
		_ = m.agents.InsertAgent(ctx, agentdb.NewAgent{ID: idOf(e), Name: e.Name, DateAdd: e.Added.Unix(), RegisterIP: &e.Address, InternalKey: &op.arg})
		m.sawAgent(e)
		return answerOK, nil
	})
}

func (c *client) remove(m *master, k key, e keystore.Entry) {
	purge := c.rand.IntN(2) == 0
	c.call(m, operation{key: k, verb: "remove", old: e.Secret.Reveal()}, func(ctx context.Context) (string, error) {
		switch _, err := m.keys.Remove(ctx, e.ID, purge); {
		case errors.Is(err, keystore.ErrUnknown):
			return "absent", nil
		case err != nil:
			return "", err
		}
		_ = m.agents.DeleteAgent(context.WithoutCancel(ctx), idOf(e)) // ignore the error: the next master repairs the rows
		return answerOK, nil
	})
}

func idOf(e keystore.Entry) agent.ID {
	id, _ := strconv.Atoi(e.ID) // can't fail: the key store assigns only numeric ids
	return agent.ID(id)
}

// enrolledGroup returns the group into which an agent enrolled, if a client enrolled it.
func enrolledGroup(e keystore.Entry) (string, bool) {
	_, group, ok := strings.Cut(e.Secret.Reveal(), "-")
	return group, ok
}
