package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

const (
	reporters   = 5  // number of concurrent connections that write to the database
	newPerRound = 2  // new agents that each connection inserts before each kill of the node
	queryBatch  = 60 // agents per SELECT statement
)

// dbRow is an agent's database row, either as read or as expected from the acknowledged
// writes. In an expected row, a nil field was never written.
type dbRow struct {
	Key    *string `json:"internal_key"`
	Added  int64   `json:"date_add"`
	Sum    *string `json:"config_sum"`
	Status *string `json:"connection_status"`
	Alive  int64   `json:"last_keepalive"` // in an expected row, the earliest acceptable time
	Groups *string `json:"group"`
}

// mismatch describes the first field in which row differs from w, the expected row. It
// returns "" if they match.
func (w dbRow) mismatch(row dbRow) string {
	for _, f := range []struct {
		name      string
		want, got *string
	}{
		{"internal_key", w.Key, row.Key}, {"config_sum", w.Sum, row.Sum},
		{"connection_status", w.Status, row.Status}, {"group", w.Groups, row.Groups},
	} {
		if f.want != nil && (f.got == nil || *f.got != *f.want) {
			return fmt.Sprintf("%s is %s, want %s", f.name, orNull(f.got), *f.want)
		}
	}
	switch {
	case w.Key != nil && w.Added != row.Added:
		return fmt.Sprintf("date_add is %d, want %d", row.Added, w.Added)
	case row.Alive < w.Alive:
		return fmt.Sprintf("last_keepalive is %d, was %d", row.Alive, w.Alive)
	}
	return ""
}

func orNull(text *string) string {
	if text == nil {
		return "NULL"
	}
	return *text
}

// reporter is a database client that inserts its own agents, writes random updates for
// them and remembers which writes were acknowledged.
type reporter struct {
	*rand.Rand
	onWorker bool  // the node is a worker, so don't write groups: only the master sets them
	fresh    []int // ids of agents to insert before making any update
	agents   []int
	answered map[int]dbRow // expected rows, from the writes answered "ok"
	doubt    *dbRow        // the expected row of agent inDoubt if its last, unanswered write took effect
	inDoubt  int
	touched  map[int]bool // agents written since the last check
	writes   int
}

// groupLists returns the group assignments that reporters cycle through.
func groupLists() []string {
	return []string{"g0", "g1", "g0,g1", "g2", "g1,g2", "g3,g0", "g3", "g2,g3,g1"}
}

// next returns a random write: the agent's ID, the command and the row expected
// afterwards.
func (r *reporter) next() (id int, command string, after dbRow) {
	r.writes++
	now := time.Now().Unix()
	if len(r.fresh) > 0 {
		id, r.fresh = r.fresh[0], r.fresh[1:]
		key := agentKey(id)
		after = dbRow{Key: &key, Added: int64(1_700_000_000 + r.writes)}
		return id, fmt.Sprintf(`global insert-agent {"id":%d,"name":%q,"date_add":%d,"ip":"any","internal_key":%q}`,
			id, agentName(id), after.Added, key), after
	}
	id = r.agents[r.IntN(len(r.agents))]
	after = r.answered[id]
	status := []string{"active", "pending", "disconnected"}[r.writes%3]
	switch r.IntN(3 - oneIf(r.onWorker)) {
	case 0:
		after.Status, after.Alive = &status, now
		command = fmt.Sprintf(`global update-keepalive {"id":%d,"connection_status":%q,"sync_status":"syncreq"}`, id, status)
	case 1:
		sum := fmt.Sprintf("%032x", r.writes)
		after.Sum, after.Status, after.Alive = &sum, &status, now
		command = fmt.Sprintf(`global update-agent-data {"id":%d,"config_sum":%q,"version":"Wazuh v4.7.5","connection_status":%q,"sync_status":"syncreq","group_config_status":"synced"}`,
			id, sum, status)
	default:
		lists := groupLists()
		list := lists[r.writes%len(lists)]
		after.Groups = &list
		command = fmt.Sprintf(`global set-agent-groups {"mode":"override","sync_status":"syncreq","data":[{"id":%d,"groups":["%s"]}]}`,
			id, strings.ReplaceAll(list, ",", `","`))
	}
	return id, command, after
}

// report writes until the connection is lost, and calls count for each acknowledged
// write.
func (r *reporter) report(ctx context.Context, conn *wdb.Conn, count func()) error {
	defer conn.Close()
	for {
		id, command, after := r.next()
		r.touched[id] = true
		switch err := conn.Do(ctx, command); {
		case errors.Is(err, wdb.ErrLost):
			r.inDoubt, r.doubt = id, &after
			return ctx.Err()
		case err != nil:
			return fmt.Errorf("%w, to %s", err, command)
		}
		r.acknowledge(id, after)
		count()
	}
}

