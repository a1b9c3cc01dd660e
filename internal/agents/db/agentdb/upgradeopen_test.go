package agentdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// allContent selects the rows that an upgrade must keep.
const allContent = "SELECT * FROM agent LEFT JOIN labels USING (id) LEFT JOIN belongs ON id = id_agent LEFT JOIN t_foreseen USING (id)"

// startFilled returns a master's store whose agent 1 has a row in every table that refers
// to agents, and a keep-alive that is only in the journal.
func startFilled(t *testing.T, o Options) *Store {
	t.Helper()
	o.Path, o.Master = filepath.Join(t.TempDir(), "queue", "db", "global.db"), true
	check.Must(t, sqlitedb.MakeDir(filepath.Dir(o.Path)))
	s, ctx := startAt(t, o), t.Context()
	check.Must(t, s.InsertGroup(ctx, "web"))
	check.Must(t, s.FollowAgents(ctx, []NewAgent{{ID: 1, Name: "one"}}))
	check.Must(t, s.SetGroups(ctx, GroupChange{Mode: GroupsOverride, Sync: syncReq, Data: []AgentGroups{{ID: 1, Groups: []string{"web"}}}}))
	check.Must(t, s.UpdateData(ctx, Data{ID: 1, ConnectionStatus: ptr("active"), GroupConfigStatus: ptr(synced), Labels: ptr("site:north")}))
	journalKeepalive(t, s, 4000000000)
	return s
}

// journalKeepalive stores a keep-alive of agent 1 in the journal table, not in its row.
func journalKeepalive(t *testing.T, s *Store, at int64) {
	t.Helper()
	check.Must(t, s.write(t.Context(), false, func(t *tx) error { return t.setKeepalive(1, at, true) }))
}

func wantSchema(t *testing.T, s *Store, version int) {
	t.Helper()
	fresh := wazuhversion.Baseline
	if version == NewestSchema {
		fresh = wazuhversion.Newest
	}
	want := describeSchema(t, start(t, func(o *Options) { o.Master, o.Release = true, wazuhversion.NewCurrent(fresh) }))
	if got := describeSchema(t, s); s.Schema() != version || got != want {
		t.Errorf("schema %d:\n%s\nwant %d:\n%s", s.Schema(), got, version, want)
	}
	const query = "SELECT count(*) n FROM sqlite_schema WHERE sql LIKE '%syncreq_status%'"
	if got := dump(t, s, query) == `[{"n":1}]`; got != (version == NewestSchema) {
		t.Errorf("schema %d allows syncreq_status: %v", version, got)
	}
}

func TestRunUpgrades_FollowsTheRelease(t *testing.T) {
	stored, logged := wazuhversion.NewCurrent(wazuhversion.Release{Major: 4, Minor: 12}), make(logLines, 100)
	s := startFilled(t, Options{Release: stored, Log: slog.New(logged)})
	ctx, stop := context.WithCancel(t.Context())
	var task sync.WaitGroup
	task.Go(func() { _ = s.RunUpgrades(ctx) })
	defer task.Wait()
	defer stop()
	wantSchema(t, s, BaseSchema)
	before := dump(t, s, allContent)

	stored.Set(wazuhversion.Newest)
	if line := <-logged; line != "INFO The agent database was upgraded." {
		t.Fatal(line)
	}
	wantSchema(t, s, NewestSchema)
	wantRows(t, s, allContent, before)
	checkRoster(t, s)

	check.Must(t, s.DeleteAgent(ctx, 1))
	wantRows(t, s, "SELECT id FROM labels UNION SELECT id_agent FROM belongs", "[]") // the delete has cascaded, so foreign keys are on again
	names, _ := s.Backups()
	if len(names) != 1 || !strings.Contains(names[0], tagPreUpgrade) {
		t.Fatal(names)
	}
	check.Must(t, s.Restore(ctx, names[0], false))
	wantSchema(t, s, NewestSchema)
	wantRows(t, s, allContent, before)
}

func TestUpgradeOpenFile_KeepsTheJournal(t *testing.T) {
	stored := wazuhversion.NewCurrent(wazuhversion.Baseline)
	s := startFilled(t, Options{Release: stored})
	stored.Set(wazuhversion.Newest)
	s.upgradeOpenFile(t.Context(), func(ctx context.Context, fn func(context.Context) error) error {
		journalKeepalive(t, s, 4000000001) // write it only now, because the backup has flushed the journal
		return s.runExclusive(ctx, fn)
	})
	if s.Schema() != NewestSchema || !s.journal.isBehind(1) {
		t.Fatal("schema", s.Schema(), "in the journal:", s.journal.isBehind(1))
	}
	checkCrashCopy(t, s)
}

