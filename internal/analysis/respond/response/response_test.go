package response

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// fakeNode is the database and the sockets of a node called "here".
type fakeNode struct {
	agents []agentRow    // the agent with id N is at index N-1
	gate   chan struct{} // if not nil, Send waits until it is closed

	mu   sync.Mutex
	sent []string
}

var page = regexp.MustCompile(`id > (\d+) .* LIMIT (\d+)$`)

func (n *fakeNode) Query(_ context.Context, request string) (string, error) {
	var first, count int
	if id, ok := strings.CutPrefix(request, "global get-agent-info "); ok {
		first, _ = strconv.Atoi(id)
		first, count = first-1, 1
	} else {
		limits := page.FindStringSubmatch(request)
		first, _ = strconv.Atoi(limits[1])
		count, _ = strconv.Atoi(limits[2])
	}
	rows, err := json.Marshal(n.agents[min(first, len(n.agents)):min(first+count, len(n.agents))])
	return "ok " + string(rows), err
}

func (n *fakeNode) Send(to module.Socket, message string) {
	if n.gate != nil {
		<-n.gate
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent = append(n.sent, string(to)+" "+message)
}

func nodeWith(versions ...string) *fakeNode {
	n := &fakeNode{}
	for i, version := range versions {
		n.agents = append(n.agents, agentRow{ID: i + 1, Version: version, Node: "here", Status: "active"})
	}
	return n
}

func (n *fakeNode) responder(r config.ActiveResponse, whiteList ...string) *Responder {
	r.Command = "block"
	return New(Config{Node: "here", Database: n, Sender: n, Log: slog.New(slog.DiscardHandler)}, &config.Analysis{
		Commands:  []config.ResponseCommand{{Name: "block", Executable: "block.sh", ExtraArgs: "-x  a;b"}},
		Responses: []config.ActiveResponse{r}, WhiteList: whiteList,
	})
}

// at returns the settings of a response that every alert triggers and that runs at the
// given locations.
func at(locations ...string) config.ActiveResponse {
	return config.ActiveResponse{Locations: locations, AgentID: "002", Level: 1, Timeout: 60}
}

// alertOf returns an alert whose JSON object holds only its log and URL.
func alertOf(agent, log string) *Alert {
	return &Alert{
		Event:   &event.Event{AgentID: agent, Location: "/var/log/x", Full: log, Received: time.Unix(1700000000, 0)},
		Verdict: &event.Verdict{Rule: &event.Rule{ID: 7, Level: 5}}, Position: 42,
		Render: func(e *event.Event, _ *event.Verdict, _ int64) []byte {
			url, _ := e.Static.Get(event.URL)
			return fmt.Appendf(nil, `{"full_log":%q}`, e.Full+url)
		},
	}
}

func command(log string) string {
	return `{"version":1,"origin":{"name":"here","module":"wazuh-analysisd"},"command":"block60",` +
		`"parameters":{"extra_args":["-x","a;b"],"alert":{"full_log":"` + log + `"}}}`
}

func TestSelects(t *testing.T) {
	ssh := event.Rule{ID: 5712, Level: 10, Groups: "syslog,sshd,"}
	for _, test := range []struct {
		name     string
		response config.ActiveResponse
		rule     event.Rule
		want     bool
	}{
		{"no condition", config.ActiveResponse{}, ssh, false},
		{"id", config.ActiveResponse{RulesID: "1,, 5712"}, ssh, true},
		{"other id", config.ActiveResponse{RulesID: "571,57120"}, ssh, false},
		{"id despite the level", config.ActiveResponse{RulesID: "5712", Level: 15}, ssh, true},
		{"level", config.ActiveResponse{Level: 10}, ssh, true},
		{"higher level", config.ActiveResponse{Level: 11}, ssh, false},
		{"group", config.ActiveResponse{RulesGroup: "web|SSHD,"}, ssh, true},
		{"group and level", config.ActiveResponse{RulesGroup: "sshd", Level: 10}, ssh, true},
		{"group but not level", config.ActiveResponse{RulesGroup: "sshd", Level: 11}, ssh, false},
		{"level but not group", config.ActiveResponse{RulesGroup: "web", Level: 1}, ssh, false},
		{"invalid group", config.ActiveResponse{RulesGroup: "(sshd", Level: 1}, ssh, false},
		{"level 0", config.ActiveResponse{RulesID: "1"}, event.Rule{ID: 1}, false},
		{"no_ar", config.ActiveResponse{RulesID: "1"}, event.Rule{ID: 1, Level: 9, NoAR: true}, false},
		{"health by level", config.ActiveResponse{Level: 6}, event.Rule{ID: 181, Level: 12, IsOwn: true}, false},
		{"health by id", config.ActiveResponse{RulesID: "181"}, event.Rule{ID: 181, Level: 12, IsOwn: true}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := nodeWith().responder(test.response).Selects(&test.rule); got != test.want {
				t.Errorf("selected: %t, want %t", got, test.want)
			}
		})
	}
}

