package sca

import (
	"strings"
	"testing"

	"testudo/internal/analysis/module"
	"testudo/internal/testkit/moduletest"
)

const header = "p:[001] (web) any->sca:"

func newDecoder(env module.Env) module.Decoder { return New(env) }

// checkMessage returns the message of check 7 with the given extra members.
func checkMessage(more string) string {
	return `{"type":"check","id":11,"policy":"Pol","policy_id":"p1","check":{"id":7,"title":"T"` + more + `}}`
}

// checkFields returns the fields of check 7, plus extra ones whose names start with
// "sca.check.".
func checkFields(more ...string) []string {
	fields := []string{"sca.type=check", "sca.scan_id=11", "sca.policy=Pol", "sca.check.id=7", "sca.check.title=T"}
	for _, field := range more {
		fields = append(fields, "sca.check."+field)
	}
	return fields
}

func TestDecode_Checks(t *testing.T) {
	unknown := map[string]string{"sca query 7": "ok not found"}
	failed := map[string]string{"sca query 7": "ok found failed"}
	full := checkMessage(`,"description":"D","compliance":{"cis":"1.1,1.2","a|b":5,"list":[1]},` +
		`"rules":["f:/x -> r:a|b","not d:/e"],"file":"/x, /y,","result":"failed","reason":"why"`)
	badRules := checkMessage(`,"compliance":["x"],"rules":["x:y",5,"p:sshd"],"result":"passed"`)
	moduletest.Run(t, header, newDecoder, []moduletest.Case{{
		Name: "new", Text: full, Answers: unknown,
		Traffic: []string{
			"query sca query 7", "post sca insert " + full,
			"post sca insert_compliance 7|cis|1.1,1.2", "post sca insert_compliance 7|a¦b|5",
			"post sca insert_rules 7|file|f:/x -> r:a|b", "post sca insert_rules 7|numeric|not d:/e",
		},
		Fields: checkFields("description=D", "compliance.cis=1.1,1.2", "compliance.a|b=5", `file=["/x", " /y"]`, "result=failed", "reason=why"),
	}, {
		Name: "id 0", Text: `{"type":"check","id":0,"policy":"Pol","policy_id":"p1","check":{"id":0,"title":"T","result":"failed"}}`,
		Answers: map[string]string{"sca query 0": "ok found failed"},
		Traffic: []string{"query sca query 0", "post sca update 0|failed||0"},
	}, {
		Name: "new without a result", Text: checkMessage(""), Answers: unknown,
		Traffic: []string{"query sca query 7", "post sca insert " + checkMessage(`,"result":"not applicable"`)},
		Fields:  checkFields("result=not applicable"),
	}, {
		Name: "invalid rules", Text: badRules, Answers: unknown,
		Traffic: []string{"query sca query 7", "post sca insert " + badRules, "post sca insert_rules 7|process|p:sshd"},
		Fields:  checkFields("result=passed"), Err: `invalid type, which isn't stored: "x:y"`,
	}, {
		Name: "same result", Text: full, Answers: failed,
		Traffic: []string{"query sca query 7", "post sca update 7|failed|why|11"},
	}, {
		Name: "changed, with a bar in the reason", Text: checkMessage(`,"reason":"Timeout of 'a|99'"`), Answers: failed,
		Traffic: []string{"query sca query 7", "post sca update 7|not applicable|Timeout of 'a¦99'|11"},
		Fields:  checkFields("result=not applicable", "reason=Timeout of 'a|99'", "previous_result=failed"),
	}, {
		Name: "refused", Text: full, Answers: map[string]string{"sca query 7": "err Agent not found"},
		Traffic: []string{"query sca query 7"}, Err: "Agent not found",
	}, {
		Name: "unexpected answer", Text: full,
		Traffic: []string{"query sca query 7"}, Err: "the database answered",
	}})
}

func TestDecode_CheckIsBounded(t *testing.T) {
	node := &moduletest.Node{Answers: map[string]string{"sca query 7": "ok not found"}}
	text := checkMessage(`,"compliance":{` + strings.Repeat(`"a":1,`, 5000) + `"a":1},"rules":[` + strings.Repeat(`"f",`, 7000) + `"f"]`)
	e := moduletest.Parse(t, header+text)
	_, err := New(node.Env()).Decode(t.Context(), e)
	if want := 2 + maxStandards + maxRules; err == nil || len(node.Traffic) != want {
		t.Errorf("got %d requests and the error %v, want %d and an error", len(node.Traffic), err, want)
	}
	if want := len(checkFields("result")) + maxStandards; len(e.Dynamic) != want {
		t.Errorf("got %d fields, want %d", len(e.Dynamic), want)
	}
}

// None of these messages causes a request.
func TestDecode_Malformed(t *testing.T) {
	withPolicy := func(id string) string { return strings.Replace(summaryMessage(""), "p1", id, 1) }
	moduletest.Run(t, header, newDecoder, []moduletest.Case{
		{Name: "no JSON", Text: "hello", Err: "malformed"},
		{Name: "nested too deeply", Text: strings.Repeat("[", 60000), Err: "malformed"},
		{Name: "no type", Text: `{"a":1}`, Ends: true, Err: "'type' not found"},
		{Name: "type is a number", Text: `{"type":5}`, Err: "'type' must be a string"},
		{Name: "unknown type", Text: `{"type":"new"}`},
		{Name: "check without a policy", Text: `{"type":"check","id":1}`, Err: "'policy' not found"},
		{Name: "check is an array", Text: `{"type":"check","id":1,"policy":"P","policy_id":"p","check":[]}`, Err: "'id' not found"},
		{Name: "id is a string", Text: strings.Replace(checkMessage(""), "7", `"7|x"`, 1), Err: "'id' must be a number"},
		{Name: "result is a number", Text: checkMessage(`,"result":1`), Err: "'result' must be a string"},
		{Name: "description is an object", Text: summaryMessage(`,"description":{}`), Err: "'description' must be a string"},
		{Name: "bar in a policy id", Text: withPolicy("p2|5"), Err: "'policy_id' must be"},
		{Name: "newline in a policy id", Text: withPolicy(`p2\nx`), Err: "'policy_id' must be"},
		{Name: "empty policy id", Text: withPolicy(""), Err: "'policy_id' must be"},
		{Name: "long policy id", Text: withPolicy(strings.Repeat("p", maxPolicyID+1)), Err: "'policy_id' must be"},
		{Name: "end of a dump without a scan", Text: `{"type":"dump_end","elements_sent":1,"policy_id":"p1","scan_id":"x"}`, Err: "'scan_id' must be"},
		{Name: "policies is a number", Text: `{"type":"policies","policies":5}`, Err: "'policies' must be an array"},
	})
}
