package userdb

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
)

// DefaultUsers lists the users of a new database; their ids are 1 and 2. In Wazuh, each
// one's first password is its name.
var DefaultUsers = [2]string{"wazuh", "wazuh-wui"}

const (
	dashboardUser = 2 // the only user to whom the reserved rules apply
	administrator = 1 // the role of the default users and the default rules
)

// The default roles, rules and policies of Wazuh 4.7.5. Clients refer to them by id, which is the
// position in the list, starting at 1.
var (
	defaultRoles = []struct {
		name     string
		policies []int
	}{
		{"administrator", []int{1, 2, 3, 6, 7, 8, 29, 30, 12, 14, 15, 18, 19, 21, 23, 24, 16, 25, 27, 28, 33, 34, 35, 36, 37}},
		{"readonly", []int{4, 5, 12, 31, 32, 13, 17, 20, 22, 16, 25, 26, 28, 35}},
		{"users_admin", []int{9, 10}},
		{"agents_readonly", []int{4, 5}},
		{"agents_admin", []int{1, 2, 3}},
		{"cluster_readonly", []int{31, 32}},
		{"cluster_admin", []int{29, 30}},
	}

	defaultRules = []struct{ name, rule string }{
		{"wui_elastic_admin", `{"FIND": {"username": "elastic"}}`},
		{"wui_opensearch_admin", `{"FIND": {"user_name": "admin"}}`},
	}

	defaultPolicies = []struct{ name, actions, resources string }{
		{"agents_all_resourceless", "agent:create group:create", "*:*:*"},
		{"agents_all_agents", "agent:read agent:delete agent:modify_group agent:reconnect agent:restart agent:upgrade", "agent:id:* agent:group:*"},
		{"agents_all_groups", "group:read group:delete group:update_config group:modify_assignments", "group:id:*"},
		{"agents_read_agents", "agent:read", "agent:id:* agent:group:*"},
		{"agents_read_groups", "group:read", "group:id:*"},
		{"agents_commands_agents", "active-response:command", "agent:id:*"},
		{"security_all_resourceless", "security:create security:create_user security:read_config security:update_config security:revoke security:edit_run_as", "*:*:*"},
		{"security_all_security", "security:read security:update security:delete", "role:id:* policy:id:* user:id:* rule:id:*"},
		{"users_all_resourceless", "security:create_user security:revoke security:edit_run_as", "*:*:*"},
		{"users_all_users", "security:read security:update security:delete", "user:id:*"},
		{"users_modify_run_as_flag", "security:edit_run_as", "*:*:*"},
		{"ciscat_read_ciscat", "ciscat:read", "agent:id:*"},
		{"decoders_read_decoders", "decoders:read", "decoder:file:*"},
		{"decoders_all_files", "decoders:read decoders:delete", "decoder:file:*"},
		{"decoders_all_resourceless", "decoders:update", "*:*:*"},
		{"mitre_read_mitre", "mitre:read", "*:*:*"},
		{"lists_read_rules", "lists:read", "list:file:*"},
		{"lists_all_rules", "lists:read lists:delete", "list:file:*"},
		{"lists_all_resourceless", "lists:update", "*:*:*"},
		{"rootcheck_read_rootcheck", "rootcheck:read", "agent:id:*"},
		{"rootcheck_all_rootcheck", "rootcheck:clear rootcheck:read rootcheck:run", "agent:id:*"},
		{"rules_read_rules", "rules:read", "rule:file:*"},
		{"rules_all_files", "rules:read rules:delete", "rule:file:*"},
		{"rules_all_resourceless", "rules:update", "*:*:*"},
		{"sca_read_sca", "sca:read", "agent:id:*"},
		{"syscheck_read_syscheck", "syscheck:read", "agent:id:*"},
		{"syscheck_all_syscheck", "syscheck:clear syscheck:read syscheck:run", "agent:id:*"},
		{"syscollector_read_syscollector", "syscollector:read", "agent:id:*"},
		{"cluster_all_resourceless", "cluster:status manager:read manager:read_api_config manager:update_config manager:restart", "*:*:*"},
		{"cluster_all_nodes", "cluster:read_api_config cluster:read cluster:restart cluster:update_config", "node:id:*"},
		{"cluster_read_resourceless", "cluster:status manager:read manager:read_api_config", "*:*:*"},
		{"cluster_read_nodes", "cluster:read_api_config cluster:read cluster:read_api_config", "node:id:*"},
		{"logtest_all_logtest", "logtest:run", "*:*:*"},
		{"task_status_task", "task:status", "*:*:*"},
		{"vulnerability_read_vulnerability", "vulnerability:read", "agent:id:*"},
		{"vulnerability_run_resourceless", "vulnerability:run", "*:*:*"},
		{"events_ingest_resourceless", "event:ingest", "*:*:*"},
	}
)

