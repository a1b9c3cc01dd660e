package agentdb

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// model holds the store under test and the state that it should have after its
// acknowledged writes: each agent's name, status and last keep-alive.
type model struct {
	s       *Store
	agents  map[agent.ID]agentModel
	backups map[string]map[agent.ID]agentModel
}

type agentModel struct {
	keepalive int64 // nullTime if NULL
	status    agent.Status
	name      string
}

// open opens and runs a store on path and makes it the store under test.
func (p *model) open(t *rapid.T, path string) {
	s, err := Open(context.Background(), Options{Path: path, Master: true, AllowWrites: true,
		Backups: BackupOptions{Dir: filepath.Join(filepath.Dir(path), "backup"), MaxFiles: 1000}})
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.Run(context.Background()) }()
	p.s = s
}

// kill simulates a crash by continuing with a copy of the store's files. inBetween, if
// not nil, changes the copy first, as another program might.
func (p *model) kill(t *rapid.T, inBetween func(*sqlitedb.Conn) error) {
	dir, err := os.MkdirTemp(filepath.Dir(filepath.Dir(p.s.o.Path)), "home-*")
	path := filepath.Join(dir, "global.db")
	for _, suffix := range []string{"", "-wal"} {
		data, readErr := os.ReadFile(p.s.o.Path + suffix)
		err = errors.Join(err, readErr, os.WriteFile(path+suffix, data, 0o600))
	}
	old := p.s.backupOptions().Dir
	_, noBackups := os.Stat(old)
	err = errors.Join(err, p.s.Close())
	if noBackups == nil {
		err = errors.Join(err, os.Rename(old, filepath.Join(dir, "backup")))
	}
	if err == nil && inBetween != nil {
		var db *sqlitedb.DB
		if db, err = sqlitedb.Open(context.Background(), sqlitedb.Options{Path: path, Rollback: true, Setup: func(*sqlitedb.Conn) error { return nil }}); err == nil {
			err = errors.Join(db.Write(context.Background(), inBetween), db.Close())
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	p.open(t, path)
}

// recordKeepalive copies an agent's last keep-alive from the store to the model. It
// first checks that the value lies between "since" and the current time.
func (p *model) recordKeepalive(t *rapid.T, since int64, id agent.ID, status agent.Status) {
	was, exists := p.agents[id]
	if !exists {
		return
	}
	r, _ := p.s.roster.get(id)
	if r.keepalive < since || r.keepalive > time.Now().Unix() {
		t.Fatalf("agent %d sent a keep-alive at %d, but the roster has %d", id, since, r.keepalive)
	}
	was.keepalive, was.status = r.keepalive, status
	p.agents[id] = was
}

// limitPages lets the file grow by at most n pages, to simulate a full disk.
func (p *model) limitPages(t *rapid.T, n int) {
	ctx := context.Background()
	check.Must(t, p.s.runExclusive(ctx, func(ctx context.Context) error {
		return p.s.db.Load().WriteWithoutTx(ctx, func(c *sqlitedb.Conn) (err error) {
			pages := 0
			for _, pragma := range []string{"PRAGMA page_count", "PRAGMA max_page_count = "} {
				if pages > 0 {
					pragma += fmt.Sprint(pages + n)
				}
				err = errors.Join(err, sqlitedb.SelectOne(c, pragma, func(st *sqlitedb.Stmt) error {
					pages = st.ColumnInt(0)
					return nil
				}))
			}
			return err
		})
	}))
}

// checkMemory checks that the store's in-memory records match the model.
func (p *model) checkMemory(t *rapid.T) {
	p.s.journal.pausedUntil.Store(0) // make keep-alives go through the journal even if it was paused
	got := map[agent.ID]agentModel{}
	for r := range p.s.roster.after(agent.Manager) {
		got[r.id] = agentModel{r.keepalive, r.status, r.name}
	}
	if fmt.Sprint(got) != fmt.Sprint(p.agents) {
		t.Fatalf("in memory: %v\nwant: %v", got, p.agents)
	}
	if p.s.roster.dirtyCount.Load() < 0 || p.s.journal.behind.Load() < 0 || p.s.journal.idCount < 0 {
		t.Fatal("negative counter", p.s.roster.dirtyCount.Load(), p.s.journal.behind.Load(), p.s.journal.idCount)
	}
}

func (p *model) checkFile(t *rapid.T) {
	got := map[agent.ID]agentModel{}
	check.Must(t, p.s.flushAll(context.Background()))
	check.Must(t, p.s.read(context.Background(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT id, last_keepalive, connection_status, name FROM agent WHERE id > 0", func(st *sqlitedb.Stmt) error {
			want := agentModel{nullTime, agent.Status(st.ColumnText(2)), st.ColumnText(3)}
			if !st.ColumnIsNull(1) {
				want.keepalive = st.ColumnInt64(1)
			}
			got[agent.ID(st.ColumnInt64(0))] = want
			return nil
		})
	}))
	if fmt.Sprint(got) != fmt.Sprint(p.agents) {
		t.Fatalf("in the file: %v\nwant: %v", got, p.agents)
	}
}

