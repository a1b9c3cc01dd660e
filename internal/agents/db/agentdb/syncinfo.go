package agentdb

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// reportColumns lists the columns that a worker reports for each agent, in the order of
// docs/internals/agentdb.md#sync-agent-info-get. Labels are read separately.
const reportColumns = "id, name, ip, os_name, os_version, os_major, os_minor, os_codename, os_build, os_platform, os_uname," +
	" os_arch, version, config_sum, merged_sum, manager_host, node_name, last_keepalive, connection_status," +
	" disconnection_time, group_config_status, status_code"

const (
	selectReported       = "SELECT " + reportColumns + " FROM agent WHERE id = ?1"
	selectReportedLabels = "SELECT id, key, value FROM labels WHERE id = ?1 ORDER BY key"
	scanReported         = "SELECT " + reportColumns + " FROM agent WHERE id > ?1 ORDER BY id"
	scanLabels           = "SELECT id, key, value FROM labels WHERE id > ?1 ORDER BY id, key"
)

// reportWriter formats agents as the JSON objects of a report.
type reportWriter struct {
	c      *sqlitedb.Conn
	agent  members
	labels members

	wantFingerprints bool    // compute each agent's fingerprint
	row              infoRow // reused by setFingerprint
}

func newReportWriter(c *sqlitedb.Conn) (*reportWriter, error) {
	st, err := c.Prepare(selectReported)
	if err != nil {
		return nil, asQueryError(err)
	}
	return &reportWriter{c: c, agent: membersOf(st), labels: membersNamed("id", "key", "value")}, nil
}

// appendAgent appends one agent with its labels, or nothing if the agent doesn't exist.
func (r *reportWriter) appendAgent(dst []byte, id agent.ID) ([]byte, error) {
	before := len(dst)
	err := sqlitedb.Select(r.c, selectReported, func(st *sqlitedb.Stmt) error {
		dst = r.agent.appendOpenRow(dst, st)
		return nil
	}, int64(id))
	if err != nil || len(dst) == before {
		return dst[:before], err
	}
	labels := 0
	err = sqlitedb.Select(r.c, selectReportedLabels, func(st *sqlitedb.Stmt) error {
		dst = r.appendLabel(dst, st, labels)
		labels++
		return nil
	}, int64(id))
	return closeAgent(dst, labels), err
}

func (r *reportWriter) appendLabel(dst []byte, st *sqlitedb.Stmt, before int) []byte {
	if before == 0 {
		dst = append(dst, `,"labels":[`...)
	} else {
		dst = append(dst, ',')
	}
	return r.labels.appendRow(dst, st)
}

func closeAgent(dst []byte, labels int) []byte {
	if labels > 0 {
		dst = append(dst, ']')
	}
	return append(dst, '}')
}

// SyncInfo returns a page of the agents that must be sent to the master
// (docs/internals/agentdb.md#sync-agent-info-get). Unlike PendingInfo, it marks
// them as synced at once, without waiting for a confirmation.
//
// The page starts after a cursor that all callers share. If the argument "from" isn't
// nil, the cursor is set to it first. The cursor advances if the page has More set, and
// otherwise returns to 0.
//
// An agent that is larger than a whole page is skipped and stays unsynced.
func (s *Store) SyncInfo(ctx context.Context, from *agent.ID) (Page, error) {
	var page Page
	err := s.writeInNewTx(ctx, false, func(t *tx) (err error) {
		if from != nil {
			s.cursor = *from
		}
		page, err = t.syncInfo()
		if err != nil || !page.More {
			s.cursor = 0
		}
		return err
	})
	return page, err
}

