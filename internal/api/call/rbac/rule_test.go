package rbac

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
)

func ruleMatches(t *testing.T, rule, context string) bool {
	t.Helper()
	r, err := ParseStoredRule([]byte(rule))
	if err != nil {
		t.Fatalf("%.80s: %v", rule, err)
	}
	c, err := ParseContext([]byte(context))
	if err != nil {
		t.Fatalf("%.80s: %v", context, err)
	}
	return r.Matches(c)
}

func TestRule_Matches(t *testing.T) {
	long := `{"a": "` + strings.Repeat("x", 200<<10) + `"}`
	const slow = `{"MATCH": {"u": "r'(?!x)(?:(a+)+\\1[bc]|a+$)$'"}}` // causes catastrophic backtracking
	tests := []struct {
		name, rule, context string
		want                bool
	}{
		{"equal numbers", `{"MATCH": {"n": 5}}`, `{"n": 5.0}`, true},
		{"large integers differ", `{"MATCH": {"n": 9007199254740993}}`, `{"n": 9007199254740992}`, false},
		{"a number isn't a boolean", `{"MATCH": {"n": 1}}`, `{"n": true}`, false},
		{"null fits nothing", `{"MATCH": {"n": null}}`, `{"n": null}`, false},
		{"a repeated element counts once", `{"MATCH": {"g": ["a", "b"]}}`, `{"g": ["a", "a"]}`, false},
		{"the same elements in another order", `{"MATCH$": {"g": ["a", "b"]}}`, `{"g": ["b", "a"]}`, true},
		{"an exact list has no other element", `{"MATCH$": {"g": ["a", "a"]}}`, `{"g": ["a", "b"]}`, false},
		{"an empty list fits only an empty list", `{"MATCH": {"g": []}}`, `{"g": ["a"]}`, false},
		{"objects in a list", `{"FIND": {"role": "dba"}}`, `{"teams": [{"role": "dev"}, {"role": "dba"}]}`, true},
		{"an expression is anchored at the start", `{"MATCH": {"u": "r'x|min$'"}}`, `{"u": "admin"}`, false},
		{"an expression is anchored at the end", `{"MATCH": {"u": "r'admin'"}}`, `{"u": "administrator"}`, false},
		{"the last letter counts", `{"MATCH": {"u": "r'admin'"}}`, `{"u": "admin"}`, true},
		{"a final line break counts", `{"MATCH": {"u": "r'(?!x)admin$'"}}`, `{"u": "admin\n"}`, false},
		{"each alternative is anchored", `{"MATCH": {"u": "r'ops|sec'"}}`, `{"u": ["ops-guests", "infosec", "se"]}`, false},
		{"a longer alternative", `{"MATCH": {"u": "r'ops|ops-lead'"}}`, `{"u": "ops-lead"}`, true},
		{"a longer alternative in PCRE", `{"MATCH": {"u": "r'(?!x)ops|ops-lead'"}}`, `{"u": "ops-lead"}`, true},
		{"a name is anchored", `{"FIND": {"r'group|team'": "ops"}}`, `{"groups_wanted": "ops"}`, false},
		{"a name matches", `{"FIND": {"r'group|team'": "ops"}}`, `{"team": "ops"}`, true},
		{"an unclosed expression matches nothing", `{"MATCH": {"u": "r'^adm"}}`, `{"u": ["adm", "alice", "r'^adm"]}`, false},
		{"a malformed expression spares other operands", `{"OR": [{"MATCH": {"u": "r'"}}, {"MATCH": {"u": "a"}}]}`, `{"u": "a"}`, true},
		{"NOT doesn't invert a malformed expression", `{"NOT": {"MATCH": {"u": "r'^guest"}}}`, `{"u": "guest"}`, false},
		{"NOT doesn't invert a malformed name", `{"NOT": [{"FIND": {"r'(u'": "guest"}}]}`, `{"u": "guest"}`, false},
		{"a doubled dollar anchors the end", `{"MATCH": {"u": "r'^admin$$'"}}`, `{"u": "administrator"}`, false},
		{"look-ahead", `{"MATCH": {"u": "r'^(?!guest).*$'"}}`, `{"u": "ann"}`, true},
		{"look-ahead refuses", `{"MATCH": {"u": "r'^(?!guest).*$'"}}`, `{"u": "guest"}`, false},
		{"an invalid expression matches nothing", `{"MATCH": {"u": "r'a)|(b$'"}}`, `{"u": "b"}`, false},
		{"operators are alternatives", `{"MATCH": {"a": 1}, "FIND": {"b": 2}}`, `{"b": 2}`, true},
		{"NOT ends the search", `{"NOT": {"MATCH": {"b": 2}}, "FIND": {"b": 2}}`, `{"b": 2}`, false},
		{"NOT doesn't invert a failure", `{"NOT": {"FIND": {"a": "b"}}}`, `{"c": [1, "x"]}`, false},
		{"NOT of something that is no rule", `{"NOT": "x"}`, `{"a": 1}`, false},
		{"NOT doesn't invert a search that gave up", `{"NOT": ` + slow + `}`, `{"u": "` + strings.Repeat("a", 40) + `"}`, false},
		{"backtracking counts as steps", `{"NOT": ` + slow + `}`, `{"u": [` + strings.Repeat(`"aaaaaaaaaaaaaaaax", `, 100) + `"x"]}`, false},
		{"a little backtracking", `{"NOT": ` + slow + `}`, `{"u": "aaaaaaaaaaaaaaaax"}`, true},
		{"a long text", `{"MATCH": {"a": "r'x*$$'"}}`, long, true},
		{"too many steps", `{"NOT": {"OR": [` + strings.Repeat(`{"MATCH": {"a": "r'y$'"}}, `, 20) + `{}]}}`, long, false},
	}
	for _, test := range tests {
		if got := ruleMatches(t, test.rule, test.context); got != test.want {
			t.Errorf("%s: got %t", test.name, got)
		}
	}
}

