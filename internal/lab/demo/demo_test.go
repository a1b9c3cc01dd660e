package demo_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"testudo/internal/cli"
	"testudo/internal/lab/demo"
	"testudo/internal/platform/screen"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

// TestMain runs the CLI instead of the tests when the demo starts this binary as a
// node.
func TestMain(m *testing.M) {
	if os.Args[0] == "testudo" {
		os.Exit(cli.Main(os.Args, cli.Streams{Out: os.Stdout, Err: os.Stderr}))
	}
	long.UseMemory()
	goleak.VerifyTestMain(m)
}

// transcript captures the demo's output and lets a test wait for a pattern.
type transcript struct {
	mu   sync.Mutex
	text bytes.Buffer
	more chan struct{} // closed and replaced on every write
	over chan struct{} // closed when the demo has returned
}

func newTranscript() *transcript {
	return &transcript{more: make(chan struct{}), over: make(chan struct{})}
}

func (s *transcript) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.more)
	s.more = make(chan struct{})
	return s.text.Write(p)
}

func (s *transcript) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.String()
}

// wait blocks until the output matches pattern and returns the submatches.
func (s *transcript) wait(t *testing.T, pattern string) []string {
	t.Helper()
	want := regexp.MustCompile(pattern)
	for {
		s.mu.Lock()
		found, more := want.FindStringSubmatch(s.text.String()), s.more
		s.mu.Unlock()
		if found != nil {
			return found
		}
		select {
		case <-more:
		case <-s.over:
			if found := want.FindStringSubmatch(s.String()); found != nil {
				return found
			}
			t.Fatalf("no %s in:\n%s", pattern, s)
		}
	}
}

// start runs the demo in the background. wait returns its result and checks that it
// left no files behind.
func start(ctx context.Context, t *testing.T, o demo.Options) (shown *transcript, wait func() (demo.Result, error)) {
	t.Helper()
	dir := shortdir.New(t)
	t.Setenv("TMPDIR", dir)
	shown = newTranscript()
	o.Screen, o.Workers, o.Command = screen.New(shown), 2, "testudo"
	var result demo.Result
	var err error
	var task sync.WaitGroup
	task.Go(func() {
		defer close(shown.over)
		result, err = demo.Run(ctx, o)
	})
	return shown, func() (demo.Result, error) {
		task.Wait()
		left, readErr := os.ReadDir(dir)
		if readErr != nil || len(left) > 0 && !o.Keep {
			t.Errorf("left behind: %v, %v", left, readErr)
		}
		return result, err
	}
}

