package web

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/input/source"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// TestSources_AcrossAFailover follows two devices and two agents' files through the API, the page
// and the local socket.
func TestSources_AcrossAFailover(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{
		Eligible: 3,
		Prepare: func(n *apitest.Node) {
			withAgents(2)(n)
			n.Write("etc/rules/door.xml",
				`<group name="door,"><rule id="100900" level="12"><match>door forced</match><description>Forced.</description></rule></group>`)
			const policy = `{"actions":["agent:read"],"resources":["agent:id:001"],"effect":"allow"}`
			n.WriteUsers(apitest.Users{Policies: []json.RawMessage{[]byte(policy)}})
		},
	})
	first, worker := c.Nodes[0], c.Nodes[1]
	await := func(search, want string) {
		t.Helper()
		check.Within(t, time.Minute, func() string {
			request := sourcewatch.Request{Search: search}
			list, err := ctl.Send(t.Context(), ctl.New(worker.Home), sourcewatch.Command, request)
			if len(list.Sources) == 1 && strings.HasPrefix(fmt.Sprintln(list.Sources[0].Events, list.Sources[0].State, list.Gaps), want) {
				return ""
			}
			return fmt.Sprintf("got %+v, %v; want %s", list, err, want)
		})
	}
	const badge = "Mar  3 08:15:02 gate1 doorctl[7]: <b>badge</b> 17"
	queueEvents(t, first, 60, "2:192.0.2.7:"+badge)
	queueEvents(t, worker, 60, "2:192.0.2.7:"+badge)
	queueEvents(t, worker, 1, "1:[001] ("+keyOf(1).Name+") any->/own.log:pin 1234")
	queueEvents(t, worker, 1, "1:[002] ("+keyOf(2).Name+") any->/other.log:pin 1234")
	await("gate1", "120 not-understood []")
	await("other.log", "1")
	await("own.log", "1")

	limited := worker.Client()
	limited.Login(apitest.User, apitest.UserPassword)
	var answer struct{ Data source.List }
	limited.Must(http.MethodGet, "/sources", "").Decode(&answer)
	l := answer.Data
	if l.Total != 1 || l.Sources[0].Name != "/own.log" || l.Sources[0].Shapes[0] != (source.Shape{Shape: "pin", Lines: 1}) {
		t.Errorf("the reader of one agent sees %+v", l)
	}
	if a := limited.Do(http.MethodPut, "/sources/accept?source=gate1", ""); a.Status != http.StatusForbidden {
		t.Errorf("a reader's acceptance has the status %d", a.Status)
	}

	user := visit(t, worker, apitest.Admin, apitest.AdminPassword)
	page := user.get("/page/sources")
	if !strings.Contains(page.text(), "Not understood") || !strings.Contains(page.html, "&lt;b&gt;badge") {
		t.Errorf("the page shows %s", page.html)
	}
	gate := source.Source{Kind: source.Device, Name: "gate1", Address: "192.0.2.7", AgentID: "000"}
	user.post(page, "/page/sources/"+gate.Key()+"/accept", url.Values{})
	await("gate1", "120 accepted []")

	for _, host := range []string{"north", "south"} {
		queueEvents(t, worker, 1, "2:192.0.2.8:Mar  3 08:15:02 "+host+" doorctl[7]: door forced")
	}
	c.Wait("a group of alerts for each device", func() bool {
		groups := user.get("/page/alerts?view=groups").html
		return strings.Contains(groups, "group/100900/000/north") && strings.Contains(groups, "group/100900/000/south")
	})
	text := user.get("/page/alerts?view=list&query=agent:north").text()
	if !strings.Contains(text, "Forced") || strings.Contains(text, "south") {
		t.Errorf("the alerts of one device: %s", text)
	}

	// A device that calls itself like an agent doesn't reach that agent's readers.
	queueEvents(t, worker, 1, "2:192.0.2.8:Mar  3 08:15:02 "+keyOf(1).Name+" doorctl[7]: door forced")
	c.Wait("the device's alert", func() bool {
		return strings.Contains(user.get("/page/alerts?view=groups").html, "group/100900/000/"+keyOf(1).Name)
	})
	if found := limited.Get("/alerts?query=rule:100900").Body; strings.Contains(string(found), "door forced") {
		t.Errorf("the reader of one agent finds %s", found)
	}

	// Neither agent has enough lines by itself.
	queueEvents(t, worker, 60, "1:[001] ("+keyOf(1).Name+") any->/shop.log:order 7")
	queueEvents(t, worker, 60, "1:[002] ("+keyOf(2).Name+") any->/shop.log:order 7")
	isNamed := func() bool { return strings.Contains(user.get("/page/nodes").text(), "/shop.log on 2 agents") }
	c.Wait("one finding for both agents", isNamed)
	shop := source.Source{Kind: source.File, Name: "/shop.log", AgentID: "001", AgentName: keyOf(1).Name}
	user.post(user.get("/page/sources"), "/page/sources/"+shop.Key()+"/accept", url.Values{"log": {shop.Name}})
	c.Wait("the finding ends", func() bool { return !strings.Contains(user.get("/page/nodes").text(), "/shop.log") })

	first.Stop()
	await("gate1", "60 accepted [{"+first.Name+" it isn't connected}]")

	remote := apiclient.Cluster{API: apiOf(t, worker, apitest.Admin, apitest.AdminPassword)}
	undo := sourcewatch.Request{Source: "gate1", Undo: true}
	changed, err := remote.Sources(t.Context(), undo)
	check.Must(t, err)
	if len(changed.Sources) != 1 || len(changed.Gaps) != 1 || changed.Gaps[0].Node != first.Name {
		t.Errorf("a change through the API doesn't name the stopped node: %+v", changed)
	}
}

// TestSources_SilenceAfterARestart starts a master whose stored record says that an agent's file is steady.
func TestSources_SilenceAfterARestart(t *testing.T) {
	t.Parallel()
	file := source.Source{Kind: source.File, Name: "/app.log", AgentID: "001", AgentName: keyOf(1).Name}
	record := fmt.Appendf(nil, `{"kind":"file","name":%q,"agent_id":"001","agent_name":%q,"age":%d,"last":%q}`,
		file.Name, file.AgentName, 24*time.Hour, time.Now().Format(time.RFC3339))
	c := apitest.Start(t, apitest.Options{
		Alone: true, FewRules: true,
		Prepare: func(n *apitest.Node) {
			withAgents(1)(n)
			n.Write(layout.TableFile("sources"),
				fmt.Sprintf(`{"version":1,"records":{%q:%q}}`, file.Key(), base64.StdEncoding.EncodeToString(record)))
		},
		Configure: func(_ *apitest.Node, cfg *config.Config) { cfg.Testudo.Sources.SilenceTime = 2 * time.Second },
	})
	n := c.Master()
	connectSender(t, 1, n.AgentAddress)
	api := n.Admin()
	awaitAlert := func(text string) {
		c.Wait(text, func() bool { return strings.Contains(string(api.Get("/alerts?query=agent:001").Body), text) })
	}
	awaitAlert("A source has fallen silent: " + file.Title())
	queueEvents(t, n, 1, "1:[001] ("+file.AgentName+") any->/app.log:tick")
	awaitAlert("The source sends again: " + file.Title())
}

// queueEvents writes a message to a node's socket for events, several times.
func queueEvents(t *testing.T, n *apitest.Node, times int, message string) {
	t.Helper()
	conn := e2e.DialEvents(t, n.Home)
	defer conn.Close()
	for range times {
		_, err := fmt.Fprint(conn, message)
		check.Must(t, err)
	}
}
