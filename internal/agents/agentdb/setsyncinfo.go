package agentdb

import (
	"cmp"
	"context"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// SetSyncInfo takes in a report: a JSON array of agents as SyncInfo makes it
// (docs/agentdb.md §7.4). It is ErrSyntax for what is not JSON; nothing is written
// then. Something else than an array writes nothing either. The first agent that
// the database refuses ends the work with a QueryError (or ErrLabelID), those
// before it stay written. Agents without a row are passed over. If they have labels the
// result is an UnknownAgentError, but the others are written.
//
// The newest wins: a row is passed over, with its labels, when it is stale. That
// is the case only when it and ours do not name the same node, so that the agent
// has moved from one to another, and
//
//   - its last keep-alive is before ours or not given, while ours is; or
//   - the two are of the same second and both name a node, ours says active or
//     pending, and the row says neither: the old node noticed that the agent had
//     gone.
//
// "unknown" is no node: an agent has it until it has told its new node more than
// that it is there.
//
// A last keep-alive of ours that lies ahead of our own clock proves nothing: the
// row is taken. Rows of the node that we know the agent at always apply, whatever
// their times, so that its changes of status do, and a clock set back does no
// harm. The times of the report must be by our clock; see SetRelayedInfo for others.
func (s *Store) SetSyncInfo(ctx context.Context, array []byte) error {
	return s.setReport(ctx, array, func(t *tx, ours record, r *infoRow) bool {
		return !t.isStale(&ours, r, r.columns[colLastKeepalive].time())
	})
}

// UnknownAgentError says that a report names agents without a row. The others are stored.
type UnknownAgentError struct{ error }

// Unwrap returns the QueryError.
func (e UnknownAgentError) Unwrap() error { return e.error }

// admission returns whether a row of a report replaces our record.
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

// reportBatch is how many rows of a report are handed to the writer at once.
const reportBatch = 128

// borrowRows returns an empty slice with room for reportPiece rows.
func (s *Store) borrowRows() (rows []infoRow, release func()) {
	p, _ := s.rowPool.Get().(*[]infoRow)
	if p == nil {
		p = new(make([]infoRow, 0, reportBatch))
	}
	return *p, func() {
		clear((*p)[:reportBatch]) // they hold parts of the report
		s.rowPool.Put(p)
	}
}

// setInfo applies rows in their order. The first refusal of the labels of an agent
// without a row goes to unknown: a worker may keep agents that this node has removed.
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
	if err := t.writeFullRow(&ours, r); err != nil {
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

// isStale reports whether a row is older than what we have; see SetSyncInfo. theirs is the
// row's last keep-alive.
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

// isBefore reports whether a last keep-alive is before ours, or not given, while
// ours proves something.
func (t *tx) isBefore(theirs, ours int64) bool {
	return t.isPlausible(ours) && (theirs == nullTime || theirs < ours)
}

// isPlausible reports whether a last keep-alive is known and not ahead of our clock.
func (t *tx) isPlausible(keepalive int64) bool { return keepalive != nullTime && keepalive <= t.time }

// isNode reports whether a name is that of a node.
func isNode(name string) bool { return name != "" && name != unknownNode }

func isConnected(s agent.Status) bool { return s == agent.Active || s == agent.Pending }

const volatileQuery = "UPDATE agent SET last_keepalive = ?1, connection_status = ?2, disconnection_time = ?3," +
	" status_code = ?4, sync_status = 'synced' WHERE id = ?5"

// writeVolatile writes a row of which only what changes often may be new.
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

// costlyColumns are the columns that are written only when they are new, as the index
// in columns: name and address have an index of the table's, and its check of the
// status costs as much as all other columns.
func costlyColumns() [3]int { return [...]int{colName, colIP, colConnectionStatus} }

// differs reports whether one of these is new.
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

// fullRowQuery is the statement for a whole row. Bit i of which says that
// rarelyNew()[i] is written.
func fullRowQuery(which int) string {
	query := fullRowColumns
	for i, assignment := range [...]string{", name = ?1", ", ip = ?2", ", connection_status = ?19"} {
		if which&(1<<i) != 0 {
			query += assignment
		}
	}
	return query + " WHERE id = ?22"
}

// writeFullRow writes a whole row.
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

// updateRecord brings an agent's record up to date with a row that was written, whose
// fingerprint it loses if the row is not as agents' rows are.
func (t *tx) updateRecord(id agent.ID, r *infoRow) error {
	if !r.hasExpectedTypes() {
		return t.reloadRecord(id)
	}
	c := t.edit(id)
	c.syncreq, c.syncDirty = false, false
	c.name = r.columns[colName].text
	c.hasIP, c.ip = r.columns[colIP].kind == text, r.columns[colIP].text
	c.node = r.columns[colNodeName].text
	c.version = r.columns[colVersion].text
	c.status = agent.Status(r.columns[colConnectionStatus].text)
	c.disconnectedAt, c.keepalive, c.code = r.columns[colDisconnectionTime].time(), r.columns[colLastKeepalive].time(), nullCode
	if code := &r.columns[colStatusCode]; code.kind == number {
		c.code = code.number
	}
	return nil
}

// time is the value of a column that holds a time.
func (v *value) time() int64 {
	if v.kind != number {
		return nullTime
	}
	return int64(v.number)
}

// onlyKeepalive reports whether of what changes often only the last keep-alive
// may be new.
func (r *infoRow) onlyKeepalive(ours *record) bool {
	status, code := &r.columns[colConnectionStatus], &r.columns[colStatusCode]
	return status.kind == text && status.text == string(ours.status) && code.kind == number && code.number == ours.code &&
		r.columns[colLastKeepalive].kind == number && r.columns[colDisconnectionTime].kind == number &&
		r.columns[colDisconnectionTime].time() == ours.disconnectedAt
}

// hasExpectedTypes reports whether numbers are numbers and texts are texts.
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

// setLabels replaces an agent's labels by those of the row, if it has any list.
func (t *tx) setLabels(id agent.ID, r *infoRow) error {
	if !r.hasLabels {
		return nil
	}
	if c := t.edit(id); c != nil {
		c.clearFingerprints()
	}
	if err := t.exec("DELETE FROM labels WHERE id = ?1", int64(id)); err != nil {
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