func TestSelects_AllocatesNothing(t *testing.T) {
	r, rule := nodeWith().responder(config.ActiveResponse{RulesGroup: "web"}), &event.Rule{Level: 3, Groups: "sshd,"}
	if n := testing.AllocsPerRun(10, func() { r.Selects(rule) }); n > 0 {
		t.Errorf("%v allocations for a rule without a response", n)
	}
}

func TestRespond_LocationsAndVersions(t *testing.T) {
	const agents = "queue/alerts/ar (local_source) [] "
	for _, test := range []struct {
		name, agent, version string
		response             config.ActiveResponse
		want                 string
	}{
		{"server", "001", "Wazuh v4.7.5", at(server), "queue/alerts/execq " + command("it's $5!")},
		{"server wins", "001", "Wazuh v4.7.5", at(server, local), "queue/alerts/execq " + command("it's $5!")},
		{"local for the node", "000", "", at(local), "queue/alerts/execq " + command("it's $5!")},
		{"local", "001", "Wazuh v4.7.5", at(local), agents + "NRN 001 " + command("it's $5!")},
		{"defined agent", "001", "Wazuh v4.10.0", at(definedAgent), agents + "NNS 002 " + command("it's $5!")},
		{"4.2.5", "001", "Wazuh v4.2.5", at(local), agents + "NRN 001 " + command("it's $5!")},
		{"4.2.4", "001", "Wazuh v4.2.4", at(local), agents + "NRN 001 " + command(`it\\x27s \\x245\\x21`)},
		{"4.1", "001", "Wazuh v4.1.5", at(local), agents + `NRN 001 block60 - - 1700000000.42 7 /var/log/x - -x  a\;b`},
		{"unknown version", "001", "", at(local), ""},
		{"unknown agent", "003", "Wazuh v4.7.5", at(local), ""},
		{"invalid id", "x", "Wazuh v4.7.5", at(local), ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			n := nodeWith(test.version, test.version)
			r := n.responder(test.response)
			r.Respond(t.Context(), alertOf(test.agent, "it's $5!"))
			if diff := cmp.Diff(test.want, strings.Join(n.sent, "\n")); diff != "" {
				t.Errorf("sent (-want +got):\n%s", diff)
			}
			if s := r.Stats(); s.Sent != uint64(len(n.sent)) || s.Sent+s.Failed != 1 {
				t.Errorf("counters: %+v", s)
			}
		})
	}
}

func TestRespond_FileForAnOldAgent(t *testing.T) {
	n, a := nodeWith("Wazuh v3.13.0"), alertOf("001", "")
	a.Event.Decoder = &event.Decoder{Name: "syscheck_new_entry"}
	a.Event.Dynamic = []event.DynamicField{{Name: "file", Value: `/tmp/$(a)\;b`}}
	a.Event.Static.Set(event.SrcIP, "::ffff:192.0.2.1")
	a.Event.Static.Set(event.DstUser, "root")
	n.responder(at(local)).Respond(t.Context(), a)
	if want := `block60 root 192.0.2.1 1700000000.42 7 /var/log/x /tmp/\$\(a\)\;b `; len(n.sent) != 1 || !strings.Contains(n.sent[0], want) {
		t.Errorf("sent %q, want %q in it", n.sent, want)
	}
}

