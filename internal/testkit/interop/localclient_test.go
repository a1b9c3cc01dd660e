//go:build interop

package interop

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/transport/session"
)

// localSocket is the socket on which Testudo and Wazuh nodes answer local programs.
const localSocket = "queue/cluster/c-internal.sock"

// localClient is Testudo's or Wazuh's client for the local socket.
type localClient struct {
	impl impl
	ask  func(n *node, command, payload string) string
}

// localClients returns Testudo's client, plus Wazuh's client if it is in the reference
// directory.
func (c *cluster) localClients() []localClient {
	list := []localClient{{ours, (*node).askByOurs}}
	if c.offers("ask") {
		list = append(list, localClient{theirs, (*node).askByTheirs})
	}
	return list
}

// offers reports whether the reference directory has an optional program.
func (c *cluster) offers(program string) bool {
	_, err := os.Stat(filepath.Join(c.reference, program))
	if err != nil {
		c.t.Logf("the reference has no program %s; skipping the checks that need it", program)
	}
	return err == nil
}

// askByOurs sends a command with Testudo's client and returns the answer, or the error
// as JSON.
func (n *node) askByOurs(command, payload string) string {
	n.cluster.t.Helper()
	answer, err := localsock.Ask(n.cluster.t.Context(), filepath.Join(n.home, localSocket), localsock.ClientOptions{}, command, []byte(payload))
	if remote, ok := errors.AsType[*session.RemoteError](err); ok {
		return string(remote.Numbered.JSON())
	}
	if err != nil {
		n.cluster.t.Errorf("%s, asked %s: %v", n, command, err)
	}
	return string(answer)
}

// askByTheirs is like askByOurs, but uses Wazuh's client.
func (n *node) askByTheirs(command, payload string) string {
	n.cluster.t.Helper()
	return strings.TrimSuffix(n.reference("ask", payload, command), "\n")
}

// call runs a distributed API request the way a Wazuh API process on this node would.
func (n *node) call(request string) string {
	n.cluster.t.Helper()
	return strings.TrimSuffix(n.reference("call", request), "\n")
}

// reference runs one of the Wazuh reference programs on the node's directory and
// returns its output.
func (n *node) reference(program, input string, args ...string) string {
	n.cluster.t.Helper()
	cmd := exec.CommandContext(n.cluster.t.Context(), filepath.Join(n.programs, program), append([]string{n.home}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	output, err := cmd.Output()
	if err != nil {
		n.cluster.t.Errorf("%s %s %q: %v: %s", program, n, args, err, complaints.String())
	}
	return string(output)
}

// control returns the output of Wazuh's cluster_control for the node.
func (n *node) control(args ...string) string {
	n.cluster.t.Helper()
	return n.reference("control", "", args...)
}

// ourControl returns the output of Testudo's cluster_control for the node.
func (n *node) ourControl(args ...string) string {
	n.cluster.t.Helper()
	cmd := exec.CommandContext(n.cluster.t.Context(), n.cluster.program, args...)
	cmd.Args[0] = tool
	cmd.Env = append(os.Environ(), "TESTUDO_HOME="+n.home)
	output, err := cmd.CombinedOutput()
	if err != nil {
		n.cluster.t.Errorf("our %s %q at %s: %v: %s", tool, args, n, err, output)
	}
	return string(output)
}

// request is a request to the distributed API.
type request struct {
	module, function string
	kind             string
	args             map[string]any
	async            bool
	client           string // sent as "local_client_arg"
	nodes            []string
	broadcasting     bool
	complete         bool // sent as "wait_for_complete"
	permissions      map[string]any
}

func (r request) String() string {
	return r.module + "." + r.function + " " + r.kind + " " + text(r.args)
}

// json returns the request in its wire format.
func (r request) json() string {
	last := r.function[strings.LastIndexByte(r.function, '.')+1:]
	m := map[string]any{
		"f": map[string]any{"__callable__": map[string]any{
			"__name__": last, "__module__": r.module, "__qualname__": r.function, "__type__": "function",
		}},
		"request_type": r.kind, "is_async": r.async, "broadcasting": r.broadcasting, "nodes": r.nodes,
		"wait_for_complete": r.complete,
	}
	if r.args != nil {
		m["f_kwargs"] = r.args
	}
	if r.client != "" {
		m["local_client_arg"] = r.client
	}
	if r.permissions != nil {
		m["rbac_permissions"] = r.permissions
	}
	return text(m)
}

// names returns the names of all nodes.
func (c *cluster) names() (list []string) {
	for _, n := range c.nodes() {
		list = append(list, n.name)
	}
	return list
}

// fakeDaemons creates pid files for Wazuh's other daemons in a Testudo node's
// directory, because Wazuh's API refuses to work without them. Wazuh nodes get such
// files from the script that starts them.
func (n *node) fakeDaemons() {
	n.cluster.t.Helper()
	if n.impl == theirs {
		return
	}
	pid := n.process.cmd.Process.Pid
	for _, daemon := range []string{"modulesd", "analysisd", "execd", "remoted", "db"} {
		path := filepath.Join(n.home, "var/run", fmt.Sprintf("wazuh-%s-%d.pid", daemon, pid))
		if err := os.WriteFile(path, fmt.Appendln(nil, pid), 0o640); err != nil {
			n.cluster.t.Fatal(err)
		}
		n.cluster.t.Cleanup(func() { _ = os.Remove(path) })
	}
}

// normalise returns JSON in a canonical form, with timestamps replaced by "time". Other
// text is returned unchanged.
func normalise(answer string) string {
	var v any
	d := json.NewDecoder(strings.NewReader(answer))
	d.UseNumber()
	if d.Decode(&v) != nil {
		return answer
	}
	return text(maskTimes(v))
}

// outline replaces each value in a JSON answer with its type, so that answers with
// changing values can be compared.
func outline(answer string) string {
	var v any
	if json.Unmarshal([]byte(answer), &v) != nil {
		return answer
	}
	return text(kinds(v))
}

func kinds(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for name, member := range v {
			v[name] = kinds(member)
		}
		return v
	case []any:
		for i := range v {
			v[i] = kinds(v[i])
		}
		return v
	}
	return fmt.Sprintf("%T", v)
}

func maskTimes(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for name, member := range v {
			v[name] = maskTimes(member)
		}
	case []any:
		for i := range v {
			v[i] = maskTimes(v[i])
		}
	case string:
		if _, err := time.Parse("2006-01-02T15:04:05.000000Z", v); err == nil {
			return "time"
		}
	}
	return v
}

