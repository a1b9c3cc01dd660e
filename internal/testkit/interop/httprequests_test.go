//go:build interop

package interop

import (
	"net/http"
	"slices"
	"strings"

	"testudo/internal/api/contract"
)

// httpRequests returns the requests of TestHTTP, each as "METHOD TARGET [BODY]".
func httpRequests() []string {
	return slices.Concat(plainReads(), lines(otherReads), lines(badRequests), lines(writes))
}

func lines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }

// laterReads lists the GET operations that were added after Wazuh 4.7.5.
var laterReads = []string{
	"checkVersion", "checkUninstall", "countAgents", "getGroupFile", "listAccounts", "listAccountGroups", "listServices", "listBrowserExtensions",
}

// ownTags are the tags of the operations that Wazuh lacks.
var ownTags = []string{
	"Alerts", "Blocks", "Checklist", "Coverage", "Destinations", "Files", "Fleet", "Settings", "Silences", "Sources", "Trust",
}

// plainReads returns a request for each GET operation. An operation on an agent or a node
// gets two requests: one for the Testudo worker and one for the Wazuh worker.
func plainReads() (requests []string) {
	values := strings.NewReplacer(
		"/rules/files/{filename}", "/rules/files/local_rules.xml", "/decoders/files/{filename}", "/decoders/files/local_decoder.xml",
		"{filename}", "audit-keys", "{file_name}", "agent.conf", "{group_id}", "web", "stats/{component}", "stats/logcollector",
		"{component}", "com", "{configuration}", "internal", "{requirement}", "gdpr", "{policy_id}", "cis", "{field}", "cve",
	)
	for _, op := range contract.All() {
		isOwn := slices.Contains(ownTags, op.Tag) || op.ID == "getCommandReport" || op.ID == "listAPITokens"
		if op.Method != http.MethodGet || op.Credentials == contract.Basic || slices.Contains(laterReads, op.ID) || isOwn {
			continue
		}
		request := "GET " + values.Replace(op.Path)
		if op.Param("limit") != nil {
			request += "?limit=20"
		}
		if op.Param("limit") != nil && op.Param("wait_for_complete") != nil {
			request += "&wait_for_complete=true" // turn off the timeout: on a busy machine, Wazuh needs over 10 s to read its rules
		}
		requests = append(requests, slices.Compact([]string{
			strings.NewReplacer("{agent_id}", "001", "{node_id}", "w2").Replace(request),
			strings.NewReplacer("{agent_id}", "002", "{node_id}", "w1").Replace(request),
		})...)
	}
	return requests
}

const otherReads = `
GET /agents?agents_list=001,002,999&select=name,os.name,group&sort=-name
GET /agents?status=Active,pending&os.platform=debian&version=4.7.5&offset=1&limit=2
GET /agents?q=id%3E1%3Bname~example,id=1&select=id
GET /agents?q=os.codename!=null&select=id
GET /agents?search=-0003&select=id&pretty=true&wait_for_complete=true
GET /agents?select=node_name&distinct=true&group=default&older_than=0s
GET /agents/no_group?q=name~a&select=id
GET /agents/stats/distinct?fields=node_name,os.platform&sort=node_name
GET /groups?groups_list=web,nowhere&hash=sha1
GET /groups?q=count%3E1&sort=-name&select=name&search=e
GET /groups/web/agents?select=name&q=id=1,id=2&status=active
GET /cluster/nodes?type=worker&select=type&sort=-name
GET /cluster/nodes?nodes_list=w1,nowhere
GET /cluster/healthcheck?nodes_list=nowhere
GET /cluster/m/status
GET /cluster/m/configuration?section=cluster&field=name
GET /cluster/w2/configuration?raw=true
GET /cluster/w2/stats?date=2020-01-02
GET /cluster/configuration/validation?nodes_list=w2,nowhere
GET /cluster/ruleset/synchronization?nodes_list=m
GET /syscheck/001?type=file&summary=true&search=a
GET /syscheck/001?hash=0123456789abcdef0123456789abcdef&select=file
GET /syscollector/001/packages?vendor=a&name=b&q=size%3E1
GET /syscollector/001/ports?local.port=22&protocol=tcp
GET /syscollector/001/netiface?tx.packets=1&name=lo
GET /rootcheck/001?status=solved
GET /sca/001/checks/cis?result=failed
GET /rules/files/local_rules.xml?raw=true
GET /rules?relative_dirname=etc/rules&level=1-9&status=enabled&wait_for_complete=true
GET /rules/files?relative_dirname=etc/rules
GET /decoders?relative_dirname=etc/decoders&wait_for_complete=true
GET /agents/upgrade_result?agents_list=999
GET /security/users?user_ids=1,999&select=username
GET /security/roles?role_ids=2&sort=-name
GET /security/policies?search=agents&sort=-id&limit=2&offset=1
GET /security/actions?endpoint=GET%20/agents
GET /security/resources?resource=agent:id
`

