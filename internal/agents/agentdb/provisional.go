package agentdb

import (
	"fmt"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// provisionalTTL is how long an agent is foreseen. Enrolment inserts it a moment
// after its key, or never, when the database is filled from client.keys.
const provisionalTTL = 24 * time.Hour

// provisionalAgents are the agents that were added because their key was there and whose
// enrolment has not said so yet, with the time of that in seconds since 1970. It
// belongs to the writer, is never larger than the agents are many, and is what
// the table t_foreseen holds.
type provisionalAgents map[agent.ID]int64

// isProvisional tells whether an agent is foreseen, as this transaction has left it.
func (t *tx) isProvisional(id agent.ID) bool {
	_, exists := t.get(id)
	if provisional, changed := t.provisional[id]; changed {
		return exists && provisional
	}
	since, provisional := t.s.provisional[id]
	return exists && provisional && t.time-since < int64(provisionalTTL/time.Second)
}

// setProvisional says whether an agent is foreseen from now on.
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

// publishProvisional takes over what a committed transaction has foreseen.
func (s *Store) publishProvisional(t *tx) {
	for id, provisional := range t.provisional {
		if provisional {
			s.provisional[id] = t.time
		} else {
			delete(s.provisional, id)
		}
	}
}

// loadProvisional makes the table when there is none, forgets in it what is not
// foreseen any more, and reads it. Only a master has one: elsewhere nobody enrols.
func (s *Store) loadProvisional(c *sqlitedb.Conn) error {
	clear(s.provisional)
	if !s.o.Master {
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
		return fmt.Errorf("read which agents are foreseen: %w", err)
	}
	return nil
}

// enrolProvisional gives a foreseen agent the values of its enrolment. What has
// been reported of it meanwhile stays.
func (t *tx) enrolProvisional(a NewAgent) error {
	err := t.exec("UPDATE agent SET name = ?1, ip = coalesce(?2, ip), register_ip = ?3, internal_key = ?4, date_add = ?5,"+
		" `group` = coalesce(?6, `group`) WHERE id = ?7",
		a.Name, a.IP, a.RegisterIP, a.InternalKey, a.DateAdd, a.Group, int64(a.ID))
	if err != nil {
		return err
	}
	r := t.edit(a.ID)
	r.name, r.addedAt = a.Name, a.DateAdd
	r.clearFingerprints()
	if a.IP != nil {
		r.hasIP, r.ip = true, *a.IP
	}
	if a.Group != nil {
		r.group = *a.Group
		t.invalidateGroupsHash()
	}
	return t.setProvisional(a.ID, false)
}
