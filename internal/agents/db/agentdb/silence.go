package agentdb

import (
	"context"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/sqlitedb"
)

// silenceTable creates the table that stores record.alert. Wazuh and Testudo 0.3 ignore it, so
// a row counts only while the agent is disconnected since the same time.
const silenceTable = "CREATE TABLE IF NOT EXISTS t_silence (id INTEGER PRIMARY KEY, since INTEGER, sent INTEGER NOT NULL)"

// clockSlack is the difference between two nodes' clocks that isn't corrected, in seconds.
const clockSlack = 3

func (r *record) connection() agentreport.Connection {
	return agentreport.Connection{
		Status:         r.status,
		Keepalive:      r.keepalive,
		DisconnectedAt: r.disconnectedAt,
		Code:           r.code,
		Alert:          r.alert,
	}
}

// unheardFor returns how long this process has known the agent's last keep-alive. now is a value
// of monotime.Seconds.
func (r *record) unheardFor(now int32) time.Duration {
	return time.Duration(now-r.heardAt) * time.Second
}

// isElsewhere reports whether this node is a worker, and the agent belongs to another node.
func (s *Store) isElsewhere(r *record) bool {
	return !s.master.Load() && s.o.Node != "" && isNode(r.node) && r.node != s.o.Node
}

// loadAlerts reads the table t_silence into the records.
func (r *records) loadAlerts(c *sqlitedb.Conn) error {
	return sqlitedb.Select(c, "SELECT id, since, sent FROM t_silence", func(st *sqlitedb.Stmt) error {
		b, e := r.find(agent.ID(st.ColumnInt64(0)))
		isDisconnected := e != nil && r.states.rows[e.state].Value.Status == agent.Disconnected
		if isDisconnected && e.disconnectedAt == packTime(st.ColumnInt64(1)) {
			sent := st.ColumnInt64(2) != 0
			b.setTraits(e, e.traits|traitAlertSent.when(sent)|traitAlertOwed.when(!sent))
		}
		return nil
	})
}

// alertOf returns record.alert without unpacking the record.
func (r *roster) alertOf(id agent.ID) agentreport.Alert {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if _, e := r.find(id); e != nil {
		return e.alert()
	}
	return agentreport.NoAlert
}

// writeAlerts updates the table t_silence just before the commit. It ends the silence of the
// agents that have returned, have announced their stop, or are removed.
func (t *tx) writeAlerts() (err error) {
	var removed record
	for id, i := range t.changed {
		r := &removed
		if i >= 0 {
			r = &t.records[i]
		}
		if r.status != agent.Disconnected || r.code == agentreport.CodeStopped {
			r.alert = agentreport.NoAlert
		}
		if r.alert != agentreport.NoAlert {
			isSent := r.alert == agentreport.AlertSent
			err = t.exec("REPLACE INTO t_silence (id, since, sent) VALUES (?1, ?2, ?3)", int64(id), r.disconnectedAt, isSent)
		} else if t.s.roster.alertOf(id) != agentreport.NoAlert {
			err = t.exec("DELETE FROM t_silence WHERE id = ?1", int64(id))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isOutdated reports whether a worker's report is no news, even from the agent's own node. Either
// the master has raised the alert since, or the report tells of an earlier disconnection, as a
// restored worker's does.
func (t *tx) isOutdated(ours *record, theirs agentreport.Connection) bool {
	if ours.connection().Covers(theirs) {
		return t.isPlausible(ours.disconnectedAt)
	}
	hasLeft := (theirs.IsSilent() || theirs.HasStopped()) && theirs.DisconnectedAt > 0
	isEarlier := max(theirs.Keepalive, theirs.DisconnectedAt)+clockSlack < ours.keepalive
	return hasLeft && isEarlier && t.isPlausible(ours.keepalive)
}

// noteReport updates r.alert after a worker's report has replaced the state before.
func (r *record) noteReport(before agentreport.Connection) {
	switch {
	case !r.connection().IsSilent():
	case before.IsConnected(): // the worker has noticed the silence first
		r.alert = agentreport.AlertOwed
	case before.Alert == agentreport.AlertSent && r.keepalive >= before.DisconnectedAt:
		r.alert = agentreport.NoAlert // a later silence; the worker's copy says whether it has had its alert
	}
}

// Disconnection identifies one period in which an agent is disconnected.
type Disconnection struct {
	ID        agent.ID
	Keepalive int64 // the last keep-alive before it
}

// IsAlertOwed reports whether an agent is silent, and hasn't raised its alert yet.
func (s *Store) IsAlertOwed(id agent.ID) bool { return s.roster.alertOf(id) == agentreport.AlertOwed }

// DueAlerts returns at most limit disconnections that haven't raised their alert, although they have
// lasted for timeout and then for delay. The timeout begins again when the store is opened, so
// that agents can return; the delay doesn't.
func (s *Store) DueAlerts(timeout, delay time.Duration, limit int) (due []Disconnection) {
	now := monotime.Seconds()
	latest := time.Now().Add(-delay).Unix()
	for r := range s.roster.having(traitAlertOwed, agent.Manager) {
		timedOutAt := max(r.disconnectedAt, r.keepalive+int64(timeout/time.Second))
		unheard := r.unheardFor(now)
		if unheard > timeout+delay || unheard > timeout && timedOutAt <= latest {
			due = append(due, Disconnection{r.id, r.keepalive})
		}
		if len(due) == limit {
			break
		}
	}
	return due
}

// MarkAlerted records that the disconnections have raised their alerts. It skips those that have ended.
func (s *Store) MarkAlerted(ctx context.Context, disconnections []Disconnection) error {
	return s.write(ctx, false, func(t *tx) error {
		for _, d := range disconnections {
			if r := t.edit(d.ID); r != nil && r.keepalive == d.Keepalive {
				r.alert = agentreport.AlertSent
			}
		}
		return nil
	})
}

// AssumeAlerted records that every silence longer than age has raised its alert. It is for a worker
// whose master doesn't tell it. Agents that still count as connected to this node are left to
// DisconnectSilent, unless all is set.
func (s *Store) AssumeAlerted(ctx context.Context, age time.Duration, all bool) error {
	now := monotime.Seconds()
	latest := time.Now().Add(-age).Unix()
	isOverdue := func(r *record) bool {
		return r.isConnected() && r.unheardFor(now) > age && (all || s.isElsewhere(r))
	}
	err := s.updateMatching(ctx, traitConnected, isOverdue, func(t *tx, id agent.ID) error {
		return t.disconnect(id, synced, codeSilent, agentreport.AlertSent)
	})
	if err != nil {
		return err
	}

	isOld := func(r *record) bool { return r.keepalive < latest }
	return s.updateMatching(ctx, traitAlertOwed, isOld, func(t *tx, id agent.ID) error {
		t.edit(id).alert = agentreport.AlertSent
		return nil
	})
}
