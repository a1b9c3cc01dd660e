package wdb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/installation/errcode"
)

// ReportAll marks all of the node's agents for sending to the master.
func (e *External) ReportAll(ctx context.Context, node string) error {
	return e.client.run(ctx, "global sql UPDATE agent SET sync_status = 'syncreq' WHERE id > 0 AND node_name = "+quote(node))
}

// PendingInfo returns chunks of agent rows that must be sent to the master. It adds no
// further chunk once it has maxAgents agents.
//
// The database marks rows as synced as soon as it returns them. So External keeps the
// chunks until confirm is called, and returns them again before newer ones. Once it
// holds 64 MiB of unconfirmed chunks it stops reading, and the remaining rows wait in
// the database.
//
// The wazuh-db of 4.13 and later returns only a few columns of an agent whose other
// columns haven't changed. PendingInfo marks such agents again and reads their complete
// rows.
func (e *External) PendingInfo(ctx context.Context, maxAgents int) (chunks [][]byte, more bool, confirm func(context.Context) error, err error) {
	e.dropRemoved(ctx)
	left, err := e.fetchInfo(ctx, maxAgents)
	if err != nil {
		return nil, false, nil, fmt.Errorf("read the agent data to be sent: %w", err)
	}
	chunks, more, confirm = e.info.deliver(maxAgents)
	return chunks, more || left, confirm, nil
}

// dropRemoved deletes the rows of removed agents from the chunks that the master hasn't
// confirmed. The master refuses a removed agent's labels, so it would never confirm such a
// chunk. After an error, the remaining chunks stay as they are.
func (e *External) dropRemoved(ctx context.Context) {
	for _, c := range e.info.delivered() {
		rows, err := agentreport.Split(c.text)
		if err != nil {
			continue
		}
		removed, err := e.Missing(ctx, agentreport.IDs(rows))
		if err != nil {
			return
		}
		if len(removed) > 0 {
			rows = slices.DeleteFunc(rows, func(row agentreport.Row) bool { return slices.Contains(removed, row.ID) })
			e.info.replace(unconfirmedChunk{c.number, agentreport.Join(rows), len(rows)})
		}
	}
}

// fetchInfo is like fetchPages, but puts only complete rows into e.info. If wazuh-db
// returns only some columns of an agent, fetchInfo marks that agent for sending again and
// reads once more. It stops after two passes, because new partial rows keep arriving.
func (e *External) fetchInfo(ctx context.Context, maxAgents int) (left bool, err error) {
	e.partialMu.Lock()
	defer e.partialMu.Unlock()
	for range 2 {
		left, err = e.fetchPages(ctx, &e.info, "global sync-agent-info-get {}", maxAgents, e.dropPartialLocked)
		slices.Sort(e.partial)
		if e.partial = slices.Compact(e.partial); err != nil || len(e.partial) == 0 {
			return left, err
		}
		if err := e.ReportAgain(ctx, e.partial); err != nil {
			return false, err
		}
		e.partial = nil
	}
	return left, nil
}

// dropPartialLocked returns page without the rows that have only some columns. It adds the
// agents of these rows to e.partial.
func (e *External) dropPartialLocked(page []byte) []byte {
	rows, err := agentreport.Split(page)
	if err != nil {
		return page // pass a malformed page on, so that the master reports the error
	}
	before := len(e.partial)
	rows = slices.DeleteFunc(rows, func(row agentreport.Row) bool {
		if !row.HasName {
			e.partial = append(e.partial, row.ID)
		}
		return !row.HasName
	})
	if len(e.partial) == before {
		return page
	}
	return agentreport.Join(rows)
}

// fetchPages reads pages from the database into the buffer k until k is full or holds
// maxAgents agents (0 means no limit). left reports whether the database may have more.
// filter, if not nil, returns the part of a page to keep.
func (e *External) fetchPages(ctx context.Context, k *unconfirmed, request string, maxAgents int, filter func([]byte) []byte) (left bool, err error) {
	for {
		agents, full, first := k.size()
		if first {
			e.log.Warn("Too much agent data is unconfirmed; the rest stays in the database until it has been sent.", "request", request, "bytes", k.limit)
		}
		if full {
			return true, nil
		}
		if maxAgents > 0 && agents >= maxAgents {
			return true, nil
		}
		status, page, err := e.client.Call(ctx, request)
		if err != nil {
			return false, err
		}
		size := len(page)
		if filter != nil {
			page = filter(page)
		}
		n, empty, err := countAgents(page)
		if err != nil {
			return false, err
		}
		if !empty {
			k.add(page, n)
		}
		if status != StatusMore {
			return false, nil
		}
		if empty && len(page) == size {
			return false, errStuck
		}
	}
}

// countAgents returns the number of agents in one page of a database reply. A page of
// agent data is a list of agents. A page of groups has the form [{"data": [AGENT,
// ...]}], optionally with a hash.
//
// empty is true if the page has neither agents nor a hash. Wazuh doesn't forward such a
// page to other nodes (docs/internals/agent-sync.md#with-an-external-database).
func countAgents(page []byte) (n int, empty bool, err error) {
	v, err := decode(string(page))
	if err != nil || !v.IsArray() {
		return 0, false, errcode.New(errcode.DatabaseRead, "the reply is not a list")
	}
	for element := range v.All() {
		if data := element.Get("data"); data.IsArray() {
			n += data.Len()
			continue
		}
		n++
	}
	text := string(page)
	return n, text == "[]" || text == `[{"data":[]}]`, nil
}

