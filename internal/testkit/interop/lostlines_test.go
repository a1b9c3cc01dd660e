//go:build interop

package interop

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

var (
	faultRounds = flag.Int("faults", 10, "how often TestLostLines repeats each fault")
	lineRate    = flag.Int("lines", 200, "lines a second in the agent's log; on a busy machine, the agent can't send 200")
)

// A real agent follows a busy log while its node is drained, restarted or killed.
func TestLostLines(t *testing.T) {
	need.Reference.Require(t)
	for _, route := range []string{"direct", "haproxy"} {
		for _, c := range []struct {
			name    string
			isTuned bool
			fault   func(*lineTrial, *node)
			mayLose int // in each round
		}{
			{"setup-drain", true, (*lineTrial).drain, 0},
			{"setup-restart", true, (*lineTrial).restart, 0},
			{"setup-kill", true, (*lineTrial).kill, *lineRate}, // the lines in the socket
			{"defaults-restart", false, (*lineTrial).restart, 0},
		} {
			t.Run(route+"-"+c.name, func(t *testing.T) {
				t.Parallel()
				x := startLineTrial(t, c.isTuned, route == "haproxy")
				for i := range *faultRounds {
					at := x.awaitLines()
					// Spread the faults over the 2 s in which the agent reads its log and sends the lines.
					lifecycle.Sleep(t.Context(), 2*time.Second*time.Duration(i)/time.Duration(*faultRounds))
					c.fault(x, at)
				}
				if lost, doubled := x.finish(); lost > *faultRounds*c.mayLose || doubled > 0 {
					t.Errorf("want at most %d lost lines in each round, and none doubled", c.mayLose)
				}
			})
		}
	}
}

// With its default settings, a real agent drops lines in a drain. An alert has their number.
func TestDroppedLines(t *testing.T) {
	need.Reference.Require(t)
	t.Parallel()
	x := startLineTrial(t, false, false)
	x.drain(x.awaitLines())
	lost, _ := x.finish()
	announcement := regexp.MustCompile(`"agent_id":"001","agent_name":"real","lines":"(\d+)"`)
	check.Within(t, 2*agentTimeout, func() string {
		announced := 0
		for _, m := range announcement.FindAllStringSubmatch(x.master.read("logs/alerts/alerts.json"), -1) {
			n, _ := strconv.Atoi(m[1])
			announced += n
		}
		if announced == 0 || announced > lost || announced < lost-1 { // the agent doesn't count a line that it fails to send
			return fmt.Sprintf("alerts announce %d of %d lost lines", announced, lost)
		}
		t.Logf("alerts announce %d lines", announced)
		return ""
	})
}

// lineTrial is a cluster of three nodes, and a real agent whose log gets numbered lines.
type lineTrial struct {
	*cluster
	agent       *realAgent
	isTuned     bool
	written     atomic.Int64
	stopWriting func()

	offsets  map[string]int64 // how far each file of alerts has been read
	arrived  map[int64]int    // alerts by the line's number
	newest   int64
	newestAt *node
}

// lineSettings leaves the connection's settings as the installers do.
const lineSettings = `<ossec_config>
  <client>
    %s
    <auto_restart>no</auto_restart>
    <enrollment><port>%d</port><agent_name>real</agent_name></enrollment>
  </client>
  <localfile><log_format>syslog</log_format><location>%s</location></localfile>
  <syscheck><disabled>yes</disabled></syscheck>
  <rootcheck><disabled>yes</disabled></rootcheck>
</ossec_config>
`

// newLineTrial gives a cluster that hasn't started the agent's key, and the rule for its lines.
func newLineTrial(c *cluster, isTuned bool) *lineTrial {
	c.master.publish(keysFile, moduleAgentKeys())
	for _, n := range c.nodes() {
		n.publish(rules, `<group name="local,"><rule id="100100" level="5"><match>^numbered line</match><description>A line.</description></rule></group>`)
	}
	return &lineTrial{cluster: c, agent: c.newAgent("real"), isTuned: isTuned, offsets: map[string]int64{}, arrived: map[int64]int{}}
}

