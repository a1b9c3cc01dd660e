package operation

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lazyregexp"
)

// adjustments maps API functions to extra steps that validate or complete their arguments,
// where the contract alone can't express the rules.
var adjustments = map[string]func(b *binder, args *result.Object) error{
	"testudo.blocks.add_block":                 addClient,
	"wazuh.agent.add_agent":                    completeNewAgent,
	"wazuh.agent.delete_agents":                guardAgentChange,
	"wazuh.agent.get_agent_config":             checkConfiguration,
	"wazuh.agent.get_agents":                   guardAgentQuery,
	"wazuh.agent.get_agents_in_group":          guardAgentQuery,
	"wazuh.agent.get_distinct_agents":          guardAgentQuery,
	"wazuh.agent.get_outdated_agents":          guardAgentQuery,
	"wazuh.agent.get_upgrade_result":           guardAgentQuery,
	"wazuh.agent.upgrade_agents":               guardAgentChange,
	"wazuh.event.send_event_to_analysisd":      checkEventCount,
	"wazuh.manager.get_config":                 checkConfiguration,
	"wazuh.rootcheck.get_rootcheck_agent":      addAnyStatus,
	"wazuh.security.update_security_config":    addDefaultSettings,
	"wazuh.stats.deprecated_get_daemons_stats": addHome,
}

// keyField is the field in which a Wazuh master shows an agent's key.
const keyField = "internal_key"

// guardAgentQuery works around two defects of a Wazuh master: it lets clients query the
// agents' keys, and it lets an "or" bypass the filters and the user's permissions. A
// Testudo master has neither defect.
func guardAgentQuery(b *binder, args *result.Object) error {
	q := unquote(args.Get("q"))
	switch {
	case strings.Contains(q, keyField):
		return errcode.New(errcode.BadQueryField, keyField)
	case strings.Contains(b.params.text("sort"), keyField):
		return errcode.New(errcode.BadSortField, keyField)
	case strings.Contains(string(b.params["fields"]), keyField):
		return errcode.New(errcode.BadSelect, keyField)
	case q == "":
		return nil
	}
	q, err := enclose(q)
	set(args, "q", quote(q))
	return err
}

// bareVersion matches a "version!=" clause whose value lacks the "Wazuh" prefix, such as
// "version!=4.7.5".
var bareVersion = lazyregexp.New(`(?:^|[(;,])version!=[vV]?(\d[\d.]*)`)

// guardAgentChange is like guardAgentQuery, for requests that change agents. It also
// refuses "!=" clauses that a Wazuh node would misread, and so change the agents that the
// user meant to exclude.
func guardAgentChange(b *binder, args *result.Object) error {
	q := unquote(args.Get("q"))
	if err := query.CheckForChange(q); err != nil {
		return err
	}
	if m := bareVersion.FindStringSubmatch(q); m != nil {
		return errcode.New(errcode.BadQuery, "Wazuh nodes need the whole version. Write 'version!=Wazuh v"+clip(m[1])+"'")
	}
	return guardAgentQuery(b, args)
}

// completeNewAgent renames the argument "id" to "agent_id", and fills in the defaults of
// "force", the conditions for replacing an existing agent. The defaults replace no agent.
func completeNewAgent(b *binder, args *result.Object) error {
	insert := contract.Find(http.MethodPost, "/agents/insert")
	if id := args.Get("id"); id != nil {
		set(args, "agent_id", id)
		set(args, "id", nil)
	}
	force := args.Get("force")
	if force == nil {
		force = json.RawMessage(`{}`)
	}
	if id := args.Get("agent_id"); id != nil {
		if err := (checker{}).value(memberSchema(insert, "id"), "agent_id", id); err != nil {
			return err
		}
	}
	rules := memberSchema(insert, "force")
	if err := (checker{}).value(rules, "force", force); err != nil {
		return err
	}
	force, err := withDefaults(rules, force)
	set(args, "force", force)
	return err
}

