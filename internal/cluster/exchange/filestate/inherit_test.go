package filestate

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"testudo/internal/platform/sorted"
	"testudo/internal/platform/sqlitedb"
)

// storedRows counts the rows of a node in a table.
func storedRows(t *testing.T, s *Store, table, node string) (n int) {
	t.Helper()
	err := s.database().Read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT count(*) FROM "+table+" WHERE node = ?1", func(st *sqlitedb.Stmt) error {
			n = st.ColumnInt(0)
			return nil
		}, node)
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestSet_StoresOnlyExceptionsOfWorkers(t *testing.T) {
	path := newPath(t)
	s := mustOpen(t, path)
	s.SetNode(NodeState{Node: "z", Role: "master", Connected: true}) // name the master "z" so that it sorts after the worker "w"
	rows := slices.Collect(tree(pageRows+10, Synchronized, "a"))
	step := func(name string, wantStored, wantBatches int, nodes ...string) {
		t.Helper()
		for _, node := range nodes {
			s.Set(node, nil, slices.Values(slices.Clone(rows)))
		}
		mustFlush(t, s)
		stored, batches := storedRows(t, s, "file_state", "w"), storedRows(t, s, "inherited", "w")
		if stored != wantStored || batches != wantBatches {
			t.Errorf("%s: %d rows and %d batches, want %d and %d", name, stored, batches, wantStored, wantBatches)
		}
	}
	step("in step", 0, 1, "z", "w")
	for i := range 3 {
		rows[5].Digest, rows[5].Since = digest(strings.Repeat("b", i+1)), at(i)
		step("changed on the master", 1, 1, "z")
		step("arrived", 0, 2, "w")
	}
	rows = rows[1:]
	step("deleted", 0, 2, "z", "w")
	rows[7].State = Failed
	step("failed", 1, 2, "w")
	if n := len(mustQuery(t, path, Filter{Node: "w", State: Synchronized})); n != len(rows)-1 {
		t.Errorf("%d synchronized rows, want %d", n, len(rows)-1)
	}
}

// Sharing the master's rows with workers must not affect queries: they return the same
// rows and times as a model that stores every row.
func TestSet_InheritanceMatchesModel(t *testing.T) {
	path := newPath(t)
	s := mustOpen(t, path)
	s.pageRows = 3
	nodes := []string{"a", "b", "c"}
	rapid.Check(t, func(rt *rapid.T) {
		model, files := map[string][]Row{}, map[string]Row{}
		for _, node := range nodes {
			s.Forget(node)
		}
		s.SetNode(NodeState{Node: "b", Role: "master", Connected: true})
		for range 20 {
			node := rapid.SampledFrom(nodes).Draw(rt, "node")
			switch rapid.IntRange(0, 19).Draw(rt, "action") {
			case 18:
				s.Forget(node)
				delete(model, node)
			case 19:
				for _, n := range nodes {
					s.SetNode(NodeState{Node: n, Role: "master", Connected: n == node})
				}
			default:
				mutateFiles(rt, files)
				model[node] = nextRows(model[node], files, node, at(rapid.IntRange(0, 5).Draw(rt, "time")))
				s.Set(node, nil, slices.Values(model[node]))
			}
			mustFlush(t, s)
			state := rapid.SampledFrom([]State{"", Synchronized, Failed}).Draw(rt, "filter")
			for _, n := range nodes {
				want := slices.DeleteFunc(slices.Clone(model[n]), func(r Row) bool { return state != "" && r.State != state })
				got := readAll(t, cursor{db: s.database(), filter: Filter{Node: n, State: state}, size: 2})
				if !slices.Equal(want, got) {
					rt.Fatal(cmp.Diff(want, got))
				}
			}
		}
	})
}

// mutateFiles adds, changes or deletes up to three files.
func mutateFiles(t *rapid.T, files map[string]Row) {
	for range rapid.SampledFrom([]int{0, 0, 1, 3}).Draw(t, "changes") {
		file := rapid.StringMatching(`[a-c]{1,2}`).Draw(t, "file")
		state := rapid.SampledFrom([]State{Synchronized, Synchronized, Synchronized, Failed, ""}).Draw(t, "state")
		files[file] = Row{File: file, State: state, Digest: digest(rapid.StringMatching(`[xy]`).Draw(t, "content"))}
		if state == "" {
			delete(files, file)
		}
	}
}

// nextRows returns the rows that a node should have for the given files. Rows that are
// unchanged from old keep their time.
func nextRows(old []Row, files map[string]Row, node string, now time.Time) (rows []Row) {
	for _, file := range sorted.Keys(files) {
		r := files[file]
		r.Node, r.Since = node, now
		for _, o := range old {
			if o.File == r.File && o.State == r.State && o.Digest == r.Digest {
				r.Since = o.Since
			}
		}
		rows = append(rows, r)
	}
	return rows
}

func readAll(t *testing.T, k cursor) (rows []Row) {
	t.Helper()
	for {
		r, err := k.peek(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if r == nil {
			return rows
		}
		rows = append(rows, *r)
		k.advance()
	}
}

func TestOpen_MigratesVersion1(t *testing.T) {
	path := newPath(t)
	o := options(path)
	o.Migrations = o.Migrations[:1]
	db, err := sqlitedb.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Write(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.ExecAll(c,
			`INSERT INTO node_state(node, role, touched) VALUES('m', 'master', 1), ('w', 'worker', 1)`,
			`INSERT INTO file_state VALUES('m', 'a', 'synchronized', NULL, '', 1), ('w', 'a', 'synchronized', NULL, '', 2)`)
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	want := []Row{
		{Node: "m", File: "a", State: Synchronized, Since: time.UnixMilli(1)},
		{Node: "w", File: "a", State: Synchronized, Since: time.UnixMilli(2)},
	}
	if diff := cmp.Diff(want, mustQuery(t, path, Filter{})); diff != "" {
		t.Error("before the migration:", diff)
	}
	if err := AcceptShrink(t.Context(), path, time.Now().Add(time.Hour)); err != nil {
		t.Error(err)
	}
	s := mustOpen(t, path)
	s.SetNode(NodeState{Node: "m", Role: "master", Connected: true})
	for _, node := range []string{"m", "w"} {
		s.Set(node, nil, snapshotOf(Row{File: "a", State: Synchronized}))
	}
	mustFlush(t, s)
	if diff := cmp.Diff(want, mustQuery(t, path, Filter{})); diff != "" {
		t.Error("after the migration:", diff)
	}
	if n := storedRows(t, s, "file_state", "w"); n != 0 {
		t.Errorf("%d rows of the worker are still stored", n)
	}
}
