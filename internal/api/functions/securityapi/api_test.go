package securityapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
)

// fixture is a master's security API with a new user database. It also holds the identity
// of the calling user.
type fixture struct {
	*API
	t    *testing.T
	call dapi.Call
}

func newFixture(t *testing.T) *fixture {
	store := userdb.New(userdb.Config{
		Home:        t.TempDir(),
		AddsAnalyst: true,
		NewPassword: func(_ context.Context, user string) (string, string, error) { return user, "secret-hash", nil },
	})
	t.Cleanup(store.Close)
	return &fixture{New(store, password.New(password.Config{Cost: password.Cheap})), t, dapi.Call{Permissions: rbac.All(), User: "wazuh"}}
}

func (f *fixture) as(user, permissions string) {
	p, err := rbac.Parse([]byte(permissions))
	if err != nil {
		f.t.Fatal(err)
	}
	f.call = dapi.Call{Permissions: p, User: user}
}

func (f *fixture) run(function, args string) (result.Result, error) {
	all := f.Functions()
	i := slices.IndexFunc(all, func(d dapi.Function) bool { return d.Name == function })
	return all[i].Run(f.t.Context(), &f.call, []byte(args))
}

// summary returns an answer in one line, with single quotes for double ones.
func summary(r result.Result, err error) string {
	var text string
	if _, bad := errors.AsType[*dapi.ArgumentError](err); bad {
		return "bad arguments"
	} else if err != nil {
		return fmt.Sprint(errcode.From(err).Class.Title(), " ", errcode.From(err).Code)
	}
	switch r := r.(type) {
	case *result.Plain:
		text = string(r.Body)
	case *result.Affected:
		items, _ := json.Marshal(append([]json.RawMessage{}, r.Items...))
		text = fmt.Sprintf("%d %s", r.Total, items)
		for _, f := range r.Failed {
			ids, _ := json.Marshal(slices.Compact(f.IDs))
			text += fmt.Sprintf(" %d%s", f.Err.Code, ids)
		}
	}
	return strings.ReplaceAll(text, `"`, "'")
}

// step is a call and the expected summary of its answer. In args and want, single quotes
// stand for double quotes. An empty want means that the call must succeed.
type step struct{ function, args, want string }

func (f *fixture) play(steps ...step) {
	f.t.Helper()
	for _, s := range steps {
		r, err := f.run(s.function, strings.ReplaceAll(s.args, "'", `"`))
		if affected, ok := r.(*result.Affected); s.want == "" && ok && len(affected.Failed) == 0 {
			continue
		}
		if got := summary(r, err); got != s.want {
			f.t.Errorf("%s %s\n got %s\nwant %s", s.function, s.args, got, s.want)
		}
	}
}

var (
	addAlice = step{"create_user", "{'username':'alice','password':'Secret-1x'}", ""}
	addTeam  = step{"add_role", "{'name':'team'}", ""}
	addRule  = step{"add_rule", "{'name':'ops','rule':{'MATCH':{'team':'ops'}}}", ""}
)

func TestUsers(t *testing.T) {
	const alice = "1 [{'id':100,'username':'alice','allow_run_as':%t,'roles':[]}]"
	f := newFixture(t)
	f.play(
		step{"create_user", addAlice.args, fmt.Sprintf(alice, false)},
		step{"create_user", addAlice.args, "0 [] 5000['alice']"},
		step{"create_user", "{'username':'bobby','password':'Ab1-'}", "Bad Request 5009"},
		step{"create_user", "{'username':'bobby','password':'NoSymbol1'}", "Bad Request 5007"},
		step{"create_user", "{'username':'bobby','password':'fourteen chars'}", "Bad Request 5007"},
		step{"create_user", "{'username':'bobby','password':'" + strings.Repeat("a", password.MaxLength+1) + "'}", "Bad Request 5009"},
		step{"create_user", "{'username':'sso:bobby','password':'fifteen letters'}", "Bad Request 2130"},
		step{"create_user", "{'username':'" + strings.Repeat("x", 65) + "','password':'Secret-1x'}", "bad arguments"},
		step{"edit_run_as", "{'user_id':'100','allow_run_as':true}", fmt.Sprintf(alice, true)},
		step{"edit_run_as", "{'user_id':'100','allow_run_as':'yes'}", "0 [] 5010[100]"},
		step{"edit_run_as", "{'user_id':'7','allow_run_as':true}", "0 [] 5001[7]"},
		step{"update_user", "{'user_id':'100'}", "Bad Request 4001"},
		step{"update_user", "{'user_id':'100','password':''}", "Bad Request 5009"},
		step{"update_user", "{'user_id':'200','password':'Secret-2x'}", "0 [] 5001[200]"},
		step{"update_user", "{'user_id':'1','password':'Secret-2x','current_user':'alice'}", "Bad Request 5011"},
		step{"update_user", "{'user_id':'2','password':'Secret-2x','current_user':'wazuh'}", ""},
	)
	db, err := f.users.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if ok, err := f.hasher.Verify(t.Context(), db.Users[2].Hash, "Secret-2x"); !ok || db.Users[1].Hash != "secret-hash" {
		t.Errorf("the new password matches: %t, %v", ok, err)
	}
	f.call.User = "alice"
	f.play(
		step{"remove_users", "{'user_ids':['1','100','200','99999999999999999999']}", "0 [] 5004[1] 5008[100] 5001[200,'99999999999999999999']"},
		step{"remove_users", "{'user_ids':[]}", "0 []"},
		step{"remove_users", "{}", "0 []"},
	)
	f.call.User = "wazuh"
	f.play(step{"remove_users", "{}", fmt.Sprintf(alice, true)})
}

