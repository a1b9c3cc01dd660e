//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/testkit/check"
)

// agentSet tracks the agents of a test cluster: the node that each reports to, and the
// groups that the master has assigned to it.
type agentSet struct {
	c      *cluster
	at     map[int]*node
	groups map[int][]string
}

// groupNames returns the groups that the tests use.
func groupNames() []string { return []string{"default", "web", "db_1", "Paris.2"} }

// newAgentSet writes the keys of count agents and the group directories to the master's
// directory. It spreads the agents over the workers, or puts them on the master if
// there are none. Call it before the cluster starts.
func newAgentSet(c *cluster, count int) *agentSet {
	k := &agentSet{c: c, at: map[int]*node{}, groups: map[int][]string{}}
	c.explain(explanation{"our worker", `wazuh-db: WARNING: The groups were empty right after the set for agent`,
		"a Testudo worker gets all agents on connecting, which may be before the test assigns their groups"})
	var keys strings.Builder
	for id := 1; id <= count; id++ {
		fmt.Fprintf(&keys, "%03d %s any %s\n", id, agentName(id), agentKey(id))
		k.at[id] = c.master
		if len(c.workers) > 0 {
			k.at[id] = c.workers[id%len(c.workers)]
		}
	}
	c.master.write(keysFile, keys.String())
	for _, group := range groupNames() {
		c.master.write(shared+group+"/agent.conf", "<agent_config>\n</agent_config>\n")
	}
	return k
}

func agentName(id int) string { return fmt.Sprintf("agent-%04d.example", id) }
func agentKey(id int) string  { return fmt.Sprintf("%064x", id) }

