package node

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/analysis/respond/execd"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// responseFiles holds a ruleset and an active response program. The ruleset fires rule
// 100100 for "attack from ADDRESS". The program appends its actions to the file "actions".
var responseFiles = map[string]string{
	"etc/decoders/attack.xml": `<decoder name="attack"><prematch>^attack from </prematch><regex offset="after_prematch">(\S+)</regex><order>srcip</order></decoder>`,
	"etc/rules/attack.xml":    `<group name="test,"><rule id="100100" level="9"><decoded_as>attack</decoded_as><description>Attack</description></rule></group>`,
	"active-response/bin/note": `#!/bin/sh
read -r line
case $line in *'"command":"delete"'*) echo delete >>actions; exit; esac
echo '{"version":1,"origin":{},"command":"check_keys","parameters":{"keys":["k"]}}'
read -r line
case $line in *'"command":"continue"'*) echo add >>actions; esac
`,
}

const noteCommand = `<command><name>note</name><executable>note</executable><timeout_allowed>yes</timeout_allowed></command>`

// responseHome returns a new home with responseFiles.
func (s site) responseHome(name string, role config.Role) *config.Config {
	c := s.home(name, role)
	if err := execd.CheckRootOnly(c.Home); err != nil && os.Geteuid() == 0 {
		need.Root.Skip(s, err.Error())
	}
	for name, text := range responseFiles {
		path := filepath.Join(c.Home, name)
		s.must(os.MkdirAll(filepath.Dir(path), 0o750))
		s.must(os.WriteFile(path, []byte(text), 0o750))
	}
	return c
}

// appendConf adds sections to ossec.conf.
func (s site) appendConf(c *config.Config, sections string) {
	s.must(os.WriteFile(c.ConfFile+".new", []byte(contentOf(c, config.ConfPath)+"<ossec_config>"+sections+"</ossec_config>\n"), 0o640))
	s.must(os.Rename(c.ConfFile+".new", c.ConfFile))
}

func contentOf(c *config.Config, name string) string {
	text, _ := alertfile.Read(c.Home, name)
	return string(text)
}

// responder enrols an agent and connects it to a node. The channel gets the active
// responses that the agent receives.
func (s site) responder(name string, at, master *instance) (*fakeagent.Agent, <-chan string) {
	key, err := enrol(s.T, at, enrolment.Request{Name: name})
	s.must(err)
	commands := make(chan string, 16)
	a, err := fakeagent.New(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: at.listen.listener.Addr().String()}}, NotifyTime: 200 * time.Millisecond,
		RetryInterval: 50 * time.Millisecond,
		Command: func(text string) {
			if command, ok := strings.CutPrefix(text, "execd "); ok {
				select {
				case commands <- command:
				default: // drop the response if the channel is full; no test reads that many
				}
			}
		},
	})
	s.must(err)
	s.background(func(ctx context.Context) { a.Run(ctx) })
	check.Eventually(s.T, "the master shows the agent at its node", func() bool {
		var route string // requests follow the copy in memory, which changes just after the row
		s.must(master.db.store.EachNode(s.Context(), []agent.ID{key.ID}, func(_ agent.ID, node string) { route = node }))
		return route == at.cfg.Cluster.NodeName && strings.Contains(rowOf(s.T, master, key.ID), `"active"`)
	})
	return a, commands
}

func (s site) nextCommand(commands <-chan string) string {
	s.Helper()
	select {
	case command := <-commands:
		return command
	case <-time.After(time.Minute):
		s.Fatalf("the agent got no command; the logs say:\n%s", s.log)
		return ""
	}
}

