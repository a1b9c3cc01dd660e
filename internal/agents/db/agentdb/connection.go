package agentdb

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/monotime"
)

// The values of status_code that this package sets on disconnection
// (docs/internals/agentdb.md#agents).
const (
	codeSilent = agentreport.CodeSilent
	codeReset  = agentreport.CodeReset
)

// DisconnectError is returned by DisconnectAgents if some agents could not be updated.
// JSON lists these agents; the others were set to disconnected.
type DisconnectError struct {
	JSON []byte
	err  error
}

// Error lists the agents that could not be updated.
func (e *DisconnectError) Error() string {
	return fmt.Sprintf("agents cannot be set to disconnected: %s: %v", e.JSON, e.err)
}

// Unwrap returns the error for the first agent that failed.
func (e *DisconnectError) Unwrap() error { return e.err }

// DisconnectAgents disconnects the active and pending agents with id > after and
// last_keepalive < before (in seconds since 1970). It returns their ids, and stops when
// no more ids fit in the Page. On a master, the caller raises their alerts. A worker leaves
// the agents of other nodes to the master.
func (s *Store) DisconnectAgents(ctx context.Context, after agent.ID, before int64, sync string) (Page, error) {
	alert := agentreport.AlertOwed
	if s.master.Load() {
		alert = agentreport.AlertSent
	}
	return s.disconnectIf(ctx, after, sync, alert, func(r *record) bool { return r.keepalive < before })
}

// DisconnectSilent is like DisconnectAgents for agents whose last keep-alive hasn't
// changed for longer than silence. It uses the monotonic clock, so wrong wall clocks
// don't affect it. Their alerts are then owed; see DueAlerts.
func (s *Store) DisconnectSilent(ctx context.Context, after agent.ID, silence time.Duration, sync string) (Page, error) {
	now := monotime.Seconds()
	return s.disconnectIf(ctx, after, sync, agentreport.AlertOwed, func(r *record) bool {
		return r.unheardFor(now) > silence
	})
}

func (s *Store) disconnectIf(ctx context.Context, after agent.ID, sync string, alert agentreport.Alert, isSilent func(*record) bool) (Page, error) {
	var page Page
	err := s.writeInNewTx(ctx, false, func(t *tx) error {
		silent, ids := newPager(), []agent.ID(nil)
		for r := range s.roster.having(traitConnected, after) {
			if r.keepalive == nullTime || !isSilent(r) || s.isElsewhere(r) {
				continue
			}
			if !silent.add(func(dst []byte) []byte { return appendID(dst, r.id) }) {
				break
			}
			ids = append(ids, r.id)
		}
		failed, first := newPager(), error(nil)
		for _, id := range ids {
			if err := t.disconnect(id, sync, codeSilent, alert); err != nil {
				failed.add(func(dst []byte) []byte { return appendID(dst, id) })
				first = keepFirst(first, err)
			}
		}
		if first != nil {
			return &DisconnectError{JSON: failed.page().JSON, err: first}
		}
		page = silent.page()
		return nil
	})
	return page, err
}

func keepFirst(first, err error) error {
	if first != nil {
		return first
	}
	return err
}

func appendID(dst []byte, id agent.ID) []byte {
	return append(strconv.AppendInt(append(dst, `{"id":`...), int64(id), 10), '}')
}

// disconnect marks one agent as disconnected at the time of the transaction.
func (t *tx) disconnect(id agent.ID, sync string, code int64, alert agentreport.Alert) error {
	sync = t.syncToStore(id, sync)
	err := t.exec("UPDATE agent SET connection_status = 'disconnected', disconnection_time = ?1, status_code = ?2,"+
		" sync_status = ?3 WHERE id = ?4", t.time, code, sync, int64(id))
	if err != nil {
		return err
	}
	if r := t.edit(id); r != nil {
		r.disconnectedAt = t.time
		r.code = int32(code)
		r.alert = alert
		r.setStatus(string(agent.Disconnected), sync)
	}
	return nil
}

// batchSize is how many agents a bulk update changes in one operation. Small batches
// keep other writes from waiting long.
const batchSize = 512

// ResetConnections disconnects all active and pending agents except agent 0. A node
// calls it at startup. It works in batches, so other writes may interleave.
func (s *Store) ResetConnections(ctx context.Context, sync string) error {
	if _, valid := parseMark(sync); !valid {
		return s.rejectSyncStatus(ctx, sync)
	}
	return s.updateMatching(ctx, traitConnected, (*record).isConnected, func(t *tx, id agent.ID) error {
		return t.disconnect(id, sync, codeReset, agentreport.AlertOwed)
	})
}

