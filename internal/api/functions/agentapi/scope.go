package agentapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"testudo/internal/agents/groups"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// nameList is an argument that names agents or groups. "*" is equivalent to omitting
// the argument and selects all.
type nameList struct {
	given bool
	names []string
}

// UnmarshalJSON accepts an array of strings or the string "*".
func (l *nameList) UnmarshalJSON(data []byte) error {
	if string(data) == `"*"` {
		return nil
	}
	if err := json.Unmarshal(data, &l.names); err != nil {
		return err
	}
	l.given = true
	return nil
}

// single returns the only name in l. It fails unless l has exactly one.
func (l *nameList) single(function, argument string) (string, error) {
	if len(l.names) != 1 {
		return "", &dapi.ArgumentError{Function: function, Reason: fmt.Sprintf("argument %q must have one element", argument)}
	}
	return l.names[0], nil
}

// scope holds the agents or groups of a request, split into permitted and denied.
type scope struct {
	kind   string
	ids    []string
	denied []string
	named  bool // the user named the items, so all failures are reported
}

// resolveScope applies the user's permissions to the requested agents or groups. It
// fails with error 4000 if the user named some and all of them are denied.
func (x *Changes) resolveScope(ctx context.Context, c *dapi.Call, action, kind string, asked nameList) (*scope, error) {
	ask := rbac.Query{Action: action, Type: kind}
	if asked.given {
		ask.Named = append([]string{}, asked.names...)
	}
	switch kind {
	case agentID:
		isForAll := !asked.given || c.Broadcasting
		if err := x.cfg.Reader.checkCaughtUp(); err != nil && isForAll {
			return nil, err
		}
		ask.All = x.allAgents
		ask.Members = func(group string) ([]string, error) {
			if x.cfg.Reader.cfg.Database == nil {
				return nil, errNoDatabase
			}
			return x.cfg.Reader.members(ctx, group)
		}
	case groupID:
		ask.All = func() ([]string, error) { return groups.List(x.cfg.Home) }
	}
	v, err := c.Permissions.Filter(ask)
	if err != nil {
		return nil, err
	}
	s := &scope{kind: kind, ids: v.Allowed, denied: v.Denied, named: asked.given && !c.Broadcasting}
	if s.named && v.Refused() {
		return nil, rbac.Denied(kind, v.Denied...)
	}
	return s, nil
}

// finish adjusts the failed items of r at the end of a request. If the user named
// specific agents or groups, it adds a failure for those that the user has no
// permission for. If the user asked for all of them, it removes the failures whose
// error code is listed in hidden.
func (s *scope) finish(r *result.Affected, hidden ...errcode.Code) {
	if !s.named {
		r.Failed = slices.DeleteFunc(r.Failed, func(f result.Failure) bool { return slices.Contains(hidden, f.Err.Code) })
		return
	}
	if len(s.denied) > 0 {
		r.Fail(rbac.Denied(s.kind, s.denied...), errcode.TextIDs(s.denied...)...)
	}
}

// fail adds a failed item to r. A request can have very many failed items, so fail
// avoids allocating an error for each: it adds the ID to an existing failure with the
// same code.
func fail(r *result.Affected, code errcode.Code, id string) {
	for i := range r.Failed {
		if f := &r.Failed[i]; f.Err.Code == code && f.Err.Extra == nil {
			f.IDs = append(f.IDs, errcode.TextID(id))
			return
		}
	}
	r.Fail(errcode.New(code, nil), errcode.TextID(id))
}

// addAffected sorts ids and adds them to r as affected items.
func addAffected(r *result.Affected, ids []agent.ID) error {
	slices.Sort(ids)
	for _, id := range ids {
		if err := r.Add(id.String()); err != nil {
			return err
		}
	}
	return nil
}

// agentState is an agent's connection status and version in this node's database.
type agentState struct {
	id      agent.ID
	status  agent.Status
	version string
}

// agentStates returns the agents in ids that exist in the database, sorted by ID.
func (x *Changes) agentStates(ctx context.Context, ids []agent.ID) (found []agentState, err error) {
	if x.cfg.States != nil {
		err = x.cfg.States.EachState(ctx, ids, func(id agent.ID, status agent.Status, version string) {
			found = append(found, agentState{id, status, version})
		})
	} else {
		found, err = x.readStates(ctx, ids)
	}
	slices.SortFunc(found, func(a, b agentState) int { return cmp.Compare(a.id, b.id) })
	return found, dbError(err)
}

func (x *Changes) readStates(ctx context.Context, ids []agent.ID) (found []agentState, err error) {
	db := x.cfg.Reader.cfg.Database
	if db == nil {
		return nil, errNoDatabase
	}
	wanted, err := json.Marshal(ids)
	if err != nil {
		return nil, err
	}
	err = db.Rows(ctx, query.Statement{
		SQL:  "SELECT id, connection_status, version FROM agent WHERE id IN (SELECT value FROM json_each(?))",
		Args: []any{string(wanted)}, Columns: 3,
	}, func(row Row) error {
		found = append(found, agentState{agent.ID(row.Int64(0)), agent.Status(row.AppendText(nil, 1)), string(row.AppendText(nil, 2))})
		return nil
	})
	return found, err
}
