package node

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/testkit/freeport"
)

// localClient returns a function that sends a command to a node's local socket.
func localClient(t *testing.T, c *config.Config) func(command, payload string) (string, error) {
	path := filepath.Join(c.Home, home.LocalSocket)
	return func(command, payload string) (string, error) {
		t.Helper()
		answer, err := localsock.Ask(t.Context(), path, localsock.ClientOptions{}, command, []byte(payload))
		return string(answer), err
	}
}

// Local programs can query a master and its worker. Until the worker is connected to
// the master, it answers with the error NotConnected.
func TestLocalPrograms(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	w := homeOf(t, "w1", config.Worker, port)
	w.Intervals.Worker.ConnectionRetry = 100 * time.Millisecond
	run(t, w)
	worker := localClient(t, w)
	for _, command := range []string{"get_nodes", "get_health", "dapi", "sendsync", "sendasync"} {
		if answer, err := worker(command, "{}"); !errcode.Has(err, errcode.NotConnected) {
			t.Errorf("%s without a master: %q, %v", command, answer, err)
		}
	}
	m := homeOf(t, "m", config.Master, port)
	run(t, m)
	master := localClient(t, m)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for soon := time.Now().Add(time.Minute); ; <-tick.C {
		answer, err := worker("get_nodes", "{}")
		if err == nil && strings.Contains(answer, `"w1"`) {
			break
		}
		if err != nil && !errcode.Has(err, errcode.NotConnected) || time.Now().After(soon) {
			t.Fatalf("%q, %v", answer, err)
		}
	}
	tests := []struct {
		name    string
		ask     func(string, string) (string, error)
		command string
		payload string
		want    []string // substrings of the answer
		code    errcode.Code
	}{
		{"configuration of the master", master, "get_config", "", []string{`"node_name": "m"`, strings.Repeat("k", 32), `"disabled": false`}, 0},
		{"configuration of the worker", worker, "get_config", "", []string{`"node_name": "w1"`}, 0},
		{"nodes", master, "get_nodes", `{"filter_type": "worker"}`, []string{`"w1"`, `"totalItems": 1`}, 0},
		{"unknown node", master, "get_nodes", `{"filter_node": "x"}`, nil, errcode.NodeAbsent},
		{"unknown node, asked on the worker", worker, "get_nodes", `{"filter_node": "x"}`, nil, errcode.NodeAbsent},
		{"health", master, "get_health", "null", []string{`"n_connected_nodes": 1`, `"m"`}, 0},
		{"health, asked on the worker", worker, "get_health", "null", []string{`"n_connected_nodes": 1`, `"w1"`}, 0},
		{"hashes", worker, "get_hash", "", []string{"{"}, 0},
		{"request without function", master, "dapi", "{}", nil, errcode.Unspecified},
		{"daemon that does not run", worker, "sendsync", `{"daemon_name": "authd", "message": {}}`, nil, errcode.RemoteText},
		{"forwarded to nobody", master, "dapi_fwd", "w2 {}", nil, errcode.UnknownNode},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			answer, err := tc.ask(tc.command, tc.payload)
			if tc.code == 0 && err != nil || tc.code != 0 && !errcode.Has(err, tc.code) {
				t.Fatalf("%q, %v", answer, err)
			}
			for _, part := range tc.want {
				if !strings.Contains(answer, part) {
					t.Errorf("no %s in %s", part, answer)
				}
			}
		})
	}
}

// /status shows the counters of the local socket.
func TestStatus_LocalSocket(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	c := homeOf(t, "m", config.Master, port)
	n := run(t, c)
	ask := localClient(t, c)
	for range 2 {
		if _, err := ask("echo", "x"); err != nil {
			t.Fatal(err)
		}
	}
	if s := statusOf(t, n).Local; s == nil || s.Accepted != 2 || s.Requests != 2 || s.Refused != 0 {
		t.Errorf("%+v", s)
	}
}

// A worker without a master reports that agents can't enrol, both in /status and in its
// answer to the t_why command.
func TestStatus_NoKeysWithoutAMaster(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	c := enrolmentHome(t, "w1", config.Worker, port)
	n := run(t, c)
	const text = "Agents can't enrol at this node"
	if s := statusOf(t, n).Enrolment; s == nil || !strings.Contains(s.NoKeys, text) {
		t.Errorf("status: %+v", s)
	}
	if answer, err := localClient(t, c)("t_why", "w1"); err != nil || !strings.Contains(answer, text) {
		t.Errorf("why: %s, %v", answer, err)
	}
}
