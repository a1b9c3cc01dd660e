package rbac

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/recording"
)

// decision is one answer of Wazuh's own permission code. The lines of kind "role" are
// checked in package userdb, which has the default roles.
type decision struct {
	Kind      string
	System    system
	Mode      Mode
	Policies  []Policy
	Needs     []need
	Arguments map[string]json.RawMessage
	Broadcast bool
	Policy    json.RawMessage
	Rule      json.RawMessage
	Context   json.RawMessage
	Answer    json.RawMessage
}

// system lists the resources that exist.
type system struct {
	Agents, Nodes                 []string
	Groups                        map[string][]string
	RuleFiles                     []string `json:"rule_files"`
	DecoderFiles                  []string `json:"decoder_files"`
	ListFiles                     []string `json:"list_files"`
	Users, Roles, Rules, Policies []errcode.ID
}

func (s system) all(kind string) []string {
	return map[string][]string{
		"agent:id": s.Agents, "group:id": slices.Sorted(maps.Keys(s.Groups)), "node:id": s.Nodes,
		"rule:file": s.RuleFiles, "decoder:file": s.DecoderFiles, "list:file": s.ListFiles,
		"user:id": texts(s.Users), "role:id": texts(s.Roles), "rule:id": texts(s.Rules), "policy:id": texts(s.Policies),
	}[kind]
}

func (s system) members(group string) ([]string, error) {
	if group == "*" {
		return slices.Concat(slices.Collect(maps.Values(s.Groups))...), nil
	}
	return s.Groups[group], nil
}

func (s system) query(action, kind string, named []string) Query {
	return Query{Action: action, Type: kind, Named: named, Members: s.members, All: func() ([]string, error) { return s.all(kind), nil }}
}

func texts(ids []errcode.ID) []string {
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = id.String()
	}
	return list
}

// need is a permission that a function declares. A resource may name an argument in braces.
type need struct{ Actions, Resources []string }

func decisions(t *testing.T, kind string) []decision {
	t.Helper()
	all := recording.Lines[decision](t, "golden/api/rbac.jsonl")
	all = slices.DeleteFunc(all, func(d decision) bool { return d.Kind != kind })
	if len(all) == 0 {
		t.Fatalf("the recording has no line of kind %s", kind)
	}
	return all
}

func decode[T any](t *testing.T, data []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(data, &v); err != nil {
		t.Fatalf("%s: %v", data, err)
	}
	return v
}

// entryTable returns each action's resources and effects in order.
func entryTable(p Permissions) map[string][][2]string {
	table := map[string][][2]string{}
	for _, a := range p.actions {
		table[a.name] = [][2]string{}
		for _, e := range a.entries {
			table[a.name] = append(table[a.name], [2]string{e.resource, e.effect})
		}
	}
	return table
}

func TestMerge_Recorded(t *testing.T) {
	for _, d := range decisions(t, "merge") {
		got, err := Merge(White, d.Policies)
		if want := decode[struct{ Error errcode.Code }](t, d.Answer).Error; want != 0 || err != nil {
			if !errcode.Has(err, want) {
				t.Errorf("%v: error %v, recorded %d", d.Policies, err, want)
			}
		} else if diff := cmp.Diff(decode[map[string][][2]string](t, d.Answer), entryTable(got)); diff != "" {
			t.Errorf("%v (-recorded +got):\n%s", d.Policies, diff)
		}
	}
}

func TestParsePolicy_Recorded(t *testing.T) {
	for _, d := range decisions(t, "policy") {
		want := decode[struct {
			Code   errcode.Code
			Stored json.RawMessage
		}](t, d.Answer)
		got, err := ParsePolicy(d.Policy)
		if want.Code != 0 && !errcode.Has(err, want.Code) || want.Code == 0 && (err != nil || string(got.JSON()) != string(want.Stored)) {
			t.Errorf("%s: got %s, %v; recorded %s", d.Policy, got.JSON(), err, d.Answer)
		}
	}
}

// Each rule must match the same contexts as in the Wazuh recording. Where Wazuh fails with
// an exception, the rule must not match.
func TestRule_Recorded(t *testing.T) {
	for _, d := range decisions(t, "rule") {
		if got := ruleMatches(t, string(d.Rule), string(d.Context)); got != decode[struct{ Match bool }](t, d.Answer).Match {
			t.Errorf("%s on %s: got %t, recorded %s", d.Rule, d.Context, got, d.Answer)
		}
		if rule, _ := ParseStoredRule(d.Rule); string(rule.JSON()) != string(d.Rule) {
			t.Errorf("%s is stored as %s", d.Rule, rule.JSON())
		}
	}
}

// outcome is the result of the permission check for one call.
type outcome struct {
	Called  map[string][]string // the function's arguments; nil if it isn't called
	Refused []string            // failed items with error 4000
	Denied  []string            // the denied ids, if the whole call fails with error 4000
}

// check applies the permissions to a call, as the API's functions do.
func (s system) check(t *testing.T, p Permissions, d decision) outcome {
	o := outcome{Called: map[string][]string{}}
	for _, n := range d.Needs {
		// Check only the last action. No real API function declares several, and for the
		// few recorded cases that do, the last one reproduces Wazuh's answer.
		action := n.Actions[len(n.Actions)-1]
		for _, resource := range n.Resources {
			kind, value := split(resource)
			argument := strings.Trim(value, "{}")
			if argument == value {
				if p.Allows(action, resource) {
					continue
				} else if d.Broadcast {
					return outcome{}
				}
				return outcome{Denied: []string{value}}
			}
			var named []string
			if raw := d.Arguments[argument]; raw != nil && json.Unmarshal(raw, &named) != nil {
				named = []string{decode[string](t, raw)}
			}
			verdict, err := p.Filter(s.query(action, kind, named))
			if err != nil {
				t.Fatal(err)
			}
			if !d.Broadcast && verdict.Refused() {
				return outcome{Denied: verdict.Denied}
			} else if !d.Broadcast {
				o.Refused = append(o.Refused, verdict.Denied...)
			}
			o.Called[argument] = append([]string{}, verdict.Allowed...)
		}
	}
	return o
}

func TestAccess_Recorded(t *testing.T) {
	s := decisions(t, "system")[0].System
	for _, d := range decisions(t, "access") {
		p, err := Merge(d.Mode, d.Policies)
		if err != nil {
			t.Fatal(err)
		}
		answer := decode[struct {
			Called  map[string][]string `json:"called_with"`
			Refused map[string][]errcode.ID
			IDs     []errcode.ID
		}](t, d.Answer)
		// Remove nonexistent IDs from the recorded arguments. If a call names no IDs, Wazuh
		// passes these too and later hides their errors. Filter omits them, which gives the
		// same answer.
		for _, resource := range d.Needs[len(d.Needs)-1].Resources {
			kind, value := split(resource)
			if argument := strings.Trim(value, "{}"); d.Arguments[argument] == nil && answer.Called[argument] != nil {
				answer.Called[argument] = slices.DeleteFunc(answer.Called[argument], func(id string) bool { return !slices.Contains(s.all(kind), id) })
			}
		}
		want, got := outcome{answer.Called, texts(answer.Refused["4000"]), texts(answer.IDs)}, s.check(t, p, d)
		diff := cmp.Diff(want, got, cmpopts.SortSlices(strings.Compare), cmpopts.EquateEmpty())
		if diff != "" || (want.Called == nil) != (got.Called == nil) {
			t.Errorf("%s %v, needs %v, arguments %s (-recorded +got):\n%s", d.Mode, d.Policies, d.Needs, d.Arguments, diff)
		}
	}
}
