package moduleapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
	"testudo/internal/testkit/sqlfile"
)

// fixture is a node with an embedded database that refuses SQL writes. Agents 001 and
// 002 have the data of testdata/agent.sql; 002 runs an old version on Windows. Agent 003
// has never connected, and 005 has a key but no row in the agent database.
type fixture struct {
	testing.TB
	dir    string
	server *wdb.Server
	cfg    Config
	stored *wazuhversion.Current
}

// newFixture creates the node. The statements add to the data of agents 001 and 002.
func newFixture(t testing.TB, statements ...string) *fixture {
	t.Helper()
	f := &fixture{TB: t, dir: shortdir.New(t), stored: new(wazuhversion.Current)}
	data := sqlfile.Agent(t, append(sqlfile.Read(t, "testdata/agent.sql"), statements...)...)
	keys := ""
	for _, id := range []int{1, 2, 3, 5} {
		keys += fmt.Sprintf("%03d host-%d any %064d\n", id, id, id)
	}
	for name, content := range map[string][]byte{"queue/db/001.db": data, "queue/db/002.db": data, "etc/client.keys": []byte(keys)} {
		check.Must(t, os.MkdirAll(filepath.Dir(f.path(name)), 0o770))
		check.Must(t, os.WriteFile(f.path(name), content, 0o660))
	}
	store := f.openAgents()
	inv, err := inventory.Open(inventory.Options{Dir: f.path("queue/db"), Release: f.stored})
	check.Must(t, err)
	root, err := os.OpenRoot(f.dir)
	check.Must(t, err)
	t.Cleanup(func() { check.Must(t, errors.Join(inv.Close(), root.Close())) })
	f.server = wdb.NewServer(store, inv, wdb.Options{Path: f.path(layout.DatabaseSocket)})
	reader := agentapi.New(agentapi.Config{Home: root, Database: agentapi.Embedded{Store: store}})
	f.cfg = Config{
		Home: root, Database: f.server, Agents: agentapi.NewChanges(agentapi.ChangeConfig{Home: root, Reader: reader}),
		Now: func() time.Time { return time.Unix(1700000450, 0) },
	}
	return f
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) openAgents() *agentdb.Store {
	store, err := agentdb.Open(f.Context(), agentdb.Options{Path: f.path("queue/db/global.db"), Master: true})
	check.Must(f, err)
	ended := make(chan error, 1)
	go func() { ended <- store.Run(context.WithoutCancel(f.Context())) }()
	f.Cleanup(func() { check.Must(f, errors.Join(store.Close(), <-ended)) })
	for id := range agent.ID(3) {
		check.Must(f, store.InsertAgent(f.Context(), agentdb.NewAgent{ID: id + 1, Name: "host-" + (id + 1).String(), DateAdd: 1}))
	}
	const state = `"node_name": "m", "last_keepalive": 1, "connection_status": "active", "disconnection_time": 0, "group_config_status": "synced", "status_code": 0`
	check.Must(f, store.SetSyncInfo(f.Context(), []byte(`[{"id": 1, "name": "host-001", "version": "Wazuh v4.7.5", "os_name": "Debian", `+state+`},
		{"id": 2, "name": "host-002", "version": "Wazuh v3.9.5", "os_name": "Microsoft Windows 10", `+state+`}]`)))
	return store
}

// useSocket makes the functions reach the database through its socket, as they reach an
// external one.
func (f *fixture) useSocket() {
	listener, err := f.server.Listen()
	check.Must(f, err)
	ended := make(chan error, 1)
	go func() { ended <- f.server.Serve(f.Context(), listener) }()
	client := wdb.Dial(f.path(layout.DatabaseSocket), wdb.ClientOptions{})
	f.Cleanup(func() { check.Must(f, errors.Join(client.Close(), <-ended)) })
	f.cfg.Database = client
}

// run calls a function, named without "wazuh.", with a JSON object as its arguments.
func (f *fixture) run(c *dapi.Call, name, args string) result.Outcome {
	f.Helper()
	list := New(f.cfg).Functions()
	i := slices.IndexFunc(list, func(function dapi.Function) bool { return function.Key() == "wazuh."+name })
	r, err := list[i].Run(f.Context(), c, json.RawMessage(args))
	if err != nil {
		return result.Outcome{Err: result.Origin{Node: c.Node, Readable: true}.Blame(err)}
	}
	return result.Outcome{Result: r}
}

// ask is like run for a user with all permissions. call holds the function's name and
// its arguments without the braces; the default agent is 001.
func (f *fixture) ask(call string) result.Outcome {
	f.Helper()
	name, args, _ := strings.Cut(call, " ")
	if !strings.Contains(args, "agent_list") {
		args = strings.TrimSuffix(`"agent_list": ["001"],`+args, ",")
	}
	return f.run(&dapi.Call{Permissions: rbac.All()}, name, "{"+args+"}")
}

// compact makes JSON easier to read in a table of tests.
var compact = strings.NewReplacer(`{"__wazuh_datetime__": `, "{date ", `": `, ":", `"`, "")

// summary formats an outcome as "ITEMS of TOTAL | CODE [FAILED IDS]" or "error CODE".
func summary(o result.Outcome) string {
	if o.Err != nil {
		return fmt.Sprint("error ", int(o.Err.Code))
	}
	r := o.Result.(*result.Affected)
	var b strings.Builder
	for _, item := range r.Items {
		b.WriteString(compact.Replace(string(item)) + " ")
	}
	fmt.Fprint(&b, "of ", r.Total)
	for _, failure := range r.Failed {
		fmt.Fprint(&b, " | ", int(failure.Err.Code), " ", failure.IDs)
	}
	return b.String()
}

// expect makes each call in turn, and compares the summary of its outcome.
func (f *fixture) expect(cases []struct{ call, want string }) {
	f.Helper()
	for _, c := range cases {
		if got := summary(f.ask(c.call)); got != c.want {
			f.Errorf("%s\ngives %s\nwant  %s", c.call, got, c.want)
		}
	}
}