func TestRespond_UsersAndSources(t *testing.T) {
	sent, listed, refused := Stats{Sent: 1}, Stats{WhiteListed: 1}, Stats{Refused: 1}
	for _, test := range []struct {
		user, source string
		want         Stats
	}{
		{"a.b@c?_-9", "192.0.2.1", sent},
		{"", "198.51.100.10", sent},
		{"", "198.51.100.1", listed},
		{"", "127.0.0.1", listed},
		{"", "127.0.0.53", listed},
		{"", "0:0::1", listed},
		{"", "::FFFF:7f00:1", listed},
		{"", "0177.0.0.01", listed},
		{"", "127.1", listed},
		{"", "2130706433", listed},
		{"", "LocalHost.", listed},
		{"", "localhost.example", sent},
		{"", "127.0.0.1.example", sent},
		{"", "10.0x9.8.7", listed},
		{"", "10.0x109.8.7", sent},
		{"", "10.9.8.7", listed},
		{"", "::ffff:10.9.8.7", listed},
		{"", "2001:db8::7", listed},
		{"", "gateway.example", listed},
		{"", "my-gateway.example", sent},
		{"a;b", "192.0.2.1", refused},
		{"a\nb", "192.0.2.1", refused},
		{"", "192.0.2.1/0", refused},
		{"", "1 -j 2", refused},
	} {
		a := alertOf("000", "")
		a.Event.Static.Set(event.DstUser, test.user)
		a.Event.Static.Set(event.SrcIP, test.source)
		n := nodeWith()
		r := n.responder(at(server), "198.51.100.1", "10.9.0.0/16", "2001:db8::/32", "^gateway.example$", "999.1.1.1", "any")
		r.Respond(t.Context(), a)
		if r.Stats() != test.want || uint64(len(n.sent)) != test.want.Sent {
			t.Errorf("user %q from %q: %+v, want %+v", test.user, test.source, r.Stats(), test.want)
		}
	}
}

func TestRespond_WhiteListCoversOtherSources(t *testing.T) {
	for field, want := range map[event.DynamicField]Stats{
		{Name: "SRCIP", Value: "10.9.0.1"}:                    {WhiteListed: 1},
		{Name: "win.eventdata.ipAddress", Value: "10.9.0.1"}:  {WhiteListed: 1},
		{Name: "win.eventdata.ipAddress", Value: "192.0.2.1"}: {Sent: 1},
		{Name: "win.eventdata.ipAddress", Value: "127.0.0.1"}: {Sent: 1},
		{Name: "gateway", Value: "10.9.0.1"}:                  {Sent: 1},
	} {
		a := alertOf("000", "")
		a.Event.Static, a.Event.Dynamic = event.Fields{}, []event.DynamicField{field}
		r := nodeWith().responder(at(server), "10.9.0.0/16")
		r.Respond(t.Context(), a)
		if r.Stats() != want {
			t.Errorf("%v: %+v, want %+v", field, r.Stats(), want)
		}
	}
}

func TestRespond_SparesGuardedAddresses(t *testing.T) {
	reasons := map[netip.Addr]string{netip.MustParseAddr("192.0.2.1"): "a node", netip.MustParseAddr("2001:db8::1"): "a node"}
	r := nodeWith("Wazuh v4.7.5").responder(at(local))
	r.c.Guard = guard.New(guard.Config{Home: t.TempDir(), Machine: func(context.Context) firewall.Guard {
		return func(a netip.Addr) string { return reasons[a] }
	}})
	for _, source := range []string{"192.0.2.1", "::ffff:192.0.2.1", "::FFFF:c000:201", "2001:DB8:0::1", "192.0.2.2"} {
		a := alertOf("001", "")
		a.Event.Static.Set(event.SrcIP, source)
		r.Respond(t.Context(), a)
	}
	if want := (Stats{WhiteListed: 4, Sent: 1}); r.Stats() != want {
		t.Errorf("%+v, want %+v", r.Stats(), want)
	}
}

// A long alert must be shortened field by field, so that the command stays valid JSON.
// Wazuh just truncates the command, and the response then doesn't run.
func TestRespond_ShortensALongAlert(t *testing.T) {
	n, a := nodeWith(), alertOf("000", strings.Repeat("x", 40000))
	a.Event.Static.Set(event.URL, strings.Repeat("y", 40000))
	n.responder(at(server)).Respond(t.Context(), a)
	want := "queue/alerts/execq " + command(strings.Repeat("x", maxText)+strings.Repeat("y", maxText))
	if len(n.sent) != 1 || n.sent[0] != want || len(a.Event.Full) != 40000 {
		t.Errorf("sent %.200q; the event has %d bytes", n.sent, len(a.Event.Full))
	}
}