// acknowledge records a write that the node has answered. A new agent is added to r.agents,
// and so gets updates, only at this point: an unanswered insert may have left no row.
func (r *reporter) acknowledge(id int, row dbRow) {
	r.answered[id] = row
	if !slices.Contains(r.agents, id) {
		r.agents = append(r.agents, id)
	}
}

// check compares a row with the acknowledged writes. An unanswered write may or may not
// have taken effect; if it did, it becomes part of the expected row.
func (r *reporter) check(id int, row dbRow) string {
	why := r.answered[id].mismatch(row)
	if r.doubt != nil && r.inDoubt == id && why != "" && r.doubt.mismatch(row) == "" {
		r.answered[id], why = *r.doubt, ""
	}
	return why
}

// dialDatabase waits for a node's database and connects to it.
func dialDatabase(ctx context.Context, home string) (*wdb.Conn, error) {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for {
		conn, err := wdb.ConnectHome(ctx, home)
		if !errors.Is(err, wdb.ErrNoServer) {
			return conn, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for the database: %w", ctx.Err())
		}
	}
}

func agentName(id int) string { return fmt.Sprintf("host-%d", id) }

func agentKey(id int) string { return fmt.Sprintf("%064x", id) }

// writeKeys writes a client.keys with the agents 1 to last. A node deletes the rows of
// agents that have no key.
func writeKeys(t *testing.T, n *localcluster.Node, last int) {
	t.Helper()
	var b strings.Builder
	for id := 1; id <= last; id++ {
		fmt.Fprintf(&b, "%03d %s any %s\n", id, agentName(id), agentKey(id))
	}
	e2e.Put(t, n, "etc/client.keys", b.String())
}

// groupsMissing returns "" if the groups g0 to g3 are in the node's database, and
// otherwise describes the problem.
func groupsMissing(t *testing.T, n *localcluster.Node) string {
	t.Helper()
	conn, err := dialDatabase(e2e.Within(t, time.Minute), n.Home)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	payload, _, err := conn.Call(t.Context(), "global select-groups")
	for i := range 4 {
		if err != nil || !strings.Contains(string(payload), fmt.Sprintf(`"g%d"`, i)) {
			return fmt.Sprintf("the groups are %s, %v", payload, err)
		}
	}
	return ""
}

