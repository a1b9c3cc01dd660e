package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// enrolmentHome creates a node directory and returns its configuration, with enrolment
// on a free port.
func enrolmentHome(t *testing.T, name string, role config.Role, port int) *config.Config {
	t.Helper()
	c := homeOf(t, name, role, port)
	for _, below := range []string{"var/run", "queue/sockets", "queue/rids", "queue/diff"} {
		if err := os.MkdirAll(filepath.Join(c.Home, below), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	root, err := os.OpenRoot(c.Home)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if _, err := certificate.Make(root, certificate.Place{}, "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	c.Auth.Present, c.Auth.Port, c.Auth.Purge = true, 0, true
	c.Auth.OpenConfirmed = true
	c.Testudo.Enrolment.Address = "127.0.0.1"
	return c
}

// enrol asks a node for a key.
func enrol(t *testing.T, n *instance, r enrolment.Request) (agent.Key, error) {
	t.Helper()
	if r.Version == "" {
		r.Version = "v4.7.5"
	}
	return enrolport.Enrol(t.Context(), enrolport.ClientConfig{
		Address: n.enrol.port().Addresses()[0], CA: filepath.Join(n.cfg.Home, layout.EnrolCertificate), Request: r,
	})
}

// callAuthSocket sends a message to a node's enrolment socket and returns the answer.
func callAuthSocket(t *testing.T, c *config.Config, message string) string {
	t.Helper()
	client, err := unixsock.Dial(t.Context(), filepath.Join(c.Home, layout.EnrolSocket), unixsock.LengthPrefix(), unixsock.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	answer, err := client.Call(t.Context(), []byte(message))
	if err != nil {
		t.Fatal(err)
	}
	return string(answer)
}

// hasKey reports whether a node's client.keys contains the key.
func hasKey(t *testing.T, c *config.Config, k agent.Key) bool {
	t.Helper()
	keys, err := os.ReadFile(filepath.Join(c.Home, "etc/client.keys"))
	if err != nil {
		t.Fatal(err)
	}
	line := fmt.Sprintf("%s %s %s %s\n", k.ID, k.Name, k.Address, k.Secret.Reveal())
	return strings.Contains("\n"+string(keys), "\n"+line)
}

// rowOf returns an agent's row in the node's embedded database as JSON, or "" if it has
// none.
func rowOf(t *testing.T, n *instance, id agent.ID) string {
	t.Helper()
	page, err := n.db.store.AgentInfo(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Trim(string(page.JSON), "[]")
}

func TestEnrolment_AtMasterAndWorker(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	m, w := enrolmentHome(t, "m", config.Master, port), enrolmentHome(t, "w1", config.Worker, port)
	master, worker := run(t, m), run(t, w)
	check.Eventually(t, "the worker has its master", func() bool { return worker.ready() && !statusOf(t, worker).Connected.IsZero() })

	first, err := enrol(t, master, enrolment.Request{Name: "at-master", Groups: []string{"default"}})
	if err != nil {
		t.Fatal(err)
	}
	if !hasKey(t, m, first) {
		t.Error("the agent has a key that the master's client.keys does not have")
	}
	if got := rowOf(t, master, first.ID); !strings.Contains(got, `"name":"at-master"`) || !strings.Contains(got, `"group":"default"`) {
		t.Errorf("the row of the first is %s", got)
	}
	second, err := enrol(t, worker, enrolment.Request{Name: "at-worker", Address: "192.0.2.7"})
	if err != nil {
		t.Fatal(err)
	}
	if !hasKey(t, w, second) || !hasKey(t, m, second) {
		t.Error("the key is not known at once at the worker that gave it, and at the master")
	}
	if second.ID != first.ID+1 || second.Address != "192.0.2.7" {
		t.Errorf("second is %v %s", second.ID, second.Address)
	}
	check.Eventually(t, "both keys and rows on both nodes", func() bool {
		for _, k := range []agent.Key{first, second} {
			for _, n := range []*instance{master, worker} {
				if !hasKey(t, n.cfg, k) || rowOf(t, n, k.ID) == "" {
					return false
				}
			}
		}
		return true
	})
	_, err = enrol(t, worker, enrolment.Request{
		Name: "at-worker", KeyHash: enrolment.KeyHash(second.ID.String(), second.Name, second.Secret), // the hash matches the registered key, so the agent isn't replaced
	})
	if refused, ok := errors.AsType[*enrolport.RefusedError](err); !ok || refused.Reason() != "Duplicate name" {
		t.Errorf("%v, want the worker's text for a taken name", err)
	}
	if s := statusOf(t, master).Enrolment; s == nil || s.Keys != 3 || s.Port == nil || s.Port.Requests != 1 {
		t.Errorf("status of the master: %+v", s)
	}
	checkRemoval(t, master, worker, second)
}

// checkRemoval removes an agent at the master. Its row must disappear there at once,
// and on the worker when the new client.keys arrives.
func checkRemoval(t *testing.T, master, worker *instance, k agent.Key) {
	t.Helper()
	remove := fmt.Sprintf(`{"function":"remove","arguments":{"id":%q,"purge":true}}`, k.ID)
	if got := callAuthSocket(t, worker.cfg, remove); !strings.Contains(got, "9015") {
		t.Errorf("the worker's socket answers %s", got)
	}
	rids := filepath.Join(master.cfg.Home, layout.CountersDir, k.ID.String())
	if err := os.WriteFile(rids, nil, 0o640); err != nil {
		t.Fatal(err)
	}
	if got := callAuthSocket(t, master.cfg, remove); !strings.Contains(got, "Agent deleted successfully.") {
		t.Errorf("the master's socket answers %s", got)
	}
	if rowOf(t, master, k.ID) != "" || hasKey(t, master.cfg, k) {
		t.Error("the agent is still there")
	}
	if _, err := os.Stat(rids); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("its counters are still there: %v", err)
	}
	check.Eventually(t, "the agent is gone from the worker", func() bool {
		return rowOf(t, worker, k.ID) == "" && !hasKey(t, worker.cfg, k)
	})
}

// An enrolment that starts while the master is down succeeds once the master is up.
func TestEnrolment_WithoutMaster(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	w := enrolmentHome(t, "w1", config.Worker, port)
	w.Intervals.Worker.ConnectionRetry = 100 * time.Millisecond
	worker := run(t, w)
	done := make(chan error, 1)
	go func() {
		_, err := enrol(t, worker, enrolment.Request{Name: "early"})
		done <- err
	}()
	run(t, enrolmentHome(t, "m", config.Master, port))
	if err := <-done; err != nil { // the worker tries to reach the master ten times, one second apart
		t.Error(err)
	}
}

func TestEnrolment_CannotStart(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name   string
		change func(t *testing.T, c *config.Config)
		want   string
	}{
		{"port in use", func(t *testing.T, c *config.Config) { c.Auth.Port = takenPort(t) }, "set services.enrolment to external"},
		{"no certificate", func(t *testing.T, c *config.Config) {
			if err := os.Remove(filepath.Join(c.Home, layout.EnrolCertificate)); err != nil {
				t.Fatal(err)
			}
		}, "'testudo init --force' makes a certificate"},
		{"no password", func(t *testing.T, c *config.Config) {
			c.Auth.UsePassword = true
			if err := os.WriteFile(filepath.Join(c.Home, layout.EnrolPassword), []byte("\n"), 0o640); err != nil {
				t.Fatal(err)
			}
		}, "must be a password"},
		{"somebody answers at the socket", func(t *testing.T, c *config.Config) {
			ln, err := unixsock.Listen(filepath.Join(c.Home, layout.EnrolSocket), 0o660)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { ln.Close() })
		}, "set services.enrolment to external"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			port := freeport.New(t)
			c := enrolmentHome(t, "m", config.Master, port)
			test.change(t, c)
			_, err := build(t, c)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%v, want %q", err, test.want)
			}
		})
	}
}

