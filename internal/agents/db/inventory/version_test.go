package inventory

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
)

const addUser = `dbsync users INSERTED {"user_name":"root","checksum":"c"}`

// wantState checks the version of an agent's database and the names of its hotfixes.
func wantState(t *testing.T, s *Store, id agent.ID, want string) {
	t.Helper()
	got := query(t, s, id, "SELECT concat_ws(' ', value, (SELECT group_concat(hotfix) FROM sys_hotfixes)) s FROM metadata WHERE key = 'db_version'")
	if got != `[{"s":"`+want+`"}]` {
		t.Errorf("agent %s: got %s, want %s", id, got, want)
	}
}

func TestUpgrade_ReleaseRisesWhileRunning(t *testing.T) {
	const closed, open, inTransaction, unused, fresh, ancient = 1, 2, 3, 4, 5, 6
	var log strings.Builder
	stored := wazuhversion.NewCurrent(wazuhversion.Baseline)
	s := openStore(t, Options{Release: stored, Backups: t.TempDir(), Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	for _, id := range []agent.ID{closed, open, unused} {
		check.Must(t, addHotfix(t, s, id, "KB1"))
	}
	check.Must(t, s.CloseFile(t.Context(), closed))
	_, err := s.Query(t.Context(), inTransaction, hotfix("KB1"))
	check.Must(t, err)
	oldFile(t, s.path(ancient), 4)
	before, _ := os.ReadFile(s.path(unused))

	stored.Set(wazuhversion.Newest)
	for _, id := range []agent.ID{inTransaction, closed, open, fresh, ancient} {
		if reply, err := s.Query(t.Context(), id, addUser); reply != "ok " || err != nil {
			t.Errorf("agent %s: %q, %v", id, reply, err)
		}
		if id <= inTransaction {
			wantState(t, s, id, "16 KB1")
		}
	}
	if after, _ := os.ReadFile(s.path(unused)); !bytes.Equal(before, after) {
		t.Error("a file was upgraded before its use")
	}
	backups, _ := filepath.Glob(filepath.Join(s.o.Backups, "*"))
	if len(backups) != 4 || log.Len() > 0 {
		t.Fatalf("backups %v, log %q", backups, log.String())
	}
	earlier := openStore(t, Options{})
	check.Must(t, os.Rename(backups[inTransaction-1], earlier.path(1)))
	wantState(t, earlier, 1, "13 KB1")
}

func TestUpgrade_OnlyAsFarAsAskedAndNeverBack(t *testing.T) {
	s := openStore(t, Options{})
	check.Must(t, addHotfix(t, s, 1, "KB0"))
	check.Must(t, s.CloseFile(t.Context(), 1))
	want := "KB0"
	for _, step := range []struct {
		minor           int
		version, hotfix string
	}{{11, "14", "KB1"}, {7, "14", "KB2"}, {13, "15", "KB3"}, {14, "16", "KB4"}, {7, "16", "KB5"}} {
		s = openStore(t, Options{Dir: s.o.Dir, Release: wazuhversion.NewCurrent(wazuhversion.Release{Major: 4, Minor: step.minor})})
		check.Must(t, addHotfix(t, s, 1, step.hotfix))
		want += "," + step.hotfix
		wantState(t, s, 1, step.version+" "+want)
		check.Must(t, s.CloseFile(t.Context(), 1))
	}
}

func TestUpgrade_FailureLeavesTheFileInUse(t *testing.T) {
	stored := wazuhversion.NewCurrent(wazuhversion.Baseline)
	s := openStore(t, Options{Release: stored, Writable: true})
	check.Must(t, addHotfix(t, s, 1, "KB1"))
	query(t, s, 1, "CREATE INDEX obstacle ON sys_programs (triaged)")
	stored.Set(wazuhversion.Newest)
	check.Must(t, addHotfix(t, s, 1, "KB2"))
	query(t, s, 1, "SELECT triaged FROM sys_osinfo, vuln_cves") // these still exist, so the failed upgrade was rolled back
	query(t, s, 1, "DROP INDEX obstacle")
	wantState(t, s, 1, "13 KB1,KB2")
	endUpgradePause(t, s, 1)
	wantState(t, s, 1, "16 KB1,KB2")
}

func endUpgradePause(t *testing.T, s *Store, id agent.ID) {
	t.Helper()
	f, err := s.lock(t.Context(), id, forClient)
	check.Must(t, err)
	f.upgradeAt = time.Now()
	s.unlock(f)
}

func TestUpgrade_BackupsLeaveTheReserveFree(t *testing.T) {
	var log strings.Builder
	stored := wazuhversion.NewCurrent(wazuhversion.Baseline)
	s := openStore(t, Options{Release: stored, Backups: t.TempDir(), Log: slog.New(slog.NewTextHandler(&log, nil))})
	free := int64(maxReserve)
	s.diskSpace = func(string) (int64, int64) { return free, 1 << 40 }
	check.Must(t, addHotfix(t, s, 1, "KB1"))
	stored.Set(wazuhversion.Newest)
	check.Must(t, addHotfix(t, s, 1, "KB2"))
	wantState(t, s, 1, "13 KB1,KB2")
	if backups, _ := os.ReadDir(s.o.Backups); len(backups) > 0 || !strings.Contains(log.String(), "has 1024 MiB free and needs 1025 MiB") {
		t.Errorf("backups %v, log %q", backups, log.String())
	}
	free += 1 << 20
	endUpgradePause(t, s, 1)
	wantState(t, s, 1, "16 KB1,KB2")
}

func TestOpen_RemovesUnfinishedBackups(t *testing.T) {
	const finished = "001.db-backup-v13-pre_upgrade"
	dir := t.TempDir()
	for _, name := range []string{finished, "." + finished + ".42.tmp", "." + finished + ".42.tmp-journal"} {
		check.Must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	openStore(t, Options{Backups: dir})
	if left, _ := os.ReadDir(dir); len(left) != 1 || left[0].Name() != finished {
		t.Errorf("left %v", left)
	}
}

func TestPost_LackingTableIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	s := openStore(t, Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	for id := range agent.ID(2) {
		check.Must(t, s.Post(t.Context(), id, addUser))
		check.Must(t, s.Post(t.Context(), id, `syscollector_services integrity_clear {"id":1}`))
		check.Must(t, s.Commit(t.Context(), id))
	}
	if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "4.14") || s.Status().Refused > 0 {
		t.Errorf("%d refusals, log %q", s.Status().Refused, got)
	}
}

// An integrity check for a table that the database lacks must log the warning too, because
// an agent's first scan sends only such checks and no changes.
func TestQuery_LackingTableIsLogged(t *testing.T) {
	var log strings.Builder
	s := openStore(t, Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	reply, err := s.Query(t.Context(), 1, `syscollector_users integrity_check_global {"id":1,"begin":"a","end":"z","checksum":"c"}`)
	if err != nil || !strings.HasPrefix(reply, "err") || !strings.Contains(log.String(), "4.14") {
		t.Errorf("%q, %v, log %q", reply, err, log.String())
	}
}
