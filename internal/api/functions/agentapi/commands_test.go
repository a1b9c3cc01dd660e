package agentapi

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
)

const (
	restart   = "wazuh.agent.restart_agents"
	reconnect = "wazuh.agent.reconnect_agents"
	command   = "wazuh.active_response.run_command"
	add       = "wazuh.agent.add_agent"
	deleting  = "wazuh.agent.delete_agents"
)

// setVersion sets an agent's version in the database.
func (w *fixture) setVersion(id agent.ID, version string) {
	w.Helper()
	check.Must(w.T, w.store.UpdateStatusCode(w.Context(), id, 0, "synced", &version))
}

func TestCommands_Messages(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	for id, version := range map[agent.ID]string{2: "Wazuh v4.1.5", 3: "Wazuh v3.13.6", 4: "Wazuh v4.2.0", 5: "Wazuh v5.0.0-alpha", 6: "unknown"} {
		w.setVersion(id, version)
	}
	const tail = " - null (from_the_server) (no_rule_id)"
	const inJSON = `{"version": 1, "origin": {"module": "framework"}, "command": "restart-wazuh0", "parameters": {"extra_args": [], "alert": {}}}` + tail
	w.expect(apiCall{function: restart, args: `{"agent_list": ["002", "003", "004", "005", "006"]}`}, `"002" "003" "004" "005" "006" `)
	want := []string{
		"(msg_to_agent) [] NNS 002 restart-ossec0" + tail, "(msg_to_agent) [] NNS 003 restart-ossec0" + tail,
		"(msg_to_agent) [] NNS 004 " + inJSON, "(msg_to_agent) [] NNS 005 " + inJSON, "(msg_to_agent) [] NNS 006 " + inJSON,
	}
	if diff := cmp.Diff(want, w.receive(5)); diff != "" {
		t.Error(diff)
	}
	w.expect(apiCall{function: reconnect, args: `{"agent_list": ["010", "001"]}`}, `"001" "010" `)
	if diff := cmp.Diff([]string{"(msg_to_agent) [] N!S 001 force_reconnect", "(msg_to_agent) [] N!S 010 force_reconnect"}, w.receive(2)); diff != "" {
		t.Error(diff)
	}
	w.expect(apiCall{function: command, args: `{"agent_list": ["001", "002"], "command": "block10", "arguments": ["-", "a \"b\"\nü"], "alert": {"data":  {"srcip": "10.0.0.1"}}}`},
		`"001" | 1012 [002] `)
	w.expect(apiCall{function: command, args: `{"agent_list": ["001", "002"], "command": "!mine"}`}, `"001" | 1652 [002] `)
	w.expect(apiCall{function: command, args: `{"agent_list": ["002"], "command": "block10", "arguments": ["-", "a b"]}`}, `"002" `)
	w.expect(apiCall{function: command, args: `{"agent_list": ["002"], "command": "block10"}`}, `"002" `)
	want = []string{`(msg_to_agent) [] NNS 001 {"version": 1, "origin": {"name": "m3", "module": "API"}, "command": "block10", ` +
		`"parameters": {"extra_args": ["-", "a \"b\"\n\u00fc"], "alert": {"data":{"srcip":"10.0.0.1"}}}}`,
		`(msg_to_agent) [] NNS 001 {"version": 1, "origin": {"name": "m3", "module": "API"}, "command": "!mine", "parameters": {"extra_args": [], "alert": {}}}`,
		`(msg_to_agent) [] NNS 002 block10 - a b`, `(msg_to_agent) [] NNS 002 block10 - -`}
	if diff := cmp.Diff(want, w.receive(4)); diff != "" {
		t.Error(diff)
	}
}

func TestCommands_SkippedAgents(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	w.expect(apiCall{function: restart, args: `{"agent_list": ["1", "0001", "-1", "x", "007", "000", "012"]}`}, `| 1701 [1 0001 -1 x] | 1703 [000] | 1707 [007 012] `)
	w.expect(apiCall{function: restart, args: `{"agent_list": []}`}, ``)
	w.expect(apiCall{function: restart, args: `{"agent_list": ["007", "001"]}`, broadcasting: true}, `"001" `)
	w.expect(apiCall{function: "wazuh.agent.restart_agents_by_node", args: `{"agent_list": ["000", "007", "099", "001"]}`}, `"001" `)
	for _, all := range []string{`{}`, `{"agent_list": "*"}`, `{"agent_list": null}`} {
		for _, function := range []string{"wazuh.agent.restart_agents_by_group", "wazuh.agent.restart_agents_by_node"} {
			if o := w.ask(apiCall{function: function, args: all}); o.Err == nil {
				t.Errorf("%s %s restarts %s", function, all, w.summary(o))
			}
		}
	}
	w.expect(apiCall{function: reconnect, args: `{}`}, `"001" "002" "003" "004" "005" "006" "008" "009" "010" "011" `)
	// A newly enrolled agent has a key but no database row yet.
	w.put("etc/client.keys", w.read("etc/client.keys")+"050 new any key\n051 !gone any key\n")
	w.expect(apiCall{function: restart, args: `{"agent_list": ["050", "051"]}`}, `| 1701 [051] `)
	w.expect(apiCall{function: reconnect, args: `{"agent_list": ["050", "051"]}`}, `| 1701 [051 050] `)
}

