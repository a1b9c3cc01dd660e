package operation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/sample"
)

// newAudited returns a cluster with an audit log, and a function that takes the log's new entries.
func newAudited(t *testing.T) (*fakeCluster, *audit.Log, func() []audit.Entry) {
	home := t.TempDir()
	check.Must(t, os.Mkdir(filepath.Join(home, "logs"), 0o700))
	log, err := audit.Open(audit.Config{Home: home})
	check.Must(t, err)
	t.Cleanup(func() { log.Close() })
	return newFakeCluster(func(cfg *Config) { cfg.Audit = log }), log, func() (entries []audit.Entry) {
		path := filepath.Join(home, layout.AuditLog)
		text, err := os.ReadFile(path)
		check.Must(t, err, os.Truncate(path, 0))
		for line := range bytes.Lines(text) {
			var e audit.Entry
			check.Must(t, json.Unmarshal(line, &e))
			entries = append(entries, e)
		}
		return entries
	}
}

func TestEachOperationIsRecordedOrDeclaredAsReading(t *testing.T) {
	c, log, take := newAudited(t)
	functions := allFunctions()
	for id := range changes {
		if contract.ByID(id) == nil {
			t.Errorf("changes has the unknown operation %s", id)
		}
	}
	for _, op := range contract.All() {
		change, isDeclared := changes[op.ID]
		if isDeclared != mayWrite(op) {
			t.Errorf("%s needs a row %q in changes.go if, and only if, it can write", op, op.ID)
		}
		for i, call := range op.Calls {
			f := functions[call.Module+"."+call.Function]
			if (f.Writes || f.Replicates()) && (change == noChange || !(origin{op, &op.Calls[i]}).writes()) {
				t.Errorf("%s writes with %s, but has no record", op, call.Function)
			}
		}
		if change == noChange {
			continue
		}
		s := sample.Of(op, testHome, true)
		c.ask(t, admin, s.Line(), s.Body)
		if got := take(); len(got) != 1 || got[0].Title == "" || got[0].User != admin.User || got[0].Outcome != audit.Success {
			t.Errorf("%s is recorded as %+v", op, got)
		}
		for _, sent := range slices.Clone(c.requests) { // as the master sees them, from a joined worker
			r := dapi.Request{Function: sent.Function, Args: sent.Args, Type: sent.Type}
			if rebuilt, ok := Rebuild(&r, admin, sampleNodes); ok && rebuilt.origin.writes() {
				rebuilt.Record(t.Context(), log, c, nil, audit.Entry{})(denied)
			}
		}
		if got := take(); len(got) == 0 || got[0].Title == "" || got[0].Outcome != audit.Denied {
			t.Errorf("the master records %s as %+v", op, got)
		}
	}
}