func (t *tx) syncInfo() (Page, error) {
	r, err := newReportWriter(t.c)
	if err != nil {
		return Page{}, err
	}
	p := newPager()
	for _, pending := range t.s.roster.pendingInfo(t.s.cursor, 0) {
		if err := t.flushKeepalives([]agent.ID{pending.id}); err != nil {
			return Page{}, err
		}
		text, err := r.appendAgent(nil, pending.id)
		if err != nil {
			return Page{}, asQueryError(err)
		}
		if len(text)+3 >= pageLimit {
			t.s.log.Warn("An agent's data is too large to report to the master; it is skipped.", slog.Int("agent", int(pending.id)), slog.Int("bytes", len(text)))
			continue
		}
		if !p.add(func(dst []byte) []byte { return append(dst, text...) }) {
			break
		}
		t.s.cursor = pending.id
		if err := t.setKeepalive(pending.id, nullTime, false); err != nil {
			return Page{}, err
		}
	}
	return p.page(), nil
}

// pendingAgent identifies an agent that must be sent to the master. seq is the record's
// version when the agent was listed. If the version has changed by the time the master
// confirms, the agent stays pending.
type pendingAgent struct {
	id          agent.ID
	seq         uint32
	fingerprint uint64 // hash of the row that is sent; set only on request
}

// pendingInfo returns at most limit agents with id > after that must be sent to the
// master, by ascending id. A limit of 0 means no limit.
func (r *roster) pendingInfo(after agent.ID, limit int) []pendingAgent {
	var list []pendingAgent
	for a := range r.having(traitSyncreq, after) {
		if limit > 0 && len(list) == limit {
			break
		}
		list = append(list, pendingAgent{id: a.id, seq: a.seq})
	}
	return list
}

// PendingInfo returns at most limit agents that must be sent to the master, by
// ascending id; 0 means no limit. Each chunk is a JSON array of about 64 KiB in the
// format of SyncInfo. more is true if the limit left some agents out.
//
// Call confirm once the master has stored the chunks. It marks the agents as synced,
// except those that have changed in the meantime. Calling it twice, or never, is safe.
// The marks are written to the file with a delay, so after a crash some agents may be
// sent again.
func (s *Store) PendingInfo(ctx context.Context, limit int) (chunks [][]byte, more bool, confirm func(context.Context) error, err error) {
	pending := s.roster.pendingInfo(0, limit)
	if more = limit > 0 && len(pending) == limit; more {
		more = len(s.roster.pendingInfo(pending[limit-1].id, 1)) > 0
	}
	if err := s.flushPending(ctx, pending); err != nil {
		return nil, false, nil, err
	}
	if len(pending) > 0 {
		// Read the rows only after listing the pending agents. The data sent is then at
		// least as new as the change counters (seq) in the list, which confirm uses to
		// detect later changes.
		err = s.read(ctx, func(c *sqlitedb.Conn) (err error) {
			chunks, err = pendingChunks(c, pending, false)
			return err
		})
	}
	confirm = func(ctx context.Context) error { return s.confirmInfo(ctx, pending) }
	return chunks, more, confirm, err
}

// flushPending brings the rows of the listed agents up to date. Their latest
// keep-alives may so far be stored only in the keep-alive journal.
func (s *Store) flushPending(ctx context.Context, pending []pendingAgent) error {
	var ids []agent.ID
	for _, d := range pending {
		if s.journal.isBehind(d.id) {
			ids = append(ids, d.id)
		}
	}
	return s.flushRows(ctx, ids)
}

// confirmInfo marks agents as synced with the master, unless they have changed since
// they were listed.
func (s *Store) confirmInfo(ctx context.Context, pending []pendingAgent) error {
	return s.confirmEach(ctx, pending, func(t *tx, d pendingAgent) { t.setSyncreq(d.id, false) })
}

