package securityapi

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	long.SampleProperties(8)
	os.Exit(m.Run())
}

// The parts of random policies, rules and authorization contexts.
var (
	someActions   = strings.Fields("agent:read agent:read_key agent:delete cluster:read security:update security:delete")
	someResources = strings.Fields("agent:id:* agent:id:001 agent:group:* agent:group:web agent:group:hr " +
		"agent:id:001&agent:group:web node:id:* user:id:* role:id:*")
	someRules    = []string{"{'MATCH':{'team':'ops'}}", "{'MATCH':{'team':'dev'}}", "{'NOT':{'MATCH':{'team':'ops'}}}", "{'MATCH':{}}"}
	someContexts = []string{`{"team":"ops"}`, `{"team":"dev"}`, `{"team":["ops","dev"]}`, `{"team":"none"}`}
	defaultRoles = []int{1, 2, 3, 4, 5, 6, 7, 80}
)

// rights is a set of "ACTION on RESOURCE".
type rights map[string]bool

// knownRights caches the results of rightsOf by the permissions' JSON.
var knownRights = map[string]rights{}

// rightsOf tries each action on each resource, as the API's functions do. It doesn't use Covers,
// on which the rule under test relies.
func rightsOf(db *userdb.Snapshot, roles []int) rights {
	all, err := db.Permissions(roles)
	if err != nil {
		return nil
	}
	key := string(all.JSON())
	if found, isKnown := knownRights[key]; isKnown {
		return found
	}
	found := rights{}
	knownRights[key] = found
	for _, action := range slices.Concat(someActions, strings.Fields("agent:create rules:update security:create_user security:update_config")) {
		p := all.ForAction(action)
		for _, resource := range []string{"*:*:*", "node:id:w1", "user:id:101", "role:id:101"} {
			found[action+" on "+resource] = p.Allows(action, resource)
		}
		for _, id := range []string{"001", "002"} {
			for _, groups := range [][]string{nil, {"web"}, {"hr"}, {"web", "hr"}} {
				found[fmt.Sprint(action, " on agent ", id, groups)] = p.AllowsAgent(action, id, groups, false)
			}
		}
	}
	maps.DeleteFunc(found, func(_ string, isAllowed bool) bool { return !isAllowed })
	return found
}

// beyond returns a right of r that none of the others has, or "".
func (r rights) beyond(others ...rights) string {
	for right := range r {
		if !slices.ContainsFunc(others, func(other rights) bool { return other[right] }) {
			return right
		}
	}
	return ""
}

// intrusion is a random database, and a user who tries random changes in it.
type intrusion struct {
	*fixture
	r      *rapid.T
	tokens [][]int
	known  []string // the users whose passwords the intruder knows
}

// loginsOf returns the roles of each way in which a user can log in.
func loginsOf(db *userdb.Snapshot, u *userdb.User) [][]int {
	logins := [][]int{u.Roles}
	if u.RunAs {
		logins = append(logins, claimedRoles(db, u)...)
	}
	return logins
}

func claimedRoles(db *userdb.Snapshot, u *userdb.User) (roles [][]int) {
	for _, text := range someContexts {
		claims, _ := rbac.ParseContext([]byte(text))
		roles = append(roles, db.RolesFor(u, claims))
	}
	return roles
}

// everybody returns the rights of each user, person of single sign-on and API token.
func (in *intrusion) everybody(db *userdb.Snapshot) map[string]rights {
	all := map[string]rights{}
	for _, u := range db.Users {
		all["user "+u.Name] = rightsOf(db, u.Roles)
	}
	for i, roles := range claimedRoles(db, &userdb.User{}) {
		if len(roles) > 0 { // a person without a role can't enter
			all["person "+someContexts[i]] = rightsOf(db, roles)
		}
	}
	for _, roles := range in.tokens {
		all[fmt.Sprint("token ", roles)] = rightsOf(db, roles)
	}
	return all
}