// ResetConnectionsAt is like ResetConnections, but only for agents that belong to the
// named node or to no node yet. A cluster's master uses it, because its other agents
// are still connected to workers.
func (s *Store) ResetConnectionsAt(ctx context.Context, node, sync string) error {
	here := func(r *record) bool {
		return r.isConnected() && (r.node == node || !isNode(r.node))
	}
	return s.updateMatching(ctx, traitConnected, here, func(t *tx, id agent.ID) error {
		return t.disconnect(id, sync, codeReset, agentreport.AlertOwed)
	})
}

// DisconnectedBefore returns at most limit agents that have been disconnected since before the
// given time, in seconds since 1970. It answers from memory.
func (s *Store) DisconnectedBefore(ctx context.Context, before int64, limit int) (ids []agent.ID, err error) {
	err = s.roster.scan(ctx, agent.Manager, func(r *record) {
		if r.status == agent.Disconnected && r.disconnectedAt > 0 && r.disconnectedAt < before && len(ids) < limit {
			ids = append(ids, r.id)
		}
	})
	return ids, err
}

// FillUnknownTimes replaces two kinds of missing time with the current time:
// registration times, and the disconnection times of disconnected agents. Other
// programs and Testudo 0.1 store 0 there, which clients take to mean 1970 or "still
// connected".
func (s *Store) FillUnknownTimes(ctx context.Context) error {
	return s.updateMatching(ctx, traitUnknownTime, (*record).hasUnknownTime, func(t *tx, id agent.ID) error {
		r, _ := t.get(id)
		if r.addedAt <= 0 {
			if err := t.exec("UPDATE agent SET date_add = ?1 WHERE id = ?2", t.time, int64(id)); err != nil {
				return err
			}
			t.edit(id).addedAt = t.time
		}
		if r.status == agent.Disconnected && r.disconnectedAt <= 0 {
			if err := t.exec("UPDATE agent SET disconnection_time = ?1 WHERE id = ?2", t.time, int64(id)); err != nil {
				return err
			}
			t.edit(id).disconnectedAt = t.time
		}
		return nil
	})
}

// isConnected reports whether the agent is active or pending. It is false for agent 0.
func (r *record) isConnected() bool {
	return r.id != agent.Manager && isConnected(r.status)
}

// rejectSyncStatus returns the error with which ResetConnections rejects an invalid
// sync_status. To get SQLite's own error text, it tries to write the value to one
// connected agent. It returns nil if no agent is connected, because ResetConnections
// would then have no row to update.
func (s *Store) rejectSyncStatus(ctx context.Context, sync string) error {
	return s.write(ctx, false, func(t *tx) error {
		return t.exec("UPDATE agent SET sync_status = ?1 WHERE id = (SELECT id FROM agent WHERE id <> 0"+
			" AND connection_status NOT IN ('disconnected', 'never_connected') LIMIT 1)", sync)
	})
}

// updateMatching calls change for every agent that has the flag and for which match returns
// true, in batches of batchSize. match runs while s.roster is locked.
func (s *Store) updateMatching(ctx context.Context, flag trait, match func(*record) bool, change func(*tx, agent.ID) error) error {
	for after, more := beforeAll, true; more; {
		err := s.writeInNewTx(ctx, false, func(t *tx) error {
			var ids []agent.ID
			for r := range s.roster.having(flag, after) {
				if !match(r) {
					continue
				}
				if ids = append(ids, r.id); len(ids) == batchSize {
					break
				}
			}
			for _, id := range ids {
				if err := change(t, id); err != nil {
					return err
				}
			}
			if more = len(ids) == batchSize; more {
				after = ids[len(ids)-1]
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// ReportAll marks the node's agents for sending to the master. A worker calls it
// whenever it connects to the master, which may know nothing about them. It skips
// agents that have never connected. It also skips agents that ResetConnections
// disconnected, since they are likely to reconnect soon, to this node or another.
func (s *Store) ReportAll(ctx context.Context, node string) error {
	mine := func(r *record) bool {
		return r.node == node && r.mark() != markRow && r.id > agent.Manager &&
			r.status != agent.NeverConnected && (r.status != agent.Disconnected || r.code != codeReset)
	}
	return s.updateMatching(ctx, anyTrait, mine, func(t *tx, id agent.ID) error {
		if r, _ := t.get(id); r.partial.isPartial() { // write to the file: setSyncreq can't replace a stored partial mark (see syncMark)
			return t.setKeepalive(id, nullTime, true)
		}
		t.setSyncreq(id, true)
		return nil
	})
}

// LastKeepalive returns the Unix time of an agent's last keep-alive, or 0.
func (s *Store) LastKeepalive(id agent.ID) int64 {
	r, _ := s.roster.get(id)
	return r.keepalive
}

// KeepalivesAt yields the agents of a node with their LastKeepalive. The loop must not use the Store.
func (s *Store) KeepalivesAt(node string) iter.Seq2[agent.ID, int64] {
	return func(yield func(agent.ID, int64) bool) {
		for r := range s.roster.after(agent.Manager) {
			if r.node == node && !yield(r.id, r.keepalive) {
				return
			}
		}
	}
}
