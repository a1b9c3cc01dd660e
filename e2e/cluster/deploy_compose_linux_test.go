package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/identity"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/simulate"
	"testudo/internal/node/failover"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/need"
)

const (
	packagingDir = "../../packaging"
	podPatience  = 2 * time.Minute
	podAgents    = 8
)

// composeService is a service in the output of "docker-compose config".
type composeService struct {
	Build       any
	Command     []string
	Hostname    string
	User        string
	ReadOnly    bool  `json:"read_only"`
	Memory      int64 `json:"mem_limit,string"`
	Tmpfs       []string
	Healthcheck struct{ Test []string }
	Networks    map[string]struct {
		Address string `json:"ipv4_address"`
	}
	Volumes []struct {
		Type, Source, Target string
		ReadOnly             bool `json:"read_only"`
	}
}

func (s composeService) start(e *engine, name string) *container {
	c := &container{name: s.Hostname, dnsName: name, ip: s.Networks["default"].Address, memory: s.Memory, readOnly: s.ReadOnly, hasShell: s.Build == nil}
	if c.hasShell {
		c.name = name
	} else {
		c.args = []string{"testudo"} // the Containerfile's entry point
	}
	for _, arg := range s.Command {
		c.args = append(c.args, strings.ReplaceAll(arg, "$$", "$"))
	}
	_, err := fmt.Sscanf(s.User, "%d:%d", &c.uid, &c.gid)
	check.Must(e.t, err)
	for _, target := range s.Tmpfs {
		c.mounts = append(c.mounts, mount{target: target})
	}
	for _, v := range s.Volumes {
		if v.Target == "/var/ossec" { // a new volume is a copy of the image's directory
			v.Source = e.volume(v.Source, 10001, 10001, 0o750)
		} else if v.Type == "volume" {
			v.Source = e.volume(v.Source, 0, 0, 0o755)
		}
		c.mounts = append(c.mounts, mount{v.Source, v.Target, v.ReadOnly})
	}
	return e.start(c)
}

func TestCompose(t *testing.T) {
	need.Compose.Require(t)
	if e := newEngine(t, "172.29.151.1"); e != nil {
		runCompose(e)
	}
}

func TestCompose_OpenSearch(t *testing.T) {
	need.Compose.Require(t)
	need.OpenSearch.Require(t)
	e := newEngine(t, "172.29.151.1")
	if e == nil {
		return
	}
	server := indexertest.Start(t)
	e.forward(9200, func() string { return strings.TrimPrefix(server.URL, "http://") })
	e.resolve("opensearch", e.gateway)
	sent := runCompose(e, "--file=opensearch.yaml")
	check.Within(t, podPatience, func() string {
		var found struct{ Count int64 }
		answer := e.output("curl", "--silent", "--noproxy", "*", server.URL+"/wazuh-alerts-*/_count?q=predecoder.hostname:sim*") // an error while the index is new
		check.Must(t, json.Unmarshal([]byte(answer), &found))
		return problemUnless(found.Count == sent, "want %d alerts, got %s", sent, answer)
	})
}

// runCompose starts the services, and replaces a node while agents send through the balancer. It
// returns the number of the agents' alerts.
func runCompose(e *engine, flags ...string) int64 {
	t, project := e.t, filepath.Join(e.dir, "compose")
	e.output("sh", "-ec", `cp -r "$0" "$1"; chmod -R a+rX "$1"`, packagingDir+"/compose", project)
	t.Chdir(project)
	var file struct{ Services map[string]composeService }
	rendered := e.output("docker-compose", slices.Concat([]string{"--file=compose.yaml"}, flags, []string{"config", "--format=json"})...)
	check.Must(t, json.Unmarshal([]byte(rendered), &file))
	up := func(name string) *container { return file.Services[name].start(e, name) }
	e.await(up("secrets"), podPatience)
	password := fileText(e.dir, "secrets/authd.pass")
	balancer, nodes := up("balancer"), []*container{up("node1"), up("node2"), up("node3")}
	awaitHealthy := func() {
		for _, c := range nodes {
			check.Within(t, podPatience, func() string {
				out, err := c.exec(file.Services[c.name].Healthcheck.Test[1:]...)
				return problemUnless(err == nil, "%s isn't healthy: %s", c.name, out)
			})
		}
		awaitWhole(t, nodes)
	}
	awaitHealthy()
	homes := []string{filepath.Join(e.dir, "node1"), filepath.Join(e.dir, "node2"), filepath.Join(e.dir, "node3")}
	finish := sendAlerts(t, enrolWith(t, balancer.ip, password, homes), balancer.ip+":1514", homes)
	if log := nodes[0].logs() + nodes[1].logs() + nodes[2].logs(); !strings.Contains(log, "from: "+e.gateway+"\n") {
		t.Error("no node has logged an enrolment from the agents' own address")
	}
	check.Must(t, nodes[0].cmd.Process.Signal(syscall.SIGTERM))
	e.await(nodes[0], podPatience)
	e.await(up("secrets"), podPatience)
	nodes[0] = up("node1")
	awaitHealthy()
	if again := fileText(e.dir, "secrets/authd.pass"); again != password {
		t.Error("a second start has replaced a secret")
	}
	e.output("curl", "--silent", "--insecure", "--noproxy", "*", "--fail", "--retry", "30", "--retry-delay", "1", "--retry-all-errors",
		"--header", "Accept: text/html", "https://"+balancer.ip+":55000/")
	return finish()
}