// ids returns the sorted IDs of the agents on a node, or of all agents if at is nil.
func (k *agentSet) ids(at *node) []int {
	var ids []int
	for id, n := range k.at {
		if at == nil || n == at {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// enrol waits until all databases have rows for all agents and groups. It inserts the
// rows itself on nodes that rely on Wazuh's other daemons for that.
func (k *agentSet) enrol() {
	k.c.t.Helper()
	k.c.waitEqual()
	for _, n := range k.c.nodes() {
		if !n.followsFiles() {
			k.insert(n)
		}
		check.Within(k.c.t, waitTimeout, func() string { return k.hasRows(n) })
	}
}

func (k *agentSet) insert(n *node) {
	k.c.t.Helper()
	var requests []string
	for _, group := range groupNames() {
		requests = append(requests, "global insert-agent-group "+group)
	}
	for _, id := range k.ids(nil) {
		requests = append(requests, "global insert-agent "+text(map[string]any{
			"id": id, "name": agentName(id), "register_ip": "any", "internal_key": agentKey(id), "date_add": 1700000000,
		}))
	}
	n.execAll(requests)
}

func (k *agentSet) hasRows(n *node) string {
	agents, err := n.rows("SELECT count(*) AS n FROM agent WHERE id > 0 ORDER BY 1")
	if err != nil {
		return err.Error()
	}
	groups, err := n.rows("SELECT count(*) AS n FROM `group` ORDER BY 1")
	if err != nil {
		return err.Error()
	}
	have := fmt.Sprint(agents[0]["n"], " agents, ", groups[0]["n"], " groups")
	if want := fmt.Sprint(len(k.at), " agents, ", len(groupNames()), " groups"); have != want {
		return fmt.Sprintf("%s has %s, want %s", n, have, want)
	}
	return ""
}

// text encodes v as JSON without HTML escaping.
func text(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // can't fail: the tests pass only encodable values
	return strings.TrimSpace(b.String())
}

// report writes each agent's full data to the database of its node. Each value of round
// gives different data.
func (k *agentSet) report(round int, ids []int) {
	k.c.t.Helper()
	requests := map[*node][]string{}
	for _, id := range ids {
		n := k.at[id]
		requests[n] = append(requests[n], "global update-agent-data "+text(k.data(id, round)))
	}
	for n, all := range requests {
		n.execAll(all)
	}
}

// data returns the data that an agent reports. It includes quotes, backslashes and
// non-ASCII text.
func (k *agentSet) data(id, round int) map[string]any {
	data := map[string]any{
		"id": id, "os_name": "Débian GNU/Linux", "os_version": "12", "os_major": "12", "os_platform": "debian",
		"os_codename": "\"book\\worm\"", "os_uname": "Linux |" + agentName(id) + " |6.1.0 |#1 SMP |x86_64", "os_arch": "x86_64",
		"version": "Wazuh v4.7.5", "config_sum": fmt.Sprintf("%032x", id), "merged_sum": fmt.Sprintf("%032x", round),
		"manager_host": "host of " + k.at[id].name, "node_name": k.at[id].name, "agent_ip": fmt.Sprintf("10.%d.%d.%d", round, id/250, id%250),
		"connection_status": "active", "sync_status": "syncreq", "group_config_status": "synced",
	}
	if k.at[id].role == master { // a master's own agents need no synchronisation
		data["sync_status"] = "synced"
	}
	if id%7 == 0 { // some agents omit a field
		delete(data, "os_codename")
		data["group_config_status"] = "not synced"
	}
	if id%5 != 0 {
		data["labels"] = fmt.Sprintf("\"Standort\":Köln – 東京 🐢 %d\n!hidden:'it''s' \\ \"quoted\": yes\n#\"_agent\":%d\nround:%d\n", id, id, round)
	}
	return data
}

// stayAlive writes a keep-alive for each agent.
func (k *agentSet) stayAlive(ids []int) {
	k.c.t.Helper()
	k.update("update-keepalive", "syncreq_keepalive", ids, map[string]any{"connection_status": "active"})
}

// disconnect marks the agents as disconnected, as after a clean agent shutdown.
func (k *agentSet) disconnect(ids []int) {
	k.c.t.Helper()
	k.update("update-connection-status", "syncreq_status", ids, map[string]any{"connection_status": "disconnected", "status_code": 3})
}

// update changes the agents' rows and sets their sync_status as Wazuh's daemons do: to
// briefMark on nodes of 4.13 and later, and to "syncreq" on earlier ones.
func (k *agentSet) update(verb, briefMark string, ids []int, members map[string]any) {
	k.c.t.Helper()
	requests := map[*node][]string{}
	for _, id := range ids {
		members := maps.Clone(members)
		members["id"], members["sync_status"] = id, "syncreq"
		if k.at[id].release().HasStatesObject() {
			members["sync_status"] = briefMark
		}
		requests[k.at[id]] = append(requests[k.at[id]], "global "+verb+" "+text(members))
	}
	for n, all := range requests {
		n.execAll(all)
	}
}

// assign sets agents' groups in the master's database, as the API and enrolment do.
func (k *agentSet) assign(groups map[int][]string) {
	k.c.t.Helper()
	k.setGroups(k.c.master, "syncreq", groups)
	maps.Copy(k.groups, groups)
}

// setGroups sets agents' groups in one node's database, with the given sync status.
func (k *agentSet) setGroups(n *node, sync string, groups map[int][]string) {
	k.c.t.Helper()
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(groups)), 400) {
		data := make([]map[string]any, 0, len(ids))
		for _, id := range ids {
			data = append(data, map[string]any{"id": id, "name": agentName(id), "groups": groups[id]})
		}
		n.exec("global set-agent-groups " + text(map[string]any{"mode": "override", "sync_status": sync, "data": data}))
	}
}

// someGroups maps each agent to one of six group combinations. A different value of
// turn shifts every agent to another combination.
func someGroups(ids []int, turn int) map[int][]string {
	all := groupNames()
	combinations := [][]string{all[:1], all[1:2], all[:2], {all[2], all[0]}, all, {all[3], all[1]}}
	groups := map[int][]string{}
	for _, id := range ids {
		groups[id] = combinations[(id+turn)%len(combinations)]
	}
	return groups
}
