package system

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

// breakDir makes a directory unusable, even for root, until the returned function is called.
func (c electionCluster) breakDir(n *apitest.Node, name string) (repair func()) {
	path := n.Path(name)
	check.Must(c.t, os.Rename(path, path+".kept"))
	check.Must(c.t, os.Symlink(path, path))
	return func() {
		check.Must(c.t, os.Remove(path))
		check.Must(c.t, os.Rename(path+".kept", path))
	}
}

func (c electionCluster) waitLog(n *apitest.Node, text string) {
	c.t.Helper()
	c.Wait(n.Name+" logs "+text, func() bool { return strings.Contains(n.Log(), text) })
}

func TestFailoverStores_MasterHandsOverOnlyToAHealthyNode(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	old := c.master(c.Nodes...)
	rest := c.others(old)
	repair := c.breakDir(rest[0], "var/multigroups")
	c.breakDir(rest[1], "var/multigroups")
	c.breakDir(old, "var/multigroups")
	c.Wait("a master stays because all nodes are ill", func() bool {
		return strings.Contains(c.master(c.Nodes...).Log(), "It stays the master, because no other node can take over")
	})
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), "it has given up its role") {
			t.Errorf("%s has handed over to a node that is as ill", n.Name)
		}
	}

	repair()
	c.master(rest[0])
	c.enrol(rest[0], "late")
	c.waitKey("late", rest[0])
}

// A master also hands over if real writes fail while the probe succeeds. Here the writes
// fail because another program has locked the database.
func TestFailoverStores_MasterHandsOverWhenWritesFail(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	old := c.master(c.Nodes...)
	client := c.admin(old)
	db, err := sqlite.OpenConn(old.Path("queue/db/global.db"), sqlite.OpenReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := sqlitex.ExecuteTransient(db, "BEGIN IMMEDIATE", nil); err != nil {
		t.Fatal(err)
	}
	client.Do(http.MethodPost, "/agents", `{"name":"first"}`)
	c.waitLog(old, "it has given up its role")
	if err := sqlitex.ExecuteTransient(db, "ROLLBACK", nil); err != nil {
		t.Fatal(err)
	}
	next := c.master(c.others(old)...)
	c.enrol(next, "late")
	c.waitKey("late", c.Nodes...)
}
