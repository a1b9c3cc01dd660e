package agentdb

import (
	"context"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// FollowAgents adds agents that were found in client.keys, unless they exist already. It is fastest
// if their ids ascend. A DateAdd that is 0 or in the future becomes the current time. After an error,
// some of the agents may have been added.
//
// Enrolment writes the key first and calls InsertAgent a moment later. On a master, that call
// succeeds even if FollowAgents has added the agent in between.
func (s *Store) FollowAgents(ctx context.Context, agents []NewAgent) error {
	for len(agents) > 0 {
		batch := agents[:min(len(agents), setBatch)]
		agents = agents[len(batch):]
		// Syncing the last commit syncs the earlier ones too.
		if err := s.write(ctx, len(agents) == 0, func(t *tx) error { return t.followAgents(batch) }); err != nil {
			return err
		}
	}
	return nil
}

func (t *tx) followAgents(all []NewAgent) error {
	missing, seen := make([]NewAgent, 0, len(all)), make(map[agent.ID]bool, len(all))
	for _, a := range all {
		if _, exists := t.get(a.ID); exists || seen[a.ID] {
			continue
		}
		if a.DateAdd <= 0 || a.DateAdd > t.time {
			a.DateAdd = t.time
		}
		missing, seen[a.ID] = append(missing, a), true
	}
	if err := t.insertAgents(missing); err != nil || !t.s.master.Load() || !t.s.hasProvisional {
		return err
	}
	return t.insertRows(provisionalRows, len(missing), func(st *sqlitedb.Stmt, param, i int) {
		st.BindInt64(param, int64(missing[i].ID))
		st.BindInt64(param+1, t.time)
	}, nil)
}

// insertAgents inserts the agents' rows, with the groups that were waiting for them.
func (t *tx) insertAgents(all []NewAgent) error {
	var members []member
	hashes := make([]*string, len(all))
	for i := range all {
		groups, err := t.storableList(t.waitingGroups(all[i].ID))
		if err != nil {
			return asQueryError(err)
		}
		for _, r := range groups.relations {
			all[i].Group, hashes[i], members = &groups.text, &groups.hash, append(members, member{all[i].ID, r})
		}
	}
	err := t.insertRows(agentRows, len(all), func(st *sqlitedb.Stmt, param, i int) {
		a := &all[i]
		st.BindInt64(param, int64(a.ID))
		st.BindInt64(param+1, a.DateAdd)
		for k, text := range [...]*string{&a.Name, a.IP, a.RegisterIP, a.InternalKey, a.Group, hashes[i]} {
			bindText(st, param+2+k, text)
		}
	}, func(i int) {
		a := &all[i]
		t.add(record{
			id: a.ID, name: a.Name, hasIP: a.IP != nil, ip: orEmpty(a.IP), node: unknownNode, group: orEmpty(a.Group), grouped: hashes[i] != nil,
			status: agent.NeverConnected, keepalive: nullTime, addedAt: a.DateAdd, key: HashKey(orEmpty(a.InternalKey)),
		})
		t.noteRegrouping(a.ID)
	})
	if err != nil {
		return err
	}
	if err := t.insertMembers(members); err != nil {
		return err
	}
	for i := range all {
		if hashes[i] != nil {
			t.setWaiting(all[i].ID, "")
		}
		if err := t.assignCommitted(all[i].ID); err != nil {
			return err
		}
	}
	return nil
}

// member is a row of the table "belongs".
type member struct {
	id agent.ID
	relation
}

func (t *tx) insertMembers(all []member) error {
	return t.insertRows(memberRows, len(all), func(st *sqlitedb.Stmt, param, i int) {
		st.BindInt64(param, int64(all[i].id))
		st.BindInt64(param+1, all[i].group)
		st.BindInt64(param+2, all[i].priority)
	}, nil)
}

// rowsAtOnce is how many rows one statement inserts. SQLite then opens the table and its indexes
// only once for them.
const rowsAtOnce = 128

// insertion holds the statements that insert one row of a table, and rowsAtOnce rows.
type insertion struct {
	columns   int
	one, many string
}

func newInsertion(head string) insertion {
	columns := strings.Count(head, ",") + 1
	row := "(?" + strings.Repeat(", ?", columns-1) + ")"
	one := head + " VALUES " + row
	return insertion{columns, one, one + strings.Repeat(", "+row, rowsAtOnce-1)}
}

var (
	agentRows       = newInsertion("INSERT INTO agent (id, date_add, name, ip, register_ip, internal_key, `group`, group_hash)")
	memberRows      = newInsertion("INSERT INTO belongs (id_agent, id_group, priority)")
	provisionalRows = newInsertion("INSERT OR REPLACE INTO t_foreseen (id, since)")
)

// insertRows inserts n rows. bind binds the values of row i, starting at the given parameter.
// inserted, unless it is nil, is called for each row that has been inserted.
func (t *tx) insertRows(ins insertion, n int, bind func(st *sqlitedb.Stmt, param, i int), inserted func(i int)) error {
	for done := 0; done < n; {
		query, rows := ins.one, 1
		if n-done >= rowsAtOnce {
			query, rows = ins.many, rowsAtOnce
		}
		st, err := t.c.Prepare(query)
		if err != nil {
			return asQueryError(err)
		}
		for k := range rows {
			bind(st, 1+k*ins.columns, done+k)
		}
		if err := step(st); err != nil {
			return err
		}
		for k := 0; inserted != nil && k < rows; k++ {
			inserted(done + k)
		}
		done += rows
	}
	return nil
}
