package agentdb

import (
	"cmp"
	"context"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/jsontext"
)

// SetSyncInfo applies a worker's report, a JSON array of agents in the format of
// SyncInfo (docs/internals/agentdb.md#sync-agent-info-set). For invalid JSON it
// writes nothing and returns ErrSyntax. Valid JSON that isn't an array is ignored. If
// the database rejects an agent, the call ends with a QueryError or ErrLabelID; the
// preceding agents stay written. Unknown agents are skipped. If an unknown agent has
// labels, the call returns an UnknownAgentError but still writes the others.
//
// When an agent moves between nodes, their reports may arrive out of order, so stale
// rows are skipped with their labels. A row that names the same node as the stored row
// is stale only as tx.isOutdated says. Any other row is stale if
//
//   - its last keep-alive is missing or earlier than the stored one; or
//   - both keep-alives are equal, both rows name a node, and only the stored row is
//     active or pending. The row then comes from the old node, which has just noticed
//     that the agent left.
//
// The node name "unknown", which an agent has until it first sends its data, doesn't
// count as a node.
//
// A stored keep-alive in the future is not trusted, so the reported row wins. Rows from
// the agent's current node otherwise win, so that status changes apply and a clock that
// was set back does no harm. The report's times must already be converted to our clock;
// otherwise use SetRelayedInfo.
func (s *Store) SetSyncInfo(ctx context.Context, array []byte) error {
	return s.setReport(ctx, array, func(t *tx, ours record, r *infoRow) bool {
		return !t.isStale(&ours, r, r.columns[colLastKeepalive].time()) && !t.isOutdated(&ours, r.connection())
	})
}

// UnknownAgentError is returned by SetSyncInfo if a worker's report contains labels for
// an agent that doesn't exist. The other agents in the report have still been stored.
type UnknownAgentError struct{ error }

// Unwrap returns the QueryError.
func (e UnknownAgentError) Unwrap() error { return e.error }

// admission reports whether a reported row should replace the stored record.
type admission func(t *tx, ours record, r *infoRow) bool

func (s *Store) setReport(ctx context.Context, array []byte, admit admission) error {
	scan := newScanner(string(array))
	if jsontext.Validate(scan.Rest(), maxDepth) != nil {
		return ErrSyntax
	}
	if scan.Peek() != '[' {
		return nil
	}
	rows, release := s.borrowRows()
	defer release()
	var failed, unknown error
	flush := func() {
		if len(rows) > 0 {
			failed = s.write(ctx, false, func(t *tx) error { return t.setInfo(rows, admit, &unknown) })
		}
		rows = rows[:0]
	}
	for scan.Enter('['); failed == nil && scan.More(']'); {
		rows = rows[:len(rows)+1]
		scan.infoRow(&rows[len(rows)-1]) // cannot fail: the text is valid
		if len(rows) == cap(rows) {
			flush()
		}
	}
	flush()
	return cmp.Or(failed, unknown)
}

// reportBatch is how many rows of a report are written in one operation.
const reportBatch = 128

// borrowRows takes an empty slice with a capacity of reportBatch from a pool; release
// puts it back. Pooling halves the bytes allocated in BenchmarkSetSyncInfo.
func (s *Store) borrowRows() (rows []infoRow, release func()) {
	p, _ := s.rowPool.Get().(*[]infoRow)
	if p == nil {
		p = new(make([]infoRow, 0, reportBatch))
	}
	return *p, func() {
		clear((*p)[:reportBatch]) // the rows' strings point into the report and would keep it in memory
		s.rowPool.Put(p)
	}
}

// setInfo stores the reported rows in order and stops at the first error. However, it
// continues if a row fails because it has labels for an unknown agent: a worker may
// still report agents that this node has removed. The first error of that kind is
// stored in *unknown.
func (t *tx) setInfo(rows []infoRow, admit admission, unknown *error) error {
	for i := range rows {
		r := &rows[i]
		err := t.setAgent(r, admit)
		if err == nil {
			continue
		}
		if _, known := t.get(agent.ID(r.id.number)); known || r.id.kind != number {
			return err
		}
		*unknown = cmp.Or[error](*unknown, UnknownAgentError{err})
	}
	return nil
}

