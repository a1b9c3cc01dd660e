package blocking

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/push"
	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

const intruder = "203.0.113.9"

// entry is an address on the list of an agent's wazuh-execd.
type entry struct {
	ends   time.Time
	isRule bool // the firewall has taken it
}

// machine models an agent as the comment of package block describes it.
type machine struct {
	host        agentapi.Host
	link        uint64 // 0 while it is disconnected
	start       int    // of its log collector
	entries     map[string]entry
	lines       []string // not yet sent
	commands    int
	arConf      string
	own         string // its own address
	isBroken    bool   // it lacks iptables
	isBusy      bool   // it answers no request
	isMute      bool   // it doesn't collect active-responses.log
	isReceiving bool   // its merged.mg is on the way
	offenders   bool   // it has <repeated_offenders>
}

func (m *machine) log(command, ip string, tag uint32, end string) {
	if m.isBroken && end == "Ended" {
		end = "The iptables file 'iptables' is not accessible"
	}
	if !m.isMute {
		m.lines = append(m.lines, "Starting", fmt.Sprintf(`{"command":%q,"parameters":{"alert":{"testudo_block":%d,"data":{"srcip":%q}}}}`, command, tag, ip), end)
	}
}

func (m *machine) run(ip string, timeout time.Duration, tag uint32) {
	e, isListed := m.entries[ip]
	if isListed && m.offenders {
		timeout = time.Hour
	}
	e.ends = time.Now().Add(timeout)
	if isListed {
		m.log("add", ip, tag, "Aborted")
	} else {
		e.isRule = !m.isBroken
		m.log("add", ip, tag, "Ended")
	}
	m.entries[ip] = e
}

// reload ends all blocks without a trace in the log.
func (m *machine) reload() {
	clear(m.entries)
	m.start++
	m.arConf = responseLine
}

func (m *machine) blocks(ip string) bool { return m.entries[ip].isRule }

// world is a master with agents, for use in a synctest bubble.
type world struct {
	t         testing.TB
	home      confine.Dir
	machines  []*machine
	protected map[string]string
	doubt     string // why any address may be protected
	links     uint64
	node      *Node
	master    *Master
}

func newWorld(t testing.TB, groups ...string) *world {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(Table.Path())), 0o750))
	home, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	w := &world{t: t, home: home, protected: map[string]string{}}
	w.node = NewNode(w)
	w.node.Port = w
	w.node.SendFile = w.sendFile
	w.node.Ask = w.ask
	for _, group := range groups {
		w.enrol(group)
	}
	w.failOver()
	return w
}

// failOver replaces the master with one that has only the table.
func (w *world) failOver() {
	w.master = NewMaster(Config{
		Node:         w.node,
		Tables:       ledgertest.Master(w.home, nil),
		Cluster:      &fanout.Cluster{Self: "a"},
		Agents:       w,
		ReadCommands: func() (string, error) { return responseLine, nil },
		Log:          slog.New(slog.DiscardHandler),
	})
}

func (w *world) enrol(group string) *machine {
	id := agent.ID(len(w.machines) + 1)
	m := &machine{entries: map[string]entry{}}
	m.host = agentapi.Host{ID: id, Groups: []string{group}, Version: "Wazuh v4.14.7"}
	m.host.Presence = agentapi.Presence{Name: group + id.String(), Node: "a", IsActive: true}
	w.machines = append(w.machines, m)
	w.connect(m)
	return m
}

func (w *world) connect(m *machine) {
	w.links++
	m.link = w.links
}

func (w *world) machine(id string) *machine {
	number, _ := strconv.Atoi(id)
	return w.machines[number-1]
}

func (w *world) Hosts(context.Context) (hosts []agentapi.Host, _ error) {
	for _, m := range w.machines {
		hosts = append(hosts, m.host)
	}
	return hosts, nil
}

func (w *world) HasGroup(name string) (bool, error) { return name != "absent", nil }
func (w *world) WhyProtected(_ context.Context, ip string) string {
	return cmp.Or(w.protected[ip], w.doubt)
}
func (w *world) WhyLift(_ context.Context, ip string) string { return w.protected[ip] }
func (w *world) Stay(string) listener.Stay                   { return listener.Stay{} }
func (w *world) Submit(context.Context, []byte) error        { return nil }

func (w *world) Owners(_ context.Context, ids []agent.ID, ips ...string) (map[agent.ID]string, error) {
	owners := map[agent.ID]string{}
	for _, id := range ids {
		if w.machines[id-1].own == ips[0] {
			owners[id] = "it is its own"
		}
	}
	return owners, nil
}

func (w *world) Link(id agent.ID) (listener.Link, bool) {
	m := w.machines[id-1]
	return listener.Link{Number: m.link, IsLive: true}, m.link != 0
}

func (w *world) ask(_ context.Context, id string, _ []byte) ([]byte, error) {
	if m := w.machine(id); m.link == 0 || m.isBusy {
		return nil, context.DeadlineExceeded
	}
	return fmt.Appendf(nil, `{"error":0,"data":{"global":{"start":"%d","files":[`, w.machine(id).start), nil
}

