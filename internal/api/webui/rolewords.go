package webui

import (
	"cmp"
	"strings"

	"testudo/internal/api/access/directory"
	"testudo/internal/api/access/userdb"
	"testudo/internal/platform/distinct"
)

// builtInRoles describes the default roles, whose policies the API can't change.
var builtInRoles = map[string]string{
	"administrator":    "May do everything.",
	"readonly":         "May see everything except users, roles and agents’ keys. Changes nothing.",
	"users_admin":      "May add, change and remove users who have no further rights, and end everybody’s sessions.",
	"agents_readonly":  "May see all agents with their alerts, and the groups, but no keys.",
	"agents_admin":     "May add, restart, upgrade and remove agents, close their alerts, and change groups.",
	"cluster_readonly": "May see the nodes and their settings.",
	"cluster_admin":    "May see, configure and restart the nodes, and read the cluster’s key.",
	"analyst":          "May see what readonly sees, and take, close and comment on alerts.",
}

// actionWords words each action. Actions with the same verb are listed together.
var actionWords = map[string]struct{ verb, object string }{
	"agent:read":              {"see", "agents"},
	"agent:read_key":          {"see", "agents’ keys"},
	"vulnerability:read":      {"see", "vulnerabilities"},
	"syscollector:read":       {"see", "inventory"},
	"sca:read":                {"see", "checks"},
	"ciscat:read":             {"see", "checks"},
	"rootcheck:read":          {"see", "checks"},
	"syscheck:read":           {"see", "changed files"},
	"group:read":              {"see", "groups"},
	"task:status":             {"see", "the progress of upgrades"},
	"cluster:read":            {"see", "nodes"},
	"cluster:status":          {"see", "whether the cluster runs"},
	"manager:read":            {"see", "a single manager"},
	"cluster:read_api_config": {"see", "the API’s settings"},
	"manager:read_api_config": {"see", "the API’s settings"},
	"rules:read":              {"see", "rules"},
	"decoders:read":           {"see", "decoders"},
	"lists:read":              {"see", "lists"},
	"mitre:read":              {"see", "MITRE ATT&CK"},
	"security:read":           {"see", "users and roles"},
	"security:read_config":    {"see", "the security settings"},

	"alert:triage":             {"take and close", "alerts"},
	"agent:block":              {"block", "addresses"},
	"address:trust":            {"trust", "addresses"},
	"active-response:command":  {"run", "active responses"},
	"rootcheck:run":            {"run", "rootcheck scans"},
	"syscheck:run":             {"run", "scans of files"},
	"vulnerability:run":        {"run", "vulnerability scans"},
	"logtest:run":              {"try", "logs"},
	"event:ingest":             {"send", "events"},
	"agent:restart":            {"restart", "agents"},
	"cluster:restart":          {"restart", "nodes"},
	"manager:restart":          {"restart", "a single manager"},
	"agent:reconnect":          {"reconnect", "agents"},
	"agent:upgrade":            {"upgrade", "agents"},
	"agent:uninstall":          {"uninstall", "agents"},
	"agent:modify_group":       {"accept", "findings and gaps"},
	"group:modify_assignments": {"change", "the members of groups"},
	"group:update_config":      {"change", "the settings of groups"},
	"cluster:update_config":    {"change", "the settings of nodes"},
	"manager:update_config":    {"change", "the settings of a single manager"},
	"rules:update":             {"change", "rules"},
	"decoders:update":          {"change", "decoders"},
	"lists:update":             {"change", "lists"},
	"security:update":          {"change", "users and roles"},
	"security:update_config":   {"change", "the security settings"},
	"security:edit_run_as":     {"change", "who may log in for others"},
	"security:revoke":          {"end", "everybody’s sessions"},

	"agent:create":         {"add", "agents"},
	"group:create":         {"add", "groups"},
	"security:create":      {"add", "roles"},
	"security:create_user": {"add", "users"},
	"agent:delete":         {"remove", "agents"},
	"group:delete":         {"remove", "groups"},
	"rules:delete":         {"remove", "rules"},
	"decoders:delete":      {"remove", "decoders"},
	"lists:delete":         {"remove", "lists"},
	"rootcheck:clear":      {"remove", "results of rootcheck"},
	"syscheck:clear":       {"remove", "results of scans of files"},
	"security:delete":      {"remove", "users and roles"},
}

// resourceWords words all resources of a type, and what precedes the name of one.
var resourceWords = map[string]struct{ all, one string }{
	"agent:id":     {"all agents", "agent"},
	"agent:group":  {"all agents", "the agents of group"},
	"group:id":     {"all groups", "group"},
	"node:id":      {"all nodes", "node"},
	"rule:file":    {"all rule files", "rule file"},
	"decoder:file": {"all decoder files", "decoder file"},
	"list:file":    {"all lists", "list"},
	"user:id":      {"all users", "user"},
	"role:id":      {"all roles", "role"},
	"policy:id":    {"all policies", "policy"},
	"rule:id":      {"all security rules", "security rule"},
}

// maxWordedResources bounds the resources that one sentence names.
const maxWordedResources = 8

// describeRole returns a sentence for each of a role's policies, in the order in which they apply.
func describeRole(role directory.Item, policies []directory.Policy) (sentences []string) {
	if text, ok := builtInRoles[role.Name]; ok && role.ID < userdb.FirstID {
		return []string{text}
	}
	if len(policies) == 0 {
		return []string{"It allows nothing."}
	}
	for _, p := range policies {
		sentences = append(sentences, describePolicy(p))
	}
	return sentences
}

func describePolicy(p directory.Policy) string {
	if p.IsHidden() {
		return "It has a policy that you may not read."
	}
	text := "may not " + describeActions(p.Actions)
	if p.Effect == "allow" {
		text = "may " + describeActions(p.Actions)
	}
	if scope := describeResources(p.Resources); scope != "" {
		text = "for " + scope + ": " + text
	}
	return sentence(text)
}

// describeActions returns a text such as "see agents, inventory; restart agents".
func describeActions(actions []string) string {
	var verbs []string
	objects := map[string][]string{}
	for _, action := range actions {
		words := actionWords[action]
		verb := cmp.Or(words.verb, "use")
		verbs = distinct.Append(verbs, verb)
		objects[verb] = distinct.Append(objects[verb], cmp.Or(words.object, action))
	}
	phrases := make([]string, len(verbs))
	for i, verb := range verbs {
		phrases[i] = verb + " " + strings.Join(objects[verb], ", ")
	}
	return strings.Join(phrases, "; ")
}

func describeResources(resources []string) string {
	var phrases []string
	for i, resource := range resources {
		if len(phrases) == maxWordedResources {
			return strings.Join(phrases, ", ") + " and " + number(len(resources)-i) + " more"
		}
		if resource != "*:*:*" {
			phrases = distinct.Append(phrases, describeResource(resource))
		}
	}
	return strings.Join(phrases, ", ")
}

// describeResource leaves a pair of resources, and an unknown type, as they are.
func describeResource(resource string) string {
	kind, name, _ := strings.CutLast(resource, ":")
	words, ok := resourceWords[kind]
	switch {
	case !ok:
		return resource
	case name == "*":
		return words.all
	}
	return words.one + " " + name
}
