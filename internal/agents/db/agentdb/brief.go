package agentdb

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/sqlitedb"
)

// Workers regularly report their changed agents to the master. For most agents only the
// last keep-alive and the status change between two reports. A Testudo worker sends
// just these values, in a "brief report", with a hash (fingerprint) of the other
// columns. A Testudo master applies them if its own row has the same fingerprint, and
// otherwise asks for the full row (docs/internals/extensions.md).

// briefRow is one agent in a brief report.
type briefRow struct {
	id                        agent.ID
	status                    agent.Status
	keepalive, disconnectedAt int64 // Unix times; nullTime if the column is NULL
	code                      int32 // status_code; nullCode if the column is NULL
	fingerprint               uint64
}

func (r *briefRow) connection() agentreport.Connection {
	return agentreport.Connection{Status: r.status, Keepalive: r.keepalive, DisconnectedAt: r.disconnectedAt, Code: r.code}
}

// PendingBrief builds a brief report on a worker, for the master to pass to SetBrief.
// It lists the agents that have unsent changes and whose full row the master has
// already acknowledged; list is nil if there are none. The report covers at most limit
// agents with id > after, and last is the highest id in it.
//
// Once the master has answered, call confirm with the ids that it refused. PendingWhole
// will then return the full rows of those agents. The other agents are marked as
// synced, unless they have changed in the meantime.
func (s *Store) PendingBrief(ctx context.Context, after agent.ID, limit int) (list []byte, last agent.ID, confirm func(ctx context.Context, refused []agent.ID) error, err error) {
	if ctx.Err() != nil {
		return nil, after, nil, context.Cause(ctx)
	}
	var pending []pendingAgent
	last = after
	for r := range s.roster.having(traitSyncreq, after) {
		if len(pending) == limit {
			break
		}
		if r.ackedFingerprint != 0 {
			pending, last = append(pending, pendingAgent{id: r.id, seq: r.seq, fingerprint: r.ackedFingerprint}), r.id
			list = appendBrief(list, &briefRow{id: r.id, status: r.status, keepalive: r.keepalive, disconnectedAt: r.disconnectedAt, code: r.code, fingerprint: r.ackedFingerprint})
		}
	}
	confirm = func(ctx context.Context, refused []agent.ID) error {
		slices.Sort(refused)
		return s.confirmEach(ctx, pending, func(t *tx, d pendingAgent) {
			if _, no := slices.BinarySearch(refused, d.id); no {
				t.edit(d.id).ackedFingerprint = 0
			} else {
				t.setSyncreq(d.id, false)
			}
		})
	}
	return list, last, confirm, nil
}

// PendingWhole is like PendingInfo, but returns only the agents whose full row the
// master hasn't acknowledged yet. It returns at most limit agents with id > after. Call
// confirm once the master has stored the rows; later changes to these agents are then
// returned by PendingBrief.
func (s *Store) PendingWhole(ctx context.Context, after agent.ID, limit int) (chunks [][]byte, last agent.ID, confirm func(context.Context) error, err error) {
	var pending []pendingAgent
	last = after
	for r := range s.roster.having(traitSyncreq, after) {
		if len(pending) == limit {
			break
		}
		if r.ackedFingerprint == 0 {
			pending, last = append(pending, pendingAgent{id: r.id, seq: r.seq}), r.id
		}
	}
	if err := s.flushPending(ctx, pending); err != nil {
		return nil, after, nil, err
	}
	if len(pending) > 0 {
		err = s.read(ctx, func(c *sqlitedb.Conn) (err error) {
			chunks, err = pendingChunks(c, pending, true)
			return err
		})
	}
	confirm = func(ctx context.Context) error {
		return s.confirmEach(ctx, pending, func(t *tx, d pendingAgent) {
			t.setSyncreq(d.id, false)
			t.edit(d.id).ackedFingerprint = d.fingerprint
		})
	}
	return chunks, last, confirm, err
}

// setFingerprint hashes the rarely changing columns of an agent's row, given as JSON in
// text, and stores the hash in d.fingerprint. It does nothing unless r.wantFingerprints
// is set.
func (r *reportWriter) setFingerprint(d *pendingAgent, text []byte) {
	if !r.wantFingerprints {
		return
	}
	scan := newScanner(string(text))
	if scan.infoRow(&r.row) {
		d.fingerprint = r.row.fingerprint()
	}
}

// appendBrief appends one agent: id, last keep-alive, first letter of the status,
// disconnection time, status code and fingerprint.
func appendBrief(dst []byte, r *briefRow) []byte {
	dst = append(strconv.AppendInt(dst, int64(r.id), 10), ' ')
	dst = append(appendTime(dst, r.keepalive), ' ', r.status[0], ' ')
	dst = append(appendTime(dst, r.disconnectedAt), ' ')
	if r.code == nullCode {
		dst = append(dst, '-')
	} else {
		dst = strconv.AppendInt(dst, int64(r.code), 10)
	}
	return append(strconv.AppendUint(append(dst, ' '), r.fingerprint, 16), ';')
}

