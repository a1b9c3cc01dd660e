package failoversim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

// fixedAgents is the number of agents that the first master imports. Clients never remove
// them.
const fixedAgents = 24

// fixedGroups are the groups that the first master imports. Clients never delete them.
var fixedGroups = []string{agent.DefaultGroup, "db", "mail", "web"}

// members is the key space of group memberships, with one key per fixed agent. A key's
// state lists the agent's groups by priority.
var members = &space{
	name: "member",
	apply: func(state string, op operation) (answer, next string) {
		groups := strings.FieldsFunc(state, func(r rune) bool { return r == ',' })
		others := slices.DeleteFunc(slices.Clone(groups), func(name string) bool { return name == op.arg })
		switch op.verb {
		case agentdb.GroupsOverride:
			return answerOK, op.arg
		case agentdb.GroupsAppend:
			return answerOK, strings.Join(append(others, op.arg), ",")
		}
		return answerOK, cmp.Or(strings.Join(others, ","), agent.DefaultGroup)
	},
	read: func(ctx context.Context, m *master, k key) (string, error) {
		id := agent.ID(k.number)
		groups, err := m.agents.GroupsOf(ctx, []agent.ID{id})
		if err != nil {
			return "", err
		}
		return strings.Join(groups[id], ","), m.lease.Commit(ctx)
	},
}

func (c *client) changeMembers(m *master) {
	k := c.pick(members, 2)
	if k.number > fixedAgents {
		return
	}
	mode := oneOf(c.rand, agentdb.GroupsOverride, agentdb.GroupsAppend, agentdb.GroupsAppend, agentdb.GroupsRemove)
	c.setGroups(m, operation{key: k, verb: mode, arg: oneOf(c.rand, fixedGroups...)})
}

func (c *client) setGroups(m *master, op operation) {
	c.call(m, op, func(ctx context.Context) (string, error) {
		return answerOK, m.setGroup(ctx, op.verb, agent.ID(op.number), op.arg)
	})
}

func (m *master) setGroup(ctx context.Context, mode string, id agent.ID, group string) error {
	return m.agents.SetGroups(ctx, agentdb.GroupChange{Mode: mode, Sync: "syncreq", Data: []agentdb.AgentGroups{{ID: id, Groups: []string{group}}}})
}

// changeTeam creates a group and adds an enrolled agent to it, or deletes the group. These
// changes take several commits, so they aren't checked for linearisability. All homes must
// still be equal at the end.
func (c *client) changeTeam(m *master) {
	name := fmt.Sprint("team", c.rand.IntN(2))
	dir := "etc/shared/" + name
	if c.rand.IntN(2) == 0 {
		_, _ = c.send(m, "delete "+name, func(ctx context.Context) (string, error) {
			if err := m.edit(func() error { return os.RemoveAll(filepath.Join(m.home, dir)) }); err != nil {
				return "", err
			}
			if err := m.agents.DeleteGroup(ctx, name); err != nil {
				return "", err
			}
			return answerOK, m.files.Commit(ctx)
		})
		return
	}
	member, _ := c.sim.register.last(c.pick(agents, 4).String())
	_, _ = c.send(m, "create "+name, func(ctx context.Context) (string, error) {
		if err := m.edit(func() error { return writeFile(m.home, dir+"/agent.conf", "<agent_config/>") }); err != nil {
			return "", err
		}
		if err := m.agents.InsertGroup(ctx, name); err != nil && !errors.As(err, new(*agentdb.QueryError)) {
			return "", err
		}
		if member.ID != "" {
			if err := m.setGroup(ctx, agentdb.GroupsAppend, idOf(member), name); err != nil && !errors.Is(err, agentdb.ErrSetGroups) {
				return "", err
			}
		}
		return answerOK, m.files.Commit(ctx)
	})
}