func someID() *rapid.Generator[agent.ID] {
	return rapid.Map(rapid.Int32Range(1, 4), func(n int32) agent.ID { return agent.ID(n) })
}

func someStatus() *rapid.Generator[agent.Status] {
	return rapid.SampledFrom([]agent.Status{agent.Active, agent.Active, agent.Pending, agent.Disconnected})
}

// changes returns the actions that insert, update and delete agents.
func (p *model) changes(ctx context.Context) map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"insert": func(t *rapid.T) {
			id := someID().Draw(t, "id")
			name := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "name")
			if err := p.s.InsertAgent(ctx, NewAgent{ID: id, Name: name}); err == nil {
				p.agents[id] = agentModel{nullTime, agent.NeverConnected, name}
			} else if _, exists := p.agents[id]; !exists {
				t.Fatal(err)
			}
		},
		"delete": func(t *rapid.T) {
			id := someID().Draw(t, "id")
			check.Must(t, p.s.DeleteAgent(ctx, id))
			delete(p.agents, id)
		},
		"rename": func(t *rapid.T) {
			id := someID().Draw(t, "id")
			check.Must(t, p.s.RenameAgent(ctx, id, "c"))
			if want, exists := p.agents[id]; exists {
				want.name = "c"
				p.agents[id] = want
			}
		},
		"status": func(t *rapid.T) {
			id, status := someID().Draw(t, "id"), someStatus().Draw(t, "status")
			check.Must(t, p.s.UpdateConnectionStatus(ctx, id, string(status), syncReq, 3))
			if want, exists := p.agents[id]; exists {
				want.status = status
				p.agents[id] = want
			}
		},
		"groups": func(t *rapid.T) {
			_, _ = p.s.InsertGroup(ctx, "default"), p.s.InsertGroup(ctx, "g")
			_ = p.s.SetGroups(ctx, GroupChange{rapid.SampledFrom([]string{GroupsOverride, GroupsRemove}).Draw(t, "mode"), syncReq,
				[]AgentGroups{{ID: someID().Draw(t, "id"), Groups: []string{"g"}}}})
		},
		"silent": func(t *rapid.T) {
			before := time.Now().Unix() + rapid.Int64Range(-6, 6).Draw(t, "before")
			_, err := p.s.DisconnectAgents(ctx, 0, before, synced)
			check.Must(t, err)
			for id, want := range p.agents {
				if want.keepalive != nullTime && want.keepalive < before && (want.status == agent.Active || want.status == agent.Pending) {
					want.status = agent.Disconnected
					p.agents[id] = want
				}
			}
		},
		"mark all": func(t *rapid.T) { check.Must(t, p.s.ReportAll(ctx, "w1")) },
		"report and confirm": func(t *rapid.T) {
			_, _, confirm, err := p.s.PendingInfo(ctx, 0)
			check.Must(t, err)
			check.Must(t, confirm(ctx))
		},
	}
}

