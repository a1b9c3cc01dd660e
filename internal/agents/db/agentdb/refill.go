package agentdb

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
)

// refill rebuilds the database at path after another program has overwritten the open
// file in place (see sqlitedb.Protection). Agents, their states and their groups come
// from memory, and keys from client.keys. Labels and operating system details come from
// whatever could be saved of the old file, or else from a backup. They may be out of
// date until the agents send them again.
func (s *Store) refill(ctx context.Context, path string) error {
	if s.checkAndUpgrade(ctx, path, s.Schema()) != nil {
		name, err := s.unpackNewest(ctx, path)
		if err != nil {
			return err
		}
		s.log.Warn("The overwritten agent database can't be read. Agents, states and groups are restored from memory; "+
			"labels and operating systems are those of the last backup until the agents report them again.", slog.String("backup", name))
	}
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{
		Path: path, Rollback: true, Setup: func(c *sqlitedb.Conn) error { return setUp(c, s.Schema()) },
	})
	if err != nil {
		return err
	}
	err = db.Write(ctx, func(c *sqlitedb.Conn) error {
		if err := sqlitedb.ExecAll(c, provisionalTable, silenceTable); err != nil {
			return err
		}
		if err := s.writeRoster(c); err != nil {
			return err
		}
		if err := s.writeMissingKeys(c); err != nil {
			return err
		}
		return emptyJournal(c)
	})
	s.noteBulkChange()
	s.replacedSignal.notify() // makes package reconcile restore empty groups and the manager's row
	return errors.Join(err, db.Close())
}

// unpackNewest replaces path with the newest usable backup and returns its name. If
// there is none, it removes path.
func (s *Store) unpackNewest(ctx context.Context, path string) (string, error) {
	names, _ := s.Backups() // ignore the error: the backup directory may be gone too
	for _, name := range slices.Backward(names) {
		if err := os.RemoveAll(path); err != nil {
			return "", err
		}
		if unpack(ctx, filepath.Join(s.backupOptions().Dir, name), path) == nil && s.checkAndUpgrade(ctx, path, s.Schema()) == nil {
			return name, nil
		}
	}
	return "none", os.RemoveAll(path)
}

// writeRoster makes the agent table match the agent records that the store keeps in
// memory (the roster).
func (s *Store) writeRoster(c *sqlitedb.Conn) error {
	var stale []agent.ID
	ids := s.roster.clearFingerprints() // so that each agent's next update writes all columns
	err := sqlitedb.Select(c, "SELECT id, date_add FROM agent", func(st *sqlitedb.Stmt) error {
		id := agent.ID(st.ColumnInt64(0))
		if r, ok := s.roster.get(id); !ok || id != agent.Manager && r.addedAt != st.ColumnInt64(1) {
			stale = append(stale, id) // the agent was removed, or a new agent has reused its id
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, id := range stale {
		if err := sqlitedb.Exec(c, "DELETE FROM agent WHERE id = ?1", id); err != nil {
			return err
		}
	}
	for _, id := range ids {
		r, _ := s.roster.get(id)
		if err := writeRecord(c, &r); err != nil {
			return err
		}
	}
	return nil
}

// clearFingerprints resets the fingerprints of all agents, and returns their ids.
func (r *roster) clearFingerprints() (ids []agent.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for b, e := range r.entries(beforeAll, anyTrait) {
		e.fingerprint, e.ackedFingerprint, ids = 0, 0, append(ids, b.id(e))
	}
	return ids
}

func writeRecord(c *sqlitedb.Conn, r *record) error {
	const (
		columns = "name, ip, node_name, version, last_keepalive, date_add, disconnection_time," +
			" connection_status, sync_status, group_sync_status, status_code, os_name, os_platform, os_version, group_config_status"
		values = "?2, iif(?3, ?4, NULL), nullif(?5, ''), nullif(?6, ''), ?7, ?8, ?9, ?10, ?11, ?12, nullif(?13, ?14)," +
			" nullif(?15, ''), nullif(?16, ''), nullif(?17, ''), iif(?18, 'synced', 'not synced')"
		upsert = "INSERT INTO agent (id, " + columns + ") VALUES (?1, " + values + ")" +
			" ON CONFLICT DO UPDATE SET (" + columns + ") = (" + values + ")"
	)
	err := sqlitedb.Exec(c, upsert, r.id, r.name, r.hasIP, r.ip, r.node, r.version, timeOrNil(r.keepalive), r.addedAt,
		timeOrNil(r.disconnectedAt), r.status, r.storedMark().String(), markIf(r.groupsPending).String(), r.code, nullCode,
		r.system.Name, r.system.Platform, r.system.Version, r.configSynced)
	if err != nil {
		return err
	}
	return rewriteGroups(c, r.id, splitGroups(r.group))
}

// writeMissingKeys copies keys and registration addresses from client.keys into the
// rows that have no key.
func (s *Store) writeMissingKeys(c *sqlitedb.Conn) (err error) {
	f, readErr := os.Open(s.homePath(layout.Keys))
	if readErr == nil {
		defer f.Close()
		_, readErr = agent.ReadKeys(f, agent.KeyLimits{}, func(k agent.Key) {
			if err == nil && !k.Removed {
				err = sqlitedb.Exec(c, "UPDATE agent SET register_ip = ?2, internal_key = ?3 WHERE id = ?1 AND internal_key IS NULL", k.ID, k.Address, k.Secret.Reveal())
			}
		})
	}
	if readErr != nil {
		s.log.Warn("Can't copy the keys into the rebuilt agent database; the API may show agents without a key.", slog.Any("error", readErr))
	}
	return err
}
