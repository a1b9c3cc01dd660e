package cluster

import (
	"net/http"
	"strings"
	"testing"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"testudo/internal/testkit/e2e"
)

func TestFailoverStores_MasterHandsOverOnlyToAHealthyNode(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	old := c.WaitMaster(c.Nodes...)
	rest := c.Others(old)
	repair := c.BreakDir(rest[0], "var/multigroups")
	c.BreakDir(rest[1], "var/multigroups")
	c.BreakDir(old, "var/multigroups")
	c.Wait("a master stays because all nodes are ill", func() bool {
		return strings.Contains(c.WaitMaster(c.Nodes...).Log(), "It stays the master, because no other node can take over")
	})
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), "it has given up its role") {
			t.Errorf("%s has handed over to a node that is as ill", n.Name)
		}
	}

	repair()
	c.WaitMaster(rest[0])
	c.Enrol(rest[0], "late")
	c.WaitKey("late", rest[0])
}

// A master also hands over if real writes fail while the probe succeeds. Here the writes
// fail because another program has locked the database.
func TestFailoverStores_MasterHandsOverWhenWritesFail(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	old := c.WaitMaster(c.Nodes...)
	client := c.LogIn(old)
	db, err := sqlite.OpenConn(old.Path("queue/db/global.db"), sqlite.OpenReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := sqlitex.ExecuteTransient(db, "BEGIN IMMEDIATE", nil); err != nil {
		t.Fatal(err)
	}
	client.Do(http.MethodPost, "/agents", `{"name":"first"}`)
	c.WaitLog(old, "it has given up its role")
	if err := sqlitex.ExecuteTransient(db, "ROLLBACK", nil); err != nil {
		t.Fatal(err)
	}
	next := c.WaitMaster(c.Others(old)...)
	c.Enrol(next, "late")
	c.WaitKey("late", c.Nodes...)
}
