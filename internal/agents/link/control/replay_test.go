package control

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/recording"
)

// scenario names a recording of a real manager's traffic with its agents, its database and
// its analysis daemon.
type scenario struct {
	name        string
	node        string // the node to replay, if the recording has two
	connections []string
	worker      bool
	allowHigher bool
}

// TestHandler_Recorded replays the control messages of recorded agents. Given the
// recorded database replies, the Handler must produce the same replies, database
// commands and events as the real manager.
func TestHandler_Recorded(t *testing.T) {
	for _, s := range []scenario{
		{name: "tcp-start"}, {name: "tcp-blowfish"}, {name: "udp-start"}, {name: "labels"}, {name: "group-change"},
		{name: "keepalive-forms"}, {name: "agent-3.13"}, {name: "agent-4.14", allowHigher: true}, {name: "agent-4.14-refused"},
		{name: "duplicate-agent"}, {name: "events-of-modules"}, {name: "key-removed"}, {name: "wrong-key"},
		{name: "restart-by-active-response"}, {name: "shared-files"}, {name: "requests-tcp"}, {name: "agent-vanishes"},
		{name: "failover", connections: []string{"failover-000"}}, {name: "failover", node: "w1", worker: true, connections: []string{"failover-001"}},
		{name: "master-away", worker: true},
	} {
		t.Run(strings.TrimSpace(s.name+" "+s.node), func(t *testing.T) {
			r := readRecording(t, s)
			synctest.Test(t, func(t *testing.T) { r.replay(t) })
		})
	}
}

// command is a request to the database.
type command struct {
	verb   string
	fields map[string]any
	reply  string
}

// recorded is the parsed content of a scenario.
type recorded struct {
	scenario
	messages []message
	commands map[agent.ID][]command // each agent's database writes and "select-agent-group" queries
	events   []string
	answers  []string // the master's replies to a worker
	node     string
}

type message struct {
	at        float64
	from      listener.Peer
	text      string
	wantReply string
}

func readRecording(t *testing.T, s scenario) *recorded {
	r := &recorded{scenario: s, commands: map[agent.ID][]command{}, node: "undefined"}
	peers := map[string]listener.Peer{}
	opened := map[string]float64{}
	for _, line := range recording.Lines[struct {
		Socket, Request, Reply, Datagram, Node string
		Keys                                   []string
		Connections                            []struct {
			File, Kind string
			Opened     float64
		}
	}](t, "golden/agent/"+s.name+".manager.jsonl") {
		for _, key := range line.Keys {
			parts := strings.Split(key, " ")
			peers[parts[0]] = listener.Peer{ID: parts[0], Name: parts[1], Address: parts[2]}
		}
		for _, c := range line.Connections {
			if s.connections == nil || slices.Contains(s.connections, c.File) {
				opened[c.File] = c.Opened
			}
		}
		if line.Node != s.node {
			continue
		}
		switch line.Socket {
		case "queue/db/wdb":
			r.command(t, strings.TrimSuffix(line.Request, "\x00"), line.Reply)
		case "queue/sockets/queue":
			if strings.Contains(line.Datagram, "wazuh-remoted") {
				r.events = append(r.events, strings.TrimSuffix(line.Datagram, "\x00"))
			}
		case "queue/cluster/c-internal.sock":
			r.answers = append(r.answers, line.Reply)
		}
	}
	for number, file := range slices.Sorted(maps.Keys(opened)) {
		r.messages = append(r.messages, readConnection(t, file, opened[file], uint64(number+1), peers)...)
	}
	slices.SortStableFunc(r.messages, func(a, b message) int {
		switch {
		case a.at < b.at:
			return -1
		case a.at > b.at:
			return 1
		}
		return 0
	})
	return r
}

// command adds a recorded database command to the commands that the replay is expected to
// issue.
func (r *recorded) command(t *testing.T, request, reply string) {
	words := strings.SplitN(request, " ", 3)
	c := command{verb: words[1], reply: reply}
	var id agent.ID
	switch c.verb {
	case "select-agent-group":
		id, _ = agent.ParseID(words[2])
	case "update-keepalive", "update-agent-data", "update-connection-status", "update-status-code", "set-agent-groups":
		if err := json.Unmarshal([]byte(words[2]), &c.fields); err != nil {
			t.Fatal(err)
		}
		if data, ok := c.fields["data"].([]any); ok {
			c.fields["id"] = data[0].(map[string]any)["id"]
		}
		id = agent.ID(c.fields["id"].(float64))
		if name, ok := c.fields["node_name"].(string); ok {
			r.node = name
		}
	default:
		return
	}
	if before := r.commands[id]; c.verb == "set-agent-groups" && before[len(before)-1].verb != "select-agent-group" {
		return // skip it: a worker or the local socket set these groups, not a keep-alive
	}
	r.commands[id] = append(r.commands[id], c)
}

