package datamove

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// world is agent 001 and the nodes a, b and c, in virtual time.
type world struct {
	t       *testing.T
	a, b, c *node

	at       *node
	number   uint64
	packages names
	rows     int // that the agent has sent on request

	mu        sync.Mutex // also guards the nodes' line, isBehind and isUp
	disturbed time.Time
	inbox     []string
	settings  map[string]string // the agent's reply to each request
}

type node struct {
	*Keeper
	w              *world
	name, home     string
	line           Line
	isBehind, isUp bool
	heardEarlier   time.Time // by a release that kept no stays
	freezeAt       string    // the node freezes at the first request with this text; guarded by world.mu
	isFrozen       bool
	stop           func()
}

func inWorld(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t}
		w.a, w.b, w.c = &node{w: w, name: "a"}, &node{w: w, name: "b"}, &node{w: w, name: "c"}
		for _, n := range w.nodes() {
			n.rebuild()
		}
		w.pass(time.Second)
		test(w)
	})
}

func (w *world) nodes() []*node { return []*node{w.a, w.b, w.c} }

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// rebuild starts the node with an empty disk.
func (n *node) rebuild() {
	n.home = n.w.t.TempDir()
	n.start()
}

func (n *node) start() {
	t := n.w.t
	dir := filepath.Join(n.home, layout.DatabaseDir)
	check.Must(t, os.MkdirAll(dir, 0o750))
	home, err := confine.Open(n.home)
	check.Must(t, err)
	store, err := inventory.Open(inventory.Options{Dir: dir})
	check.Must(t, err)
	k := Open(Config{
		Home:          home,
		Databases:     store,
		Agents:        n,
		Analysis:      n,
		Cluster:       n,
		Registered:    func(agent.ID) bool { return true },
		WasHere:       func(context.Context, agent.ID) bool { return true },
		Earlier:       n.earlier,
		LastKeepalive: func(agent.ID) int64 { return n.heardEarlier.Unix() },
		Confirmed:     func(agent.ID, agenttable.Parts) {},
	})
	n.w.locked(func() {
		n.Keeper = k
		n.line = Line{}
		n.isUp = true
		n.w.disturbed = time.Now()
	})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { k.Run(ctx) })
	n.stop = sync.OnceFunc(func() {
		n.w.locked(func() { n.isUp, n.line.Connected = false, false })
		cancel()
		running.Wait()
		k.Close()
		check.Must(t, store.Close(), home.Close())
	})
	t.Cleanup(n.stop)
}

func (n *node) earlier(yield func(agent.ID, int64) bool) {
	if !n.heardEarlier.IsZero() {
		yield(1, n.heardEarlier.Unix())
	}
}

func (n *node) Line(agent.ID) (l Line) {
	n.w.locked(func() { l = n.line })
	return l
}

func (n *node) Send(_ agent.ID, command string) {
	n.w.locked(func() { n.w.inbox = append(n.w.inbox, command) })
}

func (n *node) Request(_ context.Context, _ agent.ID, request string) (reply []byte, _ error) {
	n.w.locked(func() { reply = []byte(n.w.settings[request]) })
	return reply, nil
}

func (n *node) HasEventsOf(agent.ID) (has bool) {
	n.w.locked(func() { has = n.isBehind })
	return has
}

func (*node) Memory(agent.ID) (Memory, error)  { return Memory{}, nil }
func (*node) SetMemory(agent.ID, Memory) error { return nil }

func (n *node) Ask(ctx context.Context, name string, request []byte) ([]byte, error) {
	var k *Keeper
	var isFrozen bool
	n.w.locked(func() {
		if other := n.w.nodes()[name[0]-'a']; other.isUp {
			if other.freezeAt != "" && strings.Contains(string(request), other.freezeAt) {
				other.isFrozen = true
			}
			k, isFrozen = other.Keeper, other.isFrozen
		}
	})
	if isFrozen {
		lifecycle.Sleep(ctx, 20*time.Second)
		return nil, context.DeadlineExceeded
	}
	if k == nil {
		return nil, errors.New("down")
	}
	return k.Answer(ctx, request)
}

func (n *node) AskAll(ctx context.Context, request []byte) Roll {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	roll := Roll{Replies: map[string]json.RawMessage{}}
	n.w.locked(func() { roll.Calm = time.Since(n.w.disturbed) })
	for _, other := range slices.DeleteFunc(n.w.nodes(), func(other *node) bool { return other == n }) {
		if reply, err := n.Ask(ctx, other.name, request); err == nil {
			roll.Replies[other.name] = reply
		} else {
			roll.Absent, roll.Calm = true, 0
		}
	}
	return roll
}

