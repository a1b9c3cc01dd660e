package wdbhttp

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

const memberships = " FROM belongs AS m JOIN `group` AS g ON g.id = m.id_group "

// list returns the JSON array of one value for each row of a query.
func list[T any](ctx context.Context, s *Server, value func(*sqlitedb.Stmt, int) T, query string, args ...any) ([]byte, error) {
	all := []T{}
	err := s.store.Query(ctx, query, args, func(st *sqlitedb.Stmt) error {
		all = append(all, value(st, 0))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return jsontext.Marshal(all)
}

func (s *Server) agentIDs(ctx context.Context, _ *request) ([]byte, error) {
	return list(ctx, s, (*sqlitedb.Stmt).ColumnInt64, "SELECT id FROM agent WHERE id >= 1 ORDER BY id")
}

func (s *Server) agentsOfGroup(ctx context.Context, r *request) ([]byte, error) {
	return list(ctx, s, (*sqlitedb.Stmt).ColumnInt64, "SELECT m.id_agent"+memberships+"WHERE g.name = ?1 AND m.id_agent >= 1 ORDER BY m.rowid", r.PathValue("name"))
}

func (s *Server) groupsOfAgent(ctx context.Context, r *request) ([]byte, error) {
	id, err := strconv.ParseInt(r.PathValue("id"), 10, 32)
	if err != nil {
		return nil, fmt.Errorf("%.32q is not an agent's id", r.PathValue("id"))
	}
	return list(ctx, s, (*sqlitedb.Stmt).ColumnText, "SELECT g.name"+memberships+"WHERE m.id_agent = ?1 ORDER BY m.priority", id)
}

func (s *Server) allGroups(ctx context.Context, _ *request) ([]byte, error) {
	groups := map[string][]string{}
	err := s.store.Query(ctx, "SELECT m.id_agent, g.name"+memberships+"WHERE m.id_agent >= 1 ORDER BY m.id_agent, g.id", nil, func(st *sqlitedb.Stmt) error {
		id := strconv.FormatInt(st.ColumnInt64(0), 10)
		groups[id] = append(groups[id], st.ColumnText(1))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return jsontext.Marshal(struct {
		Data map[string][]string `json:"data,omitempty"`
	}{groups})
}

// restartInfo returns the versions of the active agents. The argument "ids" selects agents;
// with "negate", it excludes them instead.
func (s *Server) restartInfo(ctx context.Context, r *request) ([]byte, error) {
	var filter struct {
		IDs    []int64 `json:"ids"`
		Negate bool    `json:"negate"`
	}
	if len(r.body) > 0 {
		if err := json.Unmarshal(r.body, &filter); err != nil {
			return nil, err
		}
	}
	if len(filter.IDs) > agentreport.MaxAgents {
		return nil, agentreport.ErrTooMany
	}
	named := make(map[int64]bool, len(filter.IDs))
	for _, id := range filter.IDs {
		named[id] = true
	}
	type item struct {
		ID      int64  `json:"id"`
		Version string `json:"version"`
	}
	items := []item{}
	err := s.store.Query(ctx, "SELECT id, version FROM agent WHERE connection_status = ?1 ORDER BY id", []any{"active"}, func(st *sqlitedb.Stmt) error {
		if id := st.ColumnInt64(0); len(named) == 0 || named[id] != filter.Negate {
			items = append(items, item{id, st.ColumnText(1)})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return jsontext.Marshal(map[string][]item{"items": items})
}

// takeStates returns the agents that must be sent to the master. It marks them as synced
// once the answer has been written.
func (s *Server) takeStates(ctx context.Context, r *request) (object []byte, err error) {
	object, r.delivered, err = s.store.PendingObject(ctx)
	return object, err
}

func (s *Server) setStates(ctx context.Context, r *request) ([]byte, error) {
	object, err := agentreport.ParseObject(r.body)
	if err != nil {
		return nil, err
	}
	return nil, s.store.SetRelayedObject(ctx, object)
}
