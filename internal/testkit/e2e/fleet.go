package e2e

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

// fastIntervals is a cluster.json with short intervals, so that nodes recover quickly.
const fastIntervals = `{"intervals": {"worker": {"sync_integrity": 1, "connection_retry": 1}, "master": {"recalculate_integrity": 1}}}`

// NewCluster installs a master and its workers without starting them.
func NewCluster(t *testing.T, o localcluster.Options) *localcluster.Cluster {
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
	f, err := localcluster.New(t.Context(), o)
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
func checkNoCrash(t *testing.T, n *localcluster.Node) {
	t.Helper()
	output, _ := os.ReadFile(n.OutputPath()) // missing if the node has never run
	if report := crashReport.Find(output); report != nil {
		t.Errorf("%s has crashed:\n%s", n.Name, report)
	}
}

// StartCluster starts a cluster and waits until all nodes are ready.
func StartCluster(t *testing.T, o localcluster.Options) *localcluster.Cluster {
	t.Helper()
	f := NewCluster(t, o)
	Start(t, f)
	return f
}

// StartWithRules is like StartCluster, but always with the whole ruleset. Agents' logins need it.
func StartWithRules(t *testing.T, o localcluster.Options) *localcluster.Cluster {
	t.Helper()
	o.Ruleset = WholeRuleset
	return StartCluster(t, o)
}

// WholeRuleset is a value for localcluster.Options.Ruleset that selects all files.
func WholeRuleset(string) bool { return true }

// Start starts the nodes of a new cluster, and waits until all are ready.
func Start(t *testing.T, f *localcluster.Cluster) {
	t.Helper()
	if err := f.Start(Within(t, time.Minute), nil); err != nil {
		for _, n := range f.Nodes() {
			t.Logf("the log of %s ends:\n%s", n.Name, LogTail(n, 30))
		}
		t.Fatal(err)
	}
}

// Tree returns the manifest of a node's synchronised directories.
func Tree(t *testing.T, n *localcluster.Node) *manifest.Manifest {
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

// WaitEqual waits until the master has merged its groups' files, and each worker has all of the
// master's files.
func WaitEqual(t *testing.T, f *localcluster.Cluster, limit time.Duration) {
	t.Helper()
	check.Within(t, limit, func() string { return cmp.Or(unmerged(t, f.Master()), Differences(t, f)) })
}

// unmerged says why a master will still write a merged.mg, or returns "". After a deletion in a
// group it waits for seconds, during which its workers can be equal to it.
func unmerged(t *testing.T, master *localcluster.Node) string {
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
		return fmt.Sprintf("%s has %d groups left to merge (%v); its log ends:\n%s", master.Name, result.Written, err, LogTail(master, 12))
	}
	return ""
}

type noMultigroups struct{}

func (noMultigroups) DistinctGroups(context.Context, string) ([]byte, bool, error) {
	return []byte("[]"), false, nil
}

// Differences describes how the files of a worker differ from the master's, or returns "".
func Differences(t *testing.T, f *localcluster.Cluster) string {
	t.Helper()
	want := Tree(t, f.Master())
	for _, w := range f.Workers() {
		if d := manifest.Compare(want, Tree(t, w)); !d.Empty() {
			return fmt.Sprintf("%s lacks %d files, has %d extra and %d different, such as %s; its log ends:\n%s",
				w.Name, len(d.Missing), len(d.Extra), len(d.Shared), slices.Concat(d.Missing, d.Extra, d.Shared)[0].Path, LogTail(w, 12))
		}
	}
	return ""
}

// ElectedMaster waits for a master other than the given nodes.
func ElectedMaster(t *testing.T, f *localcluster.Cluster, except ...*localcluster.Node) *localcluster.Node {
	t.Helper()
	master, err := f.WaitMaster(Within(t, time.Minute), except...)
	check.Must(t, err)
	return master
}
