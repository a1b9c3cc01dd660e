//go:build interop

package interop

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/keyhistory"
)

// enrolRequest is an agent's enrolment request.
type enrolRequest struct {
	name, address string
	groups        []string
	has           keyhistory.Entry // the agent's current key, if any
}

// enrolResult is the server's answer to an enrolment request.
type enrolResult struct {
	entry keyhistory.Entry
	texts []string // error messages, if refused
}

// enrolClient is Testudo's or Wazuh's enrolment client.
type enrolClient struct {
	impl impl
	ask  func(n *node, w enrolRequest) enrolResult
}

func enrolClients() []enrolClient {
	return []enrolClient{{ours, (*node).enrolOurs}, {theirs, (*node).enrolTheirs}}
}

// enrolOurs enrols an agent at n with Testudo's client.
func (n *node) enrolOurs(w enrolRequest) enrolResult {
	request := enrolment.Request{Name: w.name, Version: "v4.7.5", Groups: w.groups, Address: w.address}
	if w.has.ID != "" {
		request.KeyHash = enrolment.KeyHash(w.has.ID, w.has.Name, agent.NewSecret(w.has.Key))
	}
	key, err := enrolport.Enrol(n.cluster.t.Context(), enrolport.ClientConfig{Address: n.enrolAddress(), Request: request})
	if refused, ok := errors.AsType[*enrolport.RefusedError](err); ok {
		return enrolResult{texts: refused.Texts}
	}
	if err != nil {
		return enrolResult{texts: []string{err.Error()}}
	}
	return enrolResult{entry: keyhistory.Entry{ID: key.Text, Name: key.Name, Address: key.Address, Key: key.Secret.Reveal()}}
}

// enrolTheirs enrols an agent at n with Wazuh's agent-auth, using a separate directory
// for each agent.
func (n *node) enrolTheirs(w enrolRequest) enrolResult {
	t := n.cluster.t
	home := filepath.Join(n.cluster.dir, "a", w.name)
	args := []string{home, "-m", "127.0.0.1", "-p", fmt.Sprint(n.enrolPort), "-A", w.name}
	if len(w.groups) > 0 {
		args = append(args, "-G", strings.Join(w.groups, ","))
	}
	if w.address != "" {
		args = append(args, "-I", w.address)
	}
	if w.has.ID == "" {
		if err := os.RemoveAll(home); err != nil {
			t.Error(err)
		}
	}
	output, err := exec.CommandContext(t.Context(), filepath.Join(n.cluster.reference, "agent-auth"), args...).CombinedOutput()
	if err != nil {
		var texts []string
		for line := range strings.Lines(string(output)) {
			if text, ok := strings.CutSuffix(strings.TrimSpace(line), " (from manager)"); ok {
				_, text, _ = strings.Cut(text, "ERROR: ")
				texts = append(texts, enrolment.SplitRefusal(text)...)
			}
		}
		if len(texts) == 0 {
			texts = []string{fmt.Sprintf("%v: %s", err, output)}
		}
		return enrolResult{texts: texts}
	}
	keys, err := os.ReadFile(filepath.Join(home, keysFile))
	part := strings.Fields(string(keys))
	if err != nil || len(part) != 4 {
		return enrolResult{texts: []string{fmt.Sprintf("its client.keys: %v, %d parts", err, len(part))}}
	}
	return enrolResult{entry: keyhistory.Entry{ID: part[0], Name: part[1], Address: part[2], Key: part[3]}}
}

// missingRows is the reason, for an [explanation], why a Wazuh worker fails to store the
// groups of new agents in these tests.
const missingRows = "no Wazuh daemon runs here to create rows from client.keys and etc/shared"

// enrolTest is a cluster with enrolment, and the history of all requests and answers.
type enrolTest struct {
	*cluster
	h *keyhistory.History
	// atOnce is set if many agents enrol concurrently. Wazuh's enrolment server then
	// loses database rows (docs/reference/wazuh.md#limits-of-mixed-clusters).
	atOnce bool
	late   atomic.Int64 // number of keys that a Testudo node issued before its client.keys had them
}