// keepalives returns the actions that write, flush and read keep-alives.
func (p *model) keepalives(ctx context.Context) map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"keepalive": func(t *rapid.T) {
			id, status, since := someID().Draw(t, "id"), someStatus().Draw(t, "status"), time.Now().Unix()
			check.Must(t, p.s.UpdateKeepalive(ctx, id, string(status), rapid.SampledFrom([]string{synced, syncReq}).Draw(t, "sync")))
			p.recordKeepalive(t, since, id, status)
		},
		"report": func(t *rapid.T) { p.report(ctx, t) },
		"many at once": func(t *rapid.T) {
			list, since := rapid.SliceOfN(someID(), 1, 30).Draw(t, "ids"), time.Now().Unix()
			broken := rapid.IntRange(0, 2).Draw(t, "broken")
			var all sync.WaitGroup
			for i, id := range list {
				all.Go(func() {
					if err := p.s.UpdateKeepalive(ctx, id, "active", syncReq); err != nil {
						panic(err)
					}
				})
				if i < broken {
					all.Go(func() { _ = p.s.write(ctx, false, func(*tx) error { panic("broken operation") }) })
					given, cancel := context.WithCancel(ctx)
					all.Go(func() { _ = p.s.write(given, false, func(t *tx) error { return t.flushJournalBatch() }) })
					all.Go(cancel)
				}
			}
			all.Wait()
			for _, id := range list {
				p.recordKeepalive(t, since, id, agent.Active)
			}
		},
		"flush journal": func(t *rapid.T) {
			check.Must(t, p.s.write(ctx, false, func(t *tx) error { return t.flushJournalBatch() }))
		},
		"full disk": func(t *rapid.T) {
			p.limitPages(t, rapid.IntRange(0, 1).Draw(t, "pages"))
			for range rapid.IntRange(1, 12).Draw(t, "writes") {
				id, since := someID().Draw(t, "id"), time.Now().Unix()
				if err := p.s.UpdateKeepalive(ctx, id, "active", syncReq); err == nil {
					p.recordKeepalive(t, since, id, agent.Active)
				} else if !sqlitedb.IsFull(err) {
					t.Fatal(err)
				}
				name := strings.Repeat("n", rapid.IntRange(1, 9000).Draw(t, "length"))
				if want, exists := p.agents[id]; exists && p.s.RenameAgent(ctx, id, name) == nil {
					want.name = name
					p.agents[id] = want
				}
				_ = p.s.write(ctx, false, func(t *tx) error { return t.flushJournalBatch() })
				p.checkMemory(t)
			}
			if rapid.Bool().Draw(t, "kill") {
				p.kill(t, nil)
			}
			p.limitPages(t, 1<<20)
		},
		"check file": func(t *rapid.T) { p.checkFile(t) },
	}
}

// report calls SetSyncInfo with agents of node w1, whose keep-alive is up to 5 s in the
// past or future.
func (p *model) report(ctx context.Context, t *rapid.T) {
	from := int(someID().Draw(t, "from"))
	to := min(4, from+rapid.IntRange(0, 3).Draw(t, "more"))
	before := time.Now().Unix()
	at := before + rapid.Int64Range(-5, 5).Draw(t, "at")
	status := someStatus().Draw(t, "status")
	placed := map[agent.ID]bool{}  // agents that have a node, which in this test is always w1
	covered := map[agent.ID]bool{} // agents whose alert is later than the report
	for id := range p.agents {
		r, _ := p.s.roster.get(id)
		placed[id] = isNode(r.node)
		covered[id] = r.alert == agentreport.AlertSent && isConnected(status) && (at < r.disconnectedAt || at == r.keepalive)
	}
	check.Must(t, p.s.SetSyncInfo(ctx, fullReport(from, to, "w1", at, status)))
	for id := agent.ID(from); id <= agent.ID(to); id++ {
		want, exists := p.agents[id]
		stale := !placed[id] && want.keepalive != nullTime && at < want.keepalive && want.keepalive <= time.Now().Unix()
		r, _ := p.s.roster.get(id)
		if stale && want.keepalive > before {
			stale = r.keepalive == want.keepalive // the outcome depends on when the store read its clock, so accept either
		}
		if exists && !stale && !covered[id] {
			p.agents[id] = agentModel{at, status, fmt.Sprintf("agent-%06d", id)}
		}
	}
}

