package agentdb

import (
	"errors"
	"log/slog"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/setdiff"
	"testudo/internal/platform/sqlitedb"
)

const selectRecord = "SELECT id, name, ip, node_name, version, `group`, last_keepalive, date_add, disconnection_time," +
	" connection_status, sync_status, status_code, internal_key, os_name, os_platform, os_version," +
	" (group_sync_status = 'syncreq') + 2 * (group_config_status = 'synced') + 4 * (group_hash IS NOT NULL) + 8 * (ip IS NOT NULL)" +
	" FROM agent"

// loadRoster reloads all in-memory agent records from the agent table. With
// keepFingerprints, each record keeps its fingerprint, the hash that lets us skip data
// that is already stored. Set it only if the hashed columns haven't changed.
func (s *Store) loadRoster(c *sqlitedb.Conn, keepFingerprints bool) error {
	s.roster.seq++ // count all agents as changed, so a sync in progress can't mark them as synced
	s.groupsSeq++
	all, now := new(records), monotime.Seconds()
	var row recordReader
	err := sqlitedb.Select(c, selectRecord+" ORDER BY id", func(st *sqlitedb.Stmt) error {
		r := row.read(st)
		r.seq, r.groupsSeq, r.heardAt = s.roster.seq, s.groupsSeq, now
		if old, ok := s.roster.get(r.id); ok {
			if r.keepalive == old.keepalive {
				r.heardAt = old.heardAt
			}
			if keepFingerprints {
				r.fingerprint, r.ackedFingerprint = old.fingerprint, old.ackedFingerprint
			}
		}
		all.put(r)
		if r.grouped {
			all.sumGroups(r.id, "", r.group)
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = sqlitedb.Select(c, "SELECT count(*) FROM belongs", func(st *sqlitedb.Stmt) error {
		all.inconsistent = st.ColumnInt(0) != all.countMemberships()
		return nil
	})
	if err != nil {
		return err
	}
	if err := all.loadAlerts(c); err != nil {
		return err
	}
	s.roster.mu.Lock()
	defer s.roster.mu.Unlock()
	all.number = s.roster.number + groupbatch.MaxEntries + 1 // the earlier changes are unknown now
	s.roster.records = *all
	s.roster.dirtyCount.Store(0)
	s.membershipsSignal.notify()
	return nil
}

// reloadAfterWrite reloads the state in memory after a write that bypassed tx.edit. It
// logs failures.
func (s *Store) reloadAfterWrite(c *sqlitedb.Conn, keepFingerprints bool) {
	tableErr := sqlitedb.Exec(c, silenceTable) // the write may have dropped it
	err := errors.Join(tableErr, s.loadRoster(c, keepFingerprints), s.prepareProvisional(c))
	if err != nil {
		s.log.Error("Can't reload the agents from the database; lists and counts are out of date until the node restarts.", slog.Any("error", err))
	}
}

// recordReader reads rows of selectRecord. It allocates a string only if it differs from the
// previous row's.
type recordReader struct {
	record
	sync string
	buf  []byte
}

// read returns the current row. The record is valid until the next call.
func (c *recordReader) read(st *sqlitedb.Stmt) *record {
	text := func(column int, previous string) string {
		if c.buf = sqlitedb.AppendColumn(c.buf[:0], st, column); string(c.buf) == previous {
			return previous
		}
		return string(c.buf)
	}
	number := func(column int, null int64) int64 {
		if n := st.ColumnInt64(column); n != 0 || !st.ColumnIsNull(column) {
			return n
		}
		return null
	}
	flags := st.ColumnInt64(16)
	c.record = record{
		id: agent.ID(st.ColumnInt64(0)), name: text(1, c.name), ip: text(2, c.ip),
		node: text(3, c.node), version: text(4, c.version), group: text(5, c.group),
		keepalive: number(6, nullTime), addedAt: st.ColumnInt64(7), disconnectedAt: number(8, nullTime),
		status: agent.Status(text(9, string(c.status))), code: int32(number(11, nullCode)),
		system:        System{text(13, c.system.Name), text(14, c.system.Platform), text(15, c.system.Version)},
		groupsPending: flags&1 != 0, configSynced: flags&2 != 0, grouped: flags&4 != 0, hasIP: flags&8 != 0,
	}
	c.sync = text(10, c.sync)
	mark, _ := parseMark(c.sync)
	c.setMark(mark)
	c.buf = sqlitedb.AppendColumn(c.buf[:0], st, 12)
	c.key = KeyHash(setdiff.Hash(c.buf))
	return &c.record
}

// readRecord reads one row of selectRecord.
func readRecord(st *sqlitedb.Stmt) record { return *new(recordReader).read(st) }

// reloadRecord reads an agent's record back from its row. This is needed when SQLite
// may have converted a value to the column's type.
func (t *tx) reloadRecord(id agent.ID) error {
	err := sqlitedb.Select(t.c, selectRecord+" WHERE id = ?1", func(st *sqlitedb.Stmt) error {
		if r := t.edit(id); r != nil {
			regroups, alert := r.groupsSeq, r.alert
			*r = readRecord(st)
			r.groupsSeq, r.alert = regroups, alert
		}
		return nil
	}, int64(id))
	return asQueryError(err)
}
