package agentapi

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
)

// Record describes an agent for the functions of other packages.
type Record struct {
	ID agent.ID
	Presence
	Groups  []string
	Version string // such as "Wazuh v4.14.7"; empty before its first connection
}

// Range selects agents by their ids.
type Range struct {
	IDs   []agent.ID // empty for all
	From  agent.ID   // the lowest
	Limit int        // the most agents; 0 for no limit
}

// groupsColumn selects the names of an agent's groups, separated by commas.
const groupsColumn = "(SELECT group_concat(g.name) FROM belongs JOIN `group` g ON g.id = id_group WHERE id_agent = agent.id)"

// Records returns the agents of a range, including the manager, by id. It doesn't check permissions.
func (a *API) Records(ctx context.Context, of Range) ([]Record, error) {
	if a.cfg.Database == nil {
		return nil, errNoDatabase
	}
	if err := a.checkCaughtUp(); err != nil {
		return nil, err
	}
	where := "id >= ?"
	args := []any{int64(of.From)}
	if len(of.IDs) > 0 {
		where += " AND id IN (" + joinIDs(of.IDs) + ")"
	}
	if of.Limit > 0 {
		where = "id IN (SELECT id FROM agent WHERE " + where + " ORDER BY id LIMIT ?)"
		args = append(args, int64(of.Limit))
	}
	presence := a.presenceReader()
	columns := presence.columns(groupsColumn) + ", ifnull(version, '')"
	s := query.Statement{SQL: "SELECT " + columns + " FROM agent WHERE " + where + " ORDER BY id", Args: args, Columns: 7}
	var records []Record
	err := a.cfg.Database.Rows(ctx, s, func(r Row) error {
		record := Record{ID: agent.ID(r.Int64(0)), Presence: presence.read(r), Version: presence.text(r, 6)}
		if !r.Null(5) {
			record.Groups = strings.Split(presence.text(r, 5), ",")
		}
		records = append(records, record)
		return nil
	})
	return records, dbError(err)
}

// HasGroup reports whether a group exists. It doesn't check permissions.
func (a *API) HasGroup(name string) (bool, error) {
	names, err := a.groupList()
	return slices.Contains(names, name), err
}
