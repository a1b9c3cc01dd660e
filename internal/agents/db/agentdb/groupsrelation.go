package agentdb

import (
	"errors"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// relation is an agent's membership in one group: a row of the "belongs" table.
type relation struct {
	group    int64
	priority int64
}

const (
	// relationBatch is the number of agents whose memberships are processed together.
	relationBatch = 4096

	// scanSpan chooses between one range scan and a query per agent. The scan is used
	// if the range of ids is less than scanSpan times the number of agents wanted
	// (BenchmarkPendingGroups).
	scanSpan = 4
)

// eachRelations calls fn with each agent's memberships, ordered by priority. The ids
// must be ascending. The slice passed to fn is valid only during the call.
func eachRelations(c *sqlitedb.Conn, ids []agent.ID, fn func(agent.ID, []relation) error) error {
	var own []relation
	for len(ids) > 0 {
		n := min(len(ids), relationBatch)
		part := ids[:n]
		ids = ids[n:]
		if int64(part[n-1])-int64(part[0]) < int64(n)*scanSpan {
			if err := scanRelations(c, part, fn); err != nil {
				return err
			}
			continue
		}
		for _, id := range part {
			var err error
			if own, err = relationsOf(c, id, own[:0]); err != nil {
				return err
			}
			if err := fn(id, own); err != nil {
				return err
			}
		}
	}
	return nil
}

// relationsOf appends one agent's group memberships to the given slice, ordered by
// priority.
func relationsOf(c *sqlitedb.Conn, id agent.ID, to []relation) ([]relation, error) {
	st, err := c.Prepare("SELECT id_group, priority FROM belongs WHERE id_agent = ?1 ORDER BY priority")
	if err != nil {
		return nil, err
	}
	st.BindInt64(1, int64(id))
	for {
		row, err := st.Step()
		if err != nil || !row {
			return to, err
		}
		to = append(to, relation{group: st.ColumnInt64(0), priority: st.ColumnInt64(1)})
	}
}

// scanRelations implements eachRelations with one scan from the first id to the last.
func scanRelations(c *sqlitedb.Conn, ids []agent.ID, fn func(agent.ID, []relation) error) (err error) {
	st, err := c.Prepare("SELECT id_agent, id_group, priority FROM belongs" +
		" WHERE id_agent BETWEEN ?1 AND ?2 ORDER BY id_agent, priority")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Reset()) }()
	st.BindInt64(1, int64(ids[0]))
	st.BindInt64(2, int64(ids[len(ids)-1]))
	row, err := st.Step()
	var own []relation
	for _, id := range ids {
		own = own[:0]
		for err == nil && row {
			at := agent.ID(st.ColumnInt64(0))
			if at > id {
				break
			}
			if at == id {
				own = append(own, relation{group: st.ColumnInt64(1), priority: st.ColumnInt64(2)})
			}
			row, err = st.Step()
		}
		if err != nil {
			return err
		}
		if err := fn(id, own); err != nil {
			return err
		}
	}
	return nil
}