func TestParseRule_Refused(t *testing.T) {
	deep := strings.Repeat(`{"NOT": `, maxRuleDepth) + "{}" + strings.Repeat("}", maxRuleDepth)
	large := func(n int) string { return `{"a": "` + strings.Repeat("x", n) + `"}` }
	for _, text := range []string{"", "[]", "null", `{"MATCH": `, deep, large(maxRuleBytes), `{"MATCH": {"__callable__": {}}}`,
		`{"MATCH": {"u": "r'^adm"}}`, `{"MATCH": {"u": ["r'"]}}`, `{"NOT": {"FIND": {"r'a)|(b'": 1}}}`,
	} {
		if _, err := ParseRule([]byte(text)); !errcode.Has(err, errcode.BadSecurityRule) {
			t.Errorf("rule %.40s: %v", text, err)
		}
	}
	for _, text := range []string{"", "[]", deep, large(maxContextBytes)} {
		if _, err := ParseContext([]byte(text)); !errcode.Has(err, errcode.BodyNotJSON) {
			t.Errorf("context %.40s: %v", text, err)
		}
	}
}

func TestPattern_HasNewMeaning(t *testing.T) {
	for text, want := range map[string]bool{
		"r'^admin$'": true, "r'ops|sec'": true, "r'ops|sec$$'": true, `r'a\.*'`: true, "r'(?!x)a$'": true,
		"r'^admin$$'": false, "r'^el.*$'": false, "r'adm.*'": false, "r'^(ops|sec)$$'": false,
	} {
		if got := (Pattern{Text: text}).HasNewMeaning(); got != want {
			t.Errorf("%s: got %t", text, got)
		}
	}
}

func TestParsePolicy(t *testing.T) {
	got, err := ParsePolicy([]byte(`{"effect":"Allow","resources":["Agent:Group:Web&NODE:id:W1"],"actions":["Agent:READ"]}`))
	if want := `{"actions": ["agent:read"], "resources": ["agent:group:Web&node:id:W1"], "effect": "allow"}`; err != nil || string(got.JSON()) != want {
		t.Errorf("got %s, %v; want %s", got.JSON(), err, want)
	}
	for _, text := range []string{
		`{"actions": null, "resources": [], "effect": "allow"}`,
		`{"actions": [], "resources": [], "effect": "allow", "more": 1}`,
		`{"actions": [], "resources": [], "Effect": "allow"}`,
		`{"actions": [], "resources": ["agent:id:1&"], "effect": "allow"}`,
		string(Policy{Actions: numbered("a:", 1000), Resources: numbered("agent:id:", 201)}.JSON()),
		string(Policy{Resources: numbered("agent:id:", 100000)}.JSON()),
	} {
		if _, err := ParsePolicy([]byte(text)); !errcode.Has(err, errcode.BadPolicy) {
			t.Errorf("%.80s: %v", text, err)
		}
	}
}

// numbered returns n different texts that have the prefix and end in letters.
func numbered(prefix string, n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf("%s%c%c%c%c", prefix, 'a'+i%26, 'a'+i/26%26, 'a'+i/676%26, 'a'+i/17576)
	}
	return list
}

// Merge must refuse whatever Parse would refuse on the node that runs the function.
func TestMerge_Refused(t *testing.T) {
	one := []string{"agent:read"}
	for name, p := range map[string]Policy{
		"three joined resources": {Actions: one, Resources: []string{"a:b:1&a:b:2&a:b:3"}},
		"too many actions":       {Actions: numbered("a:", maxActions+1)},
		"too many resources":     {Actions: numbered("a:", 1000), Resources: numbered("agent:id:", 201)},
		"too many pairs":         {Actions: one, Resources: numbered("agent:group:web&agent:id:", maxJoined+1)},
		"too many bytes":         {Actions: numbered("a:", 1000), Resources: []string{"agent:id:" + strings.Repeat("1", 20<<10)}},
	} {
		if _, err := Merge(White, []Policy{p}); !errcode.Has(err, errcode.BadResources) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzRule checks that storing a rule doesn't change what it matches.
func FuzzRule(f *testing.F) {
	f.Add(`{"AND":[{"FIND$":{"r'^g.*$'":["é",1e2]}},{"NOT":{"MATCH":{"a":null}}}]}`, `{"x":[{"groups":["é"]}]}`)
	f.Fuzz(func(t *testing.T, ruleText, contextText string) {
		rule, err := ParseRule([]byte(ruleText))
		context, contextErr := ParseContext([]byte(contextText))
		if err != nil || contextErr != nil {
			return
		}
		stored, err := ParseRule(rule.JSON())
		if err != nil || string(stored.JSON()) != string(rule.JSON()) || stored.Matches(context) != rule.Matches(context) {
			t.Fatalf("the stored form %s differs: %v", rule.JSON(), err)
		}
	})
}