// An elected master can upgrade its schema during enrolments, keep-alives, reads and
// backups. A node with either schema version can then take over as master.
func TestUpgradeOpenFile_BusyElectedMaster(t *testing.T) {
	var l ledgertest.Ledger
	ctx, stored := t.Context(), wazuhversion.NewCurrent(wazuhversion.Baseline)
	s := startFilled(t, Options{Release: stored})
	lead(t, s, &l)
	last := agent.ID(1)
	var busy, all sync.WaitGroup
	upgraded := make(chan struct{})
	for _, work := range []func() error{
		func() error {
			last++
			return errors.Join(s.InsertAgent(ctx, NewAgent{ID: last, Name: last.String()}), join(ctx, s, last, "web"))
		},
		func() error { return s.UpdateKeepalive(ctx, 1, "active", "syncreq_keepalive") },
		func() error { _, err := s.Backup(ctx); return err },
		func() error {
			page, err := s.AgentInfo(ctx, 1)
			if err == nil && !strings.Contains(string(page.JSON), `"name":"one"`) {
				err = fmt.Errorf("agent 1 is %s", page.JSON)
			}
			return err
		},
	} {
		busy.Add(1)
		all.Go(func() {
			err := work()
			busy.Done()
			for done := false; err == nil && !done; err = work() {
				select {
				case <-upgraded:
					done = true
				default:
				}
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	busy.Wait()
	stored.Set(wazuhversion.Newest)
	s.upgradeOpenFile(ctx, s.runExclusive)
	close(upgraded)
	all.Wait()
	wantSchema(t, s, NewestSchema)
	checkRoster(t, s)
	checkCrashCopy(t, s)

	const members = "SELECT count(*) n FROM belongs JOIN agent ON id = id_agent WHERE `group` = 'web'"
	want := fmt.Sprintf(`[{"n":%d}]`, int(last))
	wantRows(t, s, members, want)
	for r, mark := range map[wazuhversion.Release]string{wazuhversion.Baseline: syncReq, wazuhversion.Newest: "syncreq_status"} {
		next := startFilled(t, Options{Release: wazuhversion.NewCurrent(r)})
		for id := agent.ID(2); id <= last; id++ {
			addAgent(t, next, id, id.String())
		}
		check.Must(t, next.UpdateConnectionStatus(ctx, 2, "pending", "syncreq_status", 0))
		lead(t, next, &l)
		wantRows(t, next, members, want)
		wantRows(t, next, "SELECT sync_status s FROM agent WHERE id = 2", `[{"s":"`+mark+`"}]`)
		checkRoster(t, next)
	}
}

func TestRunBackups_CleansUpAfterAnUpgradeWhenOff(t *testing.T) {
	s := startFilled(t, Options{Backups: BackupOptions{Off: true}})
	left := s.homePath("backup/db/.backup-1")
	check.Must(t, os.MkdirAll(left, backupDirMode))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	check.Must(t, s.RunBackups(ctx))
	if _, err := os.Stat(left); err == nil {
		t.Error("the copy of an interrupted backup is still there")
	}
}

func TestUpgradeOpenFile_FullDisk(t *testing.T) {
	stored, board := wazuhversion.NewCurrent(wazuhversion.Baseline), status.NewBoard()
	s := startFilled(t, Options{Release: stored, Health: board})
	before := dump(t, s, allContent)
	limitPages(t, s, 0)
	stored.Set(wazuhversion.Newest)
	s.upgradeOpenFile(t.Context(), s.runExclusive)
	wantSchema(t, s, BaseSchema)
	wantRows(t, s, allContent, before)
	if up := board.All(); len(up) != 1 || up[0].Name != condNotUpgraded.Name {
		t.Errorf("conditions: %v", up)
	}
	if names, _ := s.Backups(); len(names) > 0 {
		t.Errorf("the failed attempt left %v", names)
	}
	check.Must(t, s.DeleteAgent(t.Context(), 1))
	wantRows(t, s, "SELECT id FROM labels", "[]")

	limitPages(t, s, 1000)
	s.upgradeOpenFile(t.Context(), s.runExclusive)
	wantSchema(t, s, NewestSchema)
	if up := board.All(); len(up) > 0 {
		t.Errorf("conditions: %v", up)
	}
}

func TestOpen_ChoosesTheSchema(t *testing.T) {
	s := startFilled(t, Options{})
	before, o := dump(t, s, allContent), s.o
	restart := func(r wazuhversion.Release, want int) {
		t.Helper()
		check.Must(t, s.Close())
		o.Release = wazuhversion.NewCurrent(r)
		s = startAt(t, o)
		wantSchema(t, s, want)
		wantRows(t, s, allContent, before)
	}
	blocker := s.homePath("backup")
	check.Must(t, os.WriteFile(blocker, nil, 0o600))
	restart(wazuhversion.Newest, BaseSchema) // the backup fails, so the file must not be upgraded
	check.Must(t, os.Remove(blocker))
	restart(wazuhversion.Newest, NewestSchema)
	restart(wazuhversion.Baseline, NewestSchema)

	_, err := s.Backup(t.Context())
	check.Must(t, err)
	names, _ := s.Backups()
	for i, want := range []int{BaseSchema, NewestSchema} {
		check.Must(t, s.Restore(t.Context(), names[i], false))
		wantSchema(t, s, want)
		wantRows(t, s, allContent, before)
	}

	wantSchema(t, startAt(t, Options{Path: oldFile(t, 3), Master: true, Release: wazuhversion.NewCurrent(wazuhversion.Newest)}), NewestSchema)
}

// Rebuilding an overwritten database must keep the upgraded schema, even though the newest
// backup was made before the upgrade.
func TestRefill_KeepsTheSchema(t *testing.T) {
	stored := wazuhversion.NewCurrent(wazuhversion.Baseline)
	s := startFilled(t, Options{Release: stored})
	stored.Set(wazuhversion.Newest)
	s.upgradeOpenFile(t.Context(), s.runExclusive)
	before := dump(t, s, allContent)
	check.Must(t, s.db.Load().WriteWithoutTx(t.Context(), func(c *sqlitedb.Conn) error {
		check.Must(t, os.Truncate(s.o.Path, 0))
		check.Must(t, os.Truncate(s.o.Path+"-wal", 0))
		return sqlitedb.ExecAll(c, "PRAGMA shrink_memory")
	}))
	check.Must(t, s.Close())
	s = startAt(t, Options{Path: s.o.Path, Master: true})
	wantSchema(t, s, NewestSchema)
	wantRows(t, s, allContent, before)
}
