package alertcoverage

import (
	"cmp"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

// backlogMargin is the most by which a reported backlog can understate the real one.
const backlogMargin = 3 * time.Second

// SpoolProbe returns the age of the oldest event in a node's spool, and when the spool last found
// a damaged or missing part. That time is zero if it has found none since the node's start.
type SpoolProbe func() (backlog time.Duration, damagedAt time.Time)

// spoolState lets the master tell which period's events a damaged spool can have lost.
type spoolState struct {
	WaitingSince int64 `json:"waiting_since,omitempty"` // 0 if the analysis keeps up
	DamagedAt    int64 `json:"damaged_at,omitempty"`
}

func (probe SpoolProbe) state() (s spoolState) {
	if probe == nil {
		return s
	}
	backlog, damagedAt := probe()
	if backlog > 0 { // rounded, so that the record rarely changes
		s.WaitingSince = time.Now().Add(-backlog - backlogMargin).Truncate(time.Minute).UnixMilli()
	}
	s.DamagedAt = max(damagedAt.UnixMilli(), 0)
	return s
}

// waitingSince returns the earliest time of an alert that the node can raise after its last report.
func (r *record) waitingSince() int64 {
	return cmp.Or(r.Spool.WaitingSince, max(r.Seen-backlogMargin.Milliseconds(), 0))
}

// spoolLoss returns the loss that a node's spool has had since the record was made.
func (r *record) spoolLoss(now spoolState) (_ loss, exists bool) {
	exists = now.DamagedAt != 0 && now.DamagedAt != r.Spool.DamagedAt
	return loss{From: min(r.waitingSince(), now.DamagedAt), Until: now.DamagedAt, Cause: alertsearch.Unanalysed}, exists
}
