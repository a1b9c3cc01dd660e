package wdb

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
)

func TestServer_FollowsTheRelease(t *testing.T) {
	stored := wazuhversion.NewCurrent(wazuhversion.Baseline)
	w := newWorld(t, Options{Release: stored})
	w.want(`global insert-agent {"id":1,"name":"one","date_add":5,"group":"a/b"}`, "ok")
	const groups, badInsert = `global sync-agent-groups-get {"condition":"all"}`, `global insert-agent {"id":2,"name":"two","date_add":5,"group":"a,.."}`
	counted := func(verb string) bool { return strings.Contains(w.ask(`{"command":"getstats"}`), `"`+verb+`":`) }

	w.want(groups, `ok [{"data":[{"id":1,"groups":[]}]}]`)
	w.want("global get-all-agents x", "err Invalid arguments 'last_id' not found")
	if !counted("vuln_cves") || counted("syscollector_users") {
		t.Error(w.ask(`{"command":"getstats"}`))
	}

	stored.Set(wazuhversion.Newest)
	w.want(groups, `ok [{"data":[{"id":1,"name":"one","groups":[]}]}]`)
	w.want("global get-all-agents x", "err Invalid arguments 'last_id' or 'context' not found")
	w.want(badInsert, "err Cannot execute Global database query; invalid group name")
	if counted("vuln_cves") || !counted("syscollector_users") {
		t.Error(w.ask(`{"command":"getstats"}`))
	}
}

func TestServer_DeleteGroupWithoutDefault(t *testing.T) {
	for r, want := range map[wazuhversion.Release]string{wazuhversion.Baseline: "ok", {Major: 4, Minor: 8}: "err Error deleting group in global.db."} {
		w := newWorld(t, Options{Release: wazuhversion.NewCurrent(r)})
		w.want(`global insert-agent {"id":1,"name":"one","date_add":5}`, "ok")
		w.want("global insert-agent-group web", "ok")
		w.want("global insert-agent-group db", "ok")
		w.want(`global set-agent-groups {"mode":"override","data":[{"id":1,"groups":["web","db"]}]}`, "ok")
		w.want("global delete-group web", "ok")
		w.want("global delete-group db", want)
		w.want("global select-groups", "ok []")
	}
}

func TestServer_AgentsContext(t *testing.T) {
	w := newWorld(t, Options{})
	w.want(`global insert-agent {"id":1,"name":"line\nfeed","date_add":5}`, "ok")
	w.want(`global update-status-code {"id":1,"status_code":0,"version":"v4.14.7","sync_status":"syncreq_status"}`, "ok")
	c := newRawClient(t, w.socket)
	got := c.ask("global get-all-agents context")
	for range 2 {
		message, err := receive(c.conn)
		if err != nil {
			t.Fatal(err)
		}
		got += " | " + message
	}
	if want := `due {"id":0,"name":"localhost","ip":"127.0.0.1"} | due {"id":1,"version":"v4.14.7","name":"line\nfeed"} | ok []`; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestTakeNamed(t *testing.T) {
	all, names := make([]namedGroups, 1000), map[agent.ID]string{}
	for i := range all {
		all[i] = namedGroups{ID: new(agent.ID(i)), Name: "the master's", Groups: []string{}}
		names[agent.ID(i+1)] = fmt.Sprintf("%0128d", i+1)
	}
	list, rest, err := takeNamed(all, names)
	want := `[{"id":0,"groups":[]},{"id":1,"name":"` + names[1] + `","groups":[]},`
	if err != nil || !strings.HasPrefix(string(list), want) || len(list) > MaxRequest-100 || strings.Count(string(list), `"id"`)+len(rest) != len(all) {
		t.Errorf("%d bytes, %d left, %v: %.300s", len(list), len(rest), err, list)
	}
}
