package wdb

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/installation/errcode"
)

// Missing returns the ids for which the database has no agent.
func (e *External) Missing(ctx context.Context, ids []agent.ID) ([]agent.ID, error) {
	found := make(map[agent.ID]bool, len(ids))
	for batch := range slices.Chunk(ids, agentreport.LookupBatch) {
		rows, err := rowsOf[struct {
			ID agent.ID `json:"id"`
		}](ctx, e, agentreport.LookupRequest(batch))
		if err != nil {
			return nil, fmt.Errorf("look up agents: %w", err)
		}
		for _, row := range rows {
			found[row.ID] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id agent.ID) bool { return found[id] }), nil
}

// SetUpdates applies keep-alives and status changes from a worker. wazuh-db has no command
// for this, so SetUpdates uses SQL. Agents with identical updates share one statement.
func (e *External) SetUpdates(ctx context.Context, updates []agentreport.Update) error {
	var distinct []agentreport.Update
	agents := map[agentreport.Update][]agent.ID{}
	for _, u := range updates {
		id := u.ID
		u.ID = 0
		if agents[u] = append(agents[u], id); len(agents[u]) == 1 {
			distinct = append(distinct, u)
		}
	}
	for _, u := range distinct {
		for ids := range slices.Chunk(agents[u], agentreport.LookupBatch) {
			err := e.client.run(ctx, updateStatement(&u, ids, true))
			if errcode.Has(err, errcode.DatabaseRefused) { // retry without status_code, a column added in Wazuh 4.6
				err = e.client.run(ctx, updateStatement(&u, ids, false))
			}
			if err != nil {
				return fmt.Errorf("update the status of agents: %w", err)
			}
		}
	}
	return nil
}

// updateStatement returns the SQL request that applies u to the given agents, following the
// rules of agentdb.Store.SetUpdates.
func updateStatement(u *agentreport.Update, ids []agent.ID, withCode bool) string {
	set := fmt.Sprintf("connection_status = %s, disconnection_time = %d, sync_status = 'synced'", quote(string(u.Status)), u.DisconnectedAt)
	if withCode {
		set += fmt.Sprintf(", status_code = %d", u.Code)
	}
	if u.Version != "" {
		set += ", version = " + quote(u.Version)
	}
	applies := "coalesce(node_name, '') IN ('', 'unknown', " + quote(u.Node) + ")"
	if u.Seen != 0 {
		isNewer := fmt.Sprintf("coalesce(last_keepalive, 0) NOT BETWEEN %d AND CAST(strftime('%%s', 'now') AS INTEGER)", u.Seen)
		set += fmt.Sprintf(", node_name = %s, last_keepalive = CASE WHEN %s THEN %d ELSE last_keepalive END", quote(u.Node), isNewer, u.Seen)
		applies += " OR " + isNewer
	}
	return "global sql UPDATE agent SET " + set + " WHERE id > 0 AND " + agentreport.IDCondition(ids) + " AND (" + applies + ")"
}

// ReportAgain marks agents for sending to the master.
func (e *External) ReportAgain(ctx context.Context, ids []agent.ID) error {
	for batch := range slices.Chunk(ids, agentreport.LookupBatch) {
		if err := e.client.run(ctx, "global sql UPDATE agent SET sync_status = 'syncreq' WHERE "+agentreport.IDCondition(batch)); err != nil {
			return err
		}
	}
	return nil
}
