package alertcoverage

import (
	"cmp"
	"slices"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/eventloss"
)

// backlogMargin is the most by which a reported backlog can understate the real one.
const backlogMargin = 3 * time.Second

// SpoolProbe returns the age of the oldest event in a node's spool, and the node's latest loss of events.
type SpoolProbe func() (backlog time.Duration, lost eventloss.Period)

// spoolState lets the master tell which period's events a node can have lost.
type spoolState struct {
	WaitingSince int64 `json:"waiting_since,omitempty"` // 0 if the analysis keeps up
	LostSince    int64 `json:"lost_since,omitempty"`    // 0 from a node before 0.6
	LostAt       int64 `json:"damaged_at,omitempty"`
}

func (probe SpoolProbe) state() (s spoolState) {
	if probe == nil {
		return s
	}
	backlog, lost := probe()
	if backlog > 0 { // rounded, so that the record rarely changes
		s.WaitingSince = time.Now().Add(-backlog - backlogMargin).Truncate(time.Minute).UnixMilli()
	}
	s.LostSince = lost.From
	s.LostAt = lost.Until
	return s
}

// waitingSince returns the earliest time of an alert that the node can raise after its last report.
func (r *record) waitingSince() int64 {
	return cmp.Or(r.Spool.WaitingSince, max(r.Seen-backlogMargin.Milliseconds(), 0))
}

// spoolLoss returns the loss of events that a node has had since the record was made.
func (r *record) spoolLoss(now spoolState) (_ loss, exists bool) {
	// A node keeps reporting its latest loss, also after it has been forgotten and has come back.
	isListed := func(l loss) bool { return l.Cause == alertsearch.Unanalysed && l.Until == now.LostAt }
	if now.LostAt == 0 || now.LostAt == r.Spool.LostAt || slices.ContainsFunc(r.Losses, isListed) {
		return loss{}, false
	}
	from := min(r.waitingSince(), cmp.Or(now.LostSince, now.LostAt), now.LostAt)
	return loss{From: from, Until: now.LostAt, Cause: alertsearch.Unanalysed}, true
}
