package faults

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/peertest"
)

const (
	dapiHead = `{"f": {"__callable__": {"__name__": "get_agents", "__module__": "wazuh.agent", "__qualname__": "get_agents", "__type__": "function"}}, "f_kwargs": {"agent_list": [`
	dapiTail = `"1"]}}`
)

var (
	longRules = filled(31<<19, groupHead,
		`<rule id="§" level="3"><match>text§</match><description>`+strings.Repeat("a", 2000)+"</description></rule>",
		"</group>")
	longComment = "<!-- " + strings.Repeat("a", 1000) + " -->\n"
)

// clusterLimits are measured with a worker beside the master.
var clusterLimits = []limitCase{
	{
		"sync/xml", synchronised(2, "etc/rules/*.xml"),
		filled(31<<19, groupHead, smallRule+longComment+longComment, "</group>"), "2 files arrived",
	},
	{"sync/list", synchronised(1, "etc/lists/large"), shape{"", "§:\n", 5_200_000, ""}, "1 files arrived"},
	{
		"sync/agent.conf", synchronised(8, "etc/shared/g*/agent.conf"),
		filled(16<<20, "<agent_config>", longComment, "</agent_config>"), "8 files arrived",
	},
	{"sync/group-file", synchronised(1, "etc/shared/default/large"), filled(600<<20, "", longComment, ""), "1 files arrived"},
	{"sync/beyond-size", synchronised(3, "etc/rules/*.xml"), filled(200<<20, "", longComment, ""), "larger than 16 MiB"},
	{"sync/beyond-xml", synchronised(40, "etc/rules/*.xml"), longRules, "all decoder and rule files"},
	{"sync/beyond-sigma", synchronised(40, "etc/rules/*.yml"), filled(15<<20, "", "#"+longComment, ""), "all Sigma files"},
	{"sync/beyond-list", synchronised(1, "etc/lists/large"), filled(250<<20, "", "§:"+longComment, ""), "all lists"},
	{"local/request", toLocalSocket, shape{dapiHead, `"§",`, 1_780_000, dapiTail}, "AffectedItems"},
	{"local/beyond", toLocalSocket, filled(40<<20, dapiHead, `"§",`, dapiTail), "Error 3009"},
	{"peer/divided", fromPeers(asDivided), shape{"", "a", 100 << 20, ""}, "unknown command"}, // 133 MiB when encrypted
	{"peer/string", fromPeers(asString), shape{"", "a", 256 << 20, ""}, "String updated"},
	{"peer/beyond-string", fromPeers(asString), shape{"", "a", 256<<20 + 1, ""}, "err"},
	{"parallel/bodies", atOnce("PUT /logtest", asJSON), filled(5<<20, logtestHead+`a"`, `,"§":1`, "}"), "Invalid field"},
	{"parallel/reads", readAtOnce, shape{"", "§:a value of forty bytes, for each of them\n", 170_000, ""}, "affected_items"},
	{
		"parallel/uploads", atOnce("PUT /lists/files/large?overwrite=true&wait_for_complete=true", asFile),
		shape{"", "§:\n", 1_200_000, ""}, wasUploaded,
	},
}

// stepOfBoth measures the master and the worker while work runs.
func (g *gauge) stepOfBoth(work func()) {
	g.step(g.node.PID(), func() { g.worker.step(g.worker.node.PID(), work) })
}

func (g *gauge) startBoth() {
	g.startIdle()
	g.worker.startIdle()
}

// synchronised restarts the master with the input in count files, whose numbers replace the * in
// path. It waits until the worker has loaded the rules, and repeats that after a small change.
func synchronised(count int, path string) inputPath {
	return func(g *gauge, input shape) {
		for _, n := range g.fleet.Nodes() {
			check.Must(g, e2e.EditConf(n, "</ruleset>", "<list>etc/lists/large</list></ruleset>"))
		}
		g.analyse(func() {}, g.sendLine) // saves a last good ruleset
		check.Must(g, g.node.Stop(g.Context()))
		for i := range count {
			g.write(strings.Replace(path, "*", "large"+strconv.Itoa(i), 1), input.nth(i))
		}
		g.token = ""
		g.start()
		g.worker.start()
		for round := 1; round <= 2; round++ {
			g.write("etc/rules/marker.xml", markerRule(round))
			g.stepOfBoth(func() { g.worker.awaitMarker(round, g.worker.sendLine) })
		}
		arrived, err := filepath.Glob(filepath.Join(g.worker.node.Home, strings.Replace(path, "*", "large*", 1)))
		check.Must(g, err)
		fmt.Fprintln(&g.answers, e2e.LogText(g.node), len(arrived), "files arrived")
	}
}

