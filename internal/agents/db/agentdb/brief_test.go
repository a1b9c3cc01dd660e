package agentdb

import (
	"errors"
	"fmt"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

// sendBrief passes the result of the worker's PendingBrief to the master's SetBrief. It
// returns the ids that were sent and the ids that the master refused.
func sendBrief(t *testing.T, worker, master *Store) (sent string, refused []agent.ID) {
	t.Helper()
	list, _, confirm, err := worker.PendingBrief(t.Context(), 0, 100)
	check.Must(t, err)
	rows, err := readBrief(list)
	check.Must(t, err)
	ids := []agent.ID{}
	for _, r := range rows {
		ids = append(ids, r.id)
	}
	refused, err = master.SetBrief(t.Context(), list)
	check.Must(t, err)
	check.Must(t, confirm(t.Context(), refused))
	return fmt.Sprint(ids), refused
}

// sendFull sends the worker's full rows to the master and returns the number of chunks.
func sendFull(t *testing.T, worker, master *Store) (n int) {
	t.Helper()
	chunks, _, confirm, err := worker.PendingWhole(t.Context(), 0, 100)
	check.Must(t, err)
	for _, c := range chunks {
		check.Must(t, master.SetSyncInfo(t.Context(), c))
	}
	check.Must(t, confirm(t.Context()))
	return len(chunks)
}

const reportedColumns = "SELECT " + reportColumns + ", (SELECT group_concat(key || value) FROM labels l WHERE l.id = agent.id) AS labels FROM agent WHERE id > 0"

func checkSameRows(t *testing.T, worker, master *Store) {
	t.Helper()
	if a, b := dump(t, worker, reportedColumns), dump(t, master, reportedColumns); a != b {
		t.Errorf("worker %s\nmaster %s", a, b)
	}
}

func reportData(t *testing.T, s *Store, id agent.ID, node, os string) {
	t.Helper()
	check.Must(t, s.UpdateData(t.Context(), Data{
		ID: id, OSName: ptr(os), Version: ptr("Wazuh v4.7.5"), NodeName: ptr(node), AgentIP: ptr("10.0.0.1"), ManagerHost: ptr("h"),
		ConnectionStatus: ptr("active"), SyncStatus: ptr(syncReq), GroupConfigStatus: ptr("synced"), Labels: ptr("k:\"v\""),
	}))
}

// workerAndMaster returns two stores with three agents, whose full rows the worker has
// already sent to the master.
func workerAndMaster(t *testing.T) (worker, master *Store) {
	t.Helper()
	worker, master = start(t), start(t)
	insert(t, worker, 3)
	insert(t, master, 3)
	for id := agent.ID(1); id <= 3; id++ {
		reportData(t, worker, id, "w1", "Debian")
	}
	if sent, _ := sendBrief(t, worker, master); sent != "[]" {
		t.Fatal("sent in brief before any full report:", sent)
	}
	if sendFull(t, worker, master) == 0 {
		t.Fatal("no full report was sent")
	}
	checkSameRows(t, worker, master)
	return worker, master
}

func TestBrief_CarriesVolatileColumns(t *testing.T) {
	worker, master := workerAndMaster(t)
	ctx := t.Context()
	check.Must(t, worker.write(ctx, false, func(t *tx) error { return t.setKeepalive(1, 1800000000, true) }))
	check.Must(t, worker.UpdateConnectionStatus(ctx, 2, "disconnected", syncReq, 3))
	reportData(t, worker, 3, "w1", "Ubuntu") // the OS name changes, so agent 3 must be sent in full
	sent, refused := sendBrief(t, worker, master)
	if sent != "[001 002]" || len(refused) > 0 {
		t.Error(sent, refused)
	}
	if sendFull(t, worker, master) != 1 {
		t.Error("the changed agent was not sent in full")
	}
	checkSameRows(t, worker, master)
	checkRoster(t, worker)
	checkRoster(t, master)
	if due, _, _ := pendingIDs(t, worker, 0); len(due) != 0 {
		t.Error("still to be sent:", due)
	}
	check.Must(t, worker.ReportAll(ctx, "w1")) // as if the worker had reconnected to the same master
	if sent, refused := sendBrief(t, worker, master); sent != "[001 002 003]" || len(refused) > 0 {
		t.Error(sent, refused)
	}
}

func TestBrief_RefusedOnFingerprintMismatch(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, master *Store) *Store{
		"another node": func(t *testing.T, master *Store) *Store {
			reportData(t, master, 2, "w2", "Debian")
			return master
		},
		"renamed": func(t *testing.T, master *Store) *Store {
			check.Must(t, master.RenameAgent(t.Context(), 2, "other"))
			return master
		},
		"restarted": func(t *testing.T, master *Store) *Store {
			check.Must(t, master.Close())
			return startAt(t, master.o)
		},
		"enrolled anew": func(t *testing.T, master *Store) *Store {
			check.Must(t, master.DeleteAgent(t.Context(), 2))
			check.Must(t, master.InsertAgent(t.Context(), NewAgent{ID: 2, Name: "agent-000002"}))
			return master
		},
	} {
		t.Run(name, func(t *testing.T) {
			worker, master := workerAndMaster(t)
			master = change(t, master)
			check.Must(t, worker.write(t.Context(), false, func(t *tx) error { return t.setKeepalive(2, 2000000000, true) }))
			sent, refused := sendBrief(t, worker, master)
			if sent != "[002]" || fmt.Sprint(refused) != "[002]" {
				t.Error(sent, refused)
			}
			if due, _, _ := pendingIDs(t, worker, 0); len(due) != 1 {
				t.Fatal("the refused agent no longer waits to be reported:", due)
			}
			sendFull(t, worker, master)
			checkSameRows(t, worker, master)
		})
	}
}