func TestRestartByGroup_NeedsBothActions(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	w.expect(apiCall{
		function: "wazuh.agent.restart_agents_by_group", args: `{"agent_list": ["001", "002", "003"]}`,
		permissions: `{"rbac_mode": "black", "agent:restart": {"agent:id:002": "deny"}, "agent:read": {"agent:id:003": "deny"}}`,
	}, `"001" | 4000 [002 003] `)
}

func TestCommand_Refused(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	ask := func(rest string) apiCall {
		return apiCall{function: command, args: `{"agent_list": ["001"], ` + rest + `}`}
	}
	w.expect(ask(`"command": ""`), `| 1650 [001] `)
	for _, name := range []string{"../block10", "!../x", "!/bin/sh", "!", "!a b", "!a\\n", "a//b", "!.", "!a\\\\b"} {
		w.expect(ask(`"command": "`+name+`"`), `| 1652 [001] `)
	}
	w.expect(ask(`"command": "!mine.sh"`), `"001" `)
	w.expect(ask(`"command": "mine.sh", "custom": true`), `"001" `)
	for _, alert := range []string{`7`, `[1]`, `"x"`} {
		if o := w.ask(ask(`"command": "block10", "alert": ` + alert)); o.Err == nil {
			t.Errorf("alert %s was accepted", alert)
		}
	}
	w.expect(ask(`"command": "block10", "arguments": ["`+strings.Repeat("a", 1<<20)+`"]`), `| 1012 [001] `)
	check.Must(t, os.Remove(w.path("etc/shared/ar.conf")))
	w.setVersion(1, "Wazuh v4.1.5")
	w.expect(ask(`"command": "block10"`), `| 1652 [001] `)
}

func TestCommands_WithoutQueue(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	const absent = "Error 1010 - "
	ask := apiCall{function: restart, args: `{"agent_list": ["001"]}`}
	if o := w.ask(ask); !strings.HasPrefix(fmt.Sprint(o.Err), absent) {
		t.Errorf("got %v", o.Err)
	}
	w.put(layout.AgentResponseSocket, "") // a regular file instead of a socket
	if o := w.ask(ask); !strings.HasPrefix(fmt.Sprint(o.Err), absent) {
		t.Errorf("got %v", o.Err)
	}
	// With no message to send, the missing socket is not an error.
	w.expect(apiCall{function: restart, args: `{"agent_list": ["099", "007"]}`}, `| 1701 [099] | 1707 [007] `)
}

// If the socket's queue is full, a request waits for one timeout in total, not for one
// per agent.
func TestCommands_FullQueue(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: w.path(layout.AgentResponseSocket), Net: "unixgram"})
	check.Must(t, err)
	defer conn.Close()
	for written := 1; written > 0; { // a sender's own buffer may fill before the queue does
		filler, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: w.path(layout.AgentResponseSocket), Net: "unixgram"})
		check.Must(t, err)
		defer filler.Close()
		check.Must(t, filler.SetWriteDeadline(time.Now().Add(100*time.Millisecond)))
		for written = -1; err == nil; written++ {
			_, err = filler.Write([]byte("x"))
		}
	}
	w.expect(apiCall{function: restart, args: `{}`}, `| 1011 [001 002 003 004 005 006 008 009 010 011] `)

	// Cancelling the request ends the wait.
	w.changes.cfg.SendTimeout = time.Hour
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() {
		s := &scope{kind: agentID, ids: []string{"001"}, named: true}
		ended <- w.changes.restartAll(ctx, newRestartResult(), s)
	}()
	cancel()
	if err := <-ended; err == nil {
		t.Error("sending to a full queue succeeded")
	}
}

// fakeDaemon records the requests that a fake daemon's socket receives.
type fakeDaemon struct {
	mu       sync.Mutex
	requests []string
}

func (w *fixture) enrolment(answer func(request string) string) *fakeDaemon {
	w.Helper()
	return w.daemon(layout.EnrolSocket, answer)
}

