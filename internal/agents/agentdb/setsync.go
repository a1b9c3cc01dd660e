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
		return !t.stale(&ours, r, r.columns[colLastKeepalive].time())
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
	rows, giveBack := s.someRows()
	defer giveBack()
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

// reportPiece is how many rows of a report are handed to the writer at once.
const reportPiece = 128

// someRows returns an empty slice with room for reportPiece rows.
func (s *Store) someRows() (rows []infoRow, giveBack func()) {
	p, _ := s.rowPool.Get().(*[]infoRow)
	if p == nil {
		p = new(make([]infoRow, 0, reportPiece))
	}
	return *p, func() {
		clear((*p)[:reportPiece]) // they hold parts of the report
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
	print := r.fingerprint()
	if ours.print == print {
		if r.onlyKeepalive(&ours) {
			return t.touch(id, int64(r.columns[colLastKeepalive].number), false)
		}
		return t.setFast(id, r)
	}
	if err := t.setAll(&ours, r); err != nil {
		return err
	}
	if err := t.takeOver(id, r); err != nil {
		return err
	}
	if err := t.setLabels(id, r); err != nil {
		return err
	}
	c := t.edit(id)
	c.rewritten()
	c.print = print
	return nil
}

// stale reports whether a row is older than what we have; see SetSyncInfo. theirs is the
// row's last keep-alive.
func (t *tx) stale(ours *record, r *infoRow, theirs int64) bool {
	node := &r.columns[colNodeName]
	named := node.kind == text && isNode(node.text)
	if named && ours.node == node.text {
		return false
	}
	if theirs != ours.keepalive {
		return t.isBefore(theirs, ours.keepalive)
	}
	return named && isNode(ours.node) && t.proves(theirs) &&
		isConnected(ours.status) && !isConnected(agent.Status(r.columns[colConnectionStatus].text))
}

// isBefore reports whether a last keep-alive is before ours, or not given, while
// ours proves something.
func (t *tx) isBefore(theirs, ours int64) bool {
	return t.proves(ours) && (theirs == noKeepalive || theirs < ours)
}

// proves reports whether a last keep-alive is known and not ahead of our clock.
func (t *tx) proves(keepalive int64) bool { return keepalive != noKeepalive && keepalive <= t.time }

// isNode reports whether a name is that of a node.
func isNode(name string) bool { return name != "" && name != unknownNode }

func isConnected(s agent.Status) bool { return s == agent.Active || s == agent.Pending }

const setFastQuery = "UPDATE agent SET last_keepalive = ?1, connection_status = ?2, disconnection_time = ?3," +
	" status_code = ?4, sync_status = 'synced' WHERE id = ?5"

// setFast writes a row of which only what changes often may be new.
func (t *tx) setFast(id agent.ID, r *infoRow) error {
	st, err := t.c.Prepare(setFastQuery)
	if err != nil {
		return asQuery(err)
	}
	for i := slowColumns; i < allColumns; i++ {
		bind(st, i-slowColumns+1, &r.columns[i])
	}
	st.BindInt64(5, int64(id))
	if err := step(st); err != nil {
		return err
	}
	return t.takeOver(id, r)
}

const setAllColumns = "UPDATE agent SET os_name = ?3, os_version = ?4, os_major = ?5, os_minor = ?6, os_codename = ?7," +
	" os_build = ?8, os_platform = ?9, os_uname = ?10, os_arch = ?11, version = ?12, config_sum = ?13, merged_sum = ?14," +
	" manager_host = ?15, node_name = ?16, group_config_status = ?17, last_keepalive = ?18," +
	" disconnection_time = ?20, status_code = ?21, sync_status = 'synced'"

// rarelyNew are the columns that are written only when they are new, as the index
// in columns: name and address have an index of the table's, and its check of the
// status costs as much as all other columns.
func rarelyNew() [3]int { return [...]int{colName, colIP, colConnectionStatus} }

// isNew reports whether one of these is new.
func (r *infoRow) isNew(col int, ours *record) bool {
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

// setAllQuery is the statement for a whole row. Bit i of which says that
// rarelyNew()[i] is written.
func setAllQuery(which int) string {
	query := setAllColumns
	for i, assignment := range [...]string{", name = ?1", ", ip = ?2", ", connection_status = ?19"} {
		if which&(1<<i) != 0 {
			query += assignment
		}
	}
	return query + " WHERE id = ?22"
}

// setAll writes a whole row.
func (t *tx) setAll(ours *record, r *infoRow) error {
	which, same := 0, [allColumns]bool{}
	for i, col := range rarelyNew() {
		if same[col] = !r.isNew(col, ours); !same[col] {
			which |= 1 << i
		}
	}
	if t.setAllQueries[which] == "" {
		t.setAllQueries[which] = setAllQuery(which)
	}
	st, err := t.c.Prepare(t.setAllQueries[which])
	if err != nil {
		return asQuery(err)
	}
	for i := range r.columns {
		if !same[i] {
			bind(st, i+1, &r.columns[i])
		}
	}
	st.BindInt64(22, int64(ours.id))
	return step(st)
}

// takeOver brings an agent's record up to date with a row that was written, whose
// fingerprint it loses if the row is not as agents' rows are.
func (t *tx) takeOver(id agent.ID, r *infoRow) error {
	if !r.usual() {
		return t.readAgain(id)
	}
	c := t.edit(id)
	c.syncreq, c.lags = false, false
	c.name = r.columns[colName].text
	c.hasIP, c.ip = r.columns[colIP].kind == text, r.columns[colIP].text
	c.node = r.columns[colNodeName].text
	c.version = r.columns[colVersion].text
	c.status = agent.Status(r.columns[colConnectionStatus].text)
	c.gone, c.keepalive, c.code = r.columns[colDisconnectionTime].time(), r.columns[colLastKeepalive].time(), noCode
	if code := &r.columns[colStatusCode]; code.kind == number {
		c.code = code.number
	}
	return nil
}

// time is the value of a column that holds a time.
func (v *value) time() int64 {
	if v.kind != number {
		return noKeepalive
	}
	return int64(v.number)
}

// onlyKeepalive reports whether of what changes often only the last keep-alive
// may be new.
func (r *infoRow) onlyKeepalive(ours *record) bool {
	status, code := &r.columns[colConnectionStatus], &r.columns[colStatusCode]
	return status.kind == text && status.text == string(ours.status) && code.kind == number && code.number == ours.code &&
		r.columns[colLastKeepalive].kind == number && r.columns[colDisconnectionTime].kind == number &&
		r.columns[colDisconnectionTime].time() == ours.gone
}

// usual reports whether numbers are numbers and texts are texts.
func (r *infoRow) usual() bool {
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
		c.rewritten()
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
			c.rewritten()
		}
	}
	return nil
}