func TestResponses_FromEventToCommand(t *testing.T) {
	// Not parallel: a starting program briefly holds the ports that other tests have closed.
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	m, _ := s.start(s.responseHome("m", config.Master))
	w, _ := s.start(s.responseHome("w", config.Worker))
	victim, ofVictim := s.responder("web", m, m)
	_, ofFirewall := s.responder("firewall", w, m)

	// Configure the responses while the node is running, so that it has to reload them.
	sections := noteCommand + "<global><white_list>10.0.0.0/8</white_list></global>"
	for i, location := range []string{"server", "local", "defined-agent", "all"} {
		sections += fmt.Sprintf(`<active-response><command>note</command><location>%s</location><agent_id>001, 002</agent_id>
<rules_id>100100</rules_id><timeout>%d</timeout></active-response>`, location, i+1)
	}
	s.appendConf(m.cfg, sections)
	check.Eventually(t, "the responses are in use", func() bool { return len(m.analysis.responses.Settings().Responses) == 4 })
	if got := contentOf(m.cfg, "etc/shared/ar.conf"); !strings.HasSuffix(got, "exe - 0\nnote1 - note - 1\nnote2 - note - 2\nnote3 - note - 3\nnote4 - note - 4\n") {
		t.Errorf("ar.conf:\n%s", got)
	}
	control, err := unixsock.Dial(t.Context(), filepath.Join(m.cfg.Home, "queue/sockets/analysis"), unixsock.LengthPrefix(), unixsock.Limits{})
	s.must(err)
	defer control.Close()
	shown, err := control.Call(t.Context(), []byte(`{"command":"getconfig","parameters":{"section":"active_response"}}`))
	if !strings.Contains(string(shown), `"rules_id":"100100","timeout":4,"level":0,"location":"ALL_AGENTS"}]`) {
		t.Errorf("getconfig: %s, %v", shown, err)
	}
	check.Eventually(t, "the worker has the commands", func() bool { return strings.Contains(contentOf(w.cfg, "etc/shared/default/merged.mg"), "note4") })
	check.Eventually(t, "the worker's agent has them", func() bool { return !w.lacksSharedFiles(t.Context(), 2) })
	victim.Offer([]byte("1:/var/log/app:attack from 10.0.0.1"))
	victim.Offer([]byte("1:/var/log/app:attack from 192.0.2.7"))

	var alert string
	check.Eventually(t, "the second alert is written", func() bool {
		alert = strings.TrimSpace(regexp.MustCompile(`.*192\.0\.2\.7.*\n`).FindString(contentOf(m.cfg, "logs/alerts/alerts.json")))
		return alert != ""
	})
	for _, name := range []string{"note2", "note3", "note4"} {
		want := `{"version":1,"origin":{"name":"m","module":"wazuh-analysisd"},"command":"` + name + `","parameters":{"extra_args":[],"alert":` + alert + "}}"
		if got := s.nextCommand(ofVictim); got != want {
			t.Errorf("the agent got\n%s\nwant\n%s", got, want)
		}
	}
	if got := s.nextCommand(ofFirewall) + s.nextCommand(ofFirewall); !strings.Contains(got, `"note3"`) || !strings.Contains(got, `"note4"`) || strings.Count(got, alert) != 2 {
		t.Errorf("the worker's agent got %s", got)
	}
	check.Eventually(t, "the master's program has run and been undone", func() bool { return contentOf(m.cfg, "actions") == "add\ndelete\n" })
	check.Eventually(t, "the metrics count the responses", func() bool {
		v := metricValues(m)
		return v[`responses_total{result="sent"}`] == "6" && v[`responses_total{result="white_listed"}`] == "4" &&
			v[`responses_total{result="failed"}`] == "0" && v[`execd_commands_total{result="undone"}`] == "1"
	})
}