func (t *tx) setAgent(r *infoRow, admit admission) error {
	if r.id.kind != number {
		if r.hasLabels {
			return ErrLabelID
		}
		return nil
	}
	id := agent.ID(r.id.number)
	ours, known := t.get(id)
	if !known {
		return t.setLabels(id, r)
	}
	if !admit(t, ours, r) {
		return nil
	}
	fingerprint := r.fingerprint()
	if ours.fingerprint == fingerprint {
		if r.onlyKeepalive(&ours) {
			return t.setKeepalive(id, int64(r.columns[colLastKeepalive].number), false)
		}
		return t.writeVolatile(id, r)
	}
	return t.writeReported(&ours, r, fingerprint)
}

// writeReported replaces an agent's row and labels.
func (t *tx) writeReported(ours *record, r *infoRow, fingerprint uint64) error {
	id := ours.id
	if err := t.writeFullRow(ours, r); err != nil {
		return err
	}
	if err := t.updateRecord(id, r); err != nil {
		return err
	}
	if err := t.setLabels(id, r); err != nil {
		return err
	}
	c := t.edit(id)
	c.clearFingerprints()
	c.fingerprint = fingerprint
	return nil
}

// isStale reports whether a reported row is older than the stored record; see
// SetSyncInfo. theirs is the row's last keep-alive.
func (t *tx) isStale(ours *record, r *infoRow, theirs int64) bool {
	node := &r.columns[colNodeName]
	named := node.kind == text && isNode(node.text)
	if named && ours.node == node.text {
		return false
	}
	if theirs != ours.keepalive {
		return t.isBefore(theirs, ours.keepalive)
	}
	return named && isNode(ours.node) && t.isPlausible(theirs) &&
		isConnected(ours.status) && !isConnected(agent.Status(r.columns[colConnectionStatus].text))
}

// isBefore reports whether the reported keep-alive (theirs) is missing or earlier than
// the stored one (ours). It returns false if the stored one is missing or in the
// future.
func (t *tx) isBefore(theirs, ours int64) bool {
	return t.isPlausible(ours) && (theirs == nullTime || theirs < ours)
}

// isPlausible reports whether a last keep-alive is known and not ahead of our clock.
func (t *tx) isPlausible(keepalive int64) bool { return keepalive != nullTime && keepalive <= t.time }

// isNode reports whether name is a real node name, not "" or "unknown".
func isNode(name string) bool { return name != "" && name != unknownNode }

func isConnected(s agent.Status) bool { return s == agent.Active || s == agent.Pending }

const volatileQuery = "UPDATE agent SET last_keepalive = ?1, connection_status = ?2, disconnection_time = ?3," +
	" status_code = ?4, sync_status = 'synced' WHERE id = ?5"

// writeVolatile writes only an agent's frequently changing columns, which are listed in
// volatileQuery. Use it if the other columns haven't changed.
func (t *tx) writeVolatile(id agent.ID, r *infoRow) error {
	st, err := t.c.Prepare(volatileQuery)
	if err != nil {
		return asQueryError(err)
	}
	for i := stableColumns; i < allColumns; i++ {
		bind(st, i-stableColumns+1, &r.columns[i])
	}
	st.BindInt64(5, int64(id))
	if err := step(st); err != nil {
		return err
	}
	return t.updateRecord(id, r)
}

const fullRowColumns = "UPDATE agent SET os_name = ?3, os_version = ?4, os_major = ?5, os_minor = ?6, os_codename = ?7," +
	" os_build = ?8, os_platform = ?9, os_uname = ?10, os_arch = ?11, version = ?12, config_sum = ?13, merged_sum = ?14," +
	" manager_host = ?15, node_name = ?16, group_config_status = ?17, last_keepalive = ?18," +
	" disconnection_time = ?20, status_code = ?21, sync_status = 'synced'"

// costlyColumns returns the columns that writeFullRow writes only if they have changed
// (BenchmarkSetSyncInfo/full). name and ip are indexed, and the CHECK on
// connection_status costs as much as all other columns together.
func costlyColumns() [3]int { return [...]int{colName, colIP, colConnectionStatus} }

// differs reports whether col, one of costlyColumns, differs from the stored record.
func (r *infoRow) differs(col int, ours *record) bool {
	v := &r.columns[col]
	switch col {
	case colName:
		return v.kind != text || v.text != ours.name
	case colIP:
		return v.kind == number || (v.kind == text) != ours.hasIP || v.text != ours.ip
	default:
		return v.kind != text || v.text != string(ours.status)
	}
}

