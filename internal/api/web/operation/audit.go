package operation

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/contract"
	"testudo/internal/installation/fault"
)

// audit records a request that may have changed something, or that was refused as a whole
// or in part for lack of permission. Package auth records the logins.
func (r *Runner) audit(q *request, a *Answer) {
	change := q.op.Method != http.MethodGet && q.op.Credentials != contract.Basic
	refused := a.Status == http.StatusForbidden || a.itemCode == fault.PermissionDenied
	if r.cfg.Audit == nil || !change && !refused {
		return
	}
	r.cfg.Audit.Record(audit.Entry{
		User: q.who.User, Address: q.who.Address, Action: q.op.String(), Object: q.object(),
		Status: a.Status, Code: cmp.Or(a.Code, int(a.itemCode)),
	})
}

var (
	// unaudited lists the parameters that are secret, or only shape the answer.
	unaudited = []string{"token", "pretty", "wait_for_complete", "wait_for_sync", "offset", "limit"}
	// auditedMembers lists the JSON members of a request body that the audit log records.
	// They name an object or a setting; other members may be secret.
	auditedMembers = []string{
		"name", "username", "group_id", "id", "ip", "command", "rbac_mode", "auth_token_exp_timeout",
		"cve", "package", "agent", "group", "expires",
	}
)

// object describes what a request is about, such as "agents_list=001,002 group_id=web".
func (q *request) object() string {
	var pairs []string
	add := func(name string, v json.RawMessage) {
		if v != nil {
			pairs = append(pairs, name+"="+plainText(v))
		}
	}
	for i := range q.op.Params {
		if p := &q.op.Params[i]; !slices.Contains(unaudited, p.Name) && string(q.params[p.Name]) != "false" {
			add(p.Name, q.params[p.Name])
		}
	}
	if q.op.Credentials != contract.Basic { // the body of a login is free-form
		for _, name := range auditedMembers {
			add(name, q.members.Get(name))
		}
	}
	return strings.Join(pairs, " ")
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