// ReportAgain marks agents for sending to the master. They stay marked even if the confirm
// function of an earlier PendingInfo call runs afterwards.
func (s *Store) ReportAgain(ctx context.Context, ids []agent.ID) error {
	for batch := range slices.Chunk(ids, batchSize) {
		err := s.write(ctx, false, func(t *tx) error {
			for _, id := range batch {
				t.setSyncreq(id, true) // advances record.seq even if syncreq is already set, so confirmEach skips the agent
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// confirmEach calls fn, in batches, for each agent that hasn't changed since it was
// listed.
func (s *Store) confirmEach(ctx context.Context, pending []pendingAgent, fn func(*tx, pendingAgent)) error {
	for batch := range slices.Chunk(pending, batchSize) {
		err := s.write(ctx, false, func(t *tx) error {
			for _, d := range batch {
				if _, changed := t.changed[d.id]; changed {
					continue // changed again in this transaction, so it stays unsynced
				}
				if r, ok := t.s.roster.get(d.id); ok && r.syncreq && r.seq == d.seq {
					fn(t, d)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// maxScanSpan chooses between one range scan and a query per agent. The scan is used if
// the range of ids is less than maxScanSpan times the number of agents wanted. It makes
// BenchmarkPendingInfo/collect several times faster.
const maxScanSpan = 8

// chunker splits a report into JSON arrays of at most pageLimit bytes.
type chunker struct {
	chunks [][]byte
	p      *pager
}

// add appends one agent's JSON. An agent that is larger than pageLimit gets a chunk of
// its own.
func (k *chunker) add(text []byte) {
	row := func(dst []byte) []byte { return append(dst, text...) }
	if k.p != nil && k.p.add(row) {
		return
	}
	k.end()
	k.p = newPagerOf(max(pageLimit, len(text)+4))
	k.p.buf = append(make([]byte, 0, pageLimit+2), '[')
	k.p.add(row)
	k.p.limit = pageLimit
}

func (k *chunker) end() {
	if k.p != nil {
		k.chunks = append(k.chunks, append(k.p.buf, ']'))
		k.p = nil
	}
}

// pendingChunks reads the listed agents and returns them in chunks. The list must not
// be empty. If wantFingerprints is set, it stores each agent's fingerprint in the list.
func pendingChunks(c *sqlitedb.Conn, pending []pendingAgent, wantFingerprints bool) ([][]byte, error) {
	r, err := newReportWriter(c)
	if err != nil {
		return nil, err
	}
	k := &chunker{}
	r.wantFingerprints = wantFingerprints
	if int(pending[len(pending)-1].id-pending[0].id) < len(pending)*maxScanSpan {
		err = r.scan(pending, k)
	} else {
		err = r.lookUp(pending, k)
	}
	k.end()
	return k.chunks, err
}

func (r *reportWriter) lookUp(pending []pendingAgent, k *chunker) error {
	var text []byte
	for i := range pending {
		var err error
		if text, err = r.appendAgent(text[:0], pending[i].id); err != nil {
			return err
		}
		if len(text) > 0 {
			r.setFingerprint(&pending[i], text)
			k.add(text)
		}
	}
	return nil
}

// scan adds the JSON of the listed agents to k. It reads the agents in one pass over the
// agent table, and their labels from a second query that it advances in sync with the
// first.
func (r *reportWriter) scan(pending []pendingAgent, k *chunker) (err error) {
	labels, err := r.c.Prepare(scanLabels)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, labels.Reset()) }()
	first := pending[0].id - 1
	labels.BindInt64(1, int64(first))
	more, err := labels.Step()
	if err != nil {
		return err
	}
	var text []byte
	return ignoreStop(sqlitedb.Select(r.c, scanReported, func(st *sqlitedb.Stmt) error {
		id := st.ColumnInt64(0)
		for len(pending) > 0 && int64(pending[0].id) < id {
			pending = pending[1:]
		}
		if len(pending) == 0 {
			return errStop
		}
		if int64(pending[0].id) != id {
			return nil // this row's agent isn't pending, so skip it
		}
		text = r.agent.appendOpenRow(text[:0], st)
		n := 0
		for more && labels.ColumnInt64(0) <= id {
			if labels.ColumnInt64(0) == id {
				text = r.appendLabel(text, labels, n)
				n++
			}
			if more, err = labels.Step(); err != nil {
				return err
			}
		}
		text = closeAgent(text, n)
		r.setFingerprint(&pending[0], text)
		k.add(text)
		return nil
	}, int64(first)))
}