func TestRespond_ShortensAnAlertOfEscapes(t *testing.T) {
	n, a := nodeWith(), alertOf("000", strings.Repeat("\x01", maxText))
	a.Render = func(e *event.Event, _ *event.Verdict, _ int64) []byte {
		text, _ := json.Marshal(map[string]string{"full_log": e.Full, "url": e.Full, "previous_output": e.Full})
		return text
	}
	r := n.responder(at(server))
	r.Respond(t.Context(), a)
	if r.Stats() != (Stats{Sent: 1}) {
		t.Errorf("counters: %+v", r.Stats())
	}
}

func TestRespond_ShortensAnAlertOfManyFields(t *testing.T) {
	n, a := nodeWith(), alertOf("000", "x")
	a.Event.Dynamic = make([]event.DynamicField, event.MaxFields)
	a.Render = func(e *event.Event, _ *event.Verdict, _ int64) []byte {
		text, _ := json.Marshal(e.Dynamic)
		return text
	}
	r := n.responder(at(server))
	r.Respond(t.Context(), a)
	if r.Stats() != (Stats{Sent: 1}) {
		t.Errorf("counters: %+v", r.Stats())
	}
}

// start runs r until the returned function is called.
func start(t *testing.T, r *Responder) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

func TestRespond_AllAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const agents = 5*pageSize + 1
		n := nodeWith(strings.Split(strings.Repeat("Wazuh v4.7.5,", agents), ",")...) // the trailing comma adds an agent without a version
		n.gate = make(chan struct{})
		r := n.responder(at(all))
		defer start(t, r)()
		r.Respond(t.Context(), alertOf("001", "x")) // must return although the listener is blocked
		close(n.gate)
		synctest.Wait()
		if s := r.Stats(); s != (Stats{Sent: agents, Failed: 1}) {
			t.Fatalf("counters: %+v", s)
		}
		for i, got := range n.sent {
			if want := fmt.Sprintf("queue/alerts/ar (local_source) [] NNS %03d %s", i+1, command("x")); got != want {
				t.Fatalf("sent %s, want %s", got, want)
			}
		}
	})
}

func TestRespond_CountsWhatItDrops(t *testing.T) {
	r := nodeWith("Wazuh v4.7.5").responder(at(all))
	for range maxQueued + 3 {
		r.Respond(t.Context(), alertOf("001", ""))
	}
	if s := r.Stats(); s != (Stats{Failed: 3}) {
		t.Errorf("with a full queue: %+v", s)
	}
	start(t, r)()
	if s := r.Stats(); s.Sent+s.Failed != maxQueued+3 {
		t.Errorf("after the stop: %+v", s)
	}
}

func TestRespond_AgentOfAnotherNode(t *testing.T) {
	for _, test := range []struct {
		name      string
		response  config.ActiveResponse
		ofCluster bool
		failure   error
		relayed   bool
	}{
		{"defined agent", at(definedAgent), false, nil, true},
		{"agent of a cluster-wide alert", at(local), true, nil, true},
		{"agent that has just moved here", at(local), false, nil, false},
		{"agent that is connected nowhere", at(definedAgent), false, errors.New("not active"), true},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, a := nodeWith("", "Wazuh v4.7.5"), alertOf("002", "x")
				n.agents[1].Node, a.OfCluster = "there", test.ofCluster
				r := n.responder(test.response)
				var got, want []Command
				r.c.Relay = func(_ context.Context, c Command) (Relayed, error) {
					got = append(got, c)
					return Relayed{Sent: 1}, test.failure
				}
				defer start(t, r)()
				r.Respond(t.Context(), a)
				synctest.Wait()
				if test.relayed {
					want = []Command{{Agents: []int{2}, Name: "block60", Arguments: []string{"-x", "a;b"}, Alert: []byte(`{"full_log":"x"}`)}}
				}
				s := r.Stats()
				if diff := cmp.Diff(want, got, cmp.AllowUnexported(Command{})); diff != "" || len(got)+len(n.sent) != 1 || (s.Failed == 1) != (test.failure != nil) {
					t.Errorf("counters %+v, sent %q, relayed (-want +got):\n%s", s, n.sent, diff)
				}
			})
		})
	}
}

