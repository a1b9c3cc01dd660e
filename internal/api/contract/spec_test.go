package contract

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"testudo/internal/testkit/recording"
)

// These types decode spec/api-operations.json, which describes Wazuh's operations.
type (
	specOperation struct {
		Method, Path, Tag, Credentials string
		Parameters                     []specSchema
		Body                           *specSchema
		Calls                          []specCall
		Deprecated                     bool
		Experimental                   bool     `json:"needs_experimental_features"`
		Actions                        []string `json:"catalogue_actions"`
		Answer                         struct {
			Type string `json:"content_type"`
			Raw  struct {
				Type string `json:"content_type"`
			}
		}
	}
	specSchema struct {
		Name, In, Type, Format string
		Required               bool
		Enum                   []string
		Default                json.RawMessage
		Minimum, Maximum       *int
		Items                  *specSchema
		Members                map[string]specSchema
		Checked                *bool    `json:"format_checked"`
		MinLength              int      `json:"min_length"`
		MaxLength              int      `json:"max_length"`
		MinItems               int      `json:"min_items"`
		MinProperties          int      `json:"min_properties"`
		ContentTypes           []string `json:"content_types"`
		Accepted               []string `json:"accepted_members"`
		Unknown                string   `json:"unknown_members"`
	}
	specCall struct {
		Module, Function, Broadcast string
		Arguments                   map[string]specArgument
		RequestType                 any    `json:"request_type"`
		IsAsync                     bool   `json:"is_async"`
		TimeLimit                   string `json:"time_limit"`
		NodeList                    bool   `json:"node_list"`
		DeniedNodesRemoved          bool   `json:"denied_nodes_removed"`
		ClusterClient               string `json:"cluster_client"`
		PermissionsSent             bool   `json:"permissions_sent"`
		UserSent                    bool   `json:"user_sent"`
	}
	specArgument struct {
		From, Form, Prefix, Wrapped, Only string
		Members                           map[string]specArgument
		Replaced                          []string
		Value, Default                    json.RawMessage
		AllBecomes                        json.RawMessage `json:"all_becomes"`
		FromBody                          json.RawMessage `json:"from_body"`
		FromToken                         string          `json:"from_token"`
		FromFirstCall                     bool            `json:"from_first_call"`
	}
)

// TestTable_MatchesWazuh compares the table with the specification of Wazuh's API. The cmp
// options list the differences that are allowed.
func TestTable_MatchesWazuh(t *testing.T) {
	var spec []specOperation
	if err := json.Unmarshal(recording.Read(t, "spec/api-operations.json"), &spec); err != nil {
		t.Fatal(err)
	}
	const addedLater, own = 10, 67 // operations of the releases after 4.7.5, and Testudo's own
	if want := len(spec) + addedLater + own; len(All()) != want {
		t.Errorf("got %d operations, want %d", len(All()), want)
	}
	options := cmp.Options{
		cmpopts.EquateEmpty(),
		cmpopts.IgnoreFields(Operation{}, "ID"),
		cmpopts.IgnoreSliceElements(func(p Param) bool { return p.Name == "wait_for_sync" }),
		cmpopts.IgnoreSliceElements(func(value string) bool {
			return value == "anti_tampering" || value == "vulnerability-detection" || value == "indexer"
		}),
		cmp.Comparer(func(a, b Format) bool { // the names of rule files may also be those of Sigma files
			return strings.Replace(string(a), "rule_", "xml_", 1) == strings.Replace(string(b), "rule_", "xml_", 1)
		}),
		cmpopts.SortSlices(func(a, b Member) bool { return a.Name < b.Name }),
		cmpopts.SortSlices(func(a, b Argument) bool { return a.Name < b.Name }),
	}
	for _, s := range spec {
		options := options
		if strings.Contains(s.Path, "/syscollector/") {
			// Don't compare the filters: the specification omits those with a dot in their
			// name, and Wazuh ignores three parameters. TestTable_BindsEveryParameter
			// covers them instead.
			options = cmp.Options{options, cmpopts.IgnoreFields(Argument{}, "Members")}
		}
		if diff := cmp.Diff(withLaterChanges(s.operation()), Find(s.Method, s.Path), options); diff != "" {
			t.Errorf("%s %s (-Wazuh +Testudo):\n%s", s.Method, s.Path, diff)
		}
	}
}

// withLaterChanges applies to op the changes made by releases after 4.7.5, and returns op.
func withLaterChanges(op *Operation) *Operation {
	add := func(name string, schema Schema) {
		at := slices.IndexFunc(op.Params, func(p Param) bool { return p.Name == "q" })
		op.Params = slices.Insert(op.Params, at, Param{Name: name, In: "query", Schema: schema})
		op.Calls[0].Arguments = append(op.Calls[0].Arguments, Argument{Name: name, From: name})
	}
	switch op.String() {
	case "PUT /agents/upgrade":
		add("package_type", Schema{Type: String, Enum: []string{"rpm", "deb"}})
	case "GET /agents/{agent_id}/key": // our own
		op.Actions = append(op.Actions, "agent:read_key")
	case "GET /agents/outdated":
		add("select", Schema{Type: "array", Items: &Schema{Type: String, Format: "names"}})
	case "POST /agents", "POST /agents/insert":
		member(op.Body.Members, "ip").Format = "alphanumeric_symbols"
		if op.Path == "/agents/insert" { // our own: an agent is replaced only on request
			member(member(op.Body.Members, "force").Members, "enabled").Default = "false"
		}
	}
	return op
}