func TestBrief_UnknownAgent(t *testing.T) {
	worker, master := workerAndMaster(t)
	check.Must(t, master.DeleteAgent(t.Context(), 2))
	check.Must(t, worker.UpdateKeepalive(t.Context(), 2, "pending", syncReq))
	if sent, refused := sendBrief(t, worker, master); sent != "[002]" || len(refused) != 1 {
		t.Error(sent, refused)
	}
}

func TestBrief_ChangedAgentStaysPending(t *testing.T) {
	worker, master := workerAndMaster(t)
	check.Must(t, worker.UpdateKeepalive(t.Context(), 1, "pending", syncReq))
	list, _, confirm, err := worker.PendingBrief(t.Context(), 0, 100)
	check.Must(t, err)
	reportData(t, worker, 1, "w1", "Ubuntu")
	_, err = master.SetBrief(t.Context(), list)
	check.Must(t, err)
	check.Must(t, confirm(t.Context(), nil))
	if sendFull(t, worker, master) != 1 {
		t.Error("the change was not reported")
	}
	checkSameRows(t, worker, master)
}

func TestSetsOnlyStates(t *testing.T) {
	for statement, want := range map[string]bool{
		"UPDATE agent SET sync_status = 'syncreq'":                                      true,
		"UPDATE agent SET last_keepalive = 12, sync_status = 'syncreq' WHERE id > 0":    true,
		"UPDATE agent SET sync_status = 'syncreq', name = 'x' WHERE id > 0":             false,
		"UPDATE agent SET sync_status = 'x WHERE ', name = 'y'":                         false,
		"UPDATE agent SET sync_status = 'x'' WHERE ', name = 'y'":                       false,
		"UPDATE agent SET last_keepalive = (SELECT 1) WHERE id > 0":                     false,
		"UPDATE agent SET (last_keepalive, name) = (1, 'x')":                            false,
		"UPDATE labels SET value = 'x'":                                                 false,
		"UPDATE agent SET last_keepalive = 1; UPDATE agent SET name = 'x' WHERE id = 1": false,
	} {
		if got := setsOnlyStates(statement); got != want {
			t.Errorf("%s: %v", statement, got)
		}
	}
}

func FuzzReadBrief(f *testing.F) {
	f.Add([]byte("7 1700000000 a 0 0 9f86d081884c7d65;8 - n - - 1;"))
	f.Fuzz(func(t *testing.T, list []byte) {
		rows, err := readBrief(list)
		if err != nil {
			if !errors.Is(err, ErrSyntax) {
				t.Error(err)
			}
			return
		}
		var again []byte
		for i := range rows {
			again = appendBrief(again, &rows[i])
		}
		same, err := readBrief(again)
		if err != nil || fmt.Sprint(same) != fmt.Sprint(rows) {
			t.Errorf("%s became %s, %v", list, again, err)
		}
	})
}

// For an agent without a node name, the master must detect an outdated brief report by
// comparing keep-alive times. The report's fingerprint (a hash of the agent's rarely
// changing columns) doesn't help, because it is then the same on every worker.
func TestBrief_WithoutNode(t *testing.T) {
	const row = "SELECT last_keepalive, connection_status FROM agent WHERE id = 1"
	for before, want := range map[int64]string{
		99:  `[{"last_keepalive":100,"connection_status":"disconnected"}]`,
		101: `[{"last_keepalive":101,"connection_status":"pending"}]`,
	} {
		worker, master := start(t), start(t)
		insert(t, worker, 1)
		insert(t, master, 1)
		heard := func(s *Store, at int64) {
			check.Must(t, s.write(t.Context(), false, func(t *tx) error { return t.setKeepalive(1, at, true) }))
		}
		check.Must(t, worker.UpdateKeepalive(t.Context(), 1, "pending", syncReq))
		sendFull(t, worker, master)
		heard(master, before)
		check.Must(t, worker.UpdateConnectionStatus(t.Context(), 1, "disconnected", syncReq, 4))
		heard(worker, 100)
		if sent, refused := sendBrief(t, worker, master); sent != "[001]" || len(refused) > 0 {
			t.Error(sent, refused)
		}
		if got := dump(t, master, row); got != want {
			t.Errorf("with %d: %s", before, got)
		}
		checkRoster(t, master)
	}
}
