package wdb

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
)

// AgentNames returns the names of the given agents. It omits unknown agents.
func (e *External) AgentNames(ctx context.Context, ids []agent.ID) (map[agent.ID]string, error) {
	type row struct {
		ID   agent.ID `json:"id"`
		Name string   `json:"name"`
	}
	names := make(map[agent.ID]string, len(ids))
	for part := range slices.Chunk(ids, rowsAtOnce-1) { // fewer ids than rows in a page, so eachRow needs only one request
		list := make([]string, len(part))
		for i, id := range part {
			list[i] = strconv.Itoa(int(id))
		}
		last := agent.ID(-1)
		err := eachRow(ctx, e, func(limit int) string {
			return fmt.Sprintf("SELECT id, name FROM agent WHERE id > %d AND id IN (%s) ORDER BY id LIMIT %d", last, strings.Join(list, ","), limit)
		}, func(r row) { last, names[r.ID] = r.ID, r.Name })
		if err != nil {
			return nil, fmt.Errorf("read the names of agents: %w", err)
		}
	}
	return names, nil
}

// namedGroups is an element of the list that SetSyncGroups stores.
type namedGroups struct {
	ID     *agent.ID `json:"id"`
	Name   string    `json:"name,omitempty"`
	Groups []string  `json:"groups"`
}

// overrideNamed stores a JSON list of agents and their groups, after adding each agent's
// name from the database. A worker's wazuh-db needs the names since 4.13; earlier releases
// ignore them (docs/internals/agent-sync.md#with-an-external-database).
//
// An unknown agent is sent without a name, even if the master supplied one. Otherwise
// wazuh-db would insert a row without the agent's key and address. If the database refuses
// one request, overrideNamed still sends the others.
func (e *External) overrideNamed(ctx context.Context, data []byte) error {
	var all []namedGroups
	if json.Unmarshal(data, &all) != nil || len(all) == 0 {
		return e.override(ctx, data) // let the database report the error
	}
	ids := make([]agent.ID, 0, len(all))
	for _, a := range all {
		if a.ID != nil {
			ids = append(ids, *a.ID)
		}
	}
	names, err := e.AgentNames(ctx, ids)
	if err != nil {
		return err
	}
	var refusal error
	for len(all) > 0 {
		var list []byte
		if list, all, err = takeNamed(all, names); err != nil {
			return err
		}
		err := e.override(ctx, list)
		if _, refused := Refusal(err); refused {
			refusal = err
		} else if err != nil {
			return err
		}
	}
	return refusal
}

// takeNamed encodes as many agents as fit into one request as a JSON list, each with its
// name. It also returns the agents that didn't fit.
func takeNamed(all []namedGroups, names map[agent.ID]string) (list []byte, rest []namedGroups, err error) {
	for rest = all; len(rest) > 0; rest = rest[1:] {
		a := rest[0]
		if a.ID != nil {
			a.Name = names[*a.ID]
		}
		element, err := json.Marshal(a)
		if err != nil {
			return nil, nil, err
		}
		if len(list) > 0 && len(list)+len(element) > setBytes {
			break
		}
		list = append(append(list, ','), element...)
	}
	list[0] = '['
	return append(list, ']'), rest, nil
}

func (e *External) override(ctx context.Context, list []byte) error {
	return e.client.run(ctx, `global set-agent-groups {"mode":"override","sync_status":"synced","data":`+string(list)+"}")
}
