package operation

import (
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
)

// This file selects the parameters and members of a request that its audit record shows.

var (
	// unaudited lists the parameters that are secret, or only shape the answer.
	unaudited = []string{"token", "pretty", "wait_for_complete", "wait_for_sync", "offset", "limit"}
	// auditedMembers lists the JSON members of a body that the audit log records.
	// They name an object or a setting; other members may be secret.
	auditedMembers = []string{
		"name", "username", "group_id", "id", "ip", "command", "rbac_mode", "auth_token_exp_timeout",
		"cve", "package", "agent", "group", "expires", "reason", "policy", "rule", "fields",
		"all", "duration", "until", "roles", "replace", "maker",
		"type", "to", "server", "groups",
	}
)

// object appends the target of a request, such as "agents_list=001,002 group_id=web".
func (q *request) object(pairs audit.Pairs) audit.Pairs {
	for _, p := range q.op.Params {
		v := q.params[p.Name]
		isUnsetFlag := string(v) == "false" && p.Name != "allow_run_as"
		switch {
		case v == nil, isUnsetFlag, slices.Contains(unaudited, p.Name):
		case p.Name == "version" && q.op.Path == "/files/text": // a file's digest would confirm guesses at its secrets
		case p.Name == "request":
			addCommand(&pairs, q.params.text("command"), unquote(v))
		default:
			pairs.Add(p.Name, plainText(v))
		}
	}
	if q.op.Credentials != contract.Basic { // the body of a login is free-form
		addMembers(&pairs, q.members)
	}
	return pairs
}

func addMembers(pairs *audit.Pairs, members result.Object) {
	for _, name := range auditedMembers {
		if v := members.Get(name); v != nil {
			pairs.Add(name, plainText(v))
		}
	}
	if changes := members.Get("changes"); changes != nil { // their values may be secret
		var named []struct{ Key string }
		_ = json.Unmarshal(changes, &named) // the request is refused then
		keys := make([]string, len(named))
		for i, change := range named {
			keys[i] = change.Key
		}
		pairs.Add("settings", strings.Join(keys, ","))
	}
}

// plainText returns a JSON value as it would appear in a query.
func plainText(v json.RawMessage) string {
	switch typeOf(v) {
	case contract.String:
		return unquote(v)
	case contract.Array:
		var texts []string
		for item := range items(v) {
			texts = append(texts, plainText(item))
		}
		return strings.Join(texts, ",")
	}
	return string(v)
}
