package failover_test

import (
	"os"
	"strings"
	"testing"

	"testudo/internal/testkit/apitest"
)

// breakDir makes a directory unusable, even for root, until the returned function is called.
func (c cluster) breakDir(n *apitest.Node, name string) (repair func()) {
	path := n.Path(name)
	check := func(err error) {
		if err != nil {
			c.t.Fatal(err)
		}
	}
	check(os.Rename(path, path+".kept"))
	check(os.Symlink(path, path))
	return func() {
		check(os.Remove(path))
		check(os.Rename(path+".kept", path))
	}
}

func (c cluster) waitLog(n *apitest.Node, text string) {
	c.t.Helper()
	c.Wait(n.Name+" logs "+text, func() bool { return strings.Contains(n.Log(), text) })
}

func TestStores_MasterHandsOverOnlyToAHealthyNode(t *testing.T) {
	c := start(t, 3)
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

func TestStores_FixedMasterSaysSo(t *testing.T) {
	c := start(t, 0)
	master := c.master(c.Nodes...)
	repair := c.breakDir(master, "etc/client.keys")
	c.waitLog(master, "The node's stores fail. This master is fixed, so no other node takes over.")
	repair()
	c.waitLog(master, "The node's stores work again.")
}