func TestRun_Audit(t *testing.T) {
	c, _, take := newAudited(t)
	refusal := result.Failure{Err: denied.Err, IDs: errcode.TextIDs("002")}
	c.outcomes["get_policies"] = denied
	c.outcomes["get_agents"] = withFailures(affected(`{"name": "web-1"}`), refusal)
	c.outcomes["assign_agents_to_group"] = withFailures(affected(`"001"`), refusal)
	c.outcomes["restart_agents"] = withFailures(affected(), refusal)
	c.outcomes["create_user"] = affected(`{"username": "analyst-1"}`)
	c.outcomes["add_agent"] = result.Outcome{Err: errcode.New(errcode.APITimeout, nil)}
	c.outcomes["make_change"] = result.Outcome{Result: &result.Plain{Body: []byte(`{"data": "{\"nodes\":[{\"failure\":\"down\"}]}"}`)}}
	command := func(name, request string) string {
		return "POST /commands/" + name + "?request=" + url.QueryEscape(request)
	}
	for _, r := range [][3]string{
		{"GET /groups", "", ""},
		{"POST /security/user/authenticate", "", ""},
		{"GET /security/policies", "", "() 403 4000"},
		{"GET /agents?agents_list=001,002", "", "(agents_list=001,002) 200 4000"},
		{"PUT /agents/group?group_id=web&agents_list=001,002&pretty=true", "", "Add agents to group (agent=web-1 agents_list=001,002 group_id=web changed=001 failed=002) 200 4000 partial"},
		{"PUT /agents/restart", "", "Restart agents (items=0 failed=002) 200 4000 denied"},
		{"POST /security/users", `{"username": "analyst-1", "password": "Secret-1"}`, "Add user (username=analyst-1) 200 0 success"},
		{"POST /agents/insert", `{"name": "a", "key": "` + strings.Repeat("k", 64) + `"}`, "Add agent (name=a) 500 3021 unknown"},
		{"POST /alerts/inbox/actions", `{"action": "close", "tickets": ["a"], "text": "secret"}`, "Close alerts (items=0) 200 0 success"},
		{command("t_key", `{"Key": "secret"}`), "{}", "Run command (command=t_key Key=***) 200 0 success"},
		{command("t_prune", `{"node": "w1"}`), "{}", "Run command (command=t_prune node=w1) 200 0 failure"},
		{command("t_feeds", `{"op": "write", "OP": "install"} x`), "{}", "Run command (command=t_feeds OP=install op=write) 200 0 success"},
	} {
		c.ask(t, admin, r[0], r[1])
		var got string
		for _, e := range take() {
			got += fmt.Sprintf("%s (%s) %d %d %s", e.Title, e.Object, e.Status, e.Code, e.Outcome)
		}
		if strings.TrimSpace(got) != r[2] {
			t.Errorf("%s:\ngot  %s\nwant %s", r[0], got, r[2])
		}
	}
}

func TestRun_RecordsNewAdministrators(t *testing.T) {
	c, _, take := newAudited(t)
	slow := result.Outcome{Err: errcode.New(errcode.APITimeout, nil)}
	const rule = `{"rule": {"FIND": {"a": "b"}}}`
	const policy = `{"name": "own", "policy": {"actions": ["security:update"], "resources": ["*:*:*"], "effect": "allow"}}`
	managing, denying := affected(policy), affected(strings.Replace(policy, "allow", "deny", 1))
	reading := affected(strings.Replace(policy, "update", "read", 1))
	c.outcomes["get_rules"] = affected(`{"id": 100, "roles": [100]}`)
	c.outcomes["get_roles"] = affected(`{"id": 100, "policies": [100]}`)
	for _, r := range []struct {
		line, body string
		policies   result.Outcome
		want       audit.Kind
	}{
		{"POST /security/users/100/roles?role_ids=100", "", managing, audit.Administrator},
		{"POST /security/users/100/roles?role_ids=100", "", slow, audit.Administrator},
		{"POST /security/users/100/roles?role_ids=100", "", reading, audit.Access},
		{"POST /security/roles/100/rules?rule_ids=100", "", managing, audit.Administrator},
		{"POST /security/roles/100/policies?policy_ids=100", "", managing, audit.Administrator},
		{"POST /security/roles/100/policies?policy_ids=100", "", denying, audit.Access},
		{"POST /security/policies", policy, slow, audit.Access},
		{"PUT /security/policies/100", strings.Replace(policy, "update", "UPDATE", 1), reading, audit.Administrator},
		{"PUT /security/policies/100", `{"name": "new"}`, managing, audit.Access},
		{"PUT /security/rules/100", rule, managing, audit.Administrator},
		{"PUT /security/rules/100", rule, reading, audit.Access},
		{"PUT /security/rules/100", `{"name": "new"}`, managing, audit.Access},
		{"PUT /security/users/100/run_as?allow_run_as=true", "", managing, audit.Administrator},
		{"PUT /security/users/100/run_as?allow_run_as=true", "", reading, audit.Access},
		{"PUT /security/users/100/run_as", "", managing, audit.Access},
		{"PUT /security/config", `{"rbac_mode": "black"}`, slow, audit.Administrator},
		{"PUT /security/config", `{"rbac_mode": "white"}`, slow, audit.Access},
	} {
		c.outcomes["get_policies"] = r.policies
		c.ask(t, admin, r.line, r.body)
		if got := take(); len(got) != 1 || got[0].Kind != r.want {
			t.Errorf("%s %s: got %+v, want %s", r.line, r.body, got, r.want)
		}
	}
}