const badRequests = `
GET /nowhere
POST /cluster/nodes
GET /agents?limit=0
GET /agents?limit=many
GET /agents?unknown=1
GET /agents?agents_list=1
GET /agents?status=asleep
GET /agents?sort=nothing
GET /agents?select=nothing
GET /agents?select=internal_key
GET /agents?q=nothing=1
GET /agents?q=name
GET /agents?q=id==1
GET /agents?q=lastKeepAlive%3Esoon
GET /agents/999/key
GET /agents/000/key
GET /agents/999/config/com/internal
GET /agents/001/config/com/client
GET /syscheck/999
GET /syscollector/999/os
GET /groups?sort=nothing
GET /groups/nowhere/agents
GET /groups/nowhere/configuration
GET /groups/web/files/nothing/xml
GET /cluster/nowhere/status
GET /cluster/w2/configuration?section=nothing
GET /rules/files/nothing.xml
GET /rules/files/nothing.xml?raw=true
GET /rules?level=9-3-1
GET /lists/files/nothing
GET /security/actions?endpoint=nothing
POST /groups {}
POST /groups {"group_id": "a/b"}
POST /groups {"group_id": "a", "b": 1}
POST /groups {"group_id": "web"}
POST /security/users {"username": "carol", "password": "weak"}
PUT /security/roles/1 {"name": "another"}
PUT /groups/web/configuration {}
PUT /groups/web/configuration <agent_config>
PUT /rules/files/new.xml
PUT /agents/restart?agents_list=000,999
PUT /agents/reconnect?agents_list=000,999
PUT /agents/upgrade?agents_list=000,999
PUT /agents/upgrade?agents_list=001,002&q=name=nobody
PUT /agents/group/nowhere/restart
PUT /agents/node/nowhere/restart
PUT /active-response?agents_list=999 {"command": "!nothing"}
PUT /syscheck?agents_list=999
PUT /cluster/restart?nodes_list=nowhere
DELETE /agents
DELETE /agents?agents_list=000,999&status=all
DELETE /agents?agents_list=001&status=never_connected
DELETE /groups?groups_list=default,nowhere
DELETE /security/users?user_ids=1,999
`

// writes holds requests that change the cluster. Later requests undo the earlier ones, so
// the cluster ends unchanged.
const writes = `
PUT /agents/003/group/Paris.2
PUT /agents/003/group/Paris.2
GET /agents?agents_list=003&select=group
DELETE /agents/003/group/Paris.2
PUT /agents/group?group_id=Paris.2&agents_list=001,002,999
DELETE /agents/group?group_id=Paris.2&agents_list=001,002
POST /groups {"group_id": "new"}
GET /groups/new/configuration
DELETE /groups?groups_list=new
PUT /lists/files/new key:value
PUT /lists/files/new key:other
PUT /lists/files/new?overwrite=true key:other
DELETE /lists/files/new
PUT /rules/files/new.xml <group name="new,"><rule id="100900" level="3"><match>new</match><description>New</description></rule></group>
DELETE /rules/files/new.xml
DELETE /rules/files/new.xml
DELETE /rootcheck/001
DELETE /rootcheck/002
POST /security/roles {"name": "new"}
POST /security/policies {"name": "new", "policy": {"actions": ["agent:read"], "resources": ["agent:id:001"], "effect": "allow"}}
POST /security/rules {"name": "new", "rule": {"MATCH": {"team": "é"}}}
POST /security/roles/100/policies?policy_ids=100&position=0
POST /security/roles/100/rules?rule_ids=100
PUT /security/policies/100 {"name": "newer"}
GET /security/roles?role_ids=100
DELETE /security/roles?role_ids=100
DELETE /security/policies?policy_ids=all
DELETE /security/rules?rule_ids=100
`
