package agentdb

import (
	"fmt"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// provisionalTTL is how long an agent stays provisional, that is, added from
// client.keys but not yet inserted by enrolment. Normally enrolment inserts the agent a
// moment after writing its key. The limit is for agents added while the database is
// rebuilt from client.keys, for which no enrolment follows.
const provisionalTTL = 24 * time.Hour

// provisionalAgents holds the agents that FollowAgent added from client.keys and that
// enrolment hasn't inserted yet, each with the time it was added in seconds since 1970.
// It mirrors the table t_foreseen and has at most one entry per agent. Only the writer
// uses it.
type provisionalAgents map[agent.ID]int64

// isProvisional reports whether an agent was added from client.keys and enrolment
// hasn't inserted it yet (see provisionalAgents). It includes this transaction's
// changes.
func (t *tx) isProvisional(id agent.ID) bool {
	_, exists := t.get(id)
	if provisional, changed := t.provisional[id]; changed {
		return exists && provisional
	}
	since, provisional := t.s.provisional[id]
	return exists && provisional && t.time-since < int64(provisionalTTL/time.Second)
}

// setProvisional marks an agent as provisional, or removes the mark.
func (t *tx) setProvisional(id agent.ID, provisional bool) error {
	var err error
	if _, was := t.s.provisional[id]; provisional {
		err = t.exec("INSERT OR REPLACE INTO t_foreseen (id, since) VALUES (?1, ?2)", int64(id), t.time)
	} else if was || t.provisional[id] {
		err = t.exec("DELETE FROM t_foreseen WHERE id = ?1", int64(id))
	}
	if err != nil {
		return err
	}
	if t.provisional == nil {
		t.provisional = make(map[agent.ID]bool)
	}
	t.provisional[id] = provisional
	return nil
}

// publishProvisional updates the in-memory set of provisional agents, s.provisional,
// with the changes of a committed transaction.
func (s *Store) publishProvisional(t *tx) {
	for id, provisional := range t.provisional {
		if provisional {
			s.provisional[id] = t.time
		} else {
			delete(s.provisional, id)
		}
	}
}

// loadProvisional loads the provisional agents (see provisionalAgents) from the table
// t_foreseen, which it creates if necessary. It first deletes the rows that have
// expired or whose agent doesn't exist. Only a master has the table, because only a
// master enrols agents.
func (s *Store) loadProvisional(c *sqlitedb.Conn) error {
	clear(s.provisional)
	if !s.master.Load() {
		return nil
	}
	err := sqlitedb.Exec(c, provisionalTable)
	if err == nil {
		oldest := time.Now().Add(-provisionalTTL).Unix()
		err = sqlitedb.Exec(c, "DELETE FROM t_foreseen WHERE since <= ?1 OR id NOT IN (SELECT id FROM agent)", oldest)
	}
	if err == nil {
		err = sqlitedb.Select(c, "SELECT id, since FROM t_foreseen", func(st *sqlitedb.Stmt) error {
			s.provisional[agent.ID(st.ColumnInt64(0))] = st.ColumnInt64(1)
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("load provisional agents: %w", err)
	}
	return nil
}

// enrolProvisional completes the enrolment of an agent that was already added from
// client.keys (a provisional agent). It overwrites the agent's row with the values in
// a, but keeps the data that the agent has reported in the meantime.
func (t *tx) enrolProvisional(a NewAgent) error {
	err := t.exec("UPDATE agent SET name = ?1, ip = coalesce(?2, ip), register_ip = ?3, internal_key = ?4, date_add = ?5,"+
		" `group` = coalesce(?6, `group`) WHERE id = ?7",
		a.Name, a.IP, a.RegisterIP, a.InternalKey, a.DateAdd, a.Group, int64(a.ID))
	if err != nil {
		return err
	}
	r := t.edit(a.ID)
	r.name, r.addedAt, r.key = a.Name, a.DateAdd, HashKey(orEmpty(a.InternalKey))
	r.clearFingerprints()
	if a.IP != nil {
		r.hasIP, r.ip = true, *a.IP
	}
	if a.Group != nil {
		r.group = *a.Group
		t.invalidateGroupsHash()
	}
	if err := t.assignCommitted(a.ID); err != nil {
		return err
	}
	return t.setProvisional(a.ID, false)
}