// change calls a random function. Additions are the calls that only add objects or links.
func (in *intrusion) change(onlyAdditions bool) {
	db := in.read()
	id := func(k userdb.Kind) int {
		ids := db.IDs(k)
		return ids[len(ids)-1-rapid.IntRange(0, len(ids)-1).Draw(in.r, string(k))] // rapid prefers small numbers, and so custom objects
	}
	pick := func(values ...string) string { return rapid.SampledFrom(values).Draw(in.r, "value") }
	name := fmt.Sprint("name", db.Version)
	policy := policyOf(pick("allow", "deny"), pick(someActions...), pick(someResources...))
	user, role, policyID, rule := id(userdb.Users), id(userdb.Roles), id(userdb.Policies), id(userdb.Rules)
	position := pick("null", "0")
	calls := [][2]string{
		{"set_user_role", fmt.Sprintf("{'user_id':%d,'role_ids':[%d],'position':%s}", user, role, position)},
		{"set_role_policy", fmt.Sprintf("{'role_id':%d,'policy_ids':[%d],'position':%s}", role, policyID, position)},
		{"set_role_rule", fmt.Sprintf("{'role_id':%d,'rule_ids':[%d]}", role, rule)},
		{"add_policy", fmt.Sprintf("{'name':'%s','policy':%s}", name, policy)},
		{"add_rule", fmt.Sprintf("{'name':'%s','rule':%s}", name, pick(someRules...))},
		{"add_role", "{'name':'" + name + "'}"},
		{"create_user", addUser(name).args},
	}
	if !onlyAdditions {
		calls = append(calls, [][2]string{
			{"update_user", setPassword(user).args},
			{"edit_run_as", fmt.Sprintf("{'user_id':%d,'allow_run_as':%s}", user, pick("true", "false"))},
			{"update_role", fmt.Sprintf("{'role_id':%d,'name':'%s'}", role, name)},
			{"update_policy", fmt.Sprintf("{'policy_id':%d,'policy':%s}", policyID, policy)},
			{"update_rule", fmt.Sprintf("{'rule_id':%d,'rule':%s}", rule, pick(someRules...))},
			{"remove_user_role", fmt.Sprintf("{'user_id':%d,'role_ids':%s}", user, pick("null", fmt.Sprint(role)))},
			{"remove_role_policy", fmt.Sprintf("{'role_id':%d,'policy_ids':%s}", role, pick("null", fmt.Sprint(policyID)))},
			{"remove_role_rule", fmt.Sprintf("{'role_id':%d,'rule_ids':[%d]}", role, rule)},
			{"remove_users", fmt.Sprintf("{'user_ids':[%d]}", user)},
			{"remove_roles", fmt.Sprintf("{'role_ids':[%d]}", role)},
			{"remove_policies", fmt.Sprintf("{'policy_ids':[%d]}", policyID)},
			{"remove_rules", fmt.Sprintf("{'rule_ids':[%d]}", rule)},
			{"update_security_config", "{'updated_config':{'rbac_mode':'" + pick("white", "black") + "'}}"},
		}...)
	}
	call := rapid.Permutation(calls).Draw(in.r, "calls")[0]
	in.r.Log(in.call.User, call, summary(in.run(call[0], strings.ReplaceAll(call[1], "'", `"`))))
}

// act makes one change through a random login of the intruder, and notes the passwords that it sets.
func (in *intrusion) act() {
	before := in.read()
	u := before.User(rapid.SampledFrom(in.known).Draw(in.r, "user"))
	p, _ := before.Permissions(rapid.SampledFrom(loginsOf(before, u)).Draw(in.r, "login"))
	in.call = dapi.Call{Permissions: p, User: u.Name}
	in.change(false)

	after := in.read()
	for _, id := range after.IDs(userdb.Users) {
		if u, old := after.Users[id], before.Users[id]; old == nil || old.Hash != u.Hash {
			in.known = append(in.known, u.Name)
		}
	}
	in.known = slices.DeleteFunc(in.known, func(name string) bool { return after.User(name) == nil })
	hasEnded := func(roles []int) bool {
		return slices.ContainsFunc(roles, func(id int) bool { return after.Roles[id] == nil })
	}
	in.tokens = slices.DeleteFunc(in.tokens, hasEnded)
}

// Each default role tries random changes, alone or together with a role that may change all users,
// roles, policies and rules. The intruder's own rights must bound whatever anybody gains or loses.
func TestProperty_NobodyGainsRights(t *testing.T) {
	for _, role := range defaultRoles {
		t.Run(fmt.Sprint("role ", role), func(t *testing.T) {
			rapid.Check(t, func(r *rapid.T) { intrude(t, r, role) })
		})
	}
}

func intrude(t *testing.T, r *rapid.T, role int) {
	in := &intrusion{fixture: newOffice(t), r: r, known: []string{"intruder"}}
	defer in.users.Close()
	in.SetTokenRoles(func(context.Context) ([][]int, error) { return in.tokens, nil })
	for range rapid.IntRange(0, 15).Draw(r, "additions") {
		in.change(true)
	}
	roles := rapid.SampledFrom([][]int{{role, managers}, {role}, {role, managers, noDeletion}}).Draw(r, "roles")
	in.play(addUser("intruder"))
	in.play(giveRoles(in.read().User("intruder").ID, roles...))
	in.tokens = rapid.SliceOfN(rapid.SampledFrom([][]int{{administrator, spare}, {administrator, noDeletion}, {spare}}), 0, 2).Draw(r, "tokens")
	if rapid.IntRange(0, 4).Draw(r, "mode") == 4 {
		check.Must(t, in.users.SetSettings(t.Context(), userdb.Settings{TokenSeconds: 900, Mode: rbac.Black}))
	}

	db := in.read()
	start := in.everybody(db)
	own := start["user intruder"]
	if rightsOf(db, []int{administrator}).beyond(own) == "" {
		return // an administrator may give anything
	}
	for step := 0; step < 40 && len(in.known) > 0; step++ {
		in.act()
		if latest := in.read(); latest.Version != db.Version {
			db = latest
			in.verify(db, own, start)
		}
	}
}

func (in *intrusion) verify(db *userdb.Snapshot, own rights, start map[string]rights) {
	for _, name := range in.known {
		for _, roles := range loginsOf(db, db.User(name)) {
			if right := rightsOf(db, roles).beyond(own); right != "" {
				in.r.Fatalf("the intruder gains %s by logging in as %s", right, name)
			}
		}
	}
	now := in.everybody(db)
	for who, has := range now {
		if right := has.beyond(start[who], own); right != "" {
			in.r.Fatalf("%s gains %s, which the intruder lacks", who, right)
		}
	}
	for who, had := range start {
		if right := had.beyond(now[who], own); right != "" {
			in.r.Fatalf("%s loses %s, which the intruder lacks", who, right)
		}
	}
}
