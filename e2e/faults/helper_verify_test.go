package faults

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/e2e"
)

// verify stops all nodes and checks the final state: equal file trees, intact databases
// and no leftover files.
func verify(t *testing.T, f *localcluster.Cluster) {
	t.Helper()
	for _, n := range f.Nodes() {
		if n.PID() == 0 {
			continue
		}
		if err := n.Stop(e2e.Within(t, 10*time.Second)); err != nil {
			t.Error(err)
		}
	}
	if why := e2e.Differences(t, f); why != "" {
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
func checkFileStateDB(t *testing.T, n *localcluster.Node) {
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
func leftovers(t *testing.T, n *localcluster.Node) (left []string) {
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
		case d.IsDir() && !stage, d.Name() == layout.DiskProbe:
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
