package system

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
)

// electionCluster is a test cluster of three real nodes in this process. Its methods run the
// operator's commands.
type electionCluster struct {
	*apitest.Cluster
	t *testing.T
}

// startElectionWith starts a cluster with few rules. It waits for the master-eligible nodes to join the
// election, because they are ready for agents before that.
func startElectionWith(t *testing.T, o apitest.Options) electionCluster {
	o.FewRules = true
	c := electionCluster{apitest.Start(t, o), t}
	if o.Eligible > 0 {
		c.waitMembers(c.Nodes[0], o.Eligible)
	}
	return c
}

// startElection starts a cluster with the given number of master-eligible nodes, which come first
// in Nodes, and waits for them to join.
func startElection(t *testing.T, eligible int) electionCluster {
	return startElectionWith(t, apitest.Options{Eligible: eligible})
}

func (c electionCluster) try(n *apitest.Node, r failover.Request) (failover.Report, error) {
	return ctl.New(n.Home).Masters(c.t.Context(), r)
}

func (c electionCluster) run(n *apitest.Node, r failover.Request) failover.Report {
	c.t.Helper()
	report, err := c.try(n, r)
	if err != nil {
		c.t.Fatalf("masters %s %s at %s: %v", r.Op, r.Name, n.Name, err)
	}
	return report
}

// refuse runs a command that must fail with an error that contains want.
func (c electionCluster) refuse(n *apitest.Node, r failover.Request, want string) {
	c.t.Helper()
	if _, err := c.try(n, r); err == nil || !strings.Contains(err.Error(), want) {
		c.t.Fatalf("masters %s %s at %s: got %v, want an error with %q", r.Op, r.Name, n.Name, err, want)
	}
}

// status returns an empty report if the node doesn't answer, so that the caller keeps waiting.
func (c electionCluster) status(n *apitest.Node) failover.Report {
	report, _ := c.try(n, failover.Request{Op: failover.OpStatus})
	return report
}

func (c electionCluster) waitRemoved(n *apitest.Node) {
	c.t.Helper()
	c.Wait(n.Name+" knows of its removal", func() bool {
		s := c.status(n).Replica
		return s != nil && s.Removed
	})
}

// waitMembers waits until n knows count members that have caught up.
func (c electionCluster) waitMembers(n *apitest.Node, count int) {
	c.t.Helper()
	c.Wait(fmt.Sprintf("%s knows %d members", n.Name, count), func() bool {
		s := c.status(n).Replica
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

// master waits until one of nodes is the master, and returns it.
func (c electionCluster) master(nodes ...*apitest.Node) (master *apitest.Node) {
	c.t.Helper()
	c.Wait("there is a master", func() bool {
		for _, master = range nodes {
			if c.status(master).Role == string(config.Master) {
				return true
			}
		}
		return false
	})
	return master
}

// admin logs in at n, as soon as n reaches a master.
func (c electionCluster) admin(n *apitest.Node) *apitest.Client {
	c.t.Helper()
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

// get repeats a request until it succeeds, as a client does after a change of master.
func (c electionCluster) get(client *apitest.Client, target string) (body string) {
	c.t.Helper()
	c.Wait("GET "+target+" works", func() bool {
		answer := client.Get(target)
		body = string(answer.Body)
		return answer.Status == http.StatusOK
	})
	return body
}

// enrol adds an agent through n's API. It retries until the request succeeds, or error 1705
// (name taken) shows that an earlier attempt did.
func (c electionCluster) enrol(n *apitest.Node, name string) {
	c.t.Helper()
	client := c.admin(n)
	c.Wait(name+" is enrolled", func() bool {
		answer := client.Do(http.MethodPost, "/agents", fmt.Sprintf(`{"name":%q}`, name))
		return answer.Status == http.StatusOK || strings.Contains(string(answer.Body), `"error": 1705`)
	})
}

// waitContent waits until a file of each node contains text, or doesn't.
func (c electionCluster) waitContent(path, text string, want bool, nodes ...*apitest.Node) {
	c.t.Helper()
	for _, n := range nodes {
		c.Wait(fmt.Sprintf("it is %v that %s of %s contains %q", want, path, n.Name, text), func() bool {
			content, _ := os.ReadFile(n.Path(path))
			return strings.Contains(string(content), text) == want
		})
	}
}

func (c electionCluster) waitKey(name string, nodes ...*apitest.Node) {
	c.t.Helper()
	c.waitContent(layout.Keys, " "+name+" ", true, nodes...)
}

// others returns the nodes except n.
func (c electionCluster) others(n *apitest.Node) (list []*apitest.Node) {
	for _, other := range c.Nodes {
		if other != n {
			list = append(list, other)
		}
	}
	return list
}
