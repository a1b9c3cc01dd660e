package operation

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/home"
	"testudo/internal/platform/dotted"
)

// This file finds the names of the objects that a request identifies by id.

// directory is a function that lists objects by their ids.
type directory struct{ label, module, function, argument string }

var (
	agentNames  = directory{"agent", "wazuh.agent", "get_agents", "agent_list"}
	userNames   = directory{"user", "wazuh.security", "get_users", "user_ids"}
	roleNames   = directory{"role", "wazuh.security", "get_roles", "role_ids"}
	policyNames = directory{"policy", "wazuh.security", "get_policies", "policy_ids"}
	ruleNames   = directory{"rule", "wazuh.security", "get_rules", "rule_ids"}
)

// directories has the directory for each parameter that holds ids.
var directories = map[string]directory{
	"agent_id": agentNames, "agents_list": agentNames,
	"user_id": userNames, "user_ids": userNames,
	"role_id": roleNames, "role_ids": roleNames,
	"policy_id": policyNames, "policy_ids": policyNames,
	"rule_id": ruleNames, "rule_ids": ruleNames,
}

const (
	maxListed  = 100     // the items of one list that an audit record names
	maxLimit   = 100_000 // the largest limit of a list
	lookUpTime = 3 * time.Second
)

// finder looks up objects for an audit record.
type finder struct {
	calls dapi.Caller
	kind  dapi.RequestType
}

// find returns the existing objects with these ids, or all objects if ids is nil. After an error it
// returns none.
func (f finder) find(ctx context.Context, d directory, ids []string) []json.RawMessage {
	r := d.request(f.kind)
	_ = r.Args.Set("limit", maxLimit) // encoding numbers and strings can't fail
	if ids != nil {
		_ = r.Args.Set(d.argument, ids)
	}
	return fetchItems(ctx, f.calls, r)
}

// names returns the names of the first objects that a parameter lists.
func (f finder) names(ctx context.Context, d directory, param json.RawMessage) []string {
	ids := idsIn(param)
	if len(ids) == 0 {
		return nil
	}
	return namesOf(f.find(ctx, d, ids[:min(len(ids), maxListed)]))
}

// idsIn returns the numeric ids in a parameter, which may be nil.
func idsIn(param json.RawMessage) []string {
	if param == nil {
		return nil
	}
	ids := strings.Split(plainText(param), ",")
	return slices.DeleteFunc(ids, func(id string) bool { return !dotted.IsDigits(id) })
}

// MasterHasUser reports whether the master has a user with this name. It doesn't send the name, which may be
// a mistyped password.
func MasterHasUser(ctx context.Context, calls dapi.Caller, name string) bool {
	r := userNames.request(dapi.LocalMaster)
	_ = r.Args.Set("select", []string{"username"}) // encoding these can't fail
	_ = r.Args.Set("limit", maxLimit)
	return slices.ContainsFunc(fetchItems(ctx, calls, r), func(item json.RawMessage) bool {
		var user struct{ Username string }
		return json.Unmarshal(item, &user) == nil && user.Username == name
	})
}

func (d directory) request(kind dapi.RequestType) *dapi.Request {
	return &dapi.Request{
		Function:    dapi.Callable(d.module, d.function),
		Type:        kind,
		Permissions: rbac.All(),
		Services:    []string{home.Daemon},
	}
}

// fetchItems returns copies of the items of a call's answer, or none after an error.
func fetchItems(ctx context.Context, calls dapi.Caller, r *dapi.Request) (found []json.RawMessage) {
	ctx, cancel := context.WithTimeout(ctx, lookUpTime)
	defer cancel()
	answer := calls.Call(ctx, r)
	defer answer.Done()
	if list, ok := answer.Result.(*result.Affected); ok {
		for _, item := range list.Items {
			found = append(found, slices.Clone(item))
		}
	}
	return found
}

// namesOf returns the names or ids of the first items of a result.
func namesOf(list []json.RawMessage) (names []string) {
	for _, item := range list[:min(len(list), maxListed)] {
		var named struct{ Name, Username string }
		if json.Unmarshal(item, &named) != nil {
			_ = json.Unmarshal(item, &named.Name) // an item of another type has no name
		}
		if name := cmp.Or(named.Username, named.Name); name != "" {
			names = append(names, name)
		}
	}
	return names
}
