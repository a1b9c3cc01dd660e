package system

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

// fastIntervals is a cluster.json with short intervals, so that nodes recover quickly.
const fastIntervals = `{"intervals": {"worker": {"sync_integrity": 1, "connection_retry": 1}, "master": {"recalculate_integrity": 1}}}`

// newCluster installs a master and its workers without starting them.
func newCluster(t *testing.T, o fleet.Options) *fleet.Fleet {
	t.Helper()
	if o.ClusterJSON == "" {
		o.ClusterJSON = fastIntervals
	}
	if o.Dir == "" {
		o.Dir = shortdir.New(t)
	}
	if o.Ruleset == nil && o.Program == "" { // another release has other files of rules
		o.Ruleset = long.SampleRuleset
	}
	f, err := fleet.New(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, n := range f.Nodes() {
			checkNoCrash(t, n)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

var crashReport = regexp.MustCompile(`(?m)^(panic|fatal error): (.*\n){1,40}`)

// checkNoCrash fails the test if any run of a node has panicked. A test that restarts its nodes
// wouldn't notice that, and others would only report a refused connection.
func checkNoCrash(t *testing.T, n *fleet.Node) {
	t.Helper()
	output, _ := os.ReadFile(n.OutputPath()) // missing if the node has never run
	if report := crashReport.Find(output); report != nil {
		t.Errorf("%s has crashed:\n%s", n.Name, report)
	}
}

// startCluster starts a cluster and waits until all nodes are ready.
func startCluster(t *testing.T, o fleet.Options) *fleet.Fleet {
	t.Helper()
	f := newCluster(t, o)
	start(t, f)
	return f
}

// startWithRules is like startCluster, but always with the whole ruleset. Agents' logins need it.
func startWithRules(t *testing.T, o fleet.Options) *fleet.Fleet {
	t.Helper()
	o.Ruleset = wholeRuleset
	return startCluster(t, o)
}

// wholeRuleset is a value for fleet.Options.Ruleset that selects all files.
func wholeRuleset(string) bool { return true }

// start starts the nodes of a new cluster, and waits until all are ready.
func start(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	if err := f.Start(within(t, time.Minute), nil); err != nil {
		for _, n := range f.Nodes() {
			t.Logf("the log of %s ends:\n%s", n.Name, tail(n, 30))
		}
		t.Fatal(err)
	}
}

// tree returns the manifest of a node's synchronised directories.
func tree(t *testing.T, n *fleet.Node) *manifest.Manifest {
	t.Helper()
	open, err := filetree.Open(n.Home, filetree.Options{Items: manifest.DefaultItems()})
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	scan, err := open.Scan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return scan.Manifest
}

// waitEqual waits until the master has merged its groups' files, and each worker has all of the
// master's files.
func waitEqual(t *testing.T, f *fleet.Fleet, limit time.Duration) {
	t.Helper()
	check.Within(t, limit, func() string { return cmp.Or(unmerged(t, f.Master()), differences(t, f)) })
}

// unmerged says why a master will still write a merged.mg, or returns "". After a deletion in a
// group it waits for seconds, during which its workers can be equal to it.
func unmerged(t *testing.T, master *fleet.Node) string {
	t.Helper()
	dir := t.TempDir()
	defer os.RemoveAll(dir)
	if err := os.CopyFS(filepath.Join(dir, layout.SharedDir), os.DirFS(filepath.Join(master.Home, layout.SharedDir))); err != nil {
		return err.Error()
	}
	home, err := os.OpenRoot(dir)
	check.Must(t, err)
	defer home.Close()
	result, err := groups.NewBuilder(groups.Config{Home: home, Source: noMultigroups{}}).Scan(t.Context())
	if err != nil || result.Written > 0 {
		return fmt.Sprintf("%s has %d groups left to merge (%v); its log ends:\n%s", master.Name, result.Written, err, tail(master, 12))
	}
	return ""
}

type noMultigroups struct{}

func (noMultigroups) DistinctGroups(context.Context, string) ([]byte, bool, error) {
	return []byte("[]"), false, nil
}

func differences(t *testing.T, f *fleet.Fleet) string {
	t.Helper()
	want := tree(t, f.Master())
	for _, w := range f.Workers() {
		if d := manifest.Compare(want, tree(t, w)); !d.Empty() {
			return fmt.Sprintf("%s lacks %d files, has %d extra and %d different, such as %s; its log ends:\n%s",
				w.Name, len(d.Missing), len(d.Extra), len(d.Shared), slices.Concat(d.Missing, d.Extra, d.Shared)[0].Path, tail(w, 12))
		}
	}
	return ""
}

// verify stops all nodes and checks the final state: equal file trees, intact databases
// and no leftover files.
func verify(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	for _, n := range f.Nodes() {
		if n.PID() == 0 {
			continue
		}
		if err := n.Stop(within(t, 10*time.Second)); err != nil {
			t.Error(err)
		}
	}
	if why := differences(t, f); why != "" {
		t.Error(why)
	}
	for _, n := range f.Nodes() {
		checkFileStateDB(t, n)
		for _, path := range leftovers(t, n) {
			t.Errorf("%s: left behind: %s", n.Name, path)
		}
	}
}

// checkFileStateDB runs SQLite's integrity check on a node's cluster.db.
func checkFileStateDB(t *testing.T, n *fleet.Node) {
	t.Helper()
	path := filepath.Join(n.Home, "queue/db/cluster.db")
	head, err := os.ReadFile(path)
	if err != nil || len(head) < 100 {
		t.Errorf("%s: cluster.db: %d bytes, %v", n.Name, len(head), err)
		return
	}
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{
		Path:     path,
		ReadOnly: true,
		Setup:    func(*sqlitedb.Conn) error { return nil },
	})
	if err != nil {
		t.Errorf("%s: %v", n.Name, err)
		return
	}
	defer db.Close()
	err = db.Read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "PRAGMA integrity_check", func(s *sqlitedb.Stmt) error {
			if finding := s.ColumnText(0); finding != "ok" {
				t.Errorf("%s: cluster.db: %s", n.Name, finding)
			}
			return nil
		})
	})
	if err != nil {
		t.Errorf("%s: cluster.db: %v", n.Name, err)
	}
}

// leftovers lists the temporary and pid files that a clean shutdown should have
// removed.
func leftovers(t *testing.T, n *fleet.Node) (left []string) {
	t.Helper()
	err := filepath.WalkDir(n.Home, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(n.Home, path)
		if err != nil {
			return err
		}
		inQueue := strings.HasPrefix(rel, "queue/cluster/")
		stage := inQueue && strings.HasSuffix(rel, "dir")
		switch {
		case d.IsDir() && !stage:
		case inQueue, strings.HasSuffix(rel, ".tmp"), strings.HasSuffix(rel, ".pid"), atomicfile.IsTemporary(d.Name()):
			left = append(left, rel)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	slices.Sort(left)
	return left
}