// fullRowQuery returns the UPDATE statement for writeFullRow. The argument is a bit
// mask that selects the optional columns: if bit i is set, the statement also writes
// costlyColumns()[i].
func fullRowQuery(which int) string {
	query := fullRowColumns
	for i, assignment := range [...]string{", name = ?1", ", ip = ?2", ", connection_status = ?19"} {
		if which&(1<<i) != 0 {
			query += assignment
		}
	}
	return query + " WHERE id = ?22"
}

// writeFullRow writes all columns of a row that a worker reported. It skips the columns
// that are slow to write (costlyColumns) if they haven't changed.
func (t *tx) writeFullRow(ours *record, r *infoRow) error {
	which, same := 0, [allColumns]bool{}
	for i, col := range costlyColumns() {
		if same[col] = !r.differs(col, ours); !same[col] {
			which |= 1 << i
		}
	}
	if t.fullRowQueries[which] == "" {
		t.fullRowQueries[which] = fullRowQuery(which)
	}
	st, err := t.c.Prepare(t.fullRowQueries[which])
	if err != nil {
		return asQueryError(err)
	}
	for i := range r.columns {
		if !same[i] {
			bind(st, i+1, &r.columns[i])
		}
	}
	st.BindInt64(22, int64(ours.id))
	return step(st)
}

// updateRecord updates an agent's in-memory record after its row was written. If r has
// values of unexpected types, which SQLite may have converted, the record is read back
// from the table instead. That resets its fingerprints.
func (t *tx) updateRecord(id agent.ID, r *infoRow) error {
	if !r.hasExpectedTypes() {
		return t.reloadRecord(id)
	}
	c := t.edit(id)
	before := c.connection()
	c.syncreq, c.syncDirty = false, false
	c.name = r.columns[colName].text
	c.hasIP, c.ip = r.columns[colIP].kind == text, r.columns[colIP].text
	c.node = r.columns[colNodeName].text
	c.version = r.columns[colVersion].text
	c.system = System{r.columns[colOSName].text, r.columns[colOSPlatform].text, r.columns[colOSVersion].text}
	c.configSynced = r.columns[colGroupConfigStatus].text == synced
	now := r.connection()
	c.status = now.Status
	c.keepalive = now.Keepalive
	c.disconnectedAt = now.DisconnectedAt
	c.code = now.Code
	c.noteReport(before)
	return nil
}

func (r *infoRow) connection() agentreport.Connection {
	c := agentreport.Connection{
		Status:         agent.Status(r.columns[colConnectionStatus].text),
		Code:           nullCode,
		Keepalive:      r.columns[colLastKeepalive].time(),
		DisconnectedAt: r.columns[colDisconnectionTime].time(),
	}
	if code := &r.columns[colStatusCode]; code.kind == number {
		c.Code = code.number
	}
	return c
}

// time returns v as a time, or nullTime if it isn't a number.
func (v *value) time() int64 {
	if v.kind != number {
		return nullTime
	}
	return int64(v.number)
}

// onlyKeepalive reports whether r's connection status, status code and disconnection
// time equal those of the stored record, so that only the last keep-alive needs
// writing.
func (r *infoRow) onlyKeepalive(ours *record) bool {
	status, code := &r.columns[colConnectionStatus], &r.columns[colStatusCode]
	return status.kind == text && status.text == string(ours.status) && code.kind == number && code.number == ours.code &&
		r.columns[colLastKeepalive].kind == number && r.columns[colDisconnectionTime].kind == number &&
		r.columns[colDisconnectionTime].time() == ours.disconnectedAt
}

// hasExpectedTypes reports whether every value that is present has the type of its
// column.
func (r *infoRow) hasExpectedTypes() bool {
	for i := range r.columns {
		k := r.columns[i].kind
		isNumber := i == colLastKeepalive || i == colDisconnectionTime || i == colStatusCode
		if k == number && !isNumber || k == text && isNumber {
			return false
		}
	}
	return true
}

// setLabels replaces an agent's labels with those of the row, if the row has a labels
// array.
func (t *tx) setLabels(id agent.ID, r *infoRow) error {
	if !r.hasLabels {
		return nil
	}
	if c := t.edit(id); c != nil {
		c.clearFingerprints()
	}
	if err := t.deleteLabels(id); err != nil {
		return err
	}
	for i := range r.labels {
		l := &r.labels[i]
		if err := t.addLabel(int64(l.id), l.key, l.value); err != nil {
			return err
		}
		if c := t.edit(agent.ID(l.id)); c != nil {
			c.clearFingerprints()
		}
	}
	return nil
}
