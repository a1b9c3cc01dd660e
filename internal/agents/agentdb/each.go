package agentdb

import (
	"context"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// EachAgent calls f with the id and name of every agent, agent 0 among them, by
// ascending id. Agents that come or go meanwhile may be met or not. It does not
// look at the file.
func (s *Store) EachAgent(ctx context.Context, f func(id agent.ID, name string)) error {
	type named struct {
		id   agent.ID
		name string
	}
	all := make([]named, 0, s.Size())
	if err := s.roster.scan(ctx, -1, func(r *record) { all = append(all, named{r.id, r.name}) }); err != nil {
		return err
	}
	for _, a := range all {
		f(a.id, a.name)
	}
	return nil
}

// GroupNames returns the names of all groups in the order in which they were
// made; unlike the page of Groups it has no bound.
func (s *Store) GroupNames(ctx context.Context) (names []string, err error) {
	err = s.read(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT name FROM `group` ORDER BY id", func(st *sqlitedb.Stmt) error {
			names = append(names, st.ColumnText(0))
			return nil
		})
	})
	return names, err
}