func newEnrolTest(c *cluster) *enrolTest {
	c.t.Helper()
	c.needEnrolment()
	c.master.write(shared+"web/agent.conf", "<agent_config>\n</agent_config>\n")
	c.explain(
		explanation{"our", `WARNING: \[[^\]]+\] \[Enrolment\] (Refused a request for a new agent\.|Refused to register )`, "the test sends invalid requests"},
		explanation{"our", `WARNING: .*Refused an agent of a later release`, "the test sends invalid requests"},
		explanation{"our", `WARNING: .*client\.keys.*changed while it was read`, "agents enrol all the time"},
		explanation{"our", `WARNING: .* \[Agent-groups recv full\] .*the checksums differ`, "agents come and go meanwhile"},
		explanation{"our worker", `WARNING: .* Groups of \d+ agents differed from the master's: `, "a real master sends the groups of new agents a little later"},
		explanation{"our worker", `WARNING: .* The master has outdated digests .*client\.keys`, "a real master's client.keys changes between hashing and sending"},
		explanation{"", `\[Agent-groups (send|recv)( full)?\] .*(not "ok": Error 2003|Error 2003|didn't store all groups|keeps failing to store groups)`, missingRows},
		explanation{theirs.node(), `wazuh-db: (WARNING|ERROR): (Unable to find the id of the group|There was an error assigning the groups|The groups were empty right after)`, missingRows},
	)
	c.presentRelease()
	s := &enrolTest{cluster: c, h: &keyhistory.History{Master: c.master.name, Grace: 2 * time.Second}}
	c.start()
	c.waitInStep()
	c.startEnrolment()
	if !c.master.followsFiles() {
		c.master.exec("global insert-agent-group default")
		c.master.exec("global insert-agent-group web")
	}
	return s
}

// ask sends an enrolment request to a node and records the answer in the history.
func (s *enrolTest) ask(e enrolClient, n *node, w enrolRequest) enrolResult {
	s.t.Helper()
	stored := w.address
	if a, err := enrolment.ParseAddress(w.address); err == nil {
		stored = a.Bare
	}
	asked := s.h.Ask(keyhistory.Registration{Agent: w.name + string(e.impl), Node: n.name, Name: w.name, Address: stored})
	got := e.ask(n, w)
	switch {
	case got.entry.ID != "":
		s.h.AnswerAs(asked, keyhistory.Done, got.entry, "")
	case len(got.texts) > 0 && strings.Contains(got.texts[0], "comunicate"):
		s.h.AnswerAs(asked, keyhistory.Unknown, got.entry, got.texts[0])
	default:
		s.h.AnswerAs(asked, keyhistory.Refused, got.entry, slices.Concat(got.texts, []string{"nothing"})[0])
	}
	return got
}

// accepted is like ask, but fails the test unless the agent gets a key.
func (s *enrolTest) accepted(e enrolClient, n *node, w enrolRequest) keyhistory.Entry {
	s.t.Helper()
	got := s.ask(e, n, w)
	want := "any"
	if w.address != "" {
		want = w.address
	}
	if got.entry.ID == "" || got.entry.Name != w.name || got.entry.Address != want || len(got.entry.Key) != 64 {
		s.t.Errorf("%s agent %+v at %s (%s enrolment) got %q, has %s %s %s", e.impl, w, n, n.enrolledBy(), got.texts,
			got.entry.ID, got.entry.Name, got.entry.Address)
	}
	if n.enrolledBy() == ours && !strings.Contains(n.read(keysFile), got.entry.Key) {
		s.waitForKey(n, got.entry)
	}
	return got.entry
}

// waitForKey waits up to 5 s for a new key to appear in a Testudo node's client.keys. A
// key may be missing briefly if an older client.keys from the master has just
// overwritten it.
func (s *enrolTest) waitForKey(n *node, e keyhistory.Entry) {
	began := time.Now()
	for !strings.Contains(n.read(keysFile), e.Key) {
		if time.Since(began) > 5*time.Second {
			s.t.Errorf("%s does not know the key of %s", n, e.Name)
			return
		}
		pause()
	}
	s.late.Add(1)
}