// If <auth> is missing or disabled, or enrolment is external, a node opens neither the
// enrolment port nor the socket. The master forwards its workers' requests to the
// program that serves that socket instead.
func TestEnrolment_NotEmbedded(t *testing.T) {
	t.Parallel()
	tests := map[string]func(c *config.Config){
		"no section": func(c *config.Config) { c.Auth.Present = false },
		"disabled":   func(c *config.Config) { c.Auth.Disabled = true },
		"external":   func(c *config.Config) { c.Testudo.Services.Choice[config.EnrolmentService] = config.External },
	}
	for name, change := range tests {
		t.Run(name, func(t *testing.T) {
			port := freeport.New(t)
			m, w := enrolmentHome(t, "m", config.Master, port), enrolmentHome(t, "w1", config.Worker, port)
			change(m)
			change(w)
			master, worker := run(t, m), run(t, w)
			for _, n := range []*instance{master, worker} {
				if _, err := os.Lstat(filepath.Join(n.cfg.Home, layout.EnrolSocket)); !errors.Is(err, fs.ErrNotExist) || n.enrol.port() != nil {
					t.Errorf("%s serves enrolment: %v", n.cfg.Cluster.NodeName, err)
				}
			}
			daemon(t, filepath.Join(m.Home, layout.EnrolSocket), "from another program")
			ask := localClient(t, w)
			check.Eventually(t, "the worker's question is answered", func() bool {
				answer, err := ask("sendsync", `{"daemon_name": "authd", "message": {"function": "get"}}`)
				return err == nil && answer == "from another program"
			})
		})
	}
}

