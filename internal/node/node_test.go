package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/api/access/password"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	password.Default = password.Cheap
	long.Parallel(8)
	long.UseMemory()
	long.AvoidMidnight()
	goleak.VerifyTestMain(testlog.Compacting(m))
}

// homeOf creates a node's home directory and returns its configuration. The path is
// short enough for Unix sockets.
func homeOf(t *testing.T, name string, role config.Role, port int) *config.Config {
	t.Helper()
	dir := shortdir.New(t)
	for _, below := range []string{"etc/shared/default", "queue/db", "queue/cluster", "var/multigroups", "var/run", "backup/db"} {
		if err := os.MkdirAll(filepath.Join(dir, below), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	keys := "001 web-01 any " + strings.Repeat("a", 64) + "\n"
	if err := os.WriteFile(filepath.Join(dir, "etc/client.keys"), []byte(keys), 0o640); err != nil {
		t.Fatal(err)
	}
	c := config.Default(dir)
	c.Cluster.Disabled, c.Cluster.NodeName, c.Cluster.Role = false, name, role
	c.Cluster.Key, c.Cluster.BindAddr, c.Cluster.Nodes, c.Cluster.Port = config.Secret(strings.Repeat("k", 32)), "127.0.0.1", []string{"127.0.0.1"}, port
	c.Testudo.Metrics.Address = ""
	c.Intervals.Master.AgentGroupStartDelay, c.Intervals.Master.SyncAgentGroups = 100*time.Millisecond, 100*time.Millisecond
	return c
}

func build(t *testing.T, c *config.Config) (*instance, error) {
	t.Helper()
	return newInstance(t.Context(), Options{
		Config: c, Log: slog.New(slog.DiscardHandler), Metrics: NewRegistry(c.Cluster.NodeName, string(c.Cluster.Role)),
	})
}

// run runs a node until the test ends.
func run(t *testing.T, c *config.Config) *instance {
	t.Helper()
	n, err := build(t, c)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := n.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		cancel()
		running.Wait()
		n.Close()
	})
	return n
}

// takenPort returns a port on which the test listens until it ends.
func takenPort(t *testing.T) int {
	t.Helper()
	port := freeport.New(t)
	ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	return port
}

// If New fails, it leaves no stale socket behind.
func TestNew_LeavesNoSocket(t *testing.T) {
	t.Parallel()
	port := takenPort(t)
	c := homeOf(t, "m", config.Master, port)
	if _, err := build(t, c); err == nil {
		t.Fatal("New succeeded although the port is taken")
	}
	if _, err := os.Lstat(filepath.Join(c.Home, layout.DatabaseSocket)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the socket is there: %v", err)
	}
}

// New deletes the leftovers of a group removal that a crash interrupted.
func TestNew_CleansUpAfterRemovedGroups(t *testing.T) {
	t.Parallel()
	port := takenPort(t)
	c := homeOf(t, "m", config.Master, port)
	left := filepath.Join(c.Home, "etc/.testudo-removed-"+strings.Repeat("A", 26))
	if err := os.MkdirAll(filepath.Join(left, "sub"), 0o770); err != nil {
		t.Fatal(err)
	}
	if _, err := build(t, c); err == nil {
		t.Fatal("New succeeded although the port is taken")
	}
	if _, err := os.Lstat(left); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("it is still there: %v", err)
	}
}

// The master's /status shows the transfers of agent states and groups for each worker.
func TestStatus_Agents(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	master := run(t, homeOf(t, "m", config.Master, port))
	worker := run(t, homeOf(t, "w1", config.Worker, port))
	soon := time.Now().Add(time.Minute)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		// Retry the update: it does nothing until the agent's row has been created from
		// client.keys.
		if err := worker.db.store.UpdateKeepalive(t.Context(), 1, "active", "syncreq"); err != nil {
			t.Fatal(err)
		}
		s := statusOf(t, master)
		if len(s.Workers) == 1 {
			w := s.Workers[0]
			reported := w.AgentInfoFree != nil && w.LastAgentInfo != nil && w.LastAgentInfo.Chunks > 0 && w.LastAgentInfo.Ended != nil
			if reported && w.LastAgentGroup != nil && w.LastAgentGroup.Ended != nil {
				return
			}
		}
		if time.Now().After(soon) {
			t.Fatalf("%+v", s)
		}
		<-tick.C
	}
}

// Once a node is ready, every group directory has its row in the database.
func TestReady_GroupsOfAFirstStart(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	master, worker := homeOf(t, "m", config.Master, port), homeOf(t, "w1", config.Worker, port)
	for i := range 100 {
		dir := filepath.Join(master.Home, "etc/shared", fmt.Sprintf("group-%02d", i))
		if err := os.Mkdir(dir, 0o770); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "agent.conf"), []byte("<agent_config/>\n"), 0o660); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []*config.Config{master, worker} {
		n := run(t, c)
		awaitReady(t, n)
		if names, err := n.db.store.GroupNames(t.Context()); err != nil || len(names) != 101 {
			t.Errorf("%s is ready with %d groups, %v", c.Cluster.NodeName, len(names), err)
		}
	}
}

func awaitReady(t *testing.T, n *instance) {
	t.Helper()
	soon := time.After(time.Minute)
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !n.ready() {
		select {
		case <-soon:
			t.Fatal("the node does not become ready")
		case <-tick.C:
		}
	}
}

// Close releases the metrics port even if the node never ran.
func TestClose_ReleasesTheMetricsPort(t *testing.T) {
	t.Parallel()
	c := homeOf(t, "w1", config.Worker, freeport.New(t))
	c.Testudo.Metrics.Address = fmt.Sprint("127.0.0.1:", freeport.New(t))
	n, err := build(t, c)
	check.Must(t, err)
	n.Close()
	ln, err := net.Listen("tcp", c.Testudo.Metrics.Address)
	check.Must(t, err)
	ln.Close()
}
