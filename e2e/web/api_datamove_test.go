package web

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const moveRules = `<group name="stays,">
<rule id="100100" level="9"><match>^listening </match><check_diff/><description>The ports have changed.</description></rule>
<rule id="100101" level="15"><if_sid>510</if_sid><if_fts/><description>A new finding.</description></rule>
</group>`

// fleetPackages returns the number of all packages, with the failed items and the agents that have an age.
func fleetPackages(api *apitest.Client) string {
	var answer struct {
		Data struct {
			Total  int `json:"total_affected_items"`
			Failed []struct {
				Error struct{ Code int }
				ID    []string
			} `json:"failed_items"`
			AsOf map[string]time.Time `json:"as_of"`
		}
	}
	api.Get("/experimental/syscollector/packages").Decode(&answer)
	return fmt.Sprint(answer.Data.Total, answer.Data.Failed, len(answer.Data.AsOf))
}

// lastKeepAlive returns the time of agent 001's last keep-alive, or zero.
func lastKeepAlive(api *apitest.Client) time.Time {
	var answer struct {
		Data struct {
			Items [1]struct{ LastKeepAlive time.Time } `json:"affected_items"`
		}
	}
	api.Get("/agents?agents_list=001").Decode(&answer)
	return answer.Data.Items[0].LastKeepAlive
}

// movingAgent is agent 001 with an inventory. It can reach only one node at a time.
type movingAgent struct {
	*agentmodel.Agent
	packages *agentmodel.Table
	target   atomic.Pointer[apitest.Node]
}

// newMovingAgent returns an agent that knows two nodes, and will connect to the first.
func newMovingAgent(t *testing.T, first, second *apitest.Node) *movingAgent {
	tables := agentmodel.Inventory(1, agentmodel.MinRows)
	isPackages := func(t *agentmodel.Table) bool { return t.Component() == "syscollector_packages" }
	m := &movingAgent{packages: tables[slices.IndexFunc(tables, isPackages)]}
	m.target.Store(first)
	var err error
	m.Agent, err = agentmodel.NewAgent(fakeagent.Config{
		Key:           apitest.AgentKey(1),
		Servers:       []fakeagent.Server{{Address: first.AgentAddress}, {Address: second.AgentAddress}},
		Retries:       1,
		RetryInterval: 20 * time.Millisecond,
		NotifyTime:    200 * time.Millisecond,
		Dialer:        &net.Dialer{Control: m.refuseOtherNodes},
	}, tables)
	check.Must(t, err)
	return m
}

func (m *movingAgent) refuseOtherNodes(_, address string, _ syscall.RawConn) error {
	if address != m.target.Load().AgentAddress {
		return syscall.ECONNREFUSED
	}
	return nil
}

func (m *movingAgent) moveTo(n *apitest.Node) {
	m.target.Store(n)
	m.Line.Reconnect()
}

// An agent's data and the memory behind its alerts follow it from worker to worker and back. When its
// node stops, answers name the agent until the next node has asked it for the data.
func TestAgentData_FollowsTheAgent(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{Joined: true, Prepare: func(n *apitest.Node) {
		n.Write(layout.Keys, apitest.AgentKey(1).Line())
		n.Write(layout.RulesDir+"/stays.xml", moveRules)
	}})
	api, a, b := c.Master().Admin(), c.Nodes[1], c.Nodes[2]
	host := newMovingAgent(t, a, b)
	e2e.RunInBackground(t, host.Run)
	expect := func(want string) {
		t.Helper()
		check.Within(t, time.Minute, func() string {
			if got := fleetPackages(api); got != want {
				return "the packages are " + got + ", want " + want
			}
			return ""
		})
	}
	host.Synchronise()
	expect("16 [] 1")

	for i, n := range []*apitest.Node{a, b, a} {
		connections := host.Counts().Connections
		host.moveTo(n)
		c.Wait("the agent has moved", func() bool { return host.Counts().Connections > connections })
		result := []string{"failed", "passed"}[i%2]
		const scaCheck = `p:sca:{"type":"check","id":5,"policy":"Tills","policy_id":"tills",` +
			`"check":{"id":1,"title":"No root","result":%q}}`
		host.Line.Offer(fmt.Appendf(nil, scaCheck, result))
		host.Line.Offer([]byte("9:rootcheck:A process is hidden."))
		host.Line.Offer(fmt.Appendf(nil, "3:nmap:Host: 192.0.2.1 (till), open ports: %d(tcp)", 22+i%2))
		host.Line.Offer(fmt.Appendf(nil, "1:ports:listening %d", 22+i%2))
		host.Change(func() { host.Line.Offer(host.packages.Delete(0).Append(nil)) })
		expect(fmt.Sprint(15-i, " [] 1"))
	}
	check.Within(t, time.Minute, func() string {
		const file = "logs/alerts/alerts.json"
		alerts := a.Read(file) + b.Read(file)
		for text, want := range map[string]int{
			`"previous_result"`:   2,
			`"id":"100101"`:       1,
			`"hostinfo_new"`:      1,
			`"hostinfo_modified"`: 2,
			`"id":"100100"`:       2,
		} {
			if got := strings.Count(alerts, text); got != want {
				return fmt.Sprintf("%d alerts have %s, want %d", got, text, want)
			}
		}
		return ""
	})

	// Keep-alives have whole seconds, so a late report of b could tie with the first ones of a.
	moved := time.Now()
	c.Wait("the master has a later keep-alive", func() bool { return lastKeepAlive(api).After(moved) })
	a.Stop()
	expect("0 [{{2091} [001]} {{3022} [worker1]}] 0")
	body := string(api.Get("/syscollector/001/packages").Body)
	if !strings.Contains(body, "2091") || strings.Contains(body, "3022") {
		t.Errorf("the answer for one agent doesn't name it: %s", body)
	}
	host.Change(func() { // meanwhile the agent answers no questions
		host.target.Store(b)
		expect("14 [{{2090} [001]}] 1")
	})
	expect("13 [] 1")

	host.Change(func() { // as after an upgrade, the age is that of the last keep-alive
		b.Stop()
		check.Must(t, os.Remove(b.Path(layout.AgentStays)))
		b.Start()
		expect("13 [{{2090} [001]}] 1")
	})
}