// mustQueryRows reads the rows of the given agents, or fails the test.
func mustQueryRows(t *testing.T, conn *wdb.Conn, ids []int) map[int]dbRow {
	t.Helper()
	rows, err := queryRows(t.Context(), conn, ids)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func queryRows(ctx context.Context, conn *wdb.Conn, ids []int) (map[int]dbRow, error) {
	rows := make(map[int]dbRow, len(ids))
	for some := range slices.Chunk(ids, queryBatch) {
		list := strings.Join(strings.Fields(strings.Trim(fmt.Sprint(some), "[]")), ",")
		payload, _, err := conn.Call(ctx, "global sql SELECT id, internal_key, date_add, config_sum, connection_status, "+
			"last_keepalive, `group` FROM agent WHERE id IN ("+list+")")
		if err != nil {
			return nil, err
		}
		var found []struct {
			ID int `json:"id"`
			dbRow
		}
		if err := json.Unmarshal(payload, &found); err != nil {
			return nil, fmt.Errorf("%w: %.200s", err, payload)
		}
		for _, row := range found {
			rows[row.ID] = row.dbRow
		}
	}
	return rows, nil
}

// checkRows checks that a node's database has all acknowledged writes. Unless all is
// set, it checks only the agents written since the last check.
func checkRows(t *testing.T, n *localcluster.Node, clients []*reporter, all bool) {
	t.Helper()
	if err := tryCheckRows(t, n, clients, all); err != nil {
		t.Fatal(err)
	}
}

// tryCheckRows is like checkRows, but returns an error if the node refuses the query.
func tryCheckRows(t *testing.T, n *localcluster.Node, clients []*reporter, all bool) error {
	t.Helper()
	conn, err := dialDatabase(e2e.Within(t, time.Minute), n.Home)
	if err != nil {
		t.Fatalf("%v; its log ends:\n%s", err, e2e.LogTail(n, 5))
	}
	defer conn.Close()
	for _, r := range clients {
		var ids []int
		for id := range r.answered {
			if all || r.touched[id] {
				ids = append(ids, id)
			}
		}
		rows, err := queryRows(t.Context(), conn, ids)
		if err != nil {
			return err
		}
		for _, id := range ids {
			row, there := rows[id]
			if !there {
				t.Errorf("agent %d is lost", id)
			} else if why := r.check(id, row); why != "" {
				t.Errorf("agent %d: %s", id, why)
			}
		}
		r.doubt = nil
		clear(r.touched)
	}
	return nil
}

// burst lets all clients write concurrently and kills the node after the given number
// of acknowledged writes.
func burst(t *testing.T, n *localcluster.Node, clients []*reporter, answers int64) (answered int64) {
	t.Helper()
	var count atomic.Int64
	enough := make(chan struct{})
	g, ctx := errgroup.WithContext(e2e.Within(t, time.Minute))
	for _, r := range clients {
		conn, err := dialDatabase(ctx, n.Home) // here, so that the kill comes after it
		check.Must(t, err)
		g.Go(func() error {
			return r.report(ctx, conn, func() {
				if count.Add(1) == answers {
					close(enough)
				}
			})
		})
	}
	select {
	case <-enough:
	case <-ctx.Done(): // a writer failed or timed out; g.Wait returns the error
	}
	if err := n.Kill(); err != nil {
		t.Error(err)
	}
	if err := g.Wait(); err != nil {
		t.Fatalf("%v; its log ends:\n%s", err, e2e.LogTail(n, 5))
	}
	return count.Load()
}

// externalListener disables a node's agent listener, so that the test can write the
// agents' states itself. The real listener would mark all agents as disconnected when
// it starts.
func externalListener(n *localcluster.Node) error {
	path := filepath.Join(n.Home, layout.Settings)
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	changed := strings.Replace(string(content), `#listener: "embedded"`, `listener: "external"`, 1)
	if changed == string(content) {
		return fmt.Errorf("%s has no line about the listener", path)
	}
	return os.WriteFile(path, []byte(changed), 0o640)
}

// If a node is killed during writes to its agent database, every write answered "ok"
// survives the restart and the file is intact.
func TestDatabase_KilledInWriteBursts(t *testing.T) {
	t.Parallel() // much of the time is spent waiting for a node to start
	kills := long.Pick(6, 200)
	if testing.Short() {
		kills = min(kills, 15)
	}
	seed := seedOf(t)
	f := e2e.NewCluster(t, localcluster.Options{Prepare: func(n *localcluster.Node) error {
		for i := range 4 {
			if err := os.MkdirAll(filepath.Join(n.Home, fmt.Sprintf("etc/shared/g%d", i)), 0o770); err != nil {
				return err
			}
		}
		return externalListener(n)
	}})
	master, random := f.Master(), rand.New(rand.NewPCG(seed, 5))
	clients := make([]*reporter, reporters)
	for i := range clients {
		clients[i] = &reporter{Rand: rand.New(rand.NewPCG(seed, uint64(100+i))), answered: map[int]dbRow{}, touched: map[int]bool{}}
	}
	if err := master.Start(); err != nil {
		t.Fatal(err)
	}
	check.Within(t, time.Minute, func() string { return groupsMissing(t, master) })
	if err := master.Kill(); err != nil {
		t.Fatal(err)
	}
	last, doubts, total := 0, 0, int64(0)
	for i := range kills {
		for _, r := range clients {
			// Choose new agents to insert. The node may already have created their rows
			// from client.keys; inserting them again is fine.
			r.fresh = r.fresh[:0]
			for range newPerRound {
				last++
				r.fresh = append(r.fresh, last)
			}
		}
		writeKeys(t, master, last)
		if err := master.Start(); err != nil {
			t.Fatal(err)
		}
		checkRows(t, master, clients, i%20 == 0)
		total += burst(t, master, clients, 1+random.Int64N(300))
		for _, r := range clients {
			doubts += oneIf(r.doubt != nil)
		}
		if t.Failed() {
			t.Fatalf("at kill %d; its log ends:\n%s", i, e2e.LogTail(master, 5))
		}
	}
	t.Logf("%d kills, %d writes answered, %d cut off", kills, total, doubts)
	checkAgentDB(t, master)
	if err := f.Start(e2e.Within(t, time.Minute), nil); err != nil {
		t.Fatal(err)
	}
	checkRows(t, master, clients, true)
	verify(t, f)
	checkAgentDB(t, master)
}

// checkAgentDB runs SQLite's integrity check on the agent database of a stopped node,
// including any journal that a kill left behind.
func checkAgentDB(t *testing.T, n *localcluster.Node) {
	t.Helper()
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{
		Path: filepath.Join(n.Home, layout.GlobalDB), ReadOnly: true, Setup: func(*sqlitedb.Conn) error { return nil },
	})
	if err != nil {
		t.Error(err)
		return
	}
	defer db.Close()
	err = db.Read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "PRAGMA integrity_check", func(s *sqlitedb.Stmt) error {
			if finding := s.ColumnText(0); finding != "ok" {
				t.Errorf("%s: %s", layout.GlobalDB, finding)
			}
			return nil
		})
	})
	if err != nil {
		t.Error(err)
	}
}
