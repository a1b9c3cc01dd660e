package managerapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/dotted"
)

const (
	agentRead      = "agent:read"
	agentsPerQuery = 300 // keeps a reply within the database's limit of 64 KiB
)

// agentState holds the columns of the agent database that this package needs.
type agentState struct {
	id      agent.ID
	status  string
	version string // e.g. "Wazuh v4.7.5"; empty if the agent never connected
}

// atLeast reports whether the agent runs the given version or a later one.
func (s agentState) atLeast(major, minor, patch int64) bool {
	own, ok := dotted.Version(s.version)
	return ok && own.Compare(dotted.Number{major, minor, patch}) >= 0
}

// scope holds the agents of a request, split into found, unknown and denied.
type scope struct {
	found   []agentState
	unknown []string
	denied  []string
}

// failUnknown records the requested agents that don't exist as failed items.
func (s *scope) failUnknown(r *result.Affected) {
	if len(s.unknown) > 0 {
		r.Fail(errcode.New(errcode.UnknownAgent, nil), errcode.TextIDs(s.unknown...)...)
	}
}

// failDenied records the requested agents that the user may not read as failed items.
// Call it last: Wazuh lists this failure after all others (docs/internals/dapi.md#permissions).
func (s *scope) failDenied(r *result.Affected) {
	if len(s.denied) > 0 {
		r.Fail(rbac.Denied(agentID, s.denied...), errcode.TextIDs(s.denied...)...)
	}
}

// resolveAgents looks up the named agents that the user may read, or all readable
// agents if named is nil. It fails if the user may read none of the named agents or if
// the database query fails.
func (a *API) resolveAgents(ctx context.Context, c *dapi.Call, named []string) (scope, error) {
	verdict, err := c.Permissions.Filter(rbac.Query{
		Action: agentRead, Type: agentID, Named: named,
		All:     func() ([]string, error) { return a.ids(ctx, "SELECT id AS id FROM agent WHERE id > %d") },
		Members: func(group string) ([]string, error) { return a.members(ctx, group) },
	})
	if err != nil {
		return scope{}, err
	}
	if verdict.Refused() {
		return scope{}, rbac.Denied(agentID, verdict.Denied...)
	}
	s := scope{denied: verdict.Denied}
	return s, a.lookUp(ctx, &s, verdict.Allowed)
}

// lookUp queries the agents with the given IDs and adds each to s.found or s.unknown,
// keeping their order.
func (a *API) lookUp(ctx context.Context, s *scope, named []string) error {
	for part := range slices.Chunk(named, agentsPerQuery) {
		known := map[string]agentState{}
		if list := idList(part); list != "" {
			statement := "SELECT id, connection_status, version FROM agent WHERE id IN (" + list + ")"
			rows, err := sql[agentRow](ctx, a, statement)
			if err != nil {
				return err
			}
			for _, row := range rows {
				known[row.ID.String()] = agentState{row.ID, row.Status, row.Version}
			}
		}
		for _, text := range part {
			if found, ok := known[text]; ok {
				s.found = append(s.found, found)
			} else {
				s.unknown = append(s.unknown, text)
			}
		}
	}
	return nil
}

type agentRow struct {
	ID      agent.ID `json:"id"`
	Status  string   `json:"connection_status"`
	Version string   `json:"version"`
}

// idList formats IDs for an SQL IN clause. It skips strings that are not canonical
// agent IDs.
func idList(texts []string) string {
	numbers := make([]string, 0, len(texts))
	for _, text := range texts {
		if id, err := agent.ParseID(text); err == nil && id.String() == text {
			numbers = append(numbers, strconv.FormatInt(int64(id), 10))
		}
	}
	return strings.Join(numbers, ",")
}

// members returns the IDs of the agents in a group. As in Wazuh, the group "*" has every
// agent but the manager, even those without a group.
func (a *API) members(ctx context.Context, group string) ([]string, error) {
	if group == "*" {
		return a.ids(ctx, "SELECT id AS id FROM agent WHERE id > 0 AND id > %d")
	}
	if !validGroupName(group) {
		return nil, nil
	}
	return a.ids(ctx, "SELECT id_agent AS id FROM belongs WHERE id_group IN (SELECT id FROM `group` WHERE name = '"+group+"') AND id_agent > %d")
}

// validGroupName reports whether text is a valid group name and therefore safe to put
// into SQL.
func validGroupName(text string) bool {
	return text != "" && len(text) <= 255 && strings.Trim(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") == ""
}

// ids returns the agent IDs that an SQL statement selects, fetching them page by page.
// The statement must end in a condition such as "id > %d", where %d is replaced by the
// last ID of the previous page.
func (a *API) ids(ctx context.Context, statement string) (list []string, err error) {
	const pageSize = 2000
	for after := int64(-1); ; {
		rows, err := sql[agentRow](ctx, a, fmt.Sprintf(statement, after)+" ORDER BY id LIMIT "+strconv.Itoa(pageSize))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			list = append(list, row.ID.String())
			after = int64(row.ID)
		}
		if len(rows) < pageSize {
			return list, nil
		}
	}
}

// sql runs a statement on the agent database and decodes the rows. Errors:
// errcode.DatabaseUnreachable, DatabaseRefused, DatabaseNotJSON.
func sql[Row any](ctx context.Context, a *API, statement string) (rows []Row, err error) {
	answer, err := a.ask(ctx, layout.DatabaseSocket, []byte("global sql "+statement))
	switch {
	case errors.Is(err, errNoSocket), errcode.Has(err, errcode.SocketRefused), errcode.Has(err, errcode.SocketIO):
		return nil, errcode.Wrap(errcode.DatabaseUnreachable, nil, err)
	case err != nil:
		return nil, err
	}
	word, rest, err := splitTextReply(answer)
	if err != nil || word != "ok" {
		return nil, errcode.New(errcode.DatabaseRefused, nil)
	}
	if err := json.Unmarshal(rest, &rows); err != nil {
		return nil, errcode.Wrap(errcode.DatabaseNotJSON, nil, err)
	}
	return rows, nil
}