// SetSyncInfo stores a JSON list of agents.
func (e *External) SetSyncInfo(ctx context.Context, list []byte) error {
	return e.client.run(ctx, "global sync-agent-info-set "+string(list))
}

// PendingGroups returns the agents whose groups have changed. The last chunk contains
// the hash of all agents' groups. Chunks are kept until they are confirmed, as in
// PendingInfo.
func (e *External) PendingGroups(ctx context.Context) (chunks [][]byte, confirm func(context.Context) error, err error) {
	const request = `global sync-agent-groups-get {"condition": "sync_status", "set_synced": true, "get_global_hash": true}`
	if _, err := e.fetchPages(ctx, &e.groups, request, 0, nil); err != nil {
		return nil, nil, fmt.Errorf("read the groups to be sent: %w", err)
	}
	chunks, _, confirm = e.groups.deliver(0)
	return chunks, confirm, nil
}

// AllGroups recalculates the group hashes and then returns the groups of all agents.
func (e *External) AllGroups(ctx context.Context) (chunks [][]byte, err error) {
	if err := e.RecalculateGroupHashes(ctx); err != nil {
		return nil, err
	}
	for last := agent.ID(0); ; {
		status, page, err := e.client.Call(ctx, fmt.Sprintf(
			`global sync-agent-groups-get {"condition": "all", "set_synced": false, "get_global_hash": false, "last_id": %d}`, last))
		if err != nil {
			return nil, fmt.Errorf("read the groups of all agents: %w", err)
		}
		_, empty, err := countAgents(page)
		if err != nil {
			return nil, err
		}
		if !empty {
			chunks = append(chunks, page)
		}
		if status != StatusMore {
			return chunks, nil
		}
		next, found := lastAgent(page)
		if !found || next <= last {
			return nil, errStuck
		}
		last = next
	}
}

// lastAgent returns the id of the last agent in a page of groups.
func lastAgent(page []byte) (agent.ID, bool) {
	v, err := decode(string(page))
	if err != nil {
		return 0, false
	}
	id, found := 0, false
	for element := range v.All() {
		for one := range element.Get("data").All() {
			if n := one.Get("id"); n.IsNumber() {
				id, found = n.Int(), true
			}
		}
	}
	return agent.ID(id), found
}

// SetSyncGroups stores a JSON list of agents and their groups, received from the
// master.
func (e *External) SetSyncGroups(ctx context.Context, data []byte) error {
	return e.overrideNamed(ctx, data)
}

// RecalculateGroupHashes rebuilds every agent's list of group names and its hash.
func (e *External) RecalculateGroupHashes(ctx context.Context) error {
	return e.client.run(ctx, "global recalculate-agent-group-hashes")
}

// GroupsHash returns the hash of all agents' groups; ok is false if no agent has a
// group.
func (e *External) GroupsHash(ctx context.Context) (hash string, ok bool, err error) {
	rows, err := rowsOf[struct {
		Hash *string `json:"hash"`
	}](ctx, e, `global sync-agent-groups-get {"get_global_hash": true}`)
	switch {
	case err != nil:
		return "", false, err
	case len(rows) == 0:
		return "", false, errcode.New(errcode.DatabaseRead, "an answer without a hash")
	case rows[len(rows)-1].Hash == nil:
		return "", false, nil
	}
	return *rows[len(rows)-1].Hash, true, nil
}

// GroupsOf returns the groups of each agent in ids, in order of priority. It omits
// unknown agents.
func (e *External) GroupsOf(ctx context.Context, ids []agent.ID) (map[agent.ID][]string, error) {
	const batchSize = 100 // agents per request
	out := make(map[agent.ID][]string, len(ids))
	for start := 0; start < len(ids); start += batchSize {
		if err := e.groupsOf(ctx, ids[start:min(start+batchSize, len(ids))], out); err != nil {
			return nil, fmt.Errorf("read the groups of agents: %w", err)
		}
	}
	return out, nil
}

// groupsOf adds the groups of ids to out. If the reply is truncated, it asks for each
// half separately.
func (e *External) groupsOf(ctx context.Context, ids []agent.ID, out map[agent.ID][]string) error {
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = fmt.Sprint(int64(id))
	}
	rows, err := rowsOf[struct {
		ID   agent.ID `json:"id"`
		Name *string  `json:"name"` // absent if the agent has no group
	}](ctx, e, "global sql SELECT a.id AS id, g.name AS name FROM agent a LEFT JOIN belongs b ON b.id_agent = a.id "+
		"LEFT JOIN `group` g ON g.id = b.id_group WHERE a.id IN ("+strings.Join(list, ",")+") ORDER BY a.id, b.priority")
	if errors.Is(err, errcode.New(errcode.DatabaseTooLarge, nil)) && len(ids) > 1 {
		half := len(ids) / 2
		if err := e.groupsOf(ctx, ids[:half], out); err != nil {
			return err
		}
		return e.groupsOf(ctx, ids[half:], out)
	}
	if err != nil {
		return err
	}
	for _, r := range rows {
		names := out[r.ID]
		if r.Name != nil {
			names = append(names, *r.Name)
		}
		out[r.ID] = names
	}
	return nil
}
