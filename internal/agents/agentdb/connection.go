package agentdb

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/steady"
)

// The reasons for a disconnection that this package gives (status_code,
// docs/agentdb.md §7.1).
const (
	codeSilent = 4
	codeReset  = 5
)

// DisconnectError is returned by DisconnectAgents when agents could not be set to
// disconnected. JSON is the list of these agents; the others are disconnected.
type DisconnectError struct {
	JSON []byte
	err  error
}

// Error names the agents.
func (e *DisconnectError) Error() string {
	return fmt.Sprintf("agents cannot be set to disconnected: %s: %v", e.JSON, e.err)
}

// Unwrap is the error of the first of them.
func (e *DisconnectError) Unwrap() error { return e.err }

// DisconnectAgents sets those agents above an id to disconnected that are active
// or pending and were last seen before a time (seconds since 1970), as many as
// the page of their ids holds.
func (s *Store) DisconnectAgents(ctx context.Context, after agent.ID, before int64, sync string) (Page, error) {
	return s.disconnectIf(ctx, after, sync, func(r *record) bool { return r.keepalive < before })
}

// DisconnectSilent is DisconnectAgents for agents whose last keep-alive hasn't changed for
// longer than silence. It uses the monotonic clock, so no node's wall clock matters.
func (s *Store) DisconnectSilent(ctx context.Context, after agent.ID, silence time.Duration, sync string) (Page, error) {
	now := steady.Seconds()
	return s.disconnectIf(ctx, after, sync, func(r *record) bool { return time.Duration(now-r.heardAt)*time.Second > silence })
}

func (s *Store) disconnectIf(ctx context.Context, after agent.ID, sync string, isSilent func(*record) bool) (Page, error) {
	var page Page
	err := s.writeInNewTx(ctx, false, func(t *tx) error {
		silent, ids := newPager(), []agent.ID(nil)
		for r := range s.roster.after(after) {
			if !isConnected(r.status) || r.keepalive == nullTime || !isSilent(r) {
				continue
			}
			if !silent.add(func(dst []byte) []byte { return appendID(dst, r.id) }) {
				break
			}
			ids = append(ids, r.id)
		}
		failed, first := newPager(), error(nil)
		for _, id := range ids {
			if err := t.disconnect(id, sync, codeSilent); err != nil {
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

// disconnect sets one agent to disconnected, now.
func (t *tx) disconnect(id agent.ID, sync string, code int64) error {
	err := t.exec("UPDATE agent SET connection_status = 'disconnected', disconnection_time = ?1, status_code = ?2,"+
		" sync_status = ?3 WHERE id = ?4", t.time, code, sync, int64(id))
	if err != nil {
		return err
	}
	if r := t.edit(id); r != nil {
		r.disconnectedAt, r.code = t.time, int32(code)
		r.setStatus(string(agent.Disconnected), sync)
	}
	return nil
}

// batchSize is how many agents are changed in one operation where all may be
// concerned, so that others get their turn in between.
const batchSize = 512

// ResetConnections sets all agents but 0 to disconnected that are active or
// pending: what a node does at its start. Other changes may come in between.
func (s *Store) ResetConnections(ctx context.Context, sync string) error {
	if sync != synced && sync != syncReq {
		return s.rejectSyncStatus(ctx, sync)
	}
	return s.updateMatching(ctx, (*record).isConnected, func(t *tx, id agent.ID) error { return t.disconnect(id, sync, codeReset) })
}

// ResetConnectionsAt is ResetConnections for agents that report to the node of that
// name, or that haven't said yet where: what the master of a cluster does, whose other
// agents are still connected to workers.
func (s *Store) ResetConnectionsAt(ctx context.Context, node, sync string) error {
	here := func(r *record) bool {
		return r.isConnected() && (r.node == node || !isNode(r.node))
	}
	return s.updateMatching(ctx, here, func(t *tx, id agent.ID) error { return t.disconnect(id, sync, codeReset) })
}

// FillUnknownTimes sets an unknown time of registration, and that of disconnection of a
// disconnected agent, to now. Other programs and older releases store them as 0, which
// reads as 1970 or as "connected".
func (s *Store) FillUnknownTimes(ctx context.Context) error {
	unknown := func(r *record) bool { return r.addedAt <= 0 || r.status == agent.Disconnected && r.disconnectedAt <= 0 }
	return s.updateMatching(ctx, unknown, func(t *tx, id agent.ID) error {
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

// isConnected tells whether the agent is active or pending and not the manager itself.
func (r *record) isConnected() bool {
	return r.id != agent.Manager && isConnected(r.status)
}

// rejectSyncStatus lets the database say what is wrong with a sync_status; it says
// nothing when no agent is concerned.
func (s *Store) rejectSyncStatus(ctx context.Context, sync string) error {
	return s.write(ctx, false, func(t *tx) error {
		return t.exec("UPDATE agent SET sync_status = ?1 WHERE id = (SELECT id FROM agent WHERE id <> 0"+
			" AND connection_status NOT IN ('disconnected', 'never_connected') LIMIT 1)", sync)
	})
}

// updateMatching changes every agent that match finds, some at a time. match is asked
// with the roster locked.
func (s *Store) updateMatching(ctx context.Context, match func(*record) bool, change func(*tx, agent.ID) error) error {
	for after, more := beforeAll, true; more; {
		err := s.writeInNewTx(ctx, false, func(t *tx) error {
			var ids []agent.ID
			for r := range s.roster.after(after) {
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

// ReportAll marks every agent that reports to the node, and has ever connected,
// as to be reported: for a new session, in which the other end may know nothing.
// It leaves out agents that ResetConnections disconnected: they are likely to connect
// again in a moment, here or elsewhere.
func (s *Store) ReportAll(ctx context.Context, node string) error {
	mine := func(r *record) bool {
		return r.node == node && !r.syncreq && r.id > agent.Manager &&
			r.status != agent.NeverConnected && (r.status != agent.Disconnected || r.code != codeReset)
	}
	return s.updateMatching(ctx, mine, func(t *tx, id agent.ID) error {
		t.setSyncreq(id, true)
		return nil
	})
}
