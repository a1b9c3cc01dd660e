package wdb

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

// AgentState returns the groups of an agent. The protocol can't show whether the row
// has changed since this node wrote it, so UpToDate is true whenever the agent exists.
func (e *External) AgentState(ctx context.Context, id agent.ID, _ string) (agentdb.AgentState, error) {
	page, err := e.page(ctx, fmt.Sprintf("global select-agent-group %d", id))
	if err != nil {
		return agentdb.AgentState{}, err
	}
	var rows []struct {
		Group string `json:"group"`
	}
	if err := json.Unmarshal(page.JSON, &rows); err != nil || len(rows) == 0 {
		return agentdb.AgentState{}, err
	}
	return agentdb.AgentState{Known: true, Groups: rows[0].Group, UpToDate: true}, nil
}

// UpdateSeen records a keep-alive for each agent and marks it as active. It stores the present
// time, because the socket's command takes no other.
func (e *External) UpdateSeen(ctx context.Context, agents []agentdb.Seen, sync string) error {
	for _, seen := range agents {
		if err := e.UpdateKeepalive(ctx, seen.ID, string(agent.Active), sync); err != nil {
			return err
		}
	}
	return nil
}

// UpdateArrival records that an agent has connected. It ignores the node, because the
// socket's command can't set it; the node is stored with the agent's first keep-alive.
func (e *External) UpdateArrival(ctx context.Context, id agent.ID, _, sync string) error {
	return e.UpdateKeepalive(ctx, id, string(agent.Pending), sync)
}

// UpdateConnectionStatus records an agent's connection status and the status code that
// explains it.
func (e *External) UpdateConnectionStatus(ctx context.Context, id agent.ID, status, sync string, code int64) error {
	return e.client.run(ctx, globalCommand("update-connection-status",
		"id", id, "connection_status", status, "sync_status", sync, "status_code", code))
}

// UpdateStatusCode records an agent's status code and version.
func (e *External) UpdateStatusCode(ctx context.Context, id agent.ID, code int64, sync string, version *string) error {
	return e.client.run(ctx, globalCommand("update-status-code", "id", id, "status_code", code, "version", version, "sync_status", sync))
}

// ResetConnectionsAt marks all connected agents as disconnected. It ignores the node
// name argument, because wazuh-db has no command to reset the agents of only one node.
func (e *External) ResetConnectionsAt(ctx context.Context, _, sync string) error {
	return e.ResetConnections(ctx, sync)
}