// refused is like ask, but expects a refusal. The expected error text is atMaster if n
// is the master, and atWorker otherwise.
func (s *enrolTest) refused(e enrolClient, n *node, w enrolRequest, atMaster, atWorker string) {
	s.t.Helper()
	want := []string{atMaster, "Unable to add agent"}
	if n.role == worker {
		want[0] = atWorker
	}
	if got := s.ask(e, n, w); !slices.Equal(got.texts, want) {
		s.t.Errorf("%s agent %s at %s (%s enrolment) got %q, want %q", e.impl, w.name, n, n.enrolledBy(), got.texts, want)
	}
}

// exercise sends a set of valid and invalid enrolment requests to a node with one
// client.
func (s *enrolTest) exercise(e enrolClient, n *node, number int) {
	s.t.Helper()
	name := fmt.Sprintf("%s-%s", n.name, e.impl)
	plain := enrolRequest{name: name}
	plain.has = s.accepted(e, n, plain)
	s.accepted(e, n, enrolRequest{name: name + "-g", groups: []string{"default", "web"}, address: fmt.Sprintf("10.%d.0.0/16", number)})
	s.accepted(e, n, enrolRequest{name: name + "-a", address: fmt.Sprintf("10.0.0.%d", number)})
	duplicate := "Duplicate agent name: " + name
	s.refused(e, n, plain, duplicate, "Duplicate name") // the agent presents the key it was just given
	s.refused(e, n, enrolRequest{name: name}, duplicate, "Duplicate name")
	s.refused(e, n, enrolRequest{name: name + "-b", address: fmt.Sprintf("10.0.0.%d", number)},
		fmt.Sprintf("Duplicate IP: 10.0.0.%d", number), "Duplicate IP")
	s.refused(e, n, enrolRequest{name: name + "-u", groups: []string{"unheard-of"}},
		"Invalid group: unheard-of", "Invalid Group(s) Name(s)")
}

// refusedLines maps invalid enrolment requests to the expected error texts: first the
// master's, then a worker's. The master's host name is an invalid agent name, except in a
// request from that machine directly to a Testudo master.
func refusedLines(t *testing.T, n *node) map[string][2]string {
	t.Helper()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	both := func(text string) [2]string { return [2]string{text, text} }
	lines := map[string][2]string{
		"OSSEC A:'x'":                     both("Invalid agent name: x"),
		"OSSEC A:'a b'":                   both("Invalid agent name: a b"),
		"OSSEC PASS: secret OSSEC A:'nn'": both("Invalid request for new agent"),
		"GET / HTTP/1.1":                  both("Invalid request for new agent"),
		"OSSEC A:'nn' V:'v9.0.0'":         both("Agent version must be lower or equal to manager version"),
		"OSSEC A:'nn' V:'v4.7.5":          both("Unterminated version field"),
		"OSSEC A:'nn' G:'web":             both("Unterminated group field"),
		"OSSEC A:'nn' G:'a,,b'":           both("Invalid group name: a,,b... consecutive ',' are not allowed"),
		"OSSEC A:'nn' G:'a b'":            both("Invalid group name: a b... characters '\\/:*?\"<>|,' are prohibited"),
		"OSSEC A:'nn' G:'../x'":           both("Invalid group name: ../x... characters '\\/:*?\"<>|,' are prohibited"),
		"OSSEC A:'nn' IP:'300.1.1.1'":     both("Invalid IP: 300.1.1.1"),
		"OSSEC A:'nn' IP:'10.0.0.1":       both("Unterminated IP field"),
		"OSSEC A:'nn' K:'abc":             both("Unterminated key field"),
	}
	if n.role == worker || n.enrolledBy() != ours {
		lines["OSSEC A:'"+host+"'"] = [2]string{"Invalid agent name: " + host, "Duplicate name"}
	}
	return lines
}

// checkRefusedLines sends each of refusedLines to a node and checks the reply.
func (s *enrolTest) checkRefusedLines(n *node) {
	s.t.Helper()
	for line, texts := range refusedLines(s.t, n) {
		want := texts[0]
		if n.role == worker {
			want = texts[1]
		}
		got, err := keyhistory.Exchange(s.t.Context(), n.enrolAddress(), line+"\n")
		if want := n.refusal(&enrolment.Refusal{Text: want}); got != want || err != nil {
			s.t.Errorf("%s (%s enrolment) says to %q:\n%q, %v, want\n%q", n, n.enrolledBy(), line, got, err, want)
		}
	}
}

