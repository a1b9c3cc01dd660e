package e2e

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

// Election is a test cluster of three real nodes in this process. Its methods run the
// operator's commands.
type Election struct {
	*apitest.Cluster
	T *testing.T
}

// StartElectionWith starts a cluster with few rules. It waits for the master-eligible nodes to join the
// election, because they are ready for agents before that.
func StartElectionWith(t *testing.T, o apitest.Options) Election {
	o.FewRules = true
	c := Election{apitest.Start(t, o), t}
	if o.Eligible > 0 {
		c.WaitMembers(c.Nodes[0], o.Eligible)
	}
	return c
}

// StartElection starts a cluster with the given number of master-eligible nodes, which come first
// in Nodes, and waits for them to join.
func StartElection(t *testing.T, eligible int) Election {
	return StartElectionWith(t, apitest.Options{Eligible: eligible})
}

// Try sends a request of "ctl masters" to a node.
func (c Election) Try(n *apitest.Node, r failover.Request) (failover.Report, error) {
	return ctl.New(n.Home).Masters(c.T.Context(), r)
}

// Run is like Try, but ends the test after an error.
func (c Election) Run(n *apitest.Node, r failover.Request) failover.Report {
	c.T.Helper()
	report, err := c.Try(n, r)
	if err != nil {
		c.T.Fatalf("masters %s %s at %s: %v", r.Op, r.Name, n.Name, err)
	}
	return report
}

// Refuse runs a command that must fail with an error that contains want.
func (c Election) Refuse(n *apitest.Node, r failover.Request, want string) {
	c.T.Helper()
	if _, err := c.Try(n, r); err == nil || !strings.Contains(err.Error(), want) {
		c.T.Fatalf("masters %s %s at %s: got %v, want an error with %q", r.Op, r.Name, n.Name, err, want)
	}
}

// Status returns an empty report if the node doesn't answer, so that the caller keeps waiting.
func (c Election) Status(n *apitest.Node) failover.Report {
	report, _ := c.Try(n, failover.Request{Op: failover.OpStatus})
	return report
}

// WaitRemoved waits until n knows that it was removed from the election.
func (c Election) WaitRemoved(n *apitest.Node) {
	c.T.Helper()
	c.Wait(n.Name+" knows of its removal", func() bool {
		s := c.Status(n).Replica
		return s != nil && s.Removed
	})
}

// WaitMembers waits until n knows count members that have caught up.
func (c Election) WaitMembers(n *apitest.Node, count int) {
	c.T.Helper()
	c.Wait(fmt.Sprintf("%s knows %d members", n.Name, count), func() bool {
		s := c.Status(n).Replica
		if s == nil || s.Master == "" || len(s.Members) != count {
			return false
		}
		for _, m := range s.Members {
			lacksVote := count > 2 && !m.Voter
			if !m.Reachable || m.State == replica.StateJoining || lacksVote {
				return false
			}
		}
		return true
	})
}

// WaitMaster waits until one of nodes is the master, and returns it.
func (c Election) WaitMaster(nodes ...*apitest.Node) (master *apitest.Node) {
	c.T.Helper()
	c.Wait("there is a master", func() bool {
		for _, master = range nodes {
			if c.Status(master).Role == string(config.Master) {
				return true
			}
		}
		return false
	})
	return master
}

// LogIn logs in at n, as soon as n reaches a master.
func (c Election) LogIn(n *apitest.Node) *apitest.Client {
	c.T.Helper()
	client := n.Client()
	c.Wait("a login at "+n.Name+" works", func() bool {
		r := client.NewRequest(http.MethodPost, "/security/user/authenticate?raw=true", "")
		r.SetBasicAuth("wazuh", "wazuh")
		answer := client.Send(r)
		client.Token = string(answer.Body)
		return answer.Status == http.StatusOK
	})
	return client
}

// Get repeats a request until it succeeds, as a client does after a change of master.
func (c Election) Get(client *apitest.Client, target string) (body string) {
	c.T.Helper()
	c.Wait("GET "+target+" works", func() bool {
		answer := client.Get(target)
		body = string(answer.Body)
		return answer.Status == http.StatusOK
	})
	return body
}

// Enrol adds an agent through n's API. It retries until the request succeeds, or error 1705
// (name taken) shows that an earlier attempt did.
func (c Election) Enrol(n *apitest.Node, name string) {
	c.T.Helper()
	client := c.LogIn(n)
	c.Wait(name+" is enrolled", func() bool {
		answer := client.Do(http.MethodPost, "/agents", fmt.Sprintf(`{"name":%q}`, name))
		return answer.Status == http.StatusOK || strings.Contains(string(answer.Body), `"error": 1705`)
	})
}

// WaitContent waits until a file of each node contains text, or doesn't.
func (c Election) WaitContent(path, text string, want bool, nodes ...*apitest.Node) {
	c.T.Helper()
	for _, n := range nodes {
		c.Wait(fmt.Sprintf("it is %v that %s of %s contains %q", want, path, n.Name, text), func() bool {
			content, _ := os.ReadFile(n.Path(path))
			return strings.Contains(string(content), text) == want
		})
	}
}

// WaitKey waits until each node has the key of the named agent.
func (c Election) WaitKey(name string, nodes ...*apitest.Node) {
	c.T.Helper()
	c.WaitContent(layout.Keys, " "+name+" ", true, nodes...)
}

// Others returns the nodes except n.
func (c Election) Others(n *apitest.Node) (list []*apitest.Node) {
	for _, other := range c.Nodes {
		if other != n {
			list = append(list, other)
		}
	}
	return list
}

// WaitMode waits until "ctl masters" shows a mode at n.
func (c Election) WaitMode(n *apitest.Node, mode string) {
	c.T.Helper()
	c.Wait(n.Name+" has the mode "+mode, func() bool { return c.Status(n).Mode == mode })
}

// WantNoElection fails if n has a file that would make it master-eligible at its next start.
func (c Election) WantNoElection(n *apitest.Node) {
	c.T.Helper()
	if left, err := os.ReadDir(n.Path(layout.MastersDir)); err != nil || len(left) > 0 {
		c.T.Errorf("%s of %s has %v, error %v; want it empty", layout.MastersDir, n.Name, left, err)
	}
	c.WaitContent(layout.KnownMasters, "address", false, n)
}

// BreakDir makes a directory unusable, even for root, until the returned function is called.
func (c Election) BreakDir(n *apitest.Node, name string) (repair func()) {
	path := n.Path(name)
	check.Must(c.T, os.Rename(path, path+".kept"))
	check.Must(c.T, os.Symlink(path, path))
	return func() {
		check.Must(c.T, os.Remove(path))
		check.Must(c.T, os.Rename(path+".kept", path))
	}
}

// WaitLog waits until n has logged a text.
func (c Election) WaitLog(n *apitest.Node, text string) {
	c.T.Helper()
	c.Wait(n.Name+" logs "+text, func() bool { return strings.Contains(n.Log(), text) })
}