// memberSchema returns the schema of the named member of the operation's body. The member
// must exist.
func memberSchema(op *contract.Operation, name string) *contract.Schema {
	members := op.Body.Members
	return &members[slices.IndexFunc(members, func(m contract.Member) bool { return m.Name == name })].Schema
}

// withDefaults returns v with its absent members set to their defaults, at any depth. It
// refuses unknown members. Pass nil for a value that is absent altogether.
func withDefaults(s *contract.Schema, v json.RawMessage) (json.RawMessage, error) {
	if s.Type != contract.Object {
		if v == nil {
			return json.RawMessage(s.Default), nil
		}
		return v, nil
	}
	var given, complete result.Object
	if v != nil {
		given, _ = result.SplitObject(v) // can't fail: v has been validated against the schema
	}
	if err := checkKnown(s, given); err != nil {
		return nil, err
	}
	for i := range s.Members {
		m := &s.Members[i]
		value, err := withDefaults(&m.Schema, given.Get(m.Name))
		if err != nil {
			return nil, err
		}
		set(&complete, m.Name, value)
	}
	return complete.JSON(), nil
}

// configurations maps each component to the configuration sections that it can report.
var configurations = map[string][]string{
	"agent":        {"anti_tampering", "buffer", "client", "internal", "labels"},
	"agentless":    {"agentless"},
	"analysis":     {"active_response", "alerts", "command", "decoders", "global", "internal", "rule_test", "rules"},
	"auth":         {"auth"},
	"com":          {"active-response", "cluster", "internal", "logging"},
	"csyslog":      {"csyslog"},
	"integrator":   {"integration"},
	"logcollector": {"internal", "localfile", "socket"},
	"mail":         {"alerts", "global", "internal"},
	"monitor":      {"global", "internal", "reports"},
	"request":      {"global", "internal", "remote"},
	"syscheck":     {"internal", "rootcheck", "syscheck"},
	"wazuh-db":     {"internal", "wdb"},
	"wmodules":     {"wmodules"},
}

// checkConfiguration returns error 1128 if the component has no such configuration.
func checkConfiguration(b *binder, _ *result.Object) error {
	component := b.params.text("component")
	if valid := configurations[component]; !slices.Contains(valid, b.params.text("configuration")) {
		return errcode.New(errcode.SectionOfOtherDaemon, "Valid configuration values for '"+component+"': "+strings.Join(valid, ", "))
	}
	return nil
}

// maxEvents is the number of events that one request may contain.
const maxEvents = 100

func checkEventCount(_ *binder, args *result.Object) error {
	count := 0
	for range items(args.Get("events")) {
		count++
		if count > maxEvents {
			return &refusal{http.StatusBadRequest, "Events bulk size exceeded", "The size of the events bulk is exceeding the limit"}
		}
	}
	return nil
}

// addAnyStatus sets the status filter to "all" unless the request has one, so that both
// solved and outstanding findings are returned.
func addAnyStatus(_ *binder, args *result.Object) error {
	filters, err := result.SplitObject(args.Get("filters"))
	if !filters.Has("status") {
		set(&filters, "status", quote("all"))
		set(args, "filters", filters.JSON())
	}
	return err
}

// addDefaultSettings makes DELETE /security/config write the default settings.
func addDefaultSettings(b *binder, args *result.Object) error {
	if b.op.Method == http.MethodDelete {
		set(args, "updated_config", json.RawMessage(`{"auth_token_exp_timeout": 900, "rbac_mode": "white"}`))
	}
	return nil
}

// addHome makes the path of a daemon's state file absolute, as a Wazuh node needs it.
func addHome(b *binder, args *result.Object) error {
	set(args, "filename", quote(filepath.Join("/", b.home, unquote(args.Get("filename")))))
	return nil
}

// addClient passes the user's address, so that no user blocks it.
func addClient(b *binder, args *result.Object) error {
	if b.who.Address.IsValid() {
		set(args, "client", quote(b.who.Address.String()))
	}
	return nil
}