// responseLine is the master's ar.conf. It has no line end, as after an edit by hand.
const responseLine = "note600 - note - 600"

func (w *world) sendFile(id agent.ID, _ string, content []byte) error {
	m := w.machines[id-1]
	if m.isReceiving {
		return push.ErrBusy
	}
	m.arConf = string(content)
	return nil
}

func (w *world) Send(id string, message []byte) error {
	var c struct {
		Command    string
		Parameters struct {
			Alert struct {
				Tag  uint32 `json:"testudo_block"`
				Data struct{ SrcIP string }
			}
		}
	}
	check.Must(w.t, json.Unmarshal([]byte(strings.TrimPrefix(string(message), "#!-execd ")), &c))
	seconds := strings.TrimPrefix(c.Command, block.CommandPrefix)
	m := w.machine(id)
	if !strings.HasPrefix(m.arConf, responseLine) || !strings.Contains(m.arConf, "\n"+c.Command+" - firewall-drop - "+seconds+"\n") {
		w.t.Errorf("ar.conf lacks the response, or %s:\n%s", c.Command, m.arConf)
	}
	timeout, _ := time.ParseDuration(seconds + "s")
	m.commands++
	m.run(c.Parameters.Alert.Data.SrcIP, timeout, c.Parameters.Alert.Tag)
	return nil
}

// tick lets the time between two rounds pass on the agents and the node.
func (w *world) tick(interval time.Duration) {
	time.Sleep(interval)
	for _, m := range w.machines {
		for ip, e := range m.entries {
			if time.Now().After(e.ends) {
				delete(m.entries, ip)
				m.log("delete", ip, 0, "Ended")
			}
		}
		for ; m.link != 0 && len(m.lines) > 0; m.lines = m.lines[1:] {
			event := fmt.Sprintf("1:[%s] (a) any->logs/active-responses.log:2027/01/08 10:00:00 bin/firewall-drop: %s", m.host.ID, m.lines[0])
			check.Must(w.t, w.node.Tap(w).Submit(w.t.Context(), []byte(event)))
		}
	}
	for _, id := range w.node.dueAgents() {
		w.node.probe(w.t.Context(), id)
	}
}

// pass lets time pass with rounds, and calls each function after each round. To keep long periods cheap, rounds are
// further apart in their middle.
func (w *world) pass(d time.Duration, each ...func()) {
	const edge, stride = 5 * time.Minute, time.Minute
	start := time.Now()
	for end := start.Add(d); time.Now().Before(end); {
		if time.Since(start) > edge && time.Until(end) > edge {
			w.tick(stride)
		} else {
			w.tick(shortRound)
		}
		check.Must(w.t, w.master.withState(w.t.Context(), func() error { return w.master.round(w.t.Context()) }))
		for _, f := range each {
			f()
		}
	}
}

func decode[T any](r result.Result, err error) (*T, error) {
	if err != nil {
		return nil, err
	}
	var answer struct{ Data T }
	return &answer.Data, json.Unmarshal(r.(*result.Plain).Body, &answer)
}

func callOf(p rbac.Permissions) *dapi.Call { return &dapi.Call{User: "ann", Permissions: p} }

func (w *world) tryBlock(p rbac.Permissions, r block.Request) (*block.Block, error) {
	return decode[block.Block](w.master.addBlock(w.t.Context(), callOf(p), addArgs{Request: r, Client: "::ffff:198.51.100.1"}))
}

// block blocks the intruder on all agents, and returns the block's id.
func (w *world) block(duration string) string {
	w.t.Helper()
	b, err := w.tryBlock(rbac.All(), block.Request{IP: intruder, All: true, Duration: duration, Reason: "a secret"})
	check.Must(w.t, err)
	return b.ID
}

func (w *world) lift(id string) {
	w.t.Helper()
	_, err := w.master.liftBlock(w.t.Context(), callOf(rbac.All()), liftArgs{ID: id})
	check.Must(w.t, err)
}

func (w *world) get(id string) *block.Block {
	w.t.Helper()
	b, err := decode[block.Block](w.master.getBlock(w.t.Context(), callOf(rbac.All()), blockArgs{ID: id}))
	check.Must(w.t, err)
	return b
}

// want checks a block's state and summary, and that each agent that counts as confirmed blocks the address.
func (w *world) want(id, want string) {
	w.t.Helper()
	b := w.get(id)
	if got := string(b.State) + ": " + b.Summary(); got != want {
		w.t.Fatalf("got %q, want %q: %+v", got, want, b.Agents)
	}
	for _, a := range b.Agents {
		if blocks := w.machine(a.ID).blocks(b.IP.String()); a.Outcome == block.Confirmed && !blocks || a.Outcome == block.Removed && blocks {
			w.t.Fatalf("agent %s counts as %s, which is untrue", a.ID, a.Outcome)
		}
	}
}

func (w *world) agentBlock(m *machine) agentBlock {
	return w.master.state.agentBlocks[agentAddress{m.host.ID, netip.MustParseAddr(intruder)}]
}
