package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/api/contract"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/apitest"
)

// apiRequest is a request for one operation. Its methods return changed copies.
type apiRequest struct {
	op          *contract.Operation
	note        string            // how it differs from the valid request
	params      map[string]string // parameters of the path and the query, escaped
	contentType string
	body        string
}

func (r apiRequest) String() string {
	return fmt.Sprintf("%s %s (%s)", r.op.Method, clip(r.target()), cmp.Or(r.note, "valid"))
}

func clip(text string) string {
	if len(text) > 400 {
		return text[:300] + "..." + text[len(text)-100:]
	}
	return text
}

// target returns the path with its query.
func (r apiRequest) target() string {
	path, query := r.op.Path, []string(nil)
	for _, name := range slices.Sorted(maps.Keys(r.params)) {
		if place := "{" + name + "}"; strings.Contains(path, place) {
			path = strings.Replace(path, place, r.params[name], 1)
		} else {
			query = append(query, name+"="+r.params[name])
		}
	}
	return strings.TrimSuffix(path+"?"+strings.Join(query, "&"), "?")
}

func escape(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

func (r apiRequest) noted(note string) apiRequest {
	r.note = note
	return r
}

// with sets a parameter.
func (r apiRequest) with(name, value string) apiRequest { return r.withEscaped(name, escape(value)) }

func (r apiRequest) withEscaped(name, value string) apiRequest {
	r.params = maps.Clone(r.params)
	r.params[name] = value
	return r
}

func (r apiRequest) without(name string) apiRequest {
	r.params = maps.Clone(r.params)
	delete(r.params, name)
	return r
}

func (r apiRequest) withBody(body string) apiRequest {
	r.body = body
	return r
}

// withMember sets the member at a path of the JSON body. An empty value removes it.
func (r apiRequest) withMember(path []string, value string) apiRequest {
	return r.withBody(setMember(r.body, path, value))
}

func setMember(object string, path []string, value string) string {
	members := map[string]json.RawMessage{}
	_ = json.Unmarshal([]byte(object), &members) // on error, start with an empty object
	if len(path) > 1 {
		value = setMember(string(members[path[0]]), path[1:], value)
	}
	members[path[0]] = json.RawMessage(value)
	if value == "" {
		delete(members, path[0])
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(members)) {
		pairs = append(pairs, quoteJSON(name)+":"+string(members[name]))
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

func quoteJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string always encodes
	return string(quoted)
}

// bodyMember is a member of a JSON body, at any depth.
type bodyMember struct {
	path []string
	contract.Member
}

// membersOf returns all members that the contract lists for an operation's body.
func membersOf(op *contract.Operation) (all []bodyMember) {
	var walk func(parent []string, s contract.Schema)
	walk = func(parent []string, s contract.Schema) {
		for _, m := range s.Members {
			path := append(slices.Clone(parent), m.Name)
			all = append(all, bodyMember{path, m})
			walk(path, m.Schema)
		}
	}
	if op.Body != nil {
		walk(nil, op.Body.Schema)
	}
	return all
}

// operations returns all operations, ordered so that the objects each one needs still
// exist: reads, additions, changes, deletions of links, and last deletions of objects.
func operations() []*contract.Operation {
	rank := func(op *contract.Operation) int {
		n := slices.Index([]string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete}, op.Method)
		if op.Method == http.MethodDelete {
			return 100 - strings.Count(op.Path, "/")
		}
		return n
	}
	return slices.SortedStableFunc(slices.Values(contract.All()), func(a, b *contract.Operation) int { return rank(a) - rank(b) })
}

// examples holds a valid value for each required parameter. A key is "NAME", "OPERATION_ID
// NAME" or "FIRST_PATH_SEGMENT NAME". A key with an operation ID may also set an optional
// parameter. In values and bodies, NEW stands for an unused name.
var examples = map[string]string{
	"agent_id": "001", "agents_list": "001", "agent_name": "NEW", "node_id": "worker2",
	"group_id": "group1", "groups_list": "group3", "file_name": "agent.conf",
	"component": "logcollector", "configuration": "localfile",
	"cluster component": "analysis", "cluster configuration": "global",
	"manager component": "analysis", "manager configuration": "global",
	"rules filename": "spare.xml", "decoders filename": "spare.xml", "lists filename": "spare",
	"files path": "etc/lists/spare", "files version": "0123abcd", "silence_id": "900001",
	"policy_id": "105", "role_id": "105", "rule_id": "105", "user_id": "105",
	"policy_ids": "104", "role_ids": "104", "rule_ids": "104", "user_ids": "104",
	"token": "0123abcd", "file_path": "HOME/var/upgrade/agent.wpk", "reference": "master-node:20200305-0-0",

	"removeTrustedAddress ip":  "198.51.100.51",
	"getCommandReport command": "t_status", "runCommand command": "t_export",
	"acceptSource source":           "gate1",
	"coverage group":                "group1",
	"coverage kind":                 "scripts",
	"remove_after":                  "365d",
	"removeDestination name":        "spare",
	"removeAPIToken name":           "spare",
	"block_id":                      "abcdefghij",
	"acceptance_id":                 "abcdefghij",
	"runActiveResponse agents_list": "001",
	"deleteAgents agents_list":      "012", "deleteAgents older_than": "0s",
	"addAgentToGroup group_id": "group2", "removeAgentFromGroup group_id": "group2",
	"addAgentsToGroup group_id": "group3", "removeAgentsFromGroup group_id": "group3",
	"addAgentsToGroup agents_list": "002", "removeAgentsFromGroup agents_list": "002",
	"upgradeAgents agents_list": "005", "upgradeAgentsCustom agents_list": "007",
	"putRuleFile overwrite": "true", "putDecoderFile overwrite": "true", "putListFile overwrite": "true",
	"getNodeStats date": apitest.StatisticsDay, "getManagerStats date": apitest.StatisticsDay,
}

// Valid file contents.
const (
	ruleText    = `<group name="spare,"><rule id="100700" level="5"><match>spare</match><description>TEXT</description></rule></group>`
	decoderText = `<decoder name="spare"><program_name>TEXT</program_name></decoder>`
	groupText   = `<agent_config><labels><label key="a">TEXT</label></labels></agent_config>`
	listText    = "key:TEXT\n"
)

const policyBody = `{"name":"NEW","policy":{"actions":["agent:read"],"resources":["agent:group:NEW"],"effect":"allow"}}`

// exampleBodies holds a valid body for each operation that takes one, except for ossec.conf.
var exampleBodies = map[string]string{
	"addBlock":             `{"ip":"203.0.113.9","agents":["001"],"duration":"1h","reason":"TEXT"}`,
	"addAPIToken":          `{"name":"NEW","roles":["readonly"],"until":"1d"}`,
	"addDestination":       `{"type":"webhook","name":"NEW","url":"http://127.0.0.1:0/","level":16}`,
	"editDestination":      `{"name":"spare","level":16}`,
	"testDestination":      `{"name":"spare"}`,
	"updateSettings":       `{"changes":[{"key":"history.entries","values":["300"]}]}`,
	"acceptKind":           `{"reason":"TEXT"}`,
	"runCommand":           `{"secret":""}`,
	"triageAlerts":         `{"action":"note","tickets":["t1.AAAA"],"text":"NEW"}`,
	"acceptFindings":       `{"cve":"CVE-2024-3094","reason":"NEW","expires":"9000-01-01T00:00:00Z"}`,
	"runActiveResponse":    `{"command":"!block","arguments":["a"],"alert":{"data":{}}}`,
	"addAgent":             `{"name":"NEW"}`,
	"insertAgent":          `{"name":"NEW"}`,
	"createGroup":          `{"group_id":"NEW"}`,
	"runLogtest":           `{"log_format":"syslog","location":"test","event":"Hello"}`,
	"ingestEvents":         `{"events":["Hello"]}`,
	"logInRunAs":           `{"department":"support"}`,
	"createUser":           `{"username":"NEW","password":"` + newPassword + `"}`,
	"updateUser":           `{"password":"` + newPassword + `"}`,
	"changeOwnPassword":    `{"current_password":"wrong","password":"short"}`, // a guess would count as a failed login
	"createRole":           `{"name":"NEW"}`,
	"updateRole":           `{"name":"NEW"}`,
	"createSecurityRule":   `{"name":"NEW","rule":{"MATCH":{"name":"NEW"}}}`,
	"updateSecurityRule":   `{"name":"NEW","rule":{"MATCH":{"name":"NEW"}}}`,
	"createPolicy":         policyBody,
	"updatePolicy":         policyBody,
	"updateSecurityConfig": `{"auth_token_exp_timeout":1000}`,
	"putGroupConfig":       groupText,
	"putRuleFile":          ruleText,
	"putDecoderFile":       decoderText,
	"putFileText":          listText,
	"checkFileText":        listText,
	"addSilence":           `{"alert":"master-node:20200305-0-0","reason":"NEW"}`,
	"setSilenceExpiry":     `{"expires":"7d"}`,
	"addTrustedAddress":    `{"ip":"198.51.100.50","reason":"NEW"}`,
	"putListFile":          listText,
}

// valid returns a valid request for an operation.
func (s *apiSession) valid(op *contract.Operation) apiRequest {
	s.t.Helper()
	r := apiRequest{op: op, params: map[string]string{}}
	area, _, _ := strings.Cut(op.Path[1:], "/")
	for _, p := range op.Params {
		value := examples[op.ID+" "+p.Name]
		if value == "" && p.Required {
			value = cmp.Or(examples[area+" "+p.Name], examples[p.Name], firstChoice(p.Schema))
			if value == "" {
				s.t.Fatalf("%s: add a value for %s to examples", op, p.Name)
			}
		}
		if value != "" {
			r.params[p.Name] = escape(strings.Replace(value, "HOME", s.node.Home, 1))
		}
	}
	if op.Body == nil {
		return r
	}
	r.contentType = op.Body.ContentType
	r.body = exampleBodies[op.ID]
	switch op.ID {
	case "putNodeConfig":
		r.body = s.Nodes[2].Read(config.ConfPath)
	case "putManagerConfig":
		r.body = s.node.Read(config.ConfPath)
	}
	if r.body == "" {
		s.t.Fatalf("%s: add a body to bodies", op)
	}
	return r
}

// exampleItem returns the schema of an array's items, or s itself for other types.
func exampleItem(s contract.Schema) contract.Schema {
	if s.Items != nil {
		return *s.Items
	}
	return s
}

func firstChoice(s contract.Schema) string {
	if choices := exampleItem(s).Enum; len(choices) > 0 {
		return choices[0]
	}
	return ""
}