// agentsPolicy is the id of the default policy to which later releases add agent:uninstall.
const agentsPolicy = 1

var (
	withoutUninstall = allow(defaultPolicies[agentsPolicy-1].actions, "*:*:*")
	withUninstall    = allow(defaultPolicies[agentsPolicy-1].actions+" agent:uninstall", "*:*:*")
)

func allow(actions, resources string) []byte {
	policy := rbac.Policy{Actions: strings.Fields(actions), Resources: strings.Fields(resources), Effect: "allow"}
	return policy.JSON()
}

// defaults returns the content of a new database of the given release, in which the default
// users have the given hashes.
func defaults(of wazuhversion.Release, hashes [2]string) *Snapshot {
	s := newSnapshot()
	for i, name := range DefaultUsers {
		s.Users[i+1] = &User{ID: i + 1, Name: name, Hash: hashes[i], RunAs: true, Roles: []int{administrator}}
	}
	ids := map[int]int{} // maps a position in defaultPolicies to a policy id; ids stay consecutive if a policy is skipped
	for i, p := range defaultPolicies {
		if !of.HasIndexer() || !strings.HasPrefix(p.actions, "vulnerability:") {
			id := len(s.Policies) + 1
			ids[i+1], s.Policies[id] = id, &Definition{ID: id, Name: p.name, JSON: allow(p.actions, p.resources)}
		}
	}
	if of.HasUninstallRight() {
		s.Policies[agentsPolicy].JSON = withUninstall
	}
	for i, r := range defaultRoles {
		role := &Role{ID: i + 1, Name: r.name}
		for _, position := range r.policies {
			if id, ok := ids[position]; ok {
				role.Policies = append(role.Policies, id)
			}
		}
		s.Roles[i+1] = role
	}
	for i, r := range defaultRules {
		s.Rules[i+1] = &Definition{ID: i + 1, Name: r.name, JSON: []byte(r.rule)}
		s.Roles[administrator].Rules = append(s.Roles[administrator].Rules, i+1)
	}
	return s
}

// lacksUninstall reports whether agentsPolicy lacks the action agent:uninstall, as in
// earlier releases, and the action can be added. It can't be added if another policy
// already has the resulting definition.
func (s *Snapshot) lacksUninstall() bool {
	if p := s.Policies[agentsPolicy]; p == nil || !slices.Equal(p.JSON, withoutUninstall) {
		return false
	}
	for _, p := range s.Policies {
		if slices.Equal(p.JSON, withUninstall) {
			return false
		}
	}
	return true
}

// completeDefaults adds agent:uninstall to a database that predates that action
// (docs/reference/access.md#defaults-by-release). It returns the new content, or the
// argument "before" if the change fails. Tokens stay valid, because no user loses a right.
func (s *Store) completeDefaults(ctx context.Context, before *Snapshot) *Snapshot {
	if !s.cfg.Presented.Get().HasUninstallRight() || !before.lacksUninstall() || s.incomplete.Swap(true) {
		return before
	}
	after, err := s.Update(ctx, func(tx *Tx) error {
		if !tx.Before.lacksUninstall() {
			return nil
		}
		return sqlitedb.Exec(tx.c, "UPDATE policies SET policy = ? WHERE id = ?", string(withUninstall), agentsPolicy)
	})
	s.incomplete.Store(err != nil && ctx.Err() == nil) // Update has logged the error
	if err != nil {
		return before
	}
	var roles []string
	for _, role := range after.Roles {
		if slices.Contains(role.Policies, agentsPolicy) {
			roles = append(roles, role.Name)
		}
	}
	sort.Strings(roles)
	s.cfg.Log.Info(fmt.Sprintf("Added the action agent:uninstall to the API's default policy %s, which these roles have: %s.",
		after.Policies[agentsPolicy].Name, logging.Quote(strings.Join(roles, ", "))))
	return after
}