func problemUnless(ok bool, format string, args ...any) string {
	if ok {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

// awaitWhole waits until all nodes are connected, and the first three vote. It returns the name
// of the master, and the cluster's certificate authority.
func awaitWhole(t *testing.T, nodes []*container) (master string, ca identity.Fingerprint) {
	t.Helper()
	check.Within(t, podPatience, func() string {
		var election failover.Report
		out, _ := nodes[0].exec("testudo", "ctl", "masters", "--json")
		if json.Unmarshal([]byte(out), &election) != nil || election.Replica == nil || len(election.Replica.Members) != 3 {
			return out
		}
		for _, m := range election.Replica.Members {
			if !m.Voter || !m.Reachable {
				return out
			}
		}
		var register authority.Report
		out, _ = nodes[0].exec("testudo", "ctl", "identities", "--json")
		_ = json.Unmarshal([]byte(out), &register) // an error leaves it empty
		master, ca = register.Master, register.Authority
		connected := slices.DeleteFunc(register.Nodes, func(n authority.Node) bool { return !n.Connected })
		return problemUnless(len(connected) == len(nodes), "%s", out)
	})
	return master, ca
}

// enrolWith enrols agents, and checks that they need the password.
func enrolWith(t *testing.T, address, password string, homes []string) []agent.Key {
	t.Helper()
	options := simulate.EnrolOptions{Servers: []string{address}, Count: podAgents, Tries: 30, Pause: time.Second, Password: agent.NewSecret(strings.TrimSpace(password))}
	with, err := simulate.NewEnrolment(options)
	check.Must(t, err)
	with.Run(t.Context())
	check.Must(t, with.CheckHomes(t.Context(), homes, podPatience))
	without, err := simulate.NewEnrolment(simulate.EnrolOptions{Servers: options.Servers, Count: 1})
	check.Must(t, err)
	without.Run(t.Context())
	if len(with.Keys()) != podAgents || len(without.Keys()) > 0 {
		t.Fatalf("with the password: %+v\nwithout it: %+v", with.Report(), without.Report())
	}
	return with.Keys()
}

// sendAlerts runs agents until finish is called, which checks that each event has become one
// alert, and returns their number.
func sendAlerts(t *testing.T, keys []agent.Key, address string, homes []string) (finish func() int64) {
	t.Helper()
	agents, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: keys, Servers: []fakeagent.Server{{Address: address}}, Rate: 40, RetryInterval: 200 * time.Millisecond, Homes: homes, Alerts: true, Patience: time.Minute,
	})
	check.Must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); agents.Run(ctx) }()
	t.Cleanup(func() { <-ended })
	allConnected := func() string {
		return problemUnless(agents.Connected() == podAgents, "%d agents are connected", agents.Connected())
	}
	check.Within(t, podPatience, allConnected)
	return func() int64 {
		check.Within(t, podPatience, allConnected)
		stop()
		<-ended
		r := agents.Report()
		if r.Problem != "" || r.Sent == 0 || r.Arrived != r.Sent || r.Twice > 0 || r.Connections == podAgents {
			t.Errorf("want agents that have moved, and every event once; got %+v", r)
		}
		return r.Sent
	}
}

func fileText(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name))
	return string(text)
}