func (w *fixture) daemon(socket string, answer func(request string) string) *fakeDaemon {
	w.Helper()
	check.Must(w.T, os.MkdirAll(filepath.Dir(w.path(socket)), 0o770))
	r := &fakeDaemon{}
	ln, err := unixsock.Listen(w.path(socket), 0o660)
	check.Must(w.T, err)
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{}, nil)
	ctx, cancel := context.WithCancel(context.WithoutCancel(w.Context()))
	ended := make(chan error, 1)
	go func() {
		ended <- server.Serve(ctx, ln, func(_ context.Context, conn *unixsock.Conn, request []byte) []byte {
			r.mu.Lock()
			r.requests = append(r.requests, string(request))
			r.mu.Unlock()
			conn.Hangup()
			return []byte(answer(string(request)))
		})
	}()
	w.Cleanup(func() { cancel(); <-ended })
	return r
}

func TestScan(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	for _, function := range []string{"wazuh.syscheck.run", "wazuh.rootcheck.run"} {
		w.expect(apiCall{function: function, args: `{"agent_list": ["001", "000", "099", "007"]}`}, `"000" "001" | 1701 [099] | 1707 [007] `)
		if diff := cmp.Diff([]string{"(msg_to_agent) [] N!S 000 syscheck restart", "(msg_to_agent) [] N!S 001 syscheck restart"}, w.receive(2)); diff != "" {
			t.Error(diff)
		}
	}
}

// fakeStates implements States, like a database that another process owns.
type fakeStates map[agent.ID]agent.Status

func (s fakeStates) EachState(_ context.Context, ids []agent.ID, f func(agent.ID, agent.Status, string)) error {
	for _, id := range ids {
		if status, ok := s[id]; ok {
			f(id, status, "Wazuh v4.7.5")
		}
	}
	return nil
}

func TestCommands_ExternalDatabase(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	w.changes = NewChanges(ChangeConfig{Home: w.root, Dir: w.dir, Reader: New(Config{Home: w.root}), States: fakeStates{1: agent.Active, 2: agent.Disconnected}})
	w.expect(apiCall{function: restart, args: `{"agent_list": ["003", "002", "001"]}`}, `"001" | 1707 [002] `)
	w.expect(apiCall{function: restart, args: `{"agent_list": ["001"]}`,
		permissions: `{"rbac_mode": "white", "agent:restart": {"agent:group:web": "allow"}}`}, "Error 1000 - Wazuh Internal Error: this node has no agent database")
}

func TestCommand_ThatAgentsWouldDrop(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.listen()
	w.put("etc/shared/ar.conf", "ban600 - firewall-drop - 600\n")
	const alert = `, "alert": {"data": {"srcip": "192.0.2.7"}}`
	for rest, want := range map[string]string{
		`"firewall-drop"` + alert: "send ban600, or !firewall-drop,",
		`"ban60"` + alert:         "send ban600, or !firewall-drop,",
		`"host-deny"` + alert:     "send !host-deny,",
		`"ban600"`:                "alert.data.srcip is missing",
		`"!netsh.exe", "arguments": ["-", "192.0.2.7"]`:             "alert.data.srcip is missing",
		`"!route-null", "alert": {"data": {"srcip": "10.0.0.0/8"}}`: "isn't one address",
	} {
		r, _ := w.ask(apiCall{function: command, args: `{"agent_list": ["001"], "command": ` + rest + `}`}).Result.(*result.Affected)
		if r == nil || len(r.Failed) != 1 || !strings.Contains(r.Failed[0].Err.Error(), want) {
			t.Errorf("%s: %+v, want %q", rest, r, want)
		}
	}
	w.expect(apiCall{function: command, args: `{"agent_list": ["001"], "command": "ban600"` + alert + `}`}, `"001" `)
	w.expect(apiCall{function: command, args: `{"agent_list": ["001"], "command": "mine.sh", "custom": true}`}, `"001" `)
	if got := w.receive(2); !strings.Contains(got[0], `"ban600"`) || !strings.Contains(got[1], `"!mine.sh"`) {
		t.Errorf("sent %q", got)
	}

	w.changes.cfg.LacksSharedFiles = func(_ context.Context, id agent.ID) bool { return id == 2 }
	w.expect(apiCall{function: command, args: `{"agent_list": ["001", "002"], "command": "ban600"` + alert + `}`}, `"001" | 2184 [002] `)
	w.expect(apiCall{function: command, args: `{"agent_list": ["002"], "command": "!firewall-drop"` + alert + `}`}, `"002" `)
	w.receive(3)
}
