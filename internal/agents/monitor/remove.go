package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// maxRemovals limits the agents that one call of removeOld removes.
const maxRemovals = 1000

// removeOld removes agents that have been disconnected for longer than RemoveAfter.
func (m *Monitor) removeOld(ctx context.Context, now time.Time) error {
	if !m.isEnabled() || m.c.RemoveAfter <= 0 || m.c.Remove == nil || now.Before(m.informedAt) {
		return nil
	}
	// After a takeover, remove no agent until RemoveAfter has passed. This node's copy of
	// the states may be behind, and a Wazuh master has sent it none.
	if !m.workerAt.IsZero() && now.Sub(m.workerAt) < m.c.RemoveAfter {
		return nil
	}
	if m.c.MissesNodes != nil && m.c.MissesNodes() {
		m.missedAt = now
	}
	if now.Sub(m.missedAt) <= m.c.Grace { // a returning node needs that time to report its agents
		return nil
	}
	old, err := m.disconnectedFor(ctx, m.c.RemoveAfter)
	if err != nil {
		return err
	}
	for _, id := range old {
		p, status, err := m.lookUp(ctx, id)
		if err != nil {
			return err
		}
		if status != agent.Disconnected {
			continue // it has returned, or has been removed meanwhile
		}
		if err := m.c.Remove(ctx, id); err != nil {
			return fmt.Errorf("remove agent %v: %w", id, err)
		}
		if m.c.Removed != nil {
			m.c.Removed(id, p.Name)
		}
		delete(m.waiting, id)
		m.log.Info("Agent removed: it has been disconnected for too long", slog.String("agent", id.String()), slog.Duration("limit", m.c.RemoveAfter))
		if err := m.reportRemoval(ctx, id, p); err != nil {
			return err
		}
	}
	return nil
}

// disconnectedFor returns up to maxRemovals agents that have been disconnected for at least d, even if the clock
// was wrong when they left.
func (m *Monitor) disconnectedFor(ctx context.Context, d time.Duration) ([]agent.ID, error) {
	ids, err := m.c.Store.DisconnectedBefore(ctx, m.c.Clock.Cutoff(d).Unix(), maxRemovals)
	if err != nil {
		return nil, err
	}
	const postdated = "SELECT id, disconnection_time FROM agent WHERE connection_status = 'disconnected' AND disconnection_time > ?1"
	err = m.c.Store.Query(ctx, postdated, []any{time.Now().Unix()}, func(row *sqlitedb.Stmt) error {
		if len(ids) < maxRemovals && m.c.Clock.Age(time.Unix(row.ColumnInt64(1), 0)) > d {
			ids = append(ids, agent.ID(row.ColumnInt64(0)))
		}
		return nil
	})
	return ids, err
}

// removeTimeout bounds one removal, which rewrites client.keys.
const removeTimeout = time.Minute

// RemoveThrough returns a Config.Remove function that asks the installation's enrolment
// daemon to remove an agent. The daemon may be this node or another program. With purge, the
// agent leaves no line in client.keys, whatever the daemon's settings.
func RemoveThrough(home string, purge bool) func(ctx context.Context, id agent.ID) error {
	return func(ctx context.Context, id agent.ID) error {
		answer, err := registrar.Ask(ctx, home, removeTimeout, enrolment.Message{
			Function: enrolment.FunctionRemove, Arguments: enrolment.Arguments{ID: id.String(), Purge: purge},
		})
		if r := answer.Refusal; r != nil {
			return fmt.Errorf("the enrolment service refused: error %d, %s", r.Code, r.Text)
		}
		return err
	}
}