func TestLists(t *testing.T) {
	newFixture(t).play(
		step{"get_roles", "{'role_ids':['3','50']}", "1 [{'id':3,'name':'users_admin','policies':[9,10],'users':[],'rules':[]}] 4002[50]"},
		step{"get_roles", "{'search_text':'readonly','select':['name'],'sort_by':['name'],'offset':1,'limit':1}", "3 [{'name':'cluster_readonly','id':6}]"},
		step{"get_roles", "{'sort_by':['users']}", "Bad Request 1403"},
		step{"get_policies", "{'q':'name~mitre,id=1','select':['id'],'sort_by':['id'],'sort_ascending':false}", "2 [{'id':16},{'id':1}]"},
		step{"get_rules", "{'rule_ids':['1','9']}", "1 [{'id':1,'name':'wui_elastic_admin','rule':{'FIND':{'username':'elastic'}},'roles':[1]}] 4022['9']"},
		step{"get_users", "{'select':['roles'],'distinct':true}", "1 [{'roles':[1]}]"},
	)
}

func TestLists_HideHashes(t *testing.T) {
	newFixture(t).play(
		step{"get_users", "{'search_text':'secret'}", "0 []"},
		step{"get_users", "{'search_text':'secret','search_in_fields':['password','Hash']}", "0 []"},
		step{"get_users", "{'q':'password~secret,Hash~secret'}", "0 []"},
		step{"get_users", "{'sort_by':['password']}", "Bad Request 1403"},
		step{"get_users", "{'select':['password']}", "Bad Request 1724"},
	)
}

func TestRolesPoliciesAndRules(t *testing.T) {
	const (
		policy = "{'actions':['agent:read'],'resources':['agent:group:Web'],'effect':'deny'}"
		stored = "1 [{'id':100,'name':'%s','policy':" + policy + ",'roles':[]}]"
	)
	newFixture(t).play(
		step{"add_role", "{'name':'team'}", "1 [{'id':100,'name':'team','policies':[],'users':[],'rules':[]}]"},
		step{"add_role", "{'name':'readonly'}", "0 [] 4005['readonly']"},
		step{"update_role", "{'role_id':'100','name':'readonly'}", "0 [] 4005[100]"},
		step{"update_role", "{'role_id':'2','name':'mine'}", "0 [] 4008[2]"},
		step{"update_role", "{'role_id':'50','name':'mine'}", "0 [] 4002[50]"},
		step{"update_role", "{'role_id':'100'}", "Bad Request 4001"},
		step{"remove_roles", "{'role_ids':['1','101']}", "0 [] 4008[1] 4002[101]"},

		step{"add_policy", "{'name':'web','policy':{'effect':'DENY','actions':['Agent:read'],'resources':['Agent:group:Web']}}", fmt.Sprintf(stored, "web")},
		step{"add_policy", "{'name':'same','policy':" + policy + "}", "0 [] 4009['same']"},
		step{"add_policy", "{'name':'bad','policy':{'actions':['read'],'resources':[],'effect':'allow'}}", "0 [] 4006['bad']"},
		step{"update_policy", "{'policy_id':'100','name':'no_web'}", fmt.Sprintf(stored, "no_web")},
		step{"update_policy", "{'policy_id':'100','name':'mitre_read_mitre'}", "0 [] 4013[100]"},
		step{"update_policy", "{'policy_id':'100','name':'half','policy':{'effect':'allow'}}", "0 [] 4006[100]"},
		step{"update_policy", "{'policy_id':'1','policy':{}}", "0 [] 4008[1]"},
		step{"remove_policies", "{}", fmt.Sprintf(stored, "no_web")},

		addRule,
		step{"add_rule", "{'name':'same','rule':{'FIND':{'username':'elastic'}}}", "0 [] 4005['same']"},
		step{"add_rule", "{'name':'code','rule':{'MATCH':{'__callable__':{}}}}", "0 [] 4003['code']"},
		step{"update_rule", "{'rule_id':'100','rule':{'OR':[]}}", "1 [{'id':100,'name':'ops','rule':{'OR':[]},'roles':[]}]"},
		step{"add_rule", `{'name':'open','rule':{'MATCH':{'team':'r\u0027^op'}}}`, "0 [] 4003['open']"},
		step{"update_rule", `{'rule_id':'100','rule':{'MATCH':{'r\u0027(\u0027':'ops'}}}`, "0 [] 4003[100]"},
		step{"update_rule", "{'rule_id':'101','name':'x'}", "0 [] 4022[101]"},
	)
}