// refusal returns the complete reply that the node's enrolment port is expected to send for
// the refusal r.
func (n *node) refusal(r *enrolment.Refusal) string {
	return string(bytes.Join(r.Messages(n.release()), nil))
}

// administrate removes one agent and replaces another through the master's socket.
func (s *enrolTest) administrate(remove, replace keyhistory.Entry) {
	s.t.Helper()
	socket := s.authSocket()
	ctx := s.t.Context()
	if r := s.h.RemoveAt(ctx, socket, remove.ID, true); r.Outcome != keyhistory.Done {
		s.t.Errorf("removal of %s: %v", remove.ID, r.Outcome)
	}
	if r := s.h.RemoveAt(ctx, socket, remove.ID, true); r.Outcome != keyhistory.Refused {
		s.t.Errorf("second removal of %s: %v", remove.ID, r.Outcome)
	}
	check.Within(s.t, waitTimeout, func() string { // an agent can't be replaced until it has a database row
		rows, err := s.master.rows("SELECT id FROM agent WHERE name = '" + replace.Name + "' ORDER BY 1")
		if err != nil || len(rows) != 1 {
			return fmt.Sprintf("%s has %d rows of %s, %v", s.master, len(rows), replace.Name, err)
		}
		return ""
	})
	if r := s.h.AddAt(ctx, socket, keyhistory.Registration{Agent: "x", Node: s.master.name, Name: replace.Name}); r.Outcome != keyhistory.Done {
		s.t.Errorf("another %s: %v %s", replace.Name, r.Outcome, r.Text)
	}
}

// verdict waits until every node's client.keys and database agree with the enrolment
// requests and answers that the test has recorded in s.h.
func (s *enrolTest) verdict() {
	s.t.Helper()
	check.Within(s.t, waitTimeout, func() string {
		var finals []keyhistory.Final
		for _, n := range s.nodes() {
			f := keyhistory.Final{Node: n.name, Keys: []byte(n.read(keysFile))}
			if n.followsFiles() || n.role == master && !s.atOnce {
				var err error
				if f.Rows, err = n.agentRows(); err != nil {
					return err.Error()
				}
			}
			finals = append(finals, f)
		}
		if found := s.h.Check(finals...); len(found) > 0 {
			return fmt.Sprintf("%v%s", found, s.master.tail())
		}
		return ""
	})
	c := s.h.Count()
	s.t.Logf("%d got keys, %d were refused, %d are in doubt; %d keys were known a moment later", c.Done, c.Refused, c.Unknown, s.late.Load())
	if c.Unknown > 0 {
		s.t.Error("answers are missing")
	}
}

func (n *node) agentRows() ([]keyhistory.Entry, error) {
	c, err := n.dialDatabase()
	if err != nil {
		return nil, err
	}
	defer c.conn.Close()
	entries := []keyhistory.Entry{}
	if last, err := c.rows("SELECT max(id) AS id FROM agent"); err != nil || number(last[0]["id"]) == 0 {
		return entries, err
	}
	err = c.rowsOfAgents("SELECT id, name, register_ip, internal_key FROM agent WHERE id AGENTS ORDER BY id", func(id int, r row) {
		entries = append(entries, keyhistory.Entry{
			ID: fmt.Sprintf("%03d", id), Name: fmt.Sprint(r["name"]), Address: fmt.Sprint(r["register_ip"]), Key: fmt.Sprint(r["internal_key"]),
		})
	})
	return entries, err
}

// checkGroups waits until the agents that requested groups have them in n's database.
func (s *enrolTest) checkGroups(n *node) {
	s.t.Helper()
	check.Within(s.t, waitTimeout, func() string {
		rows, err := n.rows("SELECT name, `group` AS g FROM agent WHERE name LIKE '%-g' ORDER BY name")
		if err != nil {
			return err.Error()
		}
		for _, r := range rows {
			if r["g"] != "default,web" {
				return fmt.Sprintf("%s has %v in %v", n, r["name"], r["g"])
			}
		}
		if want := len(s.nodes()) * len(enrolClients()); len(rows) != want {
			return fmt.Sprintf("%s has %d agents with groups, want %d", n, len(rows), want)
		}
		return ""
	})
}
