package agentdb

import (
	"context"
	"hash/maphash"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// Data is the information that an agent sends about itself
// (docs/internals/agentdb.md#agents). A nil string is stored as NULL, with three
// exceptions: a nil AgentIP keeps the stored address, a nil SyncStatus means "synced",
// and nil Labels means no labels.
type Data struct {
	ID agent.ID

	OSName, OSVersion, OSMajor, OSMinor, OSCodename, OSPlatform, OSBuild, OSUname, OSArch *string

	Version, ConfigSum, MergedSum, ManagerHost, NodeName, AgentIP *string

	ConnectionStatus, SyncStatus, GroupConfigStatus *string

	Labels *string // one KEY:VALUE per line
}

// stableFields returns the fields that rarely change, in the order of updateData's
// parameters.
func (d *Data) stableFields() [15]*string {
	return [...]*string{
		d.OSName, d.OSVersion, d.OSMajor, d.OSMinor, d.OSCodename, d.OSPlatform, d.OSBuild, d.OSUname, d.OSArch,
		d.Version, d.ConfigSum, d.MergedSum, d.ManagerHost, d.NodeName, d.GroupConfigStatus,
	}
}

const updateData = "UPDATE agent SET os_name = ?1, os_version = ?2, os_major = ?3, os_minor = ?4, os_codename = ?5," +
	" os_platform = ?6, os_build = ?7, os_uname = ?8, os_arch = ?9, version = ?10, config_sum = ?11," +
	" merged_sum = ?12, manager_host = ?13, node_name = ?14, group_config_status = ?15," +
	" last_keepalive = ?16, connection_status = ?17, sync_status = ?18"

// UpdateData stores an agent's data and sets its last keep-alive to now. The labels
// replace all earlier ones. If a label is rejected, the agent's row and the preceding
// labels are still stored (docs/internals/agentdb.md#labels).
//
// Callers pass the same data with every keep-alive, so unchanged data is not written
// again.
func (s *Store) UpdateData(ctx context.Context, d Data) error {
	fingerprint := s.fingerprint(&d)
	return s.write(ctx, false, func(t *tx) error {
		sync := synced
		if d.SyncStatus != nil {
			sync = t.syncToStore(d.ID, *d.SyncStatus)
		}
		before, known := t.get(d.ID)
		if known && before.fingerprint == fingerprint {
			return t.updateSeen(&d, sync, before.status)
		}
		if err := t.updateAll(&d, sync, before); err != nil {
			return err
		}
		if r := t.edit(d.ID); r != nil {
			r.keepalive, r.node, r.version = t.keepaliveTime(d.ID), orEmpty(d.NodeName), orEmpty(d.Version)
			r.system = System{orEmpty(d.OSName), orEmpty(d.OSPlatform), orEmpty(d.OSVersion)}
			r.configSynced = orEmpty(d.GroupConfigStatus) == synced
			r.clearFingerprints()
			r.setStatus(orEmpty(d.ConnectionStatus), sync)
			if d.AgentIP != nil {
				r.hasIP, r.ip = true, *d.AgentIP
			}
		}
		if err := t.replaceLabels(d.ID, orEmpty(d.Labels)); err != nil {
			return err
		}
		if r := t.edit(d.ID); r != nil {
			r.fingerprint = fingerprint
		}
		return nil
	})
}

// keepaliveTime returns the last_keepalive to store for an agent that was seen just
// now.
func (t *tx) keepaliveTime(id agent.ID) int64 {
	if id == agent.Manager {
		return managerKeepalive
	}
	return t.time
}

// updateSeen does the work of UpdateData when the agent's data hasn't changed. It
// writes only the last keep-alive, the connection status and the sync status.
func (t *tx) updateSeen(d *Data, sync string, before agent.Status) error {
	if mark, valid := parseMark(sync); valid && orEmpty(d.ConnectionStatus) == string(before) {
		return t.setKeepaliveMark(d.ID, t.keepaliveTime(d.ID), mark)
	}
	err := t.exec("UPDATE agent SET last_keepalive = ?1, connection_status = ?2, sync_status = ?3 WHERE id = ?4",
		t.keepaliveTime(d.ID), d.ConnectionStatus, sync, int64(d.ID))
	if err != nil {
		return err
	}
	if r := t.edit(d.ID); r != nil {
		r.keepalive = t.keepaliveTime(d.ID)
		r.setStatus(orEmpty(d.ConnectionStatus), sync)
	}
	return nil
}

func (t *tx) updateAll(d *Data, sync string, before record) error {
	query := updateData + " WHERE id = ?19"
	withIP := d.AgentIP != nil && (!before.hasIP || before.ip != *d.AgentIP)
	if withIP {
		query = updateData + ", ip = ?20 WHERE id = ?19"
	}
	st, err := t.c.Prepare(query)
	if err != nil {
		return asQueryError(err)
	}
	for i, text := range d.stableFields() {
		bindText(st, i+1, text)
	}
	st.BindInt64(16, t.keepaliveTime(d.ID))
	bindText(st, 17, d.ConnectionStatus)
	st.BindText(18, sync)
	st.BindInt64(19, int64(d.ID))
	if withIP {
		st.BindText(20, *d.AgentIP)
	}
	return step(st)
}

func bindText(st *sqlitedb.Stmt, param int, text *string) {
	if text == nil {
		st.BindNull(param)
		return
	}
	st.BindText(param, *text)
}

// replaceLabels replaces all of an agent's labels with the KEY:VALUE lines in text.
func (t *tx) replaceLabels(id agent.ID, text string) error {
	if err := t.deleteLabels(id); err != nil {
		return err
	}
	for line := range strings.SplitSeq(text, "\n") {
		key, value, ok := strings.Cut(line, ":")
		if !ok {
			continue
		}
		if err := t.addLabel(int64(id), key, value); err != nil {
			return err
		}
	}
	return nil
}

// deleteLabels deletes all of an agent's labels. Each change of labels starts with it.
func (t *tx) deleteLabels(id agent.ID) error {
	t.relabelled = append(t.relabelled, id)
	return t.exec("DELETE FROM labels WHERE id = ?1", int64(id))
}

func (t *tx) addLabel(id int64, key, value string) error {
	return t.exec("INSERT INTO labels (id, key, value) VALUES (?1, ?2, ?3)", id, key, value)
}

// fingerprint hashes all of d except the id, the connection status and the sync status.
// It never returns 0.
func (s *Store) fingerprint(d *Data) uint64 {
	var h maphash.Hash
	h.SetSeed(s.seed)
	h.WriteByte('D')
	for _, text := range d.stableFields() {
		hashOptional(&h, text)
	}
	hashOptional(&h, d.AgentIP)
	h.WriteString(orEmpty(d.Labels))
	return h.Sum64() | 1
}

func hashOptional(h *maphash.Hash, text *string) {
	if text != nil {
		h.WriteByte(1)
		h.WriteString(*text)
	}
	h.WriteByte(0)
}