func (n *node) Query(ctx context.Context, request string) (string, error) {
	id, command := splitRequest(request)
	return n.c.Databases.Query(ctx, id, command)
}

func (n *node) Post(ctx context.Context, request string) error {
	id, command := splitRequest(request)
	return n.c.Databases.Post(ctx, id, command)
}

func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) moveTo(n *node) {
	if w.at != nil {
		w.locked(func() { w.at.line.Connected, w.inbox = false, nil })
	}
	w.at = n
	n.Arrive(1, w.number+1, w.number == 0, n.Line(1))
	w.count() // the start-up message
	w.count() // a keep-alive
}

func (w *world) count() {
	w.number++
	w.locked(func() { w.at.line = Line{Last: w.number, Heard: time.Now(), Connected: true} })
}

func (w *world) send(command string) string {
	w.t.Helper()
	w.count()
	answer, err := Watched{w.at.Keeper, w.at}.Query(w.t.Context(), "agent 001 "+command)
	if !strings.HasPrefix(answer, "ok") {
		w.t.Fatalf("%s: %s, %v", command, answer, err)
	}
	return strings.TrimSpace(answer[2:])
}

// names implements fakeagent.Rows.
type names []string

func (n names) Len() int              { return len(n) }
func (n names) Key(i int) string      { return n[i] }
func (n names) Checksum(i int) string { return n[i] }

func row(name string) string {
	return fmt.Sprintf(`{"name":%q,"version":"1","architecture":"all","format":"deb","item_id":%[1]q,"checksum":%[1]q}`, name)
}

func (w *world) install(packages ...string) {
	for _, name := range packages {
		w.packages = append(w.packages, name)
		w.send("dbsync packages INSERTED " + row(name))
	}
	slices.Sort(w.packages)
}

func (w *world) remove(name string) {
	w.packages = slices.DeleteFunc(w.packages, func(other string) bool { return other == name })
	w.send("dbsync packages DELETED " + row(name))
}

// answerFor lets the agent answer the node's questions about its system and packages for a while.
func (w *world) answerFor(d time.Duration) {
	for range d / time.Second {
		w.pass(time.Second)
		for _, question := range w.questions() {
			switch words := strings.Fields(question); words[0] {
			case "syscollector_osinfo":
				w.send(`syscollector_osinfo save2 {"attributes":{"os_name":"Debian","checksum":"1"},"index":"Debian"}`)
			case "syscollector_packages":
				var c fakeagent.Check
				check.Must(w.t, json.Unmarshal([]byte(words[3]), &c))
				w.react(c, words[2])
			}
		}
	}
}

func (w *world) questions() (list []string) {
	w.locked(func() { list, w.inbox = w.inbox, nil })
	return list
}

func (w *world) react(c fakeagent.Check, reply string) {
	checks, states := fakeagent.React(w.packages, c, reply)
	if reply == "no_data" || c.Begin == c.End { // the real agent can't split a wider range with one row
		for _, i := range states {
			w.rows++
			w.send(fmt.Sprintf(`syscollector_packages save2 {"attributes":%s,"index":%q}`, row(w.packages[i]), w.packages[i]))
		}
	}
	replies := make([]string, len(checks))
	for i, c := range checks {
		replies[i] = w.sendCheck(c)
	}
	for i, c := range checks {
		w.react(c, replies[i])
	}
}

func (w *world) sendCheck(c fakeagent.Check) string {
	return w.send("syscollector_packages " + c.Type + " " + string(c.Data()))
}

func (n *node) expectStale(parts agenttable.Parts, want bool) {
	t := n.w.t
	t.Helper()
	n.WaitHandover(t.Context(), 1)
	if got := n.Standing(t.Context(), 1, parts); got.IsStale != want {
		t.Fatalf("%s says %+v of %b, and its stale parts are %b", n.name, got, parts, n.StaleParts(1))
	}
}

// expectCurrent checks that the agent's node has exactly its packages, and says so.
func (w *world) expectCurrent() {
	w.t.Helper()
	w.at.expectStale(agenttable.Packages, false)
	var got names
	check.Must(w.t, w.at.c.Databases.Read(w.t.Context(), 1, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT name FROM sys_programs ORDER BY name", func(row *sqlitedb.Stmt) error {
			got = append(got, row.ColumnText(0))
			return nil
		})
	}))
	if !slices.Equal(got, w.packages) {
		w.t.Fatalf("%s has %v, want %v", w.at.name, got, w.packages)
	}
}