var idPrefix = regexp.MustCompile(`^!(\d+)!`)

// readConnection returns the control messages that the manager accepted on a
// connection.
func readConnection(t *testing.T, file string, opened float64, number uint64, peers map[string]listener.Peer) (messages []message) {
	const header = len("000010000000000:0001:")
	lines := recording.Lines[struct {
		T            float64
		Dir, Message string
		Prefix       string
		Binary       []byte `json:"message_base64"`
	}](t, "golden/agent/"+file+".jsonl")
	var replies []string
	for _, line := range lines {
		if line.Dir == "s2c" && len(line.Message) > header && (line.Message[header:] == "#!-agent ack " || strings.HasPrefix(line.Message[header:], "#!-err ")) {
			replies = append(replies, line.Message[header:])
		}
	}
	for _, line := range lines {
		id := idPrefix.FindStringSubmatch(line.Prefix)
		whole := line.Message + string(line.Binary)
		if line.Dir != "c2s" || id == nil || len(whole) < header {
			continue
		}
		text, isControl := strings.CutPrefix(whole[header:], "#!-")
		if !isControl || strings.HasPrefix(text, "req ") {
			continue
		}
		m := message{at: opened + line.T, from: peers[id[1]], text: text}
		m.from.Connection = number
		if text != shutdownText {
			if len(replies) == 0 {
				continue // the manager refused this message without a reply
			}
			m.wantReply, replies = replies[0], replies[1:]
		}
		messages = append(messages, m)
	}
	return messages
}

// replay feeds the messages to a Handler and checks its output.
func (r *recorded) replay(t *testing.T) {
	sender := &fakeSender{}
	script := &script{t: t, recorded: r, last: map[agent.ID]map[string]any{}}
	events := &fakeEvents{}
	c := Config{
		Store: script, Files: script, Groups: &MasterGroups{Store: script.groups(), InCluster: r.node != "undefined"}, Events: events,
		Node: r.node, Host: "vm", IsWorker: func() bool { return r.worker }, AllowHigher: r.allowHigher,
	}
	if r.worker {
		c.Groups = &WorkerGroups{Ask: script.askMaster}
	}
	h := New(c)
	h.Attach(sender)
	stop := run(t, h)
	for _, m := range r.messages {
		sender.take()
		h.Control(m.from, []byte(m.text))
		if got := strings.Join(sender.take(), ""); got != m.wantReply {
			t.Errorf("%q is answered %q, want %q", m.text, got, m.wantReply)
		}
		time.Sleep(2 * seenInterval)
	}
	stop()
	for id, left := range r.commands {
		for _, c := range left {
			t.Errorf("agent %v: the recorded manager also said %s %v", id, c.verb, c.fields)
		}
	}
	if diff := cmp.Diff(r.events, events.take()); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

// script is a fake Store that expects each agent's recorded commands in order and
// returns the recorded replies. It also implements Files, with sums derived from the
// recorded writes.
type script struct {
	t  *testing.T
	mu sync.Mutex // held by each method that the Handler calls
	*recorded
	current agent.ID                    // the agent whose keep-alive is being handled
	last    map[agent.ID]map[string]any // fields of each agent's latest "update-agent-data" command
}

// next removes the agent's next recorded command and checks it against verb and fields.
func (s *script) next(id agent.ID, verb string, fields map[string]any) command {
	s.t.Helper()
	if len(s.commands[id]) == 0 {
		s.t.Errorf("agent %v: %s %v isn't recorded", id, verb, fields)
		return command{}
	}
	c := s.commands[id][0]
	s.commands[id] = s.commands[id][1:]
	if c.verb != verb {
		s.t.Errorf("agent %v: got %s %v, want %s %v", id, verb, fields, c.verb, c.fields)
		return c
	}
	if strings.Contains(s.name, "forms") && c.fields["version"] == "Wazuh v4.14.3" {
		// Correct the recording: Wazuh 4.7.5 misparses this OS description.
		c.fields["os_version"], c.fields["os_build"], c.fields["os_arch"] = "10.0.22631.4037", "22631.4037", "x86_64"
	}
	if diff := cmp.Diff(c.fields, fields); diff != "" {
		s.t.Errorf("agent %v: %s (-want +got):\n%s", id, verb, diff)
	}
	return c
}

func (s *script) AgentState(_ context.Context, id agent.ID, _ string) (agentdb.AgentState, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = id
	var rows []struct{ Group string }
	reply := strings.TrimPrefix(s.next(id, "select-agent-group", nil).reply, "ok ")
	if err := json.Unmarshal([]byte(reply), &rows); err != nil || len(rows) == 0 {
		return agentdb.AgentState{}, err
	}
	return agentdb.AgentState{Known: true, Groups: rows[0].Group, UpToDate: true}, nil
}

func (s *script) UpdateKeepalive(_ context.Context, id agent.ID, status, sync string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next(id, "update-keepalive", map[string]any{"id": float64(id), "connection_status": status, "sync_status": sync})
	return nil
}

func (s *script) UpdateArrival(ctx context.Context, id agent.ID, _, sync string) error {
	return s.UpdateKeepalive(ctx, id, "pending", sync)
}

func (s *script) UpdateConnectionStatus(_ context.Context, id agent.ID, status, sync string, code int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next(id, "update-connection-status",
		map[string]any{"id": float64(id), "connection_status": status, "sync_status": sync, "status_code": float64(code)})
	return nil
}

func (s *script) UpdateStatusCode(_ context.Context, id agent.ID, code int64, sync string, version *string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	fields := map[string]any{"id": float64(id), "sync_status": sync, "status_code": float64(code)}
	if version != nil {
		fields["version"] = *version
	}
	s.next(id, "update-status-code", fields)
	return nil
}

func (s *script) UpdateData(_ context.Context, d agentdb.Data) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	fields := map[string]any{"id": float64(d.ID)}
	for name, value := range map[string]*string{
		"os_name": d.OSName, "os_version": d.OSVersion, "os_major": d.OSMajor, "os_minor": d.OSMinor, "os_codename": d.OSCodename,
		"os_platform": d.OSPlatform, "os_build": d.OSBuild, "os_uname": d.OSUname, "os_arch": d.OSArch, "version": d.Version,
		"config_sum": d.ConfigSum, "merged_sum": d.MergedSum, "manager_host": d.ManagerHost, "node_name": d.NodeName, "agent_ip": d.AgentIP,
		"connection_status": d.ConnectionStatus, "sync_status": d.SyncStatus, "group_config_status": d.GroupConfigStatus, "labels": d.Labels,
	} {
		if value != nil {
			fields[name] = *value
		}
	}
	s.last[d.ID] = fields
	s.next(d.ID, "update-agent-data", fields)
	return nil
}

