package securityapi

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/testkit/check"
)

const refused = "Permission Denied 4000"

// The ids of default roles.
const (
	administrator  = 1
	readonly       = 2
	usersAdmin     = 3
	agentsReadonly = 4
)

// managerPolicy allows every change of users, roles, policies, rules and security settings.
const managerPolicy = "{'effect':'allow','resources':['*:*:*','user:id:*','role:id:*','policy:id:*','rule:id:*'],'actions':['security:read'," +
	"'security:create','security:create_user','security:update','security:delete','security:edit_run_as','security:update_config']}"

func (f *fixture) read() *userdb.Snapshot {
	db, err := f.users.Read(f.t.Context())
	check.Must(f.t, err)
	return db
}

// logIn makes the following calls with a user's present rights.
func (f *fixture) logIn(user string) {
	db := f.read()
	p, err := db.Permissions(db.User(user).Roles)
	check.Must(f.t, err)
	f.call = dapi.Call{Permissions: p, User: user}
}

func addUser(name string) step {
	return step{"create_user", "{'username':'" + name + "','password':'Secret-1x'}", ""}
}

func addPolicy(name, effect, action, resource string) step {
	return step{"add_policy", fmt.Sprintf("{'name':'%s','policy':%s}", name, policyOf(effect, action, resource)), ""}
}

func policyOf(effect, action, resource string) string {
	return fmt.Sprintf("{'effect':'%s','actions':['%s'],'resources':['%s']}", effect, action, resource)
}

func giveRoles(user int, roles ...int) step {
	list, _ := json.Marshal(roles)
	return step{"set_user_role", fmt.Sprintf("{'user_id':%d,'role_ids':%s}", user, list), ""}
}

func givePolicy(role, policy int) step {
	return step{"set_role_policy", fmt.Sprintf("{'role_id':%d,'policy_ids':[%d]}", role, policy), ""}
}

func giveRule(role, rule int) step {
	return step{"set_role_rule", fmt.Sprintf("{'role_id':%d,'rule_ids':[%d]}", role, rule), ""}
}

func setPassword(user int) step {
	return step{"update_user", fmt.Sprintf("{'user_id':%d,'password':'Secret-2x'}", user), ""}
}

func (s step) isRefused() step {
	s.want = refused
	return s
}

// The ids of the objects of newOffice.
const (
	manager, boss, limited, reader   = 100, 101, 102, 103 // users
	managers, noDeletion, spare      = 100, 101, 102      // roles
	manages, deniesDeletion, readWeb = 100, 101, 102      // policies
	opsRule                          = 100
)

// newOffice returns a fixture with a manager of users and roles who may also read agents, an
// administrator, one who may not remove agents, and a reader.
func newOffice(t *testing.T) *fixture {
	f := newFixture(t)
	f.play(
		addUser("manager"), addUser("boss"), addUser("limited"), addUser("reader"), addRule,
		step{"add_role", "{'name':'managers'}", ""}, step{"add_role", "{'name':'no_deletion'}", ""}, step{"add_role", "{'name':'spare'}", ""},
		step{"add_policy", "{'name':'manages','policy':" + managerPolicy + "}", ""},
		addPolicy("denies_deletion", "deny", "agent:delete", "agent:group:hr"),
		addPolicy("read_web", "allow", "agent:read", "agent:group:web"),
		givePolicy(managers, manages), givePolicy(noDeletion, deniesDeletion),
		giveRoles(manager, managers, agentsReadonly), giveRoles(boss, administrator),
		giveRoles(limited, administrator, noDeletion), giveRoles(reader, agentsReadonly),
	)
	return f
}