func TestLinks(t *testing.T) {
	const alice = "[{'id':100,'username':'alice','allow_run_as':false,'roles':%s}]"
	newFixture(t).play(addAlice, addTeam, addRule,
		step{"set_user_role", "{'user_id':'100','role_ids':['4','2','50']}", "2 " + fmt.Sprintf(alice, "[4,2]") + " 4002[50]"},
		step{"set_user_role", "{'user_id':'100','role_ids':['7','2','6'],'position':1}", "2 " + fmt.Sprintf(alice, "[4,7,6,2]") + " 4017[2]"},
		step{"set_user_role", "{'user_id':'100','role_ids':['3','5'],'position':9223372036854775807}", "2 " + fmt.Sprintf(alice, "[4,7,6,2,3,5]")},
		step{"set_user_role", "{'user_id':'100','role_ids':['1'],'position':-1}", "Bad Request 4018"},
		step{"set_user_role", "{'user_id':'100'}", "bad arguments"},
		step{"set_user_role", "{'user_id':'1','role_ids':['2']}", "0 [] 4008[1]"},
		step{"set_user_role", "{'user_id':'200','role_ids':['2','50']}", "0 [] 5001[200]"},
		step{"remove_user_role", "{'user_id':'100','role_ids':['7','1']}", "1 " + fmt.Sprintf(alice, "[4,6,2,3,5]") + " 4016[1]"},
		step{"remove_user_role", "{'user_id':'200','role_ids':['7']}", "Resource Not Found 5001"},
		step{"remove_user_role", "{'user_id':'100'}", "5 " + fmt.Sprintf(alice, "[]")},

		step{"set_role_policy", "{'role_id':'100','policy_ids':['16']}", ""},
		step{"set_role_policy", "{'role_id':'100','policy_ids':['16','90']}", "0 [] 4011[16] 4007[90]"},
		step{"remove_role_policy", "{'role_id':'1','policy_ids':['16']}", "0 [] 4008[1]"},
		step{"set_role_rule", "{'role_id':'100','rule_ids':['100'],'run_as':{'user':'wazuh','run_as':false}}", ""},
		step{"set_role_rule", "{'role_id':'100','rule_ids':['100','1']}", "0 [] 4023[100] 4008[100]"},
		step{"remove_role_rule", "{'role_id':'2','rule_ids':['100']}", "0 [] 4024['100']"},

		step{"get_user_me", "{'token':{'sub':'alice','rbac_roles':[100,500],'exp':1}}", "1 " + fmt.Sprintf(alice, "[{'id':100,'name':'team',"+
			"'policies':[{'id':16,'name':'mitre_read_mitre','policy':{'actions':['mitre:read'],'resources':['*:*:*'],'effect':'allow'}}],"+
			"'rules':[{'id':100,'name':'ops','rule':{'MATCH':{'team':'ops'}}}]}]")},
		step{"remove_rules", "{'rule_ids':['100']}", ""},
		step{"remove_roles", "{'role_ids':['100']}", "1 [{'id':100,'name':'team','policies':[16],'users':[],'rules':[]}]"},
	)
}

func TestSettings(t *testing.T) {
	const done = "{'message':'Configuration was successfully updated'}"
	newFixture(t).play(
		step{"update_security_config", "{'updated_config':{'auth_token_exp_timeout':600}}", done},
		step{"get_security_config", "{}", "{'data':{'auth_token_exp_timeout':600,'rbac_mode':'white'}}"},
		step{"update_security_config", "{'updated_config':{'rbac_mode':'black','auth_token_exp_timeout':null}}", done},
		step{"update_security_config", "{'updated_config':{'rbac_mode':'grey'}}", "Bad Request 4021"},
		step{"update_security_config", "{'updated_config':{}}", "Bad Request 4021"},
		step{"get_security_config", "{}", "{'data':{'auth_token_exp_timeout':900,'rbac_mode':'black'}}"},
	)
}