func member(members []Member, name string) *Member {
	return &members[slices.IndexFunc(members, func(m Member) bool { return m.Name == name })]
}

func (s specOperation) operation() *Operation {
	op := &Operation{
		Method: s.Method, Path: s.Path, Tag: s.Tag, RawType: s.Answer.Type + s.Answer.Raw.Type, Actions: s.Actions,
		Experimental: s.Experimental, Deprecated: s.Deprecated,
	}
	if s.Credentials == "basic" {
		op.Credentials = Basic
	}
	for _, p := range s.Parameters {
		op.Params = append(op.Params, Param{Name: p.Name, In: Location(p.In), Required: p.Required, Schema: p.schema()})
	}
	if b := s.Body; b != nil {
		op.Body = &Body{ContentType: b.ContentTypes[0], Required: b.Required, Schema: b.schema(), FreeForm: b.Unknown == "kept"}
		op.Body.Type = String
		if op.Body.ContentType == "application/json" {
			op.Body.Type = Object
		}
	}
	for _, c := range s.Calls {
		op.Calls = append(op.Calls, c.call())
	}
	return op
}

func (s specSchema) schema() Schema {
	bound := func(limit *int) Bound {
		if limit == nil {
			return Bound{}
		}
		return Bound{true, *limit}
	}
	schema := Schema{
		Type: Type(s.Type), Enum: s.Enum, Default: compact(s.Default), Minimum: bound(s.Minimum), Maximum: bound(s.Maximum),
		MinLength: s.MinLength, MaxLength: s.MaxLength, MinItems: s.MinItems, MinProperties: s.MinProperties,
	}
	if s.Type == "string" && s.Checked == nil { // the contract omits formats that nothing checks
		schema.Format = Format(s.Format)
	}
	if s.Items != nil {
		schema.Items = new(s.Items.schema())
	}
	for name, m := range s.Members {
		schema.Members = append(schema.Members, Member{Name: name, Required: m.Required, Schema: m.schema()})
	}
	for _, name := range s.Accepted {
		if _, declared := s.Members[name]; !declared {
			schema.Members = append(schema.Members, Member{Name: name})
		}
	}
	return schema
}

func (s specCall) call() Call {
	c := Call{
		Module: s.Module, Function: s.Function, Arguments: argumentsOf(s.Arguments), IsAsync: s.IsAsync,
		NodeList: s.NodeList, DeniedNodesRemoved: s.DeniedNodesRemoved, ClusterClient: s.ClusterClient,
		PermissionsSent: s.PermissionsSent, UserSent: s.UserSent,
		TimeLimit: map[string]TimeLimit{"never": LimitNever, "always": LimitAlways}[s.TimeLimit],
		Broadcast: map[string]Broadcast{
			"when agents_list is absent or all": BroadcastAllAgents,
			"when nodes_list is absent or all":  BroadcastAllNodes,
			"when the cluster is on":            BroadcastCluster,
		}[s.Broadcast],
	}
	switch kind := s.RequestType.(type) {
	case string:
		c.RequestType = kind
	case map[string]any:
		c.RequestType, _ = kind["cluster"].(string)
		c.StandaloneType, _ = kind["standalone"].(string)
	}
	return c
}

func argumentsOf(spec map[string]specArgument) []Argument {
	arguments := make([]Argument, 0, len(spec))
	for name, s := range spec {
		a := Argument{
			Name: name, From: s.From, FromToken: s.FromToken, FromFirstCall: s.FromFirstCall, Members: argumentsOf(s.Members),
			Value: compact(s.Value), Form: Form(s.Form), Default: compact(s.Default), AllBecomes: compact(s.AllBecomes),
			Wrapped: s.Wrapped != "", Prefix: s.Prefix, Replaced: s.Replaced, ClusterOnly: s.Only != "",
		}
		if json.Unmarshal(s.FromBody, &a.FromBody) != nil {
			_ = json.Unmarshal(s.FromBody, &a.FromBodyMembers) // an error only means that FromBody is absent
		}
		arguments = append(arguments, a)
	}
	return arguments
}

func compact(value json.RawMessage) JSON { return JSON(strings.ReplaceAll(string(value), ", ", ",")) }

func TestCatalogue_MatchesWazuh(t *testing.T) {
	var spec struct {
		Actions   map[string][]string
		Resources []string `json:"resource_types"`
	}
	if err := json.Unmarshal(recording.Read(t, "spec/api-rbac-defaults.json"), &spec); err != nil {
		t.Fatal(err)
	}
	spec.Actions["address:trust"] = []string{"*:*"}
	spec.Actions["agent:uninstall"] = []string{"*:*"} // since 4.10.0
	for _, own := range []string{"alert:triage", "agent:read_key", "agent:block"} {
		spec.Actions[own] = spec.Actions["agent:read"]
	}
	got := make(map[string][]string)
	for _, a := range Actions() {
		got[a.Name] = a.Resources
	}
	if !maps.EqualFunc(got, spec.Actions, slices.Equal) {
		t.Errorf("actions differ:\n%s", cmp.Diff(spec.Actions, got))
	}
	if !slices.EqualFunc(Resources(), spec.Resources, func(r Resource, name string) bool { return r.Name == name }) {
		t.Errorf("got the resources %v, want %v", Resources(), spec.Resources)
	}
}
