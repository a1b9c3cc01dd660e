package agentdb

import (
	"context"

	"testudo/internal/installation/agent"
)

// The values of the columns group_sync_status and sync_status. sync_status has two further
// values; see syncMark.
const (
	synced  = "synced"
	syncReq = "syncreq"
)

// NewAgent describes an agent to insert (docs/internals/agentdb.md#agents). A nil
// string is stored as NULL.
type NewAgent struct {
	ID          agent.ID
	Name        string
	DateAdd     int64 // seconds since 1970
	IP          *string
	RegisterIP  *string
	InternalKey *string
	Group       *string
}

// InsertAgent adds an agent that has never connected. It returns a QueryError if the id
// is taken. There is one exception, on a master: if FollowAgents has just added the
// agent from client.keys, the first InsertAgent for that id updates the existing row
// instead. On an elected master, both methods give the agent the groups that the ledger
// has for it.
func (s *Store) InsertAgent(ctx context.Context, a NewAgent) error {
	return s.write(ctx, true, func(t *tx) error {
		if provisional, err := t.isProvisional(a.ID); err != nil {
			return err
		} else if provisional {
			return t.enrolProvisional(a)
		}
		return t.insertAgents([]NewAgent{a})
	})
}

// unknownNode is the node_name of an agent that has never connected.
const unknownNode = "unknown"

func orEmpty(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// RenameAgent changes an agent's name. As with all updates, an unknown id is not an
// error.
func (s *Store) RenameAgent(ctx context.Context, id agent.ID, name string) error {
	return s.write(ctx, true, func(t *tx) error {
		if err := t.exec("UPDATE agent SET name = ?1 WHERE id = ?2", name, int64(id)); err != nil {
			return err
		}
		if r := t.edit(id); r != nil {
			r.name = name
			r.clearFingerprints()
		}
		return nil
	})
}

// DeleteAgent removes an agent with its labels and group memberships.
func (s *Store) DeleteAgent(ctx context.Context, id agent.ID) error {
	return s.writeGroups(ctx, func(t *tx) error { return t.deleteAgent(id) })
}

// DeleteRemovedAgent is like DeleteAgent, for an agent whose key the key store has just
// removed. It doesn't write to the ledger: the key store has already deleted the agent's
// groups there, and a new agent may have reused the id by now.
func (s *Store) DeleteRemovedAgent(ctx context.Context, id agent.ID) error {
	return s.write(ctx, true, func(t *tx) error { return t.deleteAgent(id) })
}

// DeleteFormerHolder is like DeleteRemovedAgent for the id of a key, but keeps a row that has this key.
func (s *Store) DeleteFormerHolder(ctx context.Context, key agent.Key) error {
	return s.write(ctx, true, func(t *tx) error {
		if r, exists := t.get(key.ID); !exists || r.key == HashKey(key.Secret.Reveal()) {
			return nil
		}
		return t.deleteAgent(key.ID)
	})
}

func (t *tx) deleteAgent(id agent.ID) error {
	if err := t.exec("DELETE FROM agent WHERE id = ?1", int64(id)); err != nil {
		return err
	}
	t.noteRemoval(id)
	t.remove(id)
	t.noteRegrouping(id)
	return nil
}

// UpdateKeepalive sets an agent's last keep-alive to now, stores its connection status,
// and clears its disconnection time and status code.
func (s *Store) UpdateKeepalive(ctx context.Context, id agent.ID, status, sync string) error {
	return s.write(ctx, false, func(t *tx) error {
		before, known := t.get(id)
		sync := t.syncToStore(id, sync)
		mark, valid := parseMark(sync)
		if known && string(before.status) == status && before.disconnectedAt == 0 && before.code == 0 && valid {
			return t.setKeepaliveMark(id, t.time, mark)
		}
		err := t.exec("UPDATE agent SET last_keepalive = ?1, connection_status = ?2, sync_status = ?3,"+
			" disconnection_time = 0, status_code = 0 WHERE id = ?4", t.time, status, sync, int64(id))
		if err != nil {
			return err
		}
		if r := t.edit(id); r != nil {
			r.keepalive, r.disconnectedAt, r.code = t.time, 0, 0
			r.setStatus(status, sync)
		}
		return nil
	})
}

// clearFingerprints resets fingerprint and ackedFingerprint. Call it after a write that
// may have changed the columns that these hashes cover.
func (r *record) clearFingerprints() { r.fingerprint, r.ackedFingerprint = 0, 0 }

// setStatus updates the record after connection_status and sync_status were written to
// the row.
func (r *record) setStatus(status, sync string) {
	mark, _ := parseMark(sync)
	r.status = agent.Status(status)
	r.setMark(mark)
}

// UpdateConnectionStatus stores an agent's connection status and the status code that
// explains it. The disconnection time becomes now if the status is disconnected, and 0
// otherwise.
func (s *Store) UpdateConnectionStatus(ctx context.Context, id agent.ID, status, sync string, code int64) error {
	return s.write(ctx, false, func(t *tx) error {
		sync, disconnectedAt := t.syncToStore(id, sync), int64(0)
		if status == string(agent.Disconnected) {
			disconnectedAt = t.time
		}
		err := t.exec("UPDATE agent SET connection_status = ?1, sync_status = ?2, disconnection_time = ?3,"+
			" status_code = ?4 WHERE id = ?5", status, sync, disconnectedAt, code, int64(id))
		if err != nil {
			return err
		}
		if r := t.edit(id); r != nil {
			r.disconnectedAt, r.code = disconnectedAt, int32(code)
			r.setStatus(status, sync)
		}
		return nil
	})
}

// UpdateStatusCode stores an agent's status code and version.
func (s *Store) UpdateStatusCode(ctx context.Context, id agent.ID, code int64, sync string, version *string) error {
	return s.write(ctx, false, func(t *tx) error {
		sync := t.syncToStore(id, sync)
		err := t.exec("UPDATE agent SET status_code = ?1, version = ?2, sync_status = ?3 WHERE id = ?4",
			code, version, sync, int64(id))
		if err != nil {
			return err
		}
		if r := t.edit(id); r != nil {
			r.code, r.version = int32(code), orEmpty(version)
			r.clearFingerprints()
			r.setStatus(string(r.status), sync)
		}
		return nil
	})
}