func TestPermissions_Partial(t *testing.T) {
	f := newFixture(t)
	f.play(addAlice, addTeam)
	f.as("alice", `{"rbac_mode": "black", "security:read": {"user:id:1": "deny"}, "security:update": {"role:id:1": "deny"},
		"security:delete": {"role:id:100": "deny"}}`)
	f.play(
		step{"get_users", "{'select':['id']}", "2 [{'id':2},{'id':100}]"},
		step{"get_users", "{'select':['id'],'user_ids':['1','2']}", "1 [{'id':2}] 4000[1]"},
		step{"get_users", "{'user_ids':['001']}", "Permission Denied 4000"},
		step{"set_user_role", "{'user_id':'100','role_ids':['01','2']}", "1 [{'id':100,'username':'alice','allow_run_as':false,'roles':[2]}] 4000[1]"},
		step{"remove_roles", "{}", "0 []"},
	)
}

// TestFunctions_FollowContract calls each function with the arguments that the HTTP API
// sends, as a user without rights.
func TestFunctions_FollowContract(t *testing.T) {
	values := map[string]string{
		"limit": "1", "offset": "0", "position": "0", "name": `"name"`, "username": `"name"`, "password": `"Secret-1x"`,
		"user_id": `"100"`, "role_id": `"100"`, "policy_id": `"100"`, "rule_id": `"100"`, "token": `{"sub": "wazuh"}`,
		"user_ids": `["100"]`, "role_ids": `["100"]`, "policy_ids": `["100"]`, "rule_ids": `["100"]`,
	}
	f := newFixture(t)
	f.call = dapi.Call{}
	for _, function := range f.Functions() {
		called := false
		for _, op := range contract.All() {
			if len(op.Calls) == 0 || op.Calls[0].Module != module || op.Calls[0].Function != function.Name {
				continue
			}
			called = true
			var args result.Object
			for _, a := range op.Calls[0].Arguments {
				args = append(args, result.Member{Name: a.Name, Value: []byte(cmp.Or(values[a.Name], "null"))})
			}
			_, err := f.run(function.Name, string(args.JSON()))
			if denied := errcode.Has(err, errcode.PermissionDenied); denied != (len(op.Actions) > 0) || err != nil && !denied {
				t.Errorf("%s %s: %v", op.Method, op.Path, err)
			}
			for _, p := range function.Needs {
				if !slices.Contains(op.Actions, p.Action) {
					t.Errorf("%s needs %s, but the contract lists %v", function.Name, p.Action, op.Actions)
				}
			}
		}
		if !called {
			t.Errorf("no operation calls %s", function.Name)
		}
	}
}

func TestCatalogue(t *testing.T) {
	f := &fixture{API: New(nil, nil), t: t} // a worker
	f.play(
		step{"get_rbac_actions", "{'endpoint':'GET /nothing'}", "Bad Request 4020"},
		step{"get_rbac_actions", "{'endpoint':'GET /'}", "{'data':{}}"},
		step{"get_rbac_resources", "{'resource':'agent:name'}", "Bad Request 4019"},
		step{"get_user_me", "{'token':{}}", "Wazuh Internal Error 1000"},
	)
	type entry struct {
		Description string
		Example     json.RawMessage
		Endpoints   []string `json:"related_endpoints"`
	}
	get := func(function, args string) map[string]entry {
		var body struct{ Data map[string]entry }
		r, err := f.run(function, args)
		if err != nil || json.Unmarshal(r.(*result.Plain).Body, &body) != nil {
			t.Fatalf("%s: %v", function, err)
		}
		return body.Data
	}
	if got := get("get_rbac_resources", "{}"); len(got) != 12 || got["agent:id"].Description == "" {
		t.Errorf("resources: %v", got)
	}
	if got := get("get_rbac_actions", `{"endpoint": "GET /rules/files"}`); len(got) != 1 || !slices.Equal(got["rules:read"].Endpoints, []string{"GET /rules/files"}) {
		t.Errorf("actions of one endpoint: %v", got)
	}
	all := get("get_rbac_actions", "{}")
	for _, action := range contract.Actions() {
		if _, err := rbac.ParsePolicy(all[action.Name].Example); err != nil {
			t.Errorf("example of %s: %v", action.Name, err)
		}
	}
}
