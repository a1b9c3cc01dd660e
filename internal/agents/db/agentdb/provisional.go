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

// isProvisional reports whether FollowAgents has added an agent from client.keys, and enrolment
// hasn't inserted it yet. The table t_foreseen lists these agents, each with the time it was
// added. Only a master has the table, because only a master enrols agents.
func (t *tx) isProvisional(id agent.ID) (provisional bool, err error) {
	if _, exists := t.get(id); !exists || !t.s.hasProvisional {
		return false, nil
	}
	err = sqlitedb.Select(t.c, "SELECT 1 FROM t_foreseen WHERE id = ?1 AND since > ?2", func(*sqlitedb.Stmt) error {
		provisional = true
		return nil
	}, int64(id), t.time-int64(provisionalTTL/time.Second))
	return provisional, asQueryError(err)
}

// prepareProvisional creates the table t_foreseen on a master.
func (s *Store) prepareProvisional(c *sqlitedb.Conn) error {
	s.hasProvisional = false
	if !s.master.Load() {
		return nil
	}
	if err := sqlitedb.Exec(c, provisionalTable); err != nil {
		return fmt.Errorf("create the table of provisional agents: %w", err)
	}
	s.hasProvisional = true
	return nil
}

// expireProvisional is like prepareProvisional, and also deletes the rows that have expired or
// whose agent doesn't exist.
func (s *Store) expireProvisional(c *sqlitedb.Conn) error {
	if err := s.prepareProvisional(c); err != nil || !s.hasProvisional {
		return err
	}
	return sqlitedb.Exec(c, "DELETE FROM t_foreseen WHERE since <= ?1 OR id NOT IN (SELECT id FROM agent)", time.Now().Add(-provisionalTTL).Unix())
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
		t.noteRegrouping(a.ID)
	}
	if err := t.assignCommitted(a.ID); err != nil {
		return err
	}
	return t.exec("DELETE FROM t_foreseen WHERE id = ?1", int64(a.ID))
}
