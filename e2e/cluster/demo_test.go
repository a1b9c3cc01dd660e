package cluster

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"testudo/internal/lab/demo"
	"testudo/internal/platform/terminal"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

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

// startDemo runs the demo in the background. wait returns its result and checks that it
// left no files behind.
func startDemo(ctx context.Context, t *testing.T, o demo.Options) (shown *transcript, wait func() (demo.Result, error)) {
	t.Helper()
	dir := shortdir.New(t)
	t.Setenv("TMPDIR", dir)
	shown = newTranscript()
	o.Screen, o.Workers, o.Command = terminal.New(shown), 2, "testudo"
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
	shown, wait := startDemo(t.Context(), t, demo.Options{Once: true})
	r, err := wait()
	if err != nil {
		t.Fatalf("%v\n%s", err, shown)
	}
	if !r.Converged || r.Problem != "" || r.Workers != 2 || r.Files < 1 || len(r.Changed) != 2 || r.Homes != "" {
		t.Errorf("got %+v", r)
	}
	if r.Agents["node2"] != 12 || r.Agents["node3"] != 12 {
		t.Errorf("agents: %v", r.Agents)
	}
	if c := r.Call; c == nil || c.Delivered <= 0 || len(c.Path) != 3 || c.Path[1].Node != r.Takeover.Master || c.Path[0].Took < c.Path[2].Took {
		t.Errorf("call: %+v", c)
	}
	if e := r.Enrolled; e.Agent != "001" || e.Node != "node2" || e.Answered <= 0 || len(e.Known) != 3 {
		t.Errorf("enrolled: %+v", e)
	}
	if a := r.Alert; a.Node != "node1" || a.Rule != "5763" || a.Level != 10 || a.After <= 0 {
		t.Errorf("alert: %+v", a)
	}
	if f := r.Failover; f.Sent != 100 || f.Arrived["node1"] != 8 || f.Arrived["node2"]+f.Arrived["node3"] != 92 {
		t.Errorf("failover: %+v", f)
	}
	if k := r.Takeover; k.Agent != "026" || k.Killed != "node1" || k.Master == k.Killed || k.Elected <= 0 || k.Connected < k.Elected {
		t.Errorf("takeover: %+v", k)
	}
	if min(r.Ready, r.Changed["node1"], r.Healed, r.Returned, r.Took, r.Reported, r.Moved, r.Assigned["node1"], r.Web.Answered) <= 0 {
		t.Errorf("a time is missing in %+v", r)
	}
	shown.wait(t, `(?s)ALERT at node1, level 10, rule 5763.*is the new master.*100 events sent, 100 alerts found`)
	shown.wait(t, `(?s)A made-up week.*got in as deploy on web-01.*level 12, rule 40112.*first thing to patch.*has blind spots`)
	if w := r.Week; w.Hosts != 26 || w.Alerts < 1000 || w.Intruder == "" {
		t.Errorf("week: %+v", w)
	}
	checkStorySize(t, shown, 7) // without --once, there are seven more lines of things to try
}

// checkStorySize checks that the story fits into 40 lines of 100 columns. A whole story ends with the login.
func checkStorySize(t *testing.T, shown *transcript, missing int) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(shown.String(), "\n"), "\n")
	isLast := regexp.MustCompile(`https://\S+ +user wazuh +password \S+$`).MatchString
	if len(lines)+missing > 40 || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 100 }) || missing == 0 && !isLast(lines[len(lines)-1]) {
		t.Errorf("the story is too long or too wide, or doesn't end with the login:\n%s", shown)
	}
}

func TestDemo_InterruptedLeavesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	shown, wait := startDemo(ctx, t, demo.Options{Once: true, Verbose: true})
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

// After the last step, the demo keeps running and restarts a node that the user kills.
func TestDemo_KeepsRunning(t *testing.T) {
	long.Only(t, "first repeats all of TestDemo_Once")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	shown, wait := startDemo(ctx, t, demo.Options{Keep: true})
	found := shown.wait(t, `kill -9 (\d+) +# the master`)
	shown.wait(t, `user wazuh +password \S+\n`)
	checkStorySize(t, shown, 0)
	pid, err := strconv.Atoi(found[1])
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	shown.wait(t, `(?s)node\d has exited.*node\d is back, and in sync`)
	cancel()
	r, err := wait()
	if err != nil || !r.Converged {
		t.Errorf("got %+v, %v", r, err)
	}
	if _, err := os.Stat(r.Homes + "/node1/etc/ossec.conf"); err != nil {
		t.Errorf("the homes weren't kept: %v", err)
	}
}

// The command that --verbose suggests for the API works.
func TestDemo_CurlLine(t *testing.T) {
	long.Only(t, "first repeats all of TestDemo_Once")
	need.Curl.Require(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	shown, wait := startDemo(ctx, t, demo.Options{Verbose: true})
	shell := exec.CommandContext(ctx, "sh", "-c", shown.wait(t, `curl -K .*\n`)[0])
	shell.Env = append(os.Environ(), "no_proxy=*")
	out, err := shell.CombinedOutput()
	cancel()
	if _, ended := wait(); errors.Join(err, ended) != nil || !strings.Contains(string(out), `"name": "node3"`) {
		t.Errorf("%s: %v\n%s", shell, errors.Join(err, ended), out)
	}
}

func TestDemo_NodesThatCannotStart(t *testing.T) {
	shown, wait := startDemo(t.Context(), t, demo.Options{Once: true, Program: "/bin/false"})
	r, err := wait()
	if err == nil || r.Converged || !strings.Contains(r.Problem, "node1 exited before it was ready") {
		t.Errorf("got %+v, %v\n%s", r, err, shown)
	}
}