// daemon serves a Unix socket that gives the same answer to every request, until the
// test ends.
func daemon(t *testing.T, path, answer string) {
	t.Helper()
	ln, err := unixsock.Listen(path, 0o660)
	if err != nil {
		t.Fatal(err)
	}
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{}, nil)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = server.Serve(ctx, ln, func(context.Context, *unixsock.Conn, []byte) []byte { return []byte(answer) })
	}()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
}

// With remote enrolment disabled, the local socket works and there is no port.
func TestEnrolment_LocalOnly(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	c := enrolmentHome(t, "m", config.Master, port)
	c.Auth.RemoteEnrollment = false
	n := run(t, c)
	if n.enrol.port() != nil {
		t.Error("there is a port")
	}
	var answer struct {
		Data struct{ ID, Key string }
	}
	if err := json.Unmarshal([]byte(callAuthSocket(t, c, `{"function":"add","arguments":{"name":"a","ip":"any"}}`)), &answer); err != nil || answer.Data.ID != "002" {
		t.Errorf("%+v, %v", answer, err)
	}
	if got := callAuthSocket(t, c, "getconfig auth"); !strings.Contains(got, `"remote_enrollment":"no"`) || !strings.Contains(got, `"purge":"yes"`) {
		t.Error(got)
	}
}

// Daemons lists wazuh-authd only if the node does the enrolment.
func TestEmbedded_Daemons(t *testing.T) {
	t.Parallel()
	for want, present := range map[string]bool{
		"wazuh-clusterd wazuh-db wazuh-authd wazuh-analysisd wazuh-monitord": true,
		"wazuh-clusterd wazuh-db wazuh-analysisd wazuh-monitord":             false,
	} {
		port := freeport.New(t)
		c := enrolmentHome(t, "m", config.Master, port)
		c.Auth.Present = present
		if got := strings.Join(run(t, c).plan.Daemons(), " "); got != want {
			t.Errorf("embedded are %s, want %s", got, want)
		}
	}
}

// If New can't open the enrolment port, it closes the cluster port again.
func TestNew_LeavesNoListener(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	used := takenPort(t)
	c := enrolmentHome(t, "m", config.Master, port)
	c.Auth.Port = used
	if _, err := build(t, c); err == nil {
		t.Fatal("New succeeded although the port is taken")
	}
	again, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		t.Fatal(err)
	}
	again.Close()
}