// disruptions returns the actions that make the store reload its in-memory records: SQL
// writes, backups and restores, restarts and crashes.
func (p *model) disruptions(ctx context.Context) map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"statement": func(t *rapid.T) {
			id, at := someID().Draw(t, "id"), time.Now().Unix()-rapid.Int64Range(0, 9).Draw(t, "ago")
			_, err := p.s.SQL(ctx, fmt.Sprintf("UPDATE agent SET last_keepalive = %d WHERE id = %d", at, id), true)
			check.Must(t, err)
			if want, exists := p.agents[id]; exists {
				want.keepalive = at
				p.agents[id] = want
			}
		},
		"delete by statement": func(t *rapid.T) {
			id := someID().Draw(t, "id")
			_, err := p.s.SQL(ctx, fmt.Sprintf("DELETE FROM agent WHERE id = %d", id), true)
			check.Must(t, err)
			delete(p.agents, id)
		},
		"back up": func(t *rapid.T) {
			name, err := p.s.createBackup(ctx, fmt.Sprint("-", len(p.backups)))
			check.Must(t, err)
			p.backups[name] = maps.Clone(p.agents)
		},
		"restore": func(t *rapid.T) {
			for name, agents := range p.backups {
				if err := p.s.Restore(ctx, name, rapid.Bool().Draw(t, "save")); errors.Is(err, ErrNoBackup) {
					continue
				} else if err != nil {
					t.Fatal(err)
				}
				p.agents = maps.Clone(agents)
				break
			}
		},
		"close": func(t *rapid.T) {
			path := p.s.o.Path
			check.Must(t, p.s.Close())
			p.open(t, path)
		},
		"kill": func(t *rapid.T) { p.kill(t, nil) },
		"kill, and another program": func(t *rapid.T) {
			id := someID().Draw(t, "id")
			want, exists := p.agents[id]
			if !exists {
				return
			}
			what := rapid.IntRange(0, 2).Draw(t, "what")
			p.kill(t, func(c *sqlitedb.Conn) error {
				switch what {
				case 0:
					want.keepalive = max(want.keepalive, time.Now().Unix()) + 6
					p.agents[id] = want
					return sqlitedb.Exec(c, "UPDATE agent SET last_keepalive = ?1 WHERE id = ?2", want.keepalive, int64(id))
				case 1:
					delete(p.agents, id)
					return sqlitedb.Exec(c, "DELETE FROM agent WHERE id = ?1", int64(id))
				default:
					p.agents[id] = agentModel{nullTime, agent.NeverConnected, "z"}
					return errors.Join(sqlitedb.Exec(c, "DELETE FROM agent WHERE id = ?1", int64(id)),
						sqlitedb.Exec(c, "INSERT INTO agent (id, name, date_add) VALUES (?1, 'z', 1)", int64(id)))
				}
			})
		},
	}
}

// Every acknowledged write survives any sequence of operations, restarts and crashes.
func TestStore_MatchesModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		dir, err := os.MkdirTemp(t.TempDir(), "run-*")
		check.Must(rt, err)
		p := &model{agents: map[agent.ID]agentModel{}, backups: map[string]map[agent.ID]agentModel{}}
		home := filepath.Join(dir, "home")
		check.Must(rt, os.Mkdir(home, 0o750))
		p.open(rt, filepath.Join(home, "global.db"))
		defer func() { check.Must(rt, p.s.Close()) }()
		actions := map[string]func(*rapid.T){"": p.checkMemory}
		for _, some := range []map[string]func(*rapid.T){p.changes(t.Context()), p.keepalives(t.Context()), p.disruptions(t.Context())} {
			maps.Copy(actions, some)
		}
		rt.Repeat(actions)
		p.checkFile(rt)
	})
}