func (s *script) ResetConnectionsAt(context.Context, string, string) error { return nil }

// UpdateSeen expects the next recorded command to repeat the agent's latest
// "update-agent-data", because that is what Wazuh sends for an unchanged keep-alive.
func (s *script) UpdateSeen(_ context.Context, agents []agentdb.Seen, _ string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, seen := range agents {
		s.next(seen.ID, "update-agent-data", s.last[seen.ID])
	}
	return nil
}

// Sum makes the Handler agree with the recorded manager on whether the agent's shared
// files are outdated. If that manager found them outdated, Sum returns a checksum that
// can't match the agent's. Otherwise it reports that there is no merged.mg, which
// counts as up to date.
func (s *script) Sum(string) (sum string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.commands[s.current] {
		if c.verb == "update-agent-data" {
			return "the sum of another file", c.fields["group_config_status"] != "synced"
		}
	}
	return "", false
}

func (s *script) Push(listener.Peer, string) {}
func (s *script) Stop(string)                {}

// scriptedGroups adapts script to GroupStore.
type scriptedGroups struct{ *script }

func (s *script) groups() scriptedGroups { return scriptedGroups{s} }

func (s scriptedGroups) AgentState(context.Context, agent.ID, string) (agentdb.AgentState, error) {
	return agentdb.AgentState{}, nil
}

func (s scriptedGroups) SetGroups(_ context.Context, c agentdb.GroupChange) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := c.Data[0].ID
	groups := []any{}
	for _, name := range c.Data[0].Groups {
		groups = append(groups, name)
	}
	s.next(id, "set-agent-groups", map[string]any{
		"id": float64(id), "mode": c.Mode, "sync_status": c.Sync, "data": []any{map[string]any{"id": float64(id), "groups": groups}},
	})
	return nil
}

func (s *script) askMaster(_ context.Context, _ string, _ []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.answers) == 0 || strings.HasPrefix(s.answers[0], "err") {
		return nil, errors.New("no master")
	}
	answer := s.answers[0]
	s.answers = s.answers[1:]
	return []byte(answer), nil
}
