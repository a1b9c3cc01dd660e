package faults

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// A process that exceeds one of these is ended, and its measurement fails.
const (
	allowedMemory = 512 << 20
	allowedCPU    = 20 * time.Second // for one step
)

// gauge gives an input to a node or a command, and records the cost.
type gauge struct {
	testing.TB
	fleet   *localcluster.Cluster
	node    *localcluster.Node
	program string
	client  *http.Client
	token   string
	worker  *gauge // nil if the master is alone

	cpu     time.Duration // of the costliest step
	peak    int64         // resident bytes
	answers strings.Builder
}

// newGauge installs a master and at most one worker, with the shipped rules. It starts no node.
func newGauge(t testing.TB, workers int) *gauge {
	self, err := os.Executable()
	check.Must(t, err)
	program := os.Getenv("TESTUDO_MEASURED_BINARY")
	f, err := localcluster.New(t.Context(), localcluster.Options{Workers: workers, API: true, Program: program})
	check.Must(t, err)
	t.Cleanup(func() { f.Close() })
	g := &gauge{TB: t, fleet: f, node: f.Master(), program: cmp.Or(program, self)}
	if workers > 0 {
		g.worker = &gauge{TB: t, fleet: f, node: f.Workers()[0]}
	}
	return g
}

// step measures a process while work runs.
func (g *gauge) step(pid int, work func()) {
	if pid <= 0 || g.Failed() {
		g.Fatal("the process has ended")
	}
	before, _ := localcluster.UsageOf(pid)
	isWithin := func() bool {
		now, _ := localcluster.UsageOf(pid) // zero once the process has ended
		g.cpu = max(g.cpu, now.CPU-before.CPU)
		g.peak = max(g.peak, now.PeakRSS)
		return g.cpu <= allowedCPU && g.peak <= allowedMemory
	}
	done := make(chan struct{})
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer close(done)
	watcher.Go(func() {
		for isDone := false; isWithin(); {
			if isDone {
				return
			}
			select {
			case <-done:
				isDone = true
			case <-time.After(10 * time.Millisecond):
			}
		}
		g.Errorf("%s: the process has taken %v and %d MiB", g.node.Name, g.cpu, g.peak>>20)
		syscall.Kill(pid, syscall.SIGKILL)
	})
	work()
}

func (g *gauge) write(path, text string) { check.Must(g, e2e.Save(g.node.Home, path, []byte(text))) }

// configure adds sections to ossec.conf.
func (g *gauge) configure(sections string) {
	g.write(config.ConfPath, e2e.ReadFile(g.node, config.ConfPath)+"<ossec_config>"+sections+"</ossec_config>\n")
}

// start starts the node as a step, and logs in.
func (g *gauge) start() {
	check.Must(g, g.node.Start())
	g.step(g.node.PID(), func() {
		check.Poll(2*e2e.Patience, 100*time.Millisecond, func() bool { // frequent probes would add to the CPU time
			_, err := g.node.Get(g.Context(), "/readyz")
			return err == nil || g.node.PID() == 0
		})
	})
	g.client = &http.Client{Transport: e2e.APITransport(g, g.node)}
	g.token = g.call("POST /security/user/authenticate?raw=true", "", "")
}

// startIdle is like start, but doesn't count the CPU time.
func (g *gauge) startIdle() {
	g.start()
	g.cpu = 0
}

// call sends a request such as "GET /rules" as a step, and returns the start of the answer.
func (g *gauge) call(request, contentType, body string) string {
	var head, summary string
	g.step(g.node.PID(), func() { head, summary = g.request(request, contentType, body) })
	if g.token != "" {
		g.answers.WriteString(summary)
	}
	return head
}