func startLineTrial(t *testing.T, isTuned, hasBalancer bool) *lineTrial {
	c := newCluster(t, plan{master: ours, workers: []impl{ours, ours}, enrols: true, listens: true})
	if !c.offers("modules") {
		need.Reference.Skip(t, `the reference has no "modules"`)
	}
	x := newLineTrial(c, isTuned)
	c.master.write(wazuhversion.FirstPath, string(wazuhversion.First(t.TempDir()))) // as in a new home, so that the newest agent is admitted
	c.startManager()
	ports := []int{c.workers[0].agentPort, c.workers[1].agentPort, c.master.agentPort}
	if hasBalancer {
		ports = []int{x.startHAProxy()}
	}
	x.startSending(c.master.enrolPort, ports...)
	return x
}

// startSending starts the agent with a server at each port, and the writer of its log.
func (x *lineTrial) startSending(enrolPort int, ports ...int) {
	var servers string
	for _, port := range ports {
		servers += fmt.Sprintf("<server><address>127.0.0.1</address><port>%d</port></server>\n", port)
	}
	x.agent.write("etc/ossec.conf", fmt.Sprintf(lineSettings, servers, enrolPort, x.agent.log), 0o640)
	x.agent.write("etc/local_internal_options.conf", "", 0o640)
	x.agent.write(keysFile, moduleAgentKeys(), 0o640)
	if x.isTuned {
		x.tune()
	}
	x.agent.run("modules", x.agent.home)
	x.startWriting()
}

// tune runs the commands of "agents setup" that edit the agent's settings.
func (x *lineTrial) tune() {
	local := strings.NewReplacer("sudo systemctl restart wazuh-agent", "true", "sudo ", "", "/var/ossec", x.agent.home)
	script := local.Replace(x.testudo("agents", "setup", "--tune", "debian"))
	check.Must(x.t, exec.Command("sh", "-c", script).Run())
}

// startHAProxy runs HAProxy with the settings of docs/haproxy.md, and returns its port.
func (x *lineTrial) startHAProxy() int {
	need.HAProxy.Require(x.t)
	port := freeport.New(x.t)
	settings := fmt.Sprintf("listen agents\n mode tcp\n bind 127.0.0.1:%d\n balance leastconn\n option redispatch 1\n"+
		" timeout connect 2s\n timeout client 15m\n timeout server 15m\n", port)
	for _, n := range x.nodes() {
		settings += fmt.Sprintf(" server %s 127.0.0.1:%d check\n", n.name, n.agentPort)
	}
	path := filepath.Join(x.dir, "haproxy.cfg")
	check.Must(x.t, os.WriteFile(path, []byte(settings), 0o600))
	cmd := exec.CommandContext(x.t.Context(), "/usr/sbin/haproxy", "-db", "-n", "100", "-f", path)
	cmd.SysProcAttr = attributes()
	check.Must(x.t, cmd.Start())
	x.t.Cleanup(func() { _ = cmd.Wait() })
	x.master.waitForPort(port)
	return port
}

// testudo runs a command at the master, and returns its output.
func (x *lineTrial) testudo(args ...string) string {
	cmd := exec.Command(x.program, append(args, "--home", x.master.home)...)
	cmd.Args[0] = program
	output, err := cmd.CombinedOutput()
	if err != nil {
		x.t.Fatalf("%s: %v\n%s", args, err, output)
	}
	return string(output)
}

