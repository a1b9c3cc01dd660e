package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/api/functions/managerapi"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

const (
	eventRules = "ruleset/rules/0001-test.xml"
	goodRules  = `<group name="test,">
<rule id="1" level="0" noalert="1"><category>syslog</category><description>All log lines</description></rule>
<rule id="100" level="5"><if_sid>1</if_sid><match>alarm</match><description>An alarm</description></rule>
</group>`
)

// eventHome returns the configuration of a new master with an agents' port, a syslog port
// and the given rules.
func eventHome(t *testing.T, rules string) *config.Config {
	t.Helper()
	port := freeport.New(t)
	c := homeOf(t, "m", config.Master, port)
	for _, below := range []string{"var/run", "queue/sockets", "queue/alerts", "queue/rids", "queue/diff", "queue/fts", "logs", "stats", "ruleset/decoders", "ruleset/rules"} {
		if err := os.MkdirAll(filepath.Join(c.Home, below), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	decoders := `<decoder name="app"><program_name>^app$</program_name></decoder><decoder name="other"><prematch>^other</prematch></decoder>`
	if err := os.WriteFile(filepath.Join(c.Home, "ruleset/decoders/0001-test.xml"), []byte(decoders), 0o640); err != nil {
		t.Fatal(err)
	}
	setRules(t, c, rules)
	here := netip.MustParseAddr("127.0.0.1")
	c.Remote.Secure = &config.RemotePort{TCP: true, LocalIP: here, QueueSize: 100}
	c.Remote.Syslog = []config.RemotePort{{TCP: true, LocalIP: here}}
	c.Remote.Allowed = []netip.Prefix{netip.PrefixFrom(here, 32)}
	return c
}

func setRules(t *testing.T, c *config.Config, rules string) {
	t.Helper()
	path := filepath.Join(c.Home, eventRules)
	if err := errors.Join(os.WriteFile(path+".new", []byte(rules), 0o640), os.Rename(path+".new", path)); err != nil {
		t.Fatal(err)
	}
}

// acknowledged is a watcher that closes done when a node acknowledges the agent's start-up
// message.
type acknowledged struct {
	fakeagent.NopWatcher
	done chan struct{}
}

func (a acknowledged) Connected(fakeagent.Server, time.Duration) { close(a.done) }

// connect runs an agent against the node until the test ends.
func connect(t *testing.T, n *instance, secret string) (a *fakeagent.Agent, connected <-chan struct{}) {
	t.Helper()
	watcher := acknowledged{done: make(chan struct{})}
	a, err := fakeagent.New(fakeagent.Config{
		Key:           agent.Key{ID: 1, Text: "001", Name: "web-01", Address: "any", Secret: agent.NewSecret(secret)},
		Servers:       []fakeagent.Server{{Address: n.listen.listener.Addr().String()}},
		RetryInterval: time.Hour, // don't retry after a refusal
		Watcher:       watcher,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return a, watcher.done
}

// metricValues returns the node's own metrics, keyed by name and labels, without the prefix
// "testudo_".
func metricValues(n *instance) map[string]string {
	answer := httptest.NewRecorder()
	export.Metrics(n.metrics).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	values := make(map[string]string)
	for line := range strings.Lines(answer.Body.String()) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "testudo_"); ok {
			space := strings.LastIndexByte(name, ' ') // label values may contain spaces
			values[name[:space]] = name[space+1:]
		}
	}
	return values
}

// eventMetrics are the metrics expected after one agent has sent three events, a second
// has connected with a wrong key, and a device has sent one syslog message.
var eventMetrics = map[string]string{
	`agent_connections`: "1", `agents_connected`: "1",
	`agent_messages_received_total{kind="startup"}`:    "1",
	`agent_messages_refused_total{reason="wrong key"}`: "1", `agent_messages_refused_total{reason="in use"}`: "0",
	`agent_events_lost_total{reason="queue full"}`: "0", `agent_events_lost_total{reason="dropped by the system"}`: "0",
	`agent_file_pushes_total{result="failed"}`: "0",
	`syslog_messages_total`:                    "1", `syslog_refused_total{reason="address"}`: "0",
	`events_malformed_total`: "0", `events_waiting`: "0", `rules`: "2",
	`log_records_written_total{file="alerts"}`: "3", `log_records_written_total{file="archives"}`: "0",
	`log_records_lost_total{file="alerts"}`: "0",
}

// wrongMetrics returns the differences between /metrics and eventMetrics.
func wrongMetrics(n *instance) (wrong []string) {
	got := metricValues(n)
	for name, value := range eventMetrics {
		if got[name] != value {
			wrong = append(wrong, fmt.Sprintf("%s is %q, want %q", name, got[name], value))
		}
	}
	// Allow for start-up events: the agent sends one, and the node sends one after a
	// few seconds.
	received, analysed := got["events_received_total"], got["events_analysed_total"]
	if received != "5" && received != "6" && received != "7" || analysed != received {
		wrong = append(wrong, fmt.Sprintf("%s events received, %s analysed", received, analysed))
	}
	if count := got["alert_delay_seconds_count"]; count == "" || count == "0" {
		wrong = append(wrong, "no delay of an alert")
	}
	return wrong
}

// /metrics and /status account for the events that a node receives.
func TestMetrics_Events(t *testing.T) {
	t.Parallel()
	n := run(t, eventHome(t, goodRules))
	awaitReady(t, n)
	sender, connected := connect(t, n, strings.Repeat("a", 64))
	for _, text := range []string{"hello", "alarm", "alarm"} {
		sender.Offer([]byte("1:/var/log/app:" + text))
	}
	<-connected
	connect(t, n, strings.Repeat("b", 64)) // an agent with an outdated key
	device, err := net.Dial("tcp", n.syslog.ports.servers()[0].Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	if _, err := fmt.Fprintln(device, "<13>alarm"); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if t.Failed() {
			t.Log(strings.Join(wrongMetrics(n), "\n"))
		}
	}()
	check.Eventually(t, "all figures are right", func() bool { return len(wrongMetrics(n)) == 0 })

	s := statusOf(t, n)
	if p := s.Listener.Port; s.Listener.Service != config.Embedded || !s.Listener.Running || p.Agents != 1 || p.Events < 3 || p.Refused != 1 || s.Listener.Syslog[0].Messages != 1 {
		t.Errorf("listener: %+v, port %+v", s.Listener, p)
	}
	if e := s.Analysis.Events; s.Analysis.Service != config.Embedded || !s.Analysis.Running || e.Received < 5 || e.Alerts != 3 || e.Rules != 2 || e.Loaded == nil {
		t.Errorf("analysis: %+v, events %+v", s.Analysis, e)
	}
}

// With a broken ruleset the node isn't ready, and wazuh-analysisd is reported as
// starting. Agents can still connect, and their events are analysed once the ruleset is
// repaired.
func TestReady_BrokenRuleset(t *testing.T) {
	t.Parallel()
	c := eventHome(t, "<group><rule>")
	n := run(t, c)
	daemon := func() string {
		return managerapi.Daemons{Dir: c.Home, Embedded: n.plan.Daemons(), Starting: n.isStarting}.State("wazuh-analysisd")
	}
	check.Eventually(t, "agents can connect, and the ruleset is reported", func() bool {
		return n.db.ready() && n.listen.ready() && len(n.health.All()) > 0
	})
	if s := statusOf(t, n); s.Ready || s.Analysis.Running || daemon() != managerapi.Starting {
		t.Errorf("ready %t, analysis %+v, daemon %s", s.Ready, s.Analysis, daemon())
	}
	sender, connected := connect(t, n, strings.Repeat("a", 64))
	sender.Offer([]byte("1:/var/log/app:alarm"))
	<-connected
	setRules(t, c, goodRules)
	awaitReady(t, n)
	// Count only this event's alert: after some seconds, the broken ruleset also raises a health alert.
	check.Eventually(t, "the event that waited raises an alert", func() bool {
		return strings.Count(contentOf(c, layout.AlertsJSON), `"full_log":"alarm"`) == 1
	})
	if daemon() != managerapi.Running || len(n.health.All()) > 0 {
		t.Errorf("daemon %s, conditions %+v", daemon(), n.health.All())
	}
}

// A node without <remote> still analyses its own logs, so it needs a ruleset that loads.
func TestReady_BrokenRulesetWithoutRemote(t *testing.T) {
	t.Parallel()
	c := eventHome(t, "<group><rule>")
	c.Remote.Secure = nil
	n := run(t, c)
	check.Eventually(t, "the ruleset is reported", func() bool { return n.db.ready() && n.analysis.analyser.Ruleset().Fault != nil })
	if n.ready() {
		t.Error("the node is ready")
	}
	setRules(t, c, goodRules)
	awaitReady(t, n)
}

// "ctl why" has one finding for the listener and one for the analysis service. It warns
// if an external service doesn't answer.
func TestServices(t *testing.T) {
	t.Parallel()
	embedded := run(t, eventHome(t, goodRules))
	awaitReady(t, embedded)
	c := eventHome(t, goodRules)
	c.Testudo.Services.Choice[config.ListenerService], c.Testudo.Services.Choice[config.AnalysisService] = config.External, config.External
	for _, test := range []struct {
		node     *instance
		severity health.Severity
		want     []string
	}{
		{embedded, health.Note, []string{"Agents connect at 127.0.0.1:", "Events are analysed with 2 rules"}},
		{run(t, c), health.Warning, []string{"no process answers at queue/sockets/remote", "no process answers at queue/sockets/queue"}},
	} {
		services, _ := status.Snapshots[health.Explainer](test.node.metrics)
		services = slices.DeleteFunc(services, func(s health.Explainer) bool { return s.Explain().Text == "" })
		for i := range test.want {
			if f := services[i].Explain(); f.Severity != test.severity || !strings.Contains(f.Text, test.want[i]) {
				t.Errorf("%+v, want %q", f, test.want[i])
			}
		}
	}
}

// The events of a relay keep their order across its hosts, although several workers analyse them.
func TestSyslog_RelayKeepsItsOrder(t *testing.T) {
	t.Parallel()
	const events = 10000
	c := eventHome(t, goodRules)
	c.Analysis.Options.EventThreads = 4
	n := run(t, c)
	awaitReady(t, n)
	relay, err := net.Dial("tcp", n.syslog.ports.servers()[0].Addr().String())
	check.Must(t, err)
	defer relay.Close()
	var lines []byte
	for i := range events {
		lines = fmt.Appendf(lines, "<13>Dec 18 21:00:00 host%d app: alarm #%d#\n", i%50, i)
	}
	_, err = relay.Write(lines)
	check.Must(t, err)
	var alerts []string
	check.Eventually(t, "all alerts", func() bool {
		alerts = strings.Split(contentOf(c, layout.AlertsJSON), "alarm #")[1:]
		return len(alerts) >= events && strings.HasSuffix(alerts[len(alerts)-1], "\n")
	})
	for i, alert := range alerts {
		if !strings.HasPrefix(alert, fmt.Sprint(i, "#")) {
			t.Fatalf("alert %d is about event %.10q", i, alert)
		}
	}
}