// request returns the start of the answer, and a line with the method, the status and that start.
func (g *gauge) request(request, contentType, body string) (head, summary string) {
	method, target, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(g.Context(), method, g.node.APIURL()+target, strings.NewReader(body))
	check.Must(g, err)
	r.SetBasicAuth(localcluster.APIUser, g.fleet.APIPassword())
	if g.token != "" {
		r.Header.Set("Authorization", "Bearer "+g.token)
	}
	if body != "" {
		r.Header.Set("Content-Type", contentType)
		r.Header.Set("Expect", "100-continue")
	}
	answer, err := g.client.Do(r)
	if err != nil {
		g.Error(err)
		return "", ""
	}
	defer answer.Body.Close()
	start, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10))
	io.Copy(io.Discard, answer.Body)
	return string(start), fmt.Sprintf("%s %d %s\n", method, answer.StatusCode, start)
}

// run runs a command in the node's home as a step.
func (g *gauge) run(args ...string) {
	cmd := exec.CommandContext(g.Context(), g.program, append(args, "--home", g.node.Home)...)
	cmd.Args[0] = "testudo"
	cmd.Dir = g.node.Home
	cmd.Env = append(os.Environ(), "GOMEMLIMIT=") // only a node adapts to its cgroup
	cmd.Stdout, cmd.Stderr = &g.answers, &g.answers
	check.Must(g, cmd.Start())
	g.step(cmd.Process.Pid, func() { cmd.Wait() })
	fmt.Fprintln(&g.answers, cmd.ProcessState)
}

// send writes messages to a socket of the node.
func (g *gauge) send(network, address string, messages ...string) {
	conn, err := net.Dial(network, address)
	check.Must(g, err)
	defer conn.Close()
	for _, message := range messages {
		_, err := io.WriteString(conn, message)
		check.Must(g, err)
	}
}

// markerRule raises an alert for the log line "marker N".
func markerRule(n int) string {
	return fmt.Sprintf(`<group name="marker,"><rule id="99999" level="15"><match>marker %d</match><description>Marker %[1]d</description></rule></group>`, n)
}

// awaitMarker calls send until the node has raised the alert of markerRule(n).
func (g *gauge) awaitMarker(n int, send func(line string)) {
	isOver := func() bool {
		send(fmt.Sprint("marker ", n))
		return g.Failed() || strings.Contains(e2e.ReadFile(g.node, "logs/alerts/alerts.json"), fmt.Sprint("Marker ", n))
	}
	if !check.Poll(2*e2e.Patience, 200*time.Millisecond, isOver) {
		g.Fatalf("no alert for marker %d; the log ends:\n%s", n, e2e.LogTail(g.node, 5))
	}
}

func (g *gauge) sendLine(line string) {
	g.send("unixgram", filepath.Join(g.node.Home, layout.EventSocket), "1:app:"+line)
}

// useRuleset starts the node, and makes each of its parts load the ruleset before and after a
// change: the analysis, the master's check, logtest and the API's list.
func (g *gauge) useRuleset() {
	for round := range 2 {
		g.write("etc/rules/0-changed.yml", shape{item: sigmaSmall, count: 1}.nth(1_000_000+round))
		g.write("etc/rules/marker.xml", markerRule(round))
		if round == 0 {
			g.start()
		}
		g.step(g.node.PID(), func() { g.awaitMarker(round, g.sendLine) })
		g.call("PUT /logtest?wait_for_complete=true", asJSON, `{"event": "a", "log_format": "syslog", "location": "app"}`)
		g.call("GET /rules?limit=1&select=id&wait_for_complete=true", "", "")
	}
	log := e2e.LogText(g.node)
	g.answers.WriteString(log)
	if !strings.Contains(log, "left out") && !strings.Contains(log, "is skipped") {
		g.answers.WriteString(allLoaded)
	}
}

// awaitLog waits for a text in the node's log, as a step.
func (g *gauge) awaitLog(text string) {
	g.step(g.node.PID(), func() {
		check.Poll(e2e.Patience, 100*time.Millisecond, func() bool { return g.Failed() || strings.Contains(e2e.LogText(g.node), text) })
	})
	g.answers.WriteString(e2e.LogText(g.node))
}
