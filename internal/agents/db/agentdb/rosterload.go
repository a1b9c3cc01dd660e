package agentdb

import (
	"errors"
	"log/slog"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/sqlitedb"
)

const selectRecord = "SELECT id, name, ip, node_name, version, `group`, last_keepalive, date_add, disconnection_time," +
	" connection_status, sync_status, group_sync_status, status_code, internal_key FROM agent"

// loadRoster reloads all in-memory agent records from the agent table. With
// keepFingerprints, each record keeps its fingerprint, the hash that lets us skip data
// that is already stored. Set it only if the hashed columns haven't changed.
func (s *Store) loadRoster(c *sqlitedb.Conn, keepFingerprints bool) error {
	s.roster.seq++ // count all agents as changed, so a sync in progress can't mark them as synced
	s.groupsSeq++
	var records []record
	err := sqlitedb.Select(c, "SELECT count(*) FROM agent", func(st *sqlitedb.Stmt) error {
		records = make([]record, 0, st.ColumnInt(0))
		return nil
	})
	if err != nil {
		return err
	}
	var previous record
	now := monotime.Seconds()
	err = sqlitedb.Select(c, selectRecord+" ORDER BY id", func(st *sqlitedb.Stmt) error {
		r := readRecord(st)
		r.ownStrings(&previous)
		r.seq, r.groupsSeq, r.heardAt = s.roster.seq, s.groupsSeq, now
		if old, ok := s.roster.get(r.id); ok {
			if r.keepalive == old.keepalive {
				r.heardAt = old.heardAt
			}
			if keepFingerprints {
				r.fingerprint, r.ackedFingerprint = old.fingerprint, old.ackedFingerprint
			}
		}
		records, previous = append(records, r), r
		return nil
	})
	if err != nil {
		return err
	}
	s.roster.mu.Lock()
	defer s.roster.mu.Unlock()
	s.roster.records, s.roster.counts = records, nil
	for i := range records {
		s.roster.countLocked(&records[i], 1)
	}
	s.roster.dirtyCount.Store(0)
	return nil
}

// reloadAfterWrite reloads the state in memory after a write that bypassed tx.edit. It
// logs failures.
func (s *Store) reloadAfterWrite(c *sqlitedb.Conn, keepFingerprints bool) {
	err := errors.Join(s.loadRoster(c, keepFingerprints), s.loadProvisional(c))
	if err != nil {
		s.log.Error("Can't reload the agents from the database; lists and counts are out of date until the node restarts.", slog.Any("error", err))
	}
}

// readRecord reads one row of selectRecord.
func readRecord(st *sqlitedb.Stmt) record {
	c := record{
		id:             agent.ID(st.ColumnInt64(0)),
		name:           st.ColumnText(1),
		hasIP:          !st.ColumnIsNull(2),
		ip:             st.ColumnText(2),
		node:           st.ColumnText(3),
		version:        st.ColumnText(4),
		group:          st.ColumnText(5),
		keepalive:      nullTime,
		addedAt:        st.ColumnInt64(7),
		disconnectedAt: nullTime,
		status:         agent.Status(st.ColumnText(9)),
		groupsPending:  st.ColumnText(11) == syncReq,
		code:           nullCode,
		key:            HashKey(st.ColumnText(13)),
	}
	mark, _ := parseMark(st.ColumnText(10))
	c.setMark(mark)
	if !st.ColumnIsNull(8) {
		c.disconnectedAt = st.ColumnInt64(8)
	}
	if !st.ColumnIsNull(12) {
		c.code = int32(st.ColumnInt64(12))
	}
	if !st.ColumnIsNull(6) {
		c.keepalive = st.ColumnInt64(6)
	}
	return c
}

// reloadRecord reads an agent's record back from its row. This is needed when SQLite
// may have converted a value to the column's type.
func (t *tx) reloadRecord(id agent.ID) error {
	err := sqlitedb.Select(t.c, selectRecord+" WHERE id = ?1", func(st *sqlitedb.Stmt) error {
		if r := t.edit(id); r != nil {
			regroups := r.groupsSeq
			*r = readRecord(st)
			r.groupsSeq = regroups
		}
		return nil
	}, int64(id))
	return asQueryError(err)
}
