package response

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/installation/config"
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
