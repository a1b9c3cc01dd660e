package agentdb

import (
	"context"
	"errors"
	"strconv"
	"time"

	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/sqlitedb"
)

// PendingObject returns all agents that must be sent to the master, as the JSON object that
// Wazuh 4.13 and later use (docs/internals/agentdb.md#states). confirm works as for
// PendingInfo.
func (s *Store) PendingObject(ctx context.Context) (object []byte, confirm func(context.Context) error, err error) {
	var pending, whole []pendingAgent
	var entries [markRow + 1][]byte // one list of agents per mark; a comma precedes each agent
	for r := range s.roster.having(traitSyncreq, 0) {
		pending = append(pending, pendingAgent{id: r.id, seq: r.seq})
		if m := r.mark(); m.isPartial() {
			entries[m] = appendPartial(append(entries[m], ','), r)
		} else {
			whole = append(whole, pending[len(pending)-1])
		}
	}
	if err := s.flushPending(ctx, whole); err != nil {
		return nil, nil, err
	}
	err = s.read(ctx, func(c *sqlitedb.Conn) (err error) {
		entries[markRow], err = appendObjectRows(nil, c, whole)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	object = []byte{'{'}
	for _, m := range [...]syncMark{markRow, markKeepalive, markStatus} {
		if len(entries[m]) > 0 {
			object = append(append(append(appendMember(object, m.String()), '['), entries[m][1:]...), ']')
		}
	}
	return append(object, '}'), func(ctx context.Context) error { return s.confirmInfo(ctx, pending) }, nil
}

// appendMember appends the name of a member to an open JSON object.
func appendMember(dst []byte, name string) []byte {
	if dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	return append(appendText(dst, name), ':')
}

// appendTextMember appends a member unless its text is empty or one space.
func appendTextMember(dst []byte, name, text string) []byte {
	if text == "" || text == " " {
		return dst
	}
	return appendText(appendMember(dst, name), text)
}

// appendNumberMember appends a JSON member with a numeric value. It writes nullTime and
// nullCode as 0.
func appendNumberMember(dst []byte, name string, n int64) []byte {
	if n == nullTime || n == nullCode {
		n = 0
	}
	return strconv.AppendInt(appendMember(dst, name), n, 10)
}

// appendPartial appends the JSON of an agent for which only the keep-alive or the status
// must be sent.
func appendPartial(dst []byte, r *record) []byte {
	dst = appendTextMember(appendNumberMember(append(dst, '{'), "id", int64(r.id)), "version", r.version)
	if r.mark() == markStatus {
		dst = appendTextMember(dst, "connection_status", string(r.status))
		dst = appendNumberMember(dst, "disconnection_time", r.disconnectedAt)
		dst = appendNumberMember(dst, "status_code", int64(r.code))
	}
	return append(dst, '}')
}

// appendObjectRows appends the complete rows of agents, each preceded by a comma.
func appendObjectRows(dst []byte, c *sqlitedb.Conn, agents []pendingAgent) ([]byte, error) {
	var names []string
	for _, a := range agents {
		before, labels := len(dst), 0
		err := sqlitedb.Select(c, selectReported, func(st *sqlitedb.Stmt) error {
			for len(names) < st.ColumnCount() {
				names = append(names, st.ColumnName(len(names)))
			}
			dst = append(dst, ',', '{')
			for i, name := range names {
				switch columnOf(name) {
				case -1, colLastKeepalive, colDisconnectionTime, colStatusCode: // columnOf returns -1 for the id column
					dst = appendNumberMember(dst, name, st.ColumnInt64(i))
				default:
					dst = appendTextMember(dst, name, st.ColumnText(i))
				}
			}
			return nil
		}, int64(a.id))
		if err == nil && len(dst) > before {
			err = sqlitedb.Select(c, selectReportedLabels, func(st *sqlitedb.Stmt) error {
				labels++
				if labels == 1 {
					dst = append(dst, `,"labels":[{`...)
				} else {
					dst = append(dst, ',', '{')
				}
				dst = append(appendTextMember(appendTextMember(dst, "key", st.ColumnText(1)), "value", st.ColumnText(2)), '}')
				return nil
			}, int64(a.id))
			dst = closeAgent(dst, labels)
		}
		if err != nil {
			return nil, err
		}
	}
	return dst, nil
}

// SetRelayedObject stores a worker's report in the format of PendingObject, which another
// program has passed on. It skips unknown agents. The last report to arrive wins, as in
// wazuh-db, because a report has neither the worker's name nor the keep-alives' times.
func (s *Store) SetRelayedObject(ctx context.Context, o agentreport.Object) error {
	err := s.setReport(ctx, agentreport.Join(o.Rows), func(*tx, record, *infoRow) bool { return true })
	if _, unknown := errors.AsType[UnknownAgentError](err); err != nil && !unknown {
		return err
	}
	now := time.Now().Unix()
	for i := range o.Updates {
		if o.Updates[i].IsKeepalive {
			o.Updates[i].Seen = now
		}
	}
	return s.SetUpdates(ctx, o.Updates)
}