// A worker relays a response to an agent of the master. The event has the member
// "__marker__", which must be removed, because the distributed API would take it for an
// encoded object.
func TestResponses_FromAWorkerToTheMastersAgent(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	m, _ := s.start(s.home("m", config.Master))
	w, _ := s.start(s.home("w", config.Worker))
	_, ofFirewall := s.responder("firewall", m, m)
	victim, ofVictim := s.responder("web", w, m)
	_, ofBystander := s.responder("db", m, m)
	s.must(os.WriteFile(filepath.Join(m.cfg.Home, "etc/rules/json.xml"), []byte(
		`<group name="test,"><rule id="100101" level="9"><decoded_as>json</decoded_as><field name="attack">yes</field><description>Attack</description></rule>
<rule id="100102" level="9"><decoded_as>json</decoded_as><field name="attack">group</field><description>Attack</description></rule>
<rule id="100103" level="9"><decoded_as>json</decoded_as><field name="attack">all</field><description>Attack</description></rule></group>`), 0o640))
	sections := noteCommand + `<active-response><command>note</command><location>defined-agent</location><agent_id>001</agent_id>
<rules_id>100101</rules_id></active-response>
<active-response><command>note</command><location>defined-group</location><agent_group>edge, other</agent_group>
<rules_id>100102</rules_id><timeout>1</timeout></active-response>
<active-response><command>note</command><location>all</location><rules_id>100103</rules_id><timeout>2</timeout></active-response>`
	s.appendConf(m.cfg, sections)
	s.appendConf(w.cfg, sections)
	check.Eventually(t, "the worker has the rule and knows the agent, and has sent a response", func() bool {
		victim.Offer([]byte(`1:/var/log/app:{"attack":"yes","__marker__":"x"}`))
		return len(ofFirewall) > 0
	})
	if got := s.nextCommand(ofFirewall); !strings.Contains(got, `"note0"`) || !strings.Contains(got, `"data":{"attack":"yes"}`) {
		t.Errorf("the master's agent got %s", got)
	}

	for _, request := range []string{
		apiRequest("create_group", "local_master", `{"group_id": "edge"}`),
		apiRequest("assign_agents_to_group", "local_master", `{"group_list": ["edge"], "agent_list": ["001"]}`),
	} {
		_, err := localClient(t, m.cfg)("dapi", request)
		s.must(err)
	}
	check.Eventually(t, "the worker knows the group's agent and the other one", func() bool {
		return slices.Contains(w.db.store.PresentGroups(1), "edge") && w.db.store.Has(3)
	})
	victim.Offer([]byte(`1:/var/log/app:{"attack":"group"}`))
	for !strings.Contains(s.nextCommand(ofFirewall), `"note1"`) {
		t.Log("skipped a repeat of the first response")
	}
	victim.Offer([]byte(`1:/var/log/app:{"attack":"all"}`))
	for _, commands := range []<-chan string{ofVictim, ofBystander} {
		if got := s.nextCommand(commands); !strings.Contains(got, `"note2"`) {
			t.Errorf("an agent outside the group got %s", got)
		}
	}
}

func TestRestart_OnlyWithAValidConfiguration(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	s.log.SetLevel(slog.LevelWarn)
	c := s.home("m", config.Master)
	// Remove <auth> and <remote>. The check before a restart would try to open their
	// default ports, which may be in use.
	conf := regexp.MustCompile(`(?s)<(auth|remote)>\n.*?</(auth|remote)>`).ReplaceAllString(contentOf(c, config.ConfPath), "")
	s.must(os.WriteFile(c.ConfFile, []byte(conf+"<ossec_config><command/></ossec_config>"), 0o640))
	lock, err := home.Lock(c.Home)
	s.must(err)
	defer lock.Release()
	restarts := make(chan *config.Config, 1)
	n, err := newInstance(t.Context(), Options{
		Config:  c,
		Log:     s.log.Logger(),
		Restart: func(c *config.Config, _ []config.Problem) { restarts <- c },
	})
	s.must(err)
	s.background(func(ctx context.Context) {
		if err := n.Run(ctx); err != nil {
			t.Error(err)
		}
		n.Close()
	})
	restart := func() {
		request := strings.Replace(apiRequest("restart", "local_any", "{}"), "wazuh.agent", "wazuh.manager", 1)
		if answer, err := localClient(t, c)("dapi", request); err != nil || !strings.Contains(answer, `"affected_items": ["m"]`) {
			t.Fatal(answer, err)
		}
	}
	restart()
	check.Eventually(t, "the node refuses", func() bool { return strings.Contains(s.log.String(), "The node doesn't restart") })

	s.must(os.WriteFile(c.ConfFile, []byte(conf+"<ossec_config>"+noteCommand+"</ossec_config>"), 0o640))
	restart()
	select {
	case next := <-restarts:
		if got := next.Analysis.Commands; len(got) != 1 {
			t.Errorf("commands after the restart: %v", got)
		}
	case <-time.After(time.Minute):
		t.Errorf("the node doesn't restart; the log says:\n%s", s.log)
	}
}

// A node doesn't take the socket from a wazuh-execd that is running.
func TestExecd_LeftToARunningDaemon(t *testing.T) {
	t.Parallel()
	c := eventHome(t, goodRules)
	other, err := net.ListenPacket("unixgram", filepath.Join(c.Home, "queue/alerts/execq"))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if n := run(t, c); n.execd.runner != nil || slices.Contains(n.plan.Daemons(), home.ExecDaemon) {
		t.Errorf("the node does the work of %v", n.plan.Daemons())
	}
}