func TestForRelay(t *testing.T) {
	for _, test := range []struct{ name, version, alert, want string }{
		{"plain", "Wazuh v4.2.5", `{"a":["it's\n",1,{},[]],"b":null}`, `{"a":["it's\n",1,{},[]],"b":null}`},
		{"markers", "Wazuh v4.7.5", `{"data":{"__wazuh_datetime__":"x","a":[{"_b":"__c","\u005f_d__":{}}]}}`, `{"data":{"a":[{"_b":"__c"}]}}`},
		{"4.2.4", "Wazuh v4.2.4", `{"a":"it's"}`, `{"a":"it\\x27s"}`},
		{"unknown version", "", `{"a":"it's"}`, `{"a":"it\\x27s"}`},
		{"4.1", "Wazuh v4.1.5", `{}`, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := &message{definition: &definition{}, alert: test.alert}
			commands, err := m.forRelay([]agentRow{{ID: 2, Version: test.version}})
			c := append(commands, Command{})[0]
			if string(c.Alert) != test.want || (err != nil) != (test.want == "") {
				t.Errorf("got %s, %v; want %s", c.Alert, err, test.want)
			}
		})
	}
}

func TestRespond_SparesTheOwnerOfAnAddress(t *testing.T) {
	for _, test := range []struct {
		response config.ActiveResponse
		program  string
		want     Stats
	}{
		{at(local), "block.sh", Stats{WhiteListed: 1}},
		{at(definedAgent), "firewall-drop", Stats{WhiteListed: 1}},
		{at(all), "netsh.exe", Stats{Sent: 2, WhiteListed: 1}},
		{at(local), "disable-account", Stats{Sent: 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			n, a := nodeWith("Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5"), alertOf("002", "x")
			n.agents[1].Reported = "192.0.2.17"
			a.Event.Static.Set(event.SrcIP, "::FFFF:c000:211")
			r := n.responder(test.response)
			settings := r.Settings()
			settings.Commands[0].Executable = test.program
			r.Use(settings)
			defer start(t, r)()
			r.Respond(t.Context(), a)
			synctest.Wait()
			if r.Stats() != test.want {
				t.Errorf("%s at %v: %+v, want %+v", test.program, test.response.Locations, r.Stats(), test.want)
			}
		})
	}
}

func TestRespond_AllAgentsOfTheCluster(t *testing.T) {
	for isMaster, want := range map[bool]struct {
		relayed []int
		stats   Stats
	}{
		true:  {[]int{2, 3}, Stats{Sent: 2, WhiteListed: 1, Absent: 2, Failed: 2}},
		false: {[]int{2, 3, 4}, Stats{Sent: 2, WhiteListed: 1, Absent: 1, Failed: 2}},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := nodeWith("Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.1.5")
			n.agents[1].Node, n.agents[2].Node, n.agents[4].Node = "there", "yonder", "there"
			n.agents[3].Status = "disconnected"
			r := n.responder(at(all))
			r.c.KnowsAllAgents = func() bool { return isMaster }
			var relayed []int
			r.c.Relay = func(_ context.Context, c Command) (Relayed, error) {
				relayed = append(relayed, c.Agents...)
				return Relayed{Sent: 1, Missed: []Missed{
					{[]string{"007"}, errcode.New(errcode.AgentInactive, nil)},
					{[]string{"008"}, errcode.New(errcode.BlockRefused, nil)},
					{[]string{"yonder"}, errcode.New(errcode.UnknownNode, nil)},
				}}, nil
			}
			defer start(t, r)()
			r.Respond(t.Context(), alertOf("001", "x"))
			synctest.Wait()
			if !cmp.Equal(relayed, want.relayed) || r.Stats() != want.stats {
				t.Errorf("master %t: relayed to %v with %+v, want %+v", isMaster, relayed, r.Stats(), want)
			}
		})
	}
}

func TestRespond_GroupWithoutAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		response := at(definedGroup)
		response.AgentGroup = "web"
		r := nodeWith().responder(response)
		defer start(t, r)()
		r.Respond(t.Context(), alertOf("001", "x"))
		synctest.Wait()
		if r.Stats() != (Stats{Failed: 1}) {
			t.Errorf("counters: %+v", r.Stats())
		}
	})
}
