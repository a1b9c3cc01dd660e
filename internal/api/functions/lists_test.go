package functions

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/agent"
)

// expect runs an agent function and compares the summary of its answer with want.
func (w *world) expect(function, args, want string) {
	w.t.Helper()
	r, err := w.call(function, args, everything)
	if err != nil {
		w.t.Errorf("%s %s: %v", function, args, err)
	} else if got := summary(w.t, r); got != want {
		w.t.Errorf("%s %s\ngives %s\nwant  %s", function, args, got, want)
	}
}

func TestAgents_Versions(t *testing.T) {
	forBothDatabases(t, func(t *testing.T, w *world) {
		for id, v := range [][3]string{
			{"4.9.0", "12", "12"}, {"4.9.0", "10", "10.0.19045"}, {"4.10.1", "10", "10.0.9200"}, {"4.7.5", "8", "8.10"}, {"4.7.10", "", "rolling"},
		} {
			report := strings.NewReplacer("4.7.5", v[0], `major":"12`, `major":"`+v[1], `version":"12`, `version":"`+v[2]).
				Replace(fmt.Sprintf(reported, id, "m3", "active", recordedAt+1))
			if err := w.store.SetSyncInfo(t.Context(), []byte("["+report+"]")); err != nil {
				t.Fatal(err)
			}
		}
		const four = `{"agent_list": ["001", "002", "003", "004"]`
		for args, want := range map[string]string{
			`"sort_by": ["version"]`:      "3 4 1 2 of 4",
			`"sort_by": ["os.major"]`:     "4 3 1 2 of 4",
			`"sort_by": ["os.version"]`:   "4 3 2 1 of 4",
			`"q": "version<4.9.0"`:        "3 4 of 2",
			`"q": "version>Wazuh v4.9"`:   "2 of 1",
			`"q": "os.major<10"`:          "3 of 1",
			`"q": "os.version>8.9"`:       "1 2 3 of 3",
			`"q": "os.version>10.0.9999"`: "1 of 1",
		} {
			w.expect("get_agents", four+", "+args+"}", want)
		}
		const highest = `, "sort_by": ["version"], "sort_ascending": false, "limit": 1}`
		w.expect("get_agents", four+`, "select": ["version"], "distinct": true`+highest, `{"version":"Wazuh v4.10.1"} of 4`)
		w.expect("get_distinct_agents", four+`, "fields": ["version"]`+highest, `{"version":"Wazuh v4.10.1","count":1} of 4`)
		w.expect("get_outdated_agents", four+"}", "3 4 of 2")
	})
}

func TestAgents_BeyondOnePage(t *testing.T) {
	w := newWorld(t)
	var inserts sync.WaitGroup
	for id := agent.ID(500); id <= 1000; id++ {
		inserts.Go(func() {
			if err := w.store.InsertAgent(t.Context(), agentdb.NewAgent{ID: id, Name: id.String(), DateAdd: 1}); err != nil {
				t.Error(err)
			}
		})
	}
	inserts.Wait()
	for args, want := range map[string]int{`{}`: 500, `{"limit": null}`: 514, `{"limit": null, "offset": 1, "q": "id>1"}`: 511} {
		r, err := w.call("get_agents", args, everything)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(r.(*result.Affected).Items); got != want {
			t.Errorf("%s: %d agents, want %d", args, got, want)
		}
	}
	w.expect("get_agents_keys", `{"agent_list": ["1000", "999"]}`, "999 1000 of 2")
}

// The value "null" has a special meaning in filters, but a group named "null" is an
// ordinary group.
func TestAgents_GroupNamedNull(t *testing.T) {
	w := newWorld(t)
	w.write("etc/shared/null/agent.conf", emptyConf)
	w.expect("get_agents_in_group", `{"group_list": ["null"]}`, " of 0")
}

func TestNodes_BeyondOnePage(t *testing.T) {
	workers := make([]member.Member, 600)
	for i := range workers {
		workers[i] = member.Member{Name: fmt.Sprint("w", i), Type: "worker", Version: fmt.Sprintf("4.%d.0", i)}
	}
	nodes := nodeinfo.NewMaster(nodeinfo.MasterConfig{Name: "m", Members: func() []member.Member { return workers }})
	table := Table(Deps{Nodes: nodes})
	f := table[slices.IndexFunc(table, func(f dapi.Function) bool { return f.Name == "get_nodes_info" })]
	for args, want := range map[string]int{
		`{"limit": null}`: 601, `{"limit": null, "q": "type=worker"}`: 600, `{"q": "version>4.598.0"}`: 1,
		`{"sort": {"fields": ["version"], "order": "desc"}, "limit": 1}`: 1,
	} {
		r, err := f.Run(t.Context(), &dapi.Call{Permissions: rbac.All()}, json.RawMessage(args))
		if err != nil {
			t.Fatal(err)
		}
		if items := r.(*result.Affected).Items; len(items) != want || !bytes.Contains(items[want-1], []byte("w599")) {
			t.Errorf("%s: %d nodes, want %d that end with w599", args, len(items), want)
		}
	}
}
