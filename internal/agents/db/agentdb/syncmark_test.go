package agentdb

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
)

func atNewest(o *Options) { o.Release = wazuhversion.NewCurrent(wazuhversion.Newest) }

// markWriters returns a function for each Store method that writes a sync_status. All of
// them update agent 1.
func markWriters(t *testing.T, s *Store) map[string]func(sync string) error {
	ctx := t.Context()
	return map[string]func(string) error{
		"keep-alive": func(sync string) error { return s.UpdateKeepalive(ctx, 1, "active", sync) },
		"seen":       func(sync string) error { return s.UpdateSeen(ctx, seenAt(time.Now(), 1), sync) },
		"arrival":    func(sync string) error { return s.UpdateArrival(ctx, 1, "w1", sync) },
		"status":     func(sync string) error { return s.UpdateConnectionStatus(ctx, 1, "pending", sync, 0) },
		"code":       func(sync string) error { return s.UpdateStatusCode(ctx, 1, 1, sync, nil) },
		"reset":      func(sync string) error { return s.ResetConnections(ctx, sync) },
		"silent": func(sync string) error {
			_, err := s.DisconnectAgents(ctx, 0, managerKeepalive, sync)
			return err
		},
		"data": func(sync string) error {
			return s.UpdateData(ctx, Data{ID: 1, ConnectionStatus: ptr("active"), GroupConfigStatus: ptr(synced), SyncStatus: &sync})
		},
	}
}

func TestSyncMarks_Precedence(t *testing.T) {
	const keepalive, status = "syncreq_keepalive", "syncreq_status"
	tests := []struct{ old, requested, base, newest string }{
		{synced, keepalive, syncReq, keepalive},
		{synced, status, syncReq, status},
		{keepalive, status, syncReq, status},
		{status, keepalive, syncReq, status},
		{status, syncReq, syncReq, syncReq},
		{syncReq, keepalive, syncReq, syncReq},
		{syncReq, status, syncReq, syncReq},
		{status, synced, synced, synced},
	}
	for _, s := range []*Store{start(t), start(t, atNewest)} {
		insert(t, s, 1)
		for name, write := range markWriters(t, s) {
			for _, tt := range tests {
				check.Must(t, s.UpdateKeepalive(t.Context(), 1, "active", synced))
				check.Must(t, s.UpdateKeepalive(t.Context(), 1, "active", tt.old))
				check.Must(t, write(tt.requested))
				want := tt.base
				if s.Schema() == NewestSchema {
					want = tt.newest
				}
				r, _ := s.roster.get(1)
				if got := dump(t, s, "SELECT sync_status s FROM agent WHERE id = 1"); got != fmt.Sprintf(`[{"s":%q}]`, want) || r.mark().String() != want {
					t.Errorf("schema %d, %s: %s after %s gives %s, and %s in memory; want %s", s.Schema(), name, tt.requested, tt.old, got, r.mark(), want)
				}
			}
		}
	}
}

func TestSyncMarks_PartialOnesArePending(t *testing.T) {
	s, ctx := start(t, atNewest), t.Context()
	insert(t, s, 3)
	check.Must(t, s.SetSyncInfo(ctx, fullReport(1, 3, "w1", 1700000000, agent.Active)))
	check.Must(t, s.UpdateKeepalive(ctx, 1, "active", "syncreq_keepalive")) // this write goes to the journal, not to the row
	check.Must(t, s.UpdateConnectionStatus(ctx, 2, "disconnected", "syncreq_status", 3))
	const marks = "SELECT group_concat(sync_status, ' ') m FROM agent WHERE id > 0"

	s = openCrashCopy(t, s)
	wantRows(t, s, marks, `[{"m":"syncreq_keepalive syncreq_status synced"}]`)
	ids, _, confirm := pendingIDs(t, s, 0)
	if fmt.Sprint(ids) != "[1 2]" {
		t.Fatal("pending:", ids)
	}
	check.Must(t, confirm(ctx))
	check.Must(t, s.UpdateKeepalive(ctx, 2, "active", "syncreq_keepalive")) // must replace "syncreq_status", which is confirmed but still in the row
	wantRows(t, s, marks, `[{"m":"synced syncreq_keepalive synced"}]`)

	// ReportAll must store "syncreq" for every agent, so that even after a restart a new
	// master gets their full rows.
	check.Must(t, s.ReportAll(ctx, "w1"))
	check.Must(t, s.Close())
	wantRows(t, startAt(t, s.o), marks, `[{"m":"syncreq syncreq syncreq"}]`)
}
