package response

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"strings"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/platform/terminal"
)

// This file sends a command to all agents of the cluster, or to those of some groups.

const (
	// pageSize is the number of agents in one reply of the database, which is limited to 64 KiB.
	pageSize = 60
	// maxNamed is the number of agents that a log line names.
	maxNamed = 10
)

// broadcast sends a command to its agents at this node, and queues it for those at other nodes.
func (r *Responder) broadcast(ctx context.Context, m *message) error {
	own := r.ownCheck(m)
	knowsAll := r.c.Relay == nil || r.c.KnowsAllAgents != nil && r.c.KnowsAllAgents()
	var elsewhere []agentRow
	var absent []string
	found := 0
	for agent, err := range agentsOf(ctx, r.c.Database, m.definition) {
		if err != nil {
			return err
		}
		found++
		isActive := agent.Status == "active"
		switch {
		case isActive && agent.Node == r.c.Node:
			if !r.spares(ctx, m, own, agent) {
				r.failIf(m.name, r.toListener(m, agent))
			}
		case isActive && r.c.Relay != nil, !knowsAll: // a worker's states of other nodes' agents may be old
			elsewhere = append(elsewhere, agent)
		default:
			absent = append(absent, fmt.Sprintf("%03d", agent.ID))
		}
	}
	if found == 0 && m.at(definedGroup) {
		return fmt.Errorf("no agent is in %s, or there is no such group; correct <agent_group>", strings.Join(m.AgentGroups(), " or "))
	}
	r.noteAbsent(m.name, absent)
	return r.queueRelays(m, elsewhere)
}

// agentsOf yields the agents that a response for all agents or for groups names, in any state. An
// error is the last item.
func agentsOf(ctx context.Context, db agentlabels.Database, d *definition) iter.Seq2[agentRow, error] {
	condition := ""
	if d.at(definedGroup) {
		tests := make([]string, 0, len(d.AgentGroups()))
		for _, name := range d.AgentGroups() { // a group's name has no quote
			tests = append(tests, fmt.Sprintf("instr(',' || `group` || ',', ',%s,') > 0", name))
		}
		condition = "AND (" + strings.Join(tests, " OR ") + ") "
	}
	return func(yield func(agentRow, error) bool) {
		for last := 0; ; {
			page, err := readPage(ctx, db, condition, last)
			if err != nil {
				yield(agentRow{}, err)
				return
			}
			for _, agent := range page {
				if !yield(agent, nil) {
					return
				}
				last = agent.ID
			}
			if len(page) < pageSize {
				return
			}
		}
	}
}

// readPage returns the next agents after the id last that meet an SQL condition.
func readPage(ctx context.Context, db agentlabels.Database, condition string, last int) ([]agentRow, error) {
	if ctx.Err() != nil {
		return nil, errStopped
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	// Truncate the version, because an agent can report one of any length.
	request := fmt.Sprintf("global sql SELECT %s, substr(version, 1, 40) AS version, node_name, connection_status FROM agent "+
		"WHERE id > %d %sORDER BY id LIMIT %d", guard.AgentColumns, last, condition, pageSize)
	rows, _, err := agentlabels.Rows[agentRow](ctx, db, request)
	if err != nil {
		return nil, fmt.Errorf("list the agents after %03d: %w", last, err)
	}
	return rows, nil
}

// noteAbsent counts and logs the agents that miss a command because they aren't connected. That is
// no failure, because in most fleets some machine is always switched off.
func (r *Responder) noteAbsent(command string, ids []string) {
	if len(ids) == 0 {
		return
	}
	r.absent.Add(uint64(len(ids)))
	r.absences.Log(r.c.Log, slog.LevelInfo, "Agents that aren't connected miss the active response "+command+".",
		slog.String("agents", terminal.ListFirst(ids, maxNamed)))
}