// toLocalSocket gives the worker an API request for the master.
func toLocalSocket(g *gauge, input shape) {
	g.startBoth()
	g.stepOfBoth(func() {
		answer, err := localsock.Ask(g.Context(), g.worker.node.LocalSocket(), localsock.ClientOptions{}, "dapi",
			[]byte(input.text()))
		fmt.Fprintf(&g.answers, "%.300s %v", answer, err)
	})
}

// atOnce sends each node a request 16 times in parallel.
func atOnce(request, contentType string) inputPath {
	return func(g *gauge, input shape) {
		g.startBoth()
		body := input.text()
		answers := make([]string, 32)
		g.stepOfBoth(func() {
			var callers sync.WaitGroup
			for i, to := range slices.Repeat([]*gauge{g, g.worker}, len(answers)/2) {
				callers.Go(func() { _, answers[i] = to.request(request, contentType, body) })
			}
			callers.Wait()
		})
		g.answers.WriteString(strings.Join(answers, ""))
	}
}

// readAtOnce stores the input as a list, and reads it with atOnce.
func readAtOnce(g *gauge, input shape) {
	g.write("etc/lists/large", input.nth(0))
	atOnce("GET /lists/files/large", asJSON)(g, shape{})
}

// fakeNode is one end of a connection between nodes.
type fakeNode struct {
	conn    net.Conn
	key     *wire.Key
	decoder *wire.Decoder
	counter uint32
}

func newFakeNode(g *gauge, conn net.Conn) *fakeNode {
	g.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(2 * e2e.Patience))
	cfg, _ := config.Load(config.LoadOptions{Home: g.node.Home})
	key := peertest.NewKey(g, cfg.Cluster.Key.Reveal())
	return &fakeNode{conn: conn, key: key, decoder: wire.NewDecoder(conn, key, wire.DefaultLimits())}
}

func (n *fakeNode) send(f wire.Frame) error {
	frames, err := wire.AppendFrame(nil, n.key, f)
	if err == nil {
		_, err = n.conn.Write(frames)
	}
	return err
}

// ask returns the command and the payload of the reply, or "closed".
func (n *fakeNode) ask(command, payload string) string {
	n.counter++
	err := n.send(wire.Frame{Counter: n.counter, Command: command, Payload: []byte(payload)})
	for err == nil {
		var f wire.Frame
		f, err = n.decoder.Next()
		if f.Counter == n.counter && peertest.IsReply(f.Command) {
			return f.Command + " " + string(f.Payload)
		}
	}
	if os.IsTimeout(err) {
		return "timeout"
	}
	return "closed"
}

func asDivided(n *fakeNode, text string) string { return n.ask("unknown", text) }

func asString(n *fakeNode, text string) string {
	reply := n.ask("new_str", strconv.Itoa(len(text)))
	id, accepted := strings.CutPrefix(reply, "ok ")
	for at := 0; accepted && at < len(text); at += 4 << 20 {
		reply = n.ask("str_upd", id+" "+text[at:min(at+4<<20, len(text))])
	}
	return reply
}

// fromPeers sends the input from a fake master to the worker, and from a fake worker to the master.
func fromPeers(send func(n *fakeNode, text string) string) inputPath {
	return func(g *gauge, input shape) {
		address := fmt.Sprint("127.0.0.1:", g.node.Port)
		listener, err := net.Listen("tcp", address)
		check.Must(g, err)
		check.Must(g, g.worker.node.Start())
		conn, err := listener.Accept()
		listener.Close()
		check.Must(g, err)
		master := newFakeNode(g, conn)
		hello, err := master.decoder.Next()
		check.Must(g, err)
		greeting := string(hello.Payload)
		check.Must(g, master.send(wire.Frame{Counter: hello.Counter, Command: "ok"}))
		g.worker.step(g.worker.node.PID(), func() { fmt.Fprintln(&g.answers, send(master, input.text())) })
		check.Must(g, g.worker.node.Kill())

		g.startIdle()
		conn, err = net.Dial("tcp", address)
		check.Must(g, err)
		worker := newFakeNode(g, conn)
		worker.ask("hello", greeting)
		g.step(g.node.PID(), func() { fmt.Fprintln(&g.answers, send(worker, input.text())) })
	}
}