// startWriting repeats line 0 until the agent follows its log, and then writes the numbered lines.
func (x *lineTrial) startWriting() {
	log, err := os.OpenFile(x.agent.log, os.O_WRONLY|os.O_APPEND, 0)
	check.Must(x.t, err)
	isFollowed := check.Poll(agentTimeout, time.Second, func() bool {
		fmt.Fprintln(log, "numbered line 0")
		x.readAlerts()
		return x.arrived[0] > 0
	})
	if !isFollowed {
		x.t.Fatal("no line of the agent's log raises an alert")
	}
	ctx, cancel := context.WithCancel(x.t.Context())
	var writing sync.WaitGroup
	writing.Go(func() {
		defer log.Close()
		for began := time.Now(); lifecycle.Sleep(ctx, pollInterval); {
			for x.written.Load() < int64(time.Since(began).Seconds()*float64(*lineRate)) {
				fmt.Fprintln(log, "numbered line", x.written.Add(1))
			}
		}
	})
	x.stopWriting = func() {
		cancel()
		writing.Wait()
	}
	x.t.Cleanup(x.stopWriting)
}

var numberedLine = regexp.MustCompile(`"full_log":"numbered line (\d+)"`)

// readAlerts counts the alerts that the nodes have written since the last call.
func (x *lineTrial) readAlerts() {
	for _, n := range x.nodes() {
		days, _ := filepath.Glob(filepath.Join(n.home, "logs/alerts/2*/*/*.json"))
		for _, path := range days {
			day := n.name + strings.TrimPrefix(path, n.home) // the home may move
			f, err := os.Open(path)
			check.Must(x.t, err)
			text, err := io.ReadAll(io.NewSectionReader(f, x.offsets[day], math.MaxInt32))
			check.Must(x.t, err, f.Close())
			text = text[:bytes.LastIndexByte(text, '\n')+1]
			x.offsets[day] += int64(len(text))
			for _, m := range numberedLine.FindAllSubmatch(text, -1) {
				number, _ := strconv.ParseInt(string(m[1]), 10, 64)
				x.arrived[number]++
				if number >= x.newest {
					x.newest = number
					x.newestAt = n
				}
			}
		}
	}
}

// awaitLines waits until a new line has arrived and the agent has no backlog. It returns the agent's node.
func (x *lineTrial) awaitLines() *node {
	before := x.written.Load()
	x.awaitAlerts(func() bool { return x.newest > max(before, x.written.Load()-3*int64(*lineRate)) })
	return x.newestAt
}

func (x *lineTrial) awaitAlerts(areThere func() bool) {
	haveArrived := check.Poll(agentTimeout, pollInterval, func() bool {
		x.readAlerts()
		return areThere()
	})
	if !haveArrived {
		x.t.Fatalf("the newest alert is about line %d of %d; on a busy machine, lower -lines", x.newest, x.written.Load())
	}
}

func (x *lineTrial) drain(n *node) {
	output := x.testudo("ctl", "drain", n.name)
	if !strings.Contains(output, "; 1 answered") || strings.Contains(output, "001 real") == x.isTuned {
		x.t.Errorf("the drain misjudges the agent's settings:\n%s", output)
	}
	x.awaitLines()
	x.testudo("ctl", "undrain", n.name, "--timeout", "1ms")
}

func (x *lineTrial) restart(n *node) { x.testudo("ctl", "restart", n.name) }

func (x *lineTrial) kill(n *node) {
	n.end(syscall.SIGKILL)
	x.awaitLines()
	n.start()
	n.waitForPort(n.agentPort)
}

// finish waits for the last line, and prints the result.
func (x *lineTrial) finish() (lost, doubled int) {
	x.awaitLines()
	x.stopWriting()
	x.awaitAlerts(func() bool { return x.newest == x.written.Load() })
	var gaps []int
	for number := int64(1); number <= x.newest; number++ {
		if x.arrived[number] > 0 {
			doubled += x.arrived[number] - 1
			continue
		}
		if x.arrived[number-1] > 0 {
			gaps = append(gaps, 0)
		}
		gaps[len(gaps)-1]++
		lost++
	}
	x.t.Logf("%s: %d lines, %d lost in gaps of %v, %d doubled; the agent logged %d failed sends",
		x.t.Name(), x.newest, lost, gaps, doubled, x.agent.count("(1218)"))
	return lost, doubled
}