func TestDemo_Once(t *testing.T) {
	shown, wait := start(t.Context(), t, demo.Options{Once: true})
	r, err := wait()
	if err != nil {
		t.Fatalf("%v\n%s", err, shown)
	}
	if !r.Converged || r.Problem != "" || r.Workers != 2 || r.Files < 1 || len(r.Changed) != 2 || r.Homes != "" {
		t.Errorf("got %+v", r)
	}
	if r.Agents["node2"] != 11 || r.Agents["node3"] != 13 {
		t.Errorf("agents: %v", r.Agents)
	}
	if c := r.Call; c == nil || c.Delivered <= 0 || c.Answered <= 0 || len(c.Path) != 3 ||
		c.Path[0].Node != "node2" || c.Path[1].Node != "node1" || c.Path[2].Node != "node3" || c.Path[0].Took < c.Path[2].Took {
		t.Errorf("call: %+v", c)
	}
	if e := r.Enrolled; e == nil || e.Agent != "025" || e.Node != "node2" || e.Answered <= 0 || len(e.Known) != 3 {
		t.Errorf("enrolled: %+v", e)
	}
	if a := r.Alert; a == nil || a.Node != "node3" || a.Rule != "5763" || a.Level != 10 || a.After <= 0 {
		t.Errorf("alert: %+v", a)
	}
	if f := r.Failover; f == nil || f.Arrived["node2"] == 0 || f.Arrived["node3"] == 0 || f.Arrived["node2"]+f.Arrived["node3"]+f.Lost != f.Sent {
		t.Errorf("failover: %+v", f)
	}
	if k := r.Takeover; k == nil || k.Agent != "026" || k.Killed != "node1" || k.Master == k.Killed || k.Elected <= 0 || k.Connected < k.Elected {
		t.Errorf("takeover: %+v", k)
	}
	for name, ms := range map[string]float64{
		"ready": r.Ready, "changed": r.Changed["node2"], "healed": r.Healed, "returned": r.Returned, "took": r.Took,
		"reported": r.Reported, "moved": r.Moved, "assigned": r.Assigned["node3"],
		"known": r.Enrolled.Known["node3"],
	} {
		if ms <= 0 || ms > 60_000 {
			t.Errorf("%s took %v ms", name, ms)
		}
	}
	for _, want := range []string{
		"12 agents report to node2", "moves from node2 to node3", "restart agent 025, which is connected to node3", "routed it to the agent's node", "the answer arrived after", "All 24 agents are the same on all 3 nodes",
		"tortoise-01, asks node2 for a key", "it is agent 025 and has its key after", "SHA-256 of its key",
		"ALERT at node3 after", "fails over to node2 after", "alerts at node2",
		"arrived at node2 after", "arrived at node3 after", "healed on node2 after", "node3 is back", "the same on all 3 nodes",
		"is the new master after", "agent 026 still has its key", "node1 is back as a worker",
	} {
		if !strings.Contains(shown.String(), want) {
			t.Errorf("no %q in:\n%s", want, shown)
		}
	}
	if _, err := json.Marshal(r); err != nil {
		t.Error(err)
	}
}

func TestDemo_InterruptedLeavesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	shown, wait := start(ctx, t, demo.Options{Once: true})
	pid := shown.wait(t, `node2 is ready \(process (\d+)`)[1]
	cancel()
	r, err := wait()
	if !errors.Is(err, context.Canceled) || r.Converged || r.Problem == "" {
		t.Errorf("got %+v, %v", r, err)
	}
	process, convErr := strconv.Atoi(pid)
	if convErr != nil {
		t.Fatal(convErr)
	}
	if err := syscall.Kill(process, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("process %d is still there: %v", process, err)
	}
}

// After the last step, the demo keeps running and restarts a worker that the user kills.
// Here that worker is node1, the former master.
func TestDemo_KeepsRunning(t *testing.T) {
	long.Only(t) // slow: the demo first repeats all steps of TestDemo_Once
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	shown, wait := start(ctx, t, demo.Options{Keep: true})
	found := shown.wait(t, `kill -9  (\d+) `)
	shown.wait(t, "Ctrl-C stops the cluster")
	runCurl(t, shown.wait(t, `password \S+\n.*?(curl -K .*)\n`)[1])
	pid, err := strconv.Atoi(found[1])
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	shown.wait(t, `node1 has exited`)
	shown.wait(t, `(?s)node1 has exited.*node1 is in sync again`)
	cancel()
	r, err := wait()
	if err != nil || !r.Converged {
		t.Errorf("got %+v, %v", r, err)
	}
	if _, err := os.Stat(r.Homes + "/node1/etc/ossec.conf"); err != nil {
		t.Errorf("the homes weren't kept: %v", err)
	}
}

// runCurl runs the command that the demo suggests for the API.
func runCurl(t *testing.T, command string) {
	t.Run("the curl line", func(t *testing.T) {
		need.Curl.Require(t)
		shell := exec.CommandContext(t.Context(), "sh", "-c", command)
		shell.Env = append(os.Environ(), "no_proxy=*")
		if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), `"name": "node3"`) {
			t.Errorf("%s: %v\n%s", command, err, out)
		}
	})
}

func TestDemo_NodesThatCannotStart(t *testing.T) {
	shown, wait := start(t.Context(), t, demo.Options{Once: true, Program: "/bin/false"})
	r, err := wait()
	if err == nil || r.Converged || !strings.Contains(r.Problem, "node1 exited before it was ready") {
		t.Errorf("got %+v, %v\n%s", r, err, shown)
	}
}
