package faults

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

// balancer is a round-robin TCP load balancer that skips backends that refuse the
// connection.
type balancer struct {
	listener *net.TCPListener
	backends []string
	next     atomic.Int64
	tasks    sync.WaitGroup
}

func newBalancer(t *testing.T, backends []string) *balancer {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	b := &balancer{listener: l, backends: backends}
	b.tasks.Go(b.serve)
	t.Cleanup(func() {
		_ = l.Close()
		b.tasks.Wait()
	})
	return b
}

func (b *balancer) serve() {
	for {
		client, err := b.listener.AcceptTCP()
		if err != nil {
			return
		}
		b.tasks.Go(func() { b.forward(client) })
	}
}

// forward connects a client to a node and copies data until both sides close or one
// fails.
func (b *balancer) forward(client *net.TCPConn) {
	defer client.Close()
	for range b.backends {
		address := b.backends[int(b.next.Add(1))%len(b.backends)]
		conn, err := net.Dial("tcp", address) //nolint:noctx // loopback
		if err != nil {
			continue
		}
		defer conn.Close()
		node := conn.(*net.TCPConn)
		var up sync.WaitGroup
		up.Go(func() { passBytes(node, client) })
		passBytes(client, node)
		up.Wait()
		return
	}
}

// passBytes copies data in one direction and propagates EOF. An error closes both
// connections.
func passBytes(to, from *net.TCPConn) {
	if _, err := io.Copy(to, from); err != nil {
		_ = to.Close()
		_ = from.Close()
		return
	}
	_ = to.CloseWrite()
}

func agentAddress(n *localcluster.Node) string { return fmt.Sprintf("127.0.0.1:%d", n.AgentPort) }

// enableArchives configures a node to archive all events.
func enableArchives(n *localcluster.Node) error {
	path := filepath.Join(n.Home, "etc/ossec.conf")
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	changed := strings.Replace(string(content), "<logall_json>no<", "<logall_json>yes<", 1)
	if changed == string(content) {
		return fmt.Errorf("%s has no <logall_json>no</logall_json>", path)
	}
	return os.WriteFile(path, []byte(changed), 0o640)
}

// Agents send numbered events through a load balancer (nginx if installed) to three
// nodes. One node is killed and another restarted. Every sent event must be in exactly
// one archive, except for those sent just before a connection broke.
func TestLine_ThroughLoadBalancer(t *testing.T) {
	e2e.TakeTurns(t)
	balance := startNginx
	if _, err := need.Nginx.Find(); err != nil {
		t.Logf("%v; the test has a balancer of its own", err)
		balance = func(t *testing.T, nodes []string) string { return newBalancer(t, nodes).listener.Addr().String() }
	}
	agents, rate := long.Pick(30, 1000), long.Pick(150, 5000.0)
	if testing.Short() {
		agents, rate = min(agents, 60), 150
	}
	f := e2e.StartCluster(t, localcluster.Options{Workers: 2, Prepare: enableArchives})
	var nodes, homes []string
	for _, n := range f.Nodes() {
		nodes, homes = append(nodes, agentAddress(n)), append(homes, n.Home)
	}
	enrolment, err := simulate.NewEnrolment(simulate.EnrolOptions{Servers: []string{f.Master().EnrolAddress()}, Count: agents, Tries: 3})
	if err != nil {
		t.Fatal(err)
	}
	enrolment.Run(t.Context())
	if err := enrolment.CheckHomes(t.Context(), homes, time.Minute); err != nil || enrolment.Report().Problem != "" {
		t.Fatalf("%v, %+v", err, enrolment.Report())
	}
	seconds := make(chan simulate.FleetStatus, 100)
	line, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: enrolment.Keys(), Servers: []fakeagent.Server{{Address: balance(t, nodes)}}, Rate: rate, RetryInterval: 200 * time.Millisecond,
		Homes: homes, Patience: time.Minute, Risk: 5 * time.Second, Status: func(s simulate.FleetStatus) { seconds <- s },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var running sync.WaitGroup
	running.Go(func() { line.Run(ctx) })
	victim, other := f.Workers()[0], f.Workers()[1]
	for i, disturb := range []func() error{
		victim.Kill,
		victim.Start,
		func() error { return other.Stop(e2e.Within(t, time.Minute)) },
		other.Start,
	} {
		for s := range seconds {
			if s.Connected == int64(agents) {
				break
			}
		}
		if err := disturb(); err != nil {
			t.Errorf("disturbance %d: %v", i+1, err)
		}
	}
	stop()
	running.Wait()
	r := line.Report()
	t.Logf("%d events sent on %d connections, of which %d broke; %d lost at the end of a connection; archives %+v",
		r.Sent, r.Connections, r.Cuts, r.Excused, r.Archives)
	if r.Problem != "" || r.Lost+r.Twice != 0 || r.Arrived+r.Excused != r.Sent {
		t.Errorf("got %+v", r)
	}
	for _, a := range r.Archives {
		if a.Events == 0 {
			t.Errorf("%s got no event", a.Home)
		}
	}
}
