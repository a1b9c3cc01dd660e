//go:build interop

package interop

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/check"
)

// tables holds the agent data of one database.
type tables struct {
	agents map[int]row
	labels map[int][]string
	groups map[int][]string // each agent's groups, ordered by priority
	names  []string         // names of all groups
	hash   string           // checksum of all group assignments
}

// readTables reads a node's database with SQL queries that both implementations accept.
func (n *node) readTables() (*tables, error) {
	c, err := n.dialDatabase()
	if err != nil {
		return nil, err
	}
	defer c.conn.Close()
	t := &tables{agents: map[int]row{}, labels: map[int][]string{}, groups: map[int][]string{}}
	for statement, take := range map[string]func(id int, r row){
		"SELECT * FROM agent WHERE id AGENTS": func(id int, r row) { t.agents[id] = r },
		"SELECT id, key, value FROM labels WHERE id AGENTS ORDER BY id, key": func(id int, r row) {
			t.labels[id] = append(t.labels[id], fmt.Sprintf("%v=%v", r["key"], r["value"]))
		},
		"SELECT id_agent AS id, name FROM belongs JOIN `group` g ON g.id = id_group WHERE id_agent AGENTS ORDER BY id_agent, priority": func(id int, r row) {
			t.groups[id] = append(t.groups[id], fmt.Sprint(r["name"]))
		},
	} {
		if err := c.rowsOfAgents(statement, take); err != nil {
			return nil, err
		}
	}
	names, err := c.rows("SELECT name FROM `group` ORDER BY name")
	if err != nil {
		return nil, err
	}
	for _, r := range names {
		t.names = append(t.names, fmt.Sprint(r["name"]))
	}
	t.hash, err = c.exec(askHash)
	return t, err
}

// askHash is the request for the checksum of all group assignments.
const askHash = `global sync-agent-groups-get {"get_global_hash": true}`

// waitAlike waits until all databases agree about the agents.
func (k *agentSet) waitAlike() {
	k.c.t.Helper()
	check.Within(k.c.t, waitTimeout, func() string {
		began := time.Now()
		why := k.differ()
		if why != "" {
			<-time.After(2 * time.Since(began)) // back off: the queries slow the nodes down
			for _, n := range k.c.nodes() {
				why += n.tail()
			}
		}
		return why
	})
}

// differ describes a difference between the nodes' databases, or between the master's
// groups and those that the test assigned. It returns "" if there is none.
func (k *agentSet) differ() string {
	if why := k.quickDiffer(); why != "" {
		return why
	}
	m, err := k.c.master.readTables()
	if err != nil {
		return err.Error()
	}
	if !reflect.DeepEqual(k.groups, m.groups) {
		return "groups were lost on the master: " + short(gocmp.Diff(k.groups, m.groups))
	}
	for _, w := range k.c.workers {
		got, err := w.readTables()
		if err != nil {
			return err.Error()
		}
		if why := k.differAt(w, m, got); why != "" {
			return fmt.Sprintf("%s and the master differ: %s", w, why)
		}
	}
	return ""
}

// quickDiffer is a cheap version of differ. It checks only that the group checksums
// match and that no agent is waiting to be synchronised.
func (k *agentSet) quickDiffer() string {
	first := ""
	for _, n := range k.c.nodes() {
		marked, hash, err := n.syncSummary()
		if err != nil {
			return err.Error()
		}
		if first = cmp.Or(first, hash); marked > 0 || hash != first {
			return fmt.Sprintf("%s has yet to send %d agents, its checksum is %s, the master's %s", n, marked, hash, first)
		}
	}
	return ""
}

// syncSummary returns the number of agents waiting to be synchronised and the group
// checksum.
func (n *node) syncSummary() (marked int, hash string, err error) {
	c, err := n.dialDatabase()
	if err != nil {
		return 0, "", err
	}
	defer c.conn.Close()
	rows, err := c.rows("SELECT count(*) AS n FROM agent WHERE id > 0 AND (sync_status != 'synced' OR group_sync_status != 'synced')")
	if err != nil {
		return 0, "", err
	}
	hash, err = c.exec(askHash)
	return number(rows[0]["n"]), hash, err
}

// differAt compares the master's tables with those of one worker.
func (k *agentSet) differAt(w *node, m, got *tables) string {
	for id := range k.at { // ignore date_add: it is the time at which each node first saw the key
		delete(m.agents[id], "date_add")
		delete(got.agents[id], "date_add")
	}
	if m.hash != got.hash {
		return fmt.Sprintf("checksums %s and %s", m.hash, got.hash)
	}
	if !reflect.DeepEqual(m.groups, got.groups) || !slices.Equal(m.names, got.names) {
		return short(gocmp.Diff(m.groups, got.groups) + gocmp.Diff(m.names, got.names))
	}
	for id, n := range k.at {
		want, have := m.agents[id], got.agents[id]
		switch {
		case n != w: // the agent is on another node, so w knows only its registration and groups
			want, have = identity(want), identity(have)
		case !slices.Equal(m.labels[id], got.labels[id]):
			return fmt.Sprintf("labels of agent %d: %s", id, gocmp.Diff(m.labels[id], got.labels[id]))
		case want["node_name"] != w.name:
			return fmt.Sprintf("agent %d is at %v", id, want["node_name"])
		}
		if n == w {
			w.overlookRelease(want, have)
		}
		if !maps.Equal(want, have) { // gocmp.Equal is too slow for thousands of agents
			return fmt.Sprintf("agent %d: %s", id, gocmp.Diff(want, have))
		}
		if want["group_sync_status"] != "synced" || want["sync_status"] != "synced" && n == w {
			return fmt.Sprintf("agent %d is still to be sent", id)
		}
	}
	return ""
}

// overlookRelease edits two copies of an agent's row, the master's and worker n's, to
// remove the differences that are normal for n's release.
func (n *node) overlookRelease(atMaster, own row) {
	if !n.release().Since(4, 6, 0) {
		delete(atMaster, "status_code") // releases before 4.6 lack this column
		delete(own, "status_code")
	}
	if !n.release().HasStatesObject() {
		return
	}
	// Tolerate two differences: Wazuh turns NULL into "" in transit, and last_keepalive may
	// lag because a partial update doesn't include it.
	maps.DeleteFunc(atMaster, func(column string, value any) bool { return value == "" && own[column] == nil })
	if lag := number(own["last_keepalive"]) - number(atMaster["last_keepalive"]); max(lag, -lag) < 30 {
		own["last_keepalive"] = atMaster["last_keepalive"]
	}
}

// identity returns the columns of an agent row that are the same on all nodes.
func identity(r row) row {
	known := row{}
	for _, column := range []string{"id", "name", "register_ip", "internal_key", "group", "group_hash", "group_sync_status"} {
		if value, ok := r[column]; ok {
			known[column] = value
		}
	}
	return known
}

// short truncates a diff to 24 lines.
func short(diff string) string {
	lines := strings.SplitN(diff, "\n", 25)
	return strings.Join(lines[:min(24, len(lines))], "\n")
}

// verify waits until the databases agree, and checks that they still do once the files
// are in sync. It then runs the cluster's general checks (cluster.verify).
func (k *agentSet) verify() {
	k.c.t.Helper()
	k.waitAlike()
	k.c.waitInStep()
	if why := k.differ(); why != "" {
		k.c.t.Error("the databases differ again: ", why)
	}
	k.c.verify()
}