func TestEscalation_IsRefused(t *testing.T) {
	f := newOffice(t)
	f.play(giveRule(administrator, opsRule))
	_, err := f.users.Update(t.Context(), func(tx *userdb.Tx) error {
		return tx.SavePerson(userdb.Account{Issuer: "issuer", Subject: "1"}, "chief", []int{administrator})
	})
	check.Must(t, err)
	before := f.read()
	f.logIn("manager")
	for _, s := range []step{
		setPassword(boss), setPassword(limited),
		{"remove_users", "{'user_ids':[101]}", ""},
		{"remove_users", "{'user_ids':[103,104]}", ""}, // the reader, and a person of single sign-on
		{"remove_users", "{}", ""},
		giveRoles(manager, administrator), giveRoles(reader, readonly), giveRoles(boss, noDeletion), giveRoles(limited, spare),
		{"remove_user_role", "{'user_id':101}", ""},
		{"remove_user_role", "{'user_id':102,'role_ids':[101]}", ""},
		{"edit_run_as", "{'user_id':100,'allow_run_as':true}", ""},
		{"edit_run_as", "{'user_id':101,'allow_run_as':false}", ""},
		{"edit_run_as", "{'user_id':2,'allow_run_as':false}", ""},
		givePolicy(managers, 2), givePolicy(spare, 2),
		{"set_role_policy", "{'role_id':101,'policy_ids':[102],'position':0}", ""},
		{"remove_role_policy", "{'role_id':101}", ""},
		{"remove_roles", "{'role_ids':[101]}", ""},
		{"remove_policies", "{'policy_ids':[101]}", ""},
		{"update_policy", "{'policy_id':101,'policy':" + policyOf("deny", "agent:delete", "agent:group:other") + "}", ""},
		{"update_policy", "{'policy_id':100,'policy':" + policyOf("allow", "agent:read_key", "agent:id:001") + "}", ""},
		giveRule(readonly, opsRule), giveRule(noDeletion, opsRule),
		{"update_rule", "{'rule_id':100,'rule':{'MATCH':{}}}", ""},
		{"remove_rules", "{'rule_ids':[100]}", ""},
		{"remove_role_rule", "{'role_id':1,'rule_ids':[100]}", ""},
		{"update_security_config", "{'updated_config':{'rbac_mode':'black'}}", ""},
	} {
		f.play(s.isRefused())
	}
	if f.read().Version != before.Version {
		t.Error("a refused call has changed the database")
	}
}

func TestEscalation_LeavesOwnRightsToGive(t *testing.T) {
	f := newOffice(t)
	f.logIn("manager")
	f.play(
		setPassword(reader), givePolicy(spare, readWeb), giveRoles(reader, spare, managers), giveRule(spare, opsRule),
		step{"update_policy", "{'policy_id':102,'policy':" + policyOf("allow", "agent:read", "agent:id:*") + "}", ""},
		step{"update_rule", "{'rule_id':100,'rule':{'MATCH':{'team':'dev'}}}", ""},
		addPolicy("unused", "allow", "agent:delete", "agent:id:*"),
		step{"remove_roles", "{'role_ids':[102]}", ""},
		step{"remove_users", "{'user_ids':[103]}", ""},
		step{"update_security_config", "{'updated_config':{'auth_token_exp_timeout':60}}", "{'message':'Configuration was successfully updated'}"},
	)
	f.logIn("boss")
	f.play(addPolicy("future", "allow", "agent:teleport", "agent:id:*"), givePolicy(managers, 104), setPassword(limited))
	f.logIn("limited") // an administrator's role doesn't help against a denial
	f.play(step{"remove_user_role", "{'user_id':102,'role_ids':[101]}", refused}, setPassword(boss).isRefused())
}

func TestEscalation_ThroughARoleOfAnAPIToken(t *testing.T) {
	f := newOffice(t)
	f.play(step{"remove_users", "{'user_ids':[102]}", ""})
	f.logIn("manager")
	f.SetTokenRoles(func(context.Context) ([][]int, error) { return [][]int{{administrator, noDeletion}}, nil })
	unlink := step{"remove_role_policy", "{'role_id':101}", ""}
	f.play(unlink.isRefused())
	f.SetTokenRoles(func(context.Context) ([][]int, error) { return nil, nil })
	f.play(unlink)
}

func TestEscalation_InBlackMode(t *testing.T) {
	f := newOffice(t)
	f.play(giveRoles(manager, noDeletion))
	check.Must(t, f.users.SetSettings(t.Context(), userdb.Settings{TokenSeconds: 900, Mode: rbac.Black}))
	f.logIn("manager")
	f.play(addUser("friend").isRefused(), step{"remove_user_role", "{'user_id':100}", refused}) // no roles means all rights
}

func TestEscalation_NamesTheRightOnlyToReaders(t *testing.T) {
	f := newOffice(t)
	f.play(giveRoles(reader, usersAdmin))
	for user, isNamed := range map[string]bool{"manager": true, "reader": false} {
		f.logIn(user)
		_, err := f.run("remove_users", `{"user_ids":[101]}`)
		if err == nil || strings.Contains(err.Error(), "user boss: active-response:command on") != isNamed {
			t.Errorf("%s gets %v", user, err)
		}
	}
}