// serveDaemon runs a fake daemon on a socket in the node's directory. The daemon gives
// the same answer to every message. The returned channel receives the messages.
func (n *node) serveDaemon(path, answer string) <-chan string {
	t := n.cluster.t
	t.Helper()
	ln, err := net.Listen("unix", filepath.Join(n.home, path))
	if err != nil {
		t.Fatal(err)
	}
	heard := make(chan string, 100)
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return // the listener is closed at the end of the test
			}
			message, err := readMessage(conn)
			if err == nil {
				heard <- message
				_, err = conn.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(answer))), answer...))
			}
			if err != nil {
				t.Errorf("%s of %s: %v", path, n, err)
			}
			conn.Close()
		}
	})
	t.Cleanup(func() {
		ln.Close()
		serving.Wait()
	})
	return heard
}

// readMessage reads a message with a 4-byte little-endian length prefix.
func readMessage(r io.Reader) (string, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return "", err
	}
	message := make([]byte, binary.LittleEndian.Uint32(size[:]))
	_, err := io.ReadFull(r, message)
	return string(message), err
}

// toAgents is the socket to which a node's programs send messages for agents.
const toAgents = "queue/alerts/ar"

// listenToAgents records the node's messages for agents in n.sent, in place of
// wazuh-remoted.
func (n *node) listenToAgents() {
	t := n.cluster.t
	t.Helper()
	path := filepath.Join(n.home, toAgents)
	if err := os.MkdirAll(filepath.Dir(path), 0o770); err != nil {
		t.Fatal(err)
	}
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	var listening sync.WaitGroup
	listening.Go(func() {
		buffer := make([]byte, 1<<16)
		for {
			size, err := conn.Read(buffer)
			if err != nil {
				return // the socket is closed at the end of the test
			}
			n.sentMu.Lock()
			n.sent = append(n.sent, string(buffer[:size]))
			n.sentMu.Unlock()
		}
	})
	t.Cleanup(func() {
		conn.Close()
		listening.Wait()
	})
}

// checkSent checks the messages that the node has sent to agents since the last call.
// There must be at least one. Each must contain the text "what" and be addressed to one
// of the given agents.
func (n *node) checkSent(what string, agents []int) {
	t := n.cluster.t
	t.Helper()
	n.sentMu.Lock()
	defer n.sentMu.Unlock()
	for _, message := range n.sent {
		if !strings.Contains(message, what) || !slices.ContainsFunc(agents, func(id int) bool { return strings.Contains(message, fmt.Sprintf(" %03d ", id)) }) {
			t.Errorf("%s, of agents %d, sent %q", n, agents, message)
		}
	}
	if len(n.sent) == 0 {
		t.Errorf("%s sent no %s", n, what)
	}
	n.sent = nil
}
