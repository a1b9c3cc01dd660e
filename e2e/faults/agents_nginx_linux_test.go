package faults

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/keyhistory"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

// startNginx runs nginx as a TCP load balancer in front of nodes and returns its address.
func startNginx(t *testing.T, nodes []string) string {
	t.Helper()
	program := need.Nginx.Require(t)
	load, err := need.NginxPreamble(program)
	check.Must(t, err)
	dir := t.TempDir()
	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	var servers strings.Builder
	for _, n := range nodes {
		fmt.Fprintf(&servers, "    server %s max_fails=1 fail_timeout=2s;\n", n)
	}
	user := ""
	if os.Geteuid() == 0 {
		user = "user root;\n" // otherwise nginx switches to a user that may not exist
	}
	config := filepath.Join(dir, "nginx.conf")
	err = os.WriteFile(config, []byte(load+user+fmt.Sprintf(`daemon off;
worker_processes 2;
pid %[1]s/nginx.pid;
error_log %[1]s/error.log;
events { worker_connections 4096; }
stream {
  upstream nodes {
%[2]s  }
  server {
    listen %[3]s;
    proxy_pass nodes;
    proxy_connect_timeout 1s;
    proxy_timeout 60s;
  }
}
`, dir, servers.String(), address)), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "-p", dir, "-e", filepath.Join(dir, "error.log"), "-c", config) //nolint:noctx // stopped by the cleanup below
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	runtime.LockOSThread() // Pdeathsig fires when the starting thread ends
	t.Cleanup(runtime.UnlockOSThread)
	var output strings.Builder
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		if err := cmd.Wait(); err != nil {
			t.Errorf("nginx: %v: %s", err, output.String())
		}
	})
	check.Within(t, 10*time.Second, func() string {
		conn, err := net.Dial("tcp", address) //nolint:noctx // loopback
		if err != nil {
			return err.Error()
		}
		conn.Close()
		return ""
	})
	return address
}

// Agents enrol through nginx at three nodes, and one worker is killed half-way. Every
// issued key reaches all nodes, and agents that got no answer succeed when they retry.
func TestEnrolment_ThroughNginx(t *testing.T) {
	need.Nginx.Require(t)
	t.Parallel()
	agents := long.Pick(100, 1000)
	if testing.Short() {
		agents = min(agents, 200)
	}
	e := newEnrolTest(t, 2, seedOf(t))
	var nodes []string
	for _, n := range e.f.Nodes() {
		nodes = append(nodes, n.EnrolAddress())
	}
	address := startNginx(t, nodes)
	ctx := e2e.Within(t, 2*time.Minute)
	var next, again, waited atomic.Int64
	var half sync.Once
	var enrolling sync.WaitGroup
	victim := e.f.Workers()[0]
	for range 40 {
		enrolling.Go(func() {
			for i := next.Add(1); i <= int64(agents); i = next.Add(1) {
				if i == int64(agents/2) {
					half.Do(func() {
						over := e.h.Disturb(victim.Name)
						defer over()
						if err := victim.Kill(); err != nil {
							t.Error(err)
						}
					})
				}
				name := fmt.Sprintf("agent-%04d", i)
				for tries := 1; ; tries++ {
					r := e.h.Enrol(ctx, address, keyhistory.Registration{Agent: name, Name: name})
					if r.Outcome == keyhistory.Done {
						waited.Add(int64(r.Over.Sub(r.Began)))
						break
					}
					again.Add(1)
					if r.Outcome == keyhistory.Refused || !e.nap(ctx, time.Second) {
						t.Errorf("%s does not get a key: %q", name, r.Text)
						return
					}
				}
			}
		})
	}
	enrolling.Wait()
	if err := victim.Start(); err != nil {
		t.Fatal(errors.Join(err))
	}
	e.verdict()
	if c := e.h.Count(); c.Done != agents {
		t.Errorf("%d agents have a key, want %d", c.Done, agents)
	}
	t.Logf("%d agents have a key, %d attempts had no answer; an answer took %v", agents, again.Load(),
		(time.Duration(waited.Load()) / time.Duration(agents)).Round(time.Millisecond))
	verify(t, e.f)
}

// The worker that answers an enrolment knows the new key immediately, without waiting
// for the next file synchronisation.
func TestEnrolment_KnownAtOnce(t *testing.T) {
	t.Parallel()
	e := newEnrolTest(t, 1, 1)
	w, late := e.f.Workers()[0], 0
	count := long.Pick(30, 100)
	for i := range count {
		name := fmt.Sprintf("agent-%03d", i)
		r := e.h.Enrol(e2e.Within(t, 20*time.Second), w.EnrolAddress(), keyhistory.Registration{Agent: name, Node: w.Name, Name: name})
		if r.Outcome != keyhistory.Done {
			t.Fatalf("%s: %s", name, r.Text)
		}
		line := r.Entry.ID + " " + name + " any " + r.Entry.Key + "\n"
		looks := 0
		check.Within(t, 10*time.Second, func() string {
			looks++
			keys, err := os.ReadFile(filepath.Join(w.Home, "etc/client.keys"))
			if err != nil || !strings.Contains(string(keys), line) {
				return fmt.Sprintf("the worker does not know %s, %v", name, err)
			}
			return ""
		})
		late += oneIf(looks > 1)
	}
	// Tolerate a few late keys: a key is missing briefly if an older client.keys from
	// the master has just overwritten it.
	if late > 10 {
		t.Errorf("%d of %d keys were not known at once", late, count)
	}
	e.verdict()
	verify(t, e.f)
}