func appendTime(dst []byte, at int64) []byte {
	if at == nullTime {
		return append(dst, '-')
	}
	return strconv.AppendInt(dst, at, 10)
}

// readBrief parses a sequence of agents written by appendBrief.
func readBrief(list []byte) ([]briefRow, error) {
	rows := make([]briefRow, 0, bytes.Count(list, []byte{';'}))
	for len(list) > 0 {
		text, rest, ok := bytes.Cut(list, []byte{';'})
		var r briefRow
		if !ok || !r.read(text) {
			return nil, ErrSyntax
		}
		rows, list = append(rows, r), rest
	}
	return rows, nil
}

func (r *briefRow) read(text []byte) bool {
	var fields [6]string
	for i := range fields {
		field, rest, more := bytes.Cut(text, []byte{' '})
		if more != (i < len(fields)-1) {
			return false
		}
		fields[i], text = string(field), rest
	}
	id, err := strconv.ParseInt(fields[0], 10, 32)
	keepalive, err2 := readTime(fields[1])
	disconnectedAt, err3 := readTime(fields[3])
	code, err4 := int64(nullCode), error(nil)
	if fields[4] != "-" {
		code, err4 = strconv.ParseInt(fields[4], 10, 32)
	}
	fingerprint, err5 := strconv.ParseUint(fields[5], 16, 64)
	for _, s := range agent.Statuses() {
		if fields[2] == string(s[0]) {
			r.status = s
		}
	}
	if errors.Join(err, err2, err3, err4, err5) != nil || r.status == "" || fingerprint == 0 {
		return false
	}
	r.id, r.keepalive, r.disconnectedAt, r.code, r.fingerprint = agent.ID(id), keepalive, disconnectedAt, int32(code), fingerprint
	return true
}

// readTime parses a Unix time, or "-" for NULL. The value must fit in 32 bits, the same
// limit that SetSyncInfo has.
func readTime(text string) (int64, error) {
	if text == "-" {
		return nullTime, nil
	}
	at, err := strconv.ParseInt(text, 10, 32)
	return at, err
}

// SetBrief stores a worker's brief report (see PendingBrief) on the master. It returns
// the agents whose fingerprint differs from that of the stored row, or that have no
// row; the worker must send their full rows. If list is malformed, SetBrief
// writes nothing and returns ErrSyntax.
//
// Like SetSyncInfo, it skips a row that is older than the stored one, unless the row
// comes from the agent's current node. The fingerprint covers the node name, so this
// affects only agents that have no node.
func (s *Store) SetBrief(ctx context.Context, list []byte) (refused []agent.ID, err error) {
	rows, err := readBrief(list)
	if err != nil {
		return nil, err
	}
	for batch := range slices.Chunk(rows, batchSize) {
		var whole []agent.ID
		err := s.write(ctx, false, func(t *tx) error {
			whole = whole[:0]
			for i := range batch {
				taken, err := t.setBrief(&batch[i])
				if err != nil {
					return err
				}
				if !taken {
					whole = append(whole, batch[i].id)
				}
			}
			return nil
		})
		if err != nil {
			return refused, err
		}
		refused = append(refused, whole...)
	}
	return refused, nil
}

func (t *tx) setBrief(r *briefRow) (taken bool, err error) {
	ours, known := t.get(r.id)
	switch {
	case !known || ours.fingerprint != r.fingerprint:
		return false, nil
	case !isNode(ours.node) && t.isBefore(r.keepalive, ours.keepalive),
		t.isOutdated(&ours, r.connection()):
		return true, nil
	}
	return true, t.setVolatile(&ours, r)
}

// setVolatile stores the keep-alive, status, disconnection time and status code of r. ours
// is the agent's current record.
func (t *tx) setVolatile(ours *record, r *briefRow) error {
	if ours.status == r.status && ours.disconnectedAt == r.disconnectedAt && ours.code == r.code && r.keepalive != nullTime {
		return t.setKeepalive(r.id, r.keepalive, false)
	}
	st, err := t.c.Prepare(volatileQuery)
	if err != nil {
		return asQueryError(err)
	}
	bindTime(st, 1, r.keepalive)
	st.BindText(2, string(r.status))
	bindTime(st, 3, r.disconnectedAt)
	if r.code == nullCode {
		st.BindNull(4)
	} else {
		st.BindInt64(4, int64(r.code))
	}
	st.BindInt64(5, int64(r.id))
	if err := step(st); err != nil {
		return err
	}
	c := t.edit(r.id)
	c.keepalive, c.disconnectedAt, c.code = r.keepalive, r.disconnectedAt, r.code
	c.setStatus(string(r.status), synced)
	c.noteReport(ours.connection())
	return nil
}

func bindTime(st *sqlitedb.Stmt, param int, at int64) {
	if at == nullTime {
		st.BindNull(param)
		return
	}
	st.BindInt64(param, at)
}
