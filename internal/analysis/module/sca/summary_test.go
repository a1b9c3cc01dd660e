package sca

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/moduletest"
)

// summaryMessage returns a summary of policy p1 with the given extra members.
func summaryMessage(more string) string {
	return `{"type":"summary","scan_id":11,"name":"Pol","policy_id":"p1","file":"p.yml","passed":1,"failed":2,"invalid":0,` +
		`"total_checks":3,"score":33.5,"start_time":100,"end_time":101,"hash":"h1","hash_file":"f1"` + more + `}`
}

const (
	dump      = "send queue/alerts/cfgarq 001:sca-dump:p1:0"
	firstDump = "send queue/alerts/cfgarq 001:sca-dump:p1:1"
)

// upToDate returns the answers of a database that matches summaryMessage, with the answer
// to one request overridden.
func upToDate(request, answer string) map[string]string {
	answers := map[string]string{
		"sca query_scan p1": "ok found h1 10", "sca query_policy p1": "ok found p1",
		"sca query_policy_sha256 p1": "ok found f1", "sca query_results p1": "ok found h1",
	}
	answers[request] = answer
	return answers
}

// notStored returns the answers of a database that doesn't know a policy.
func notStored(prefix, policy string) map[string]string {
	answers := map[string]string{}
	for _, command := range []string{"query_scan", "query_policy", "query_results"} {
		answers[prefix+"sca "+command+" "+policy] = "ok not found"
	}
	return answers
}

func TestDecode_Summaries(t *testing.T) {
	fields := []string{
		"sca.type=summary", "sca.scan_id=11", "sca.policy=Pol", "sca.policy_id=p1", "sca.passed=1",
		"sca.failed=2", "sca.invalid=0", "sca.total_checks=3", "sca.score=33", "sca.file=p.yml",
	}
	update := func(more ...string) []string {
		return append([]string{
			"query sca query_scan p1", "post sca update_scan_info_start p1|100|101|11|1|2|0|3|33|h1",
			"query sca query_policy p1", "query sca query_policy_sha256 p1",
		}, more...)
	}
	const results = "query sca query_results p1"
	moduletest.Run(t, header, newDecoder, []moduletest.Case{{
		Name: "first scan", Text: summaryMessage(`,"description":"a|b","first_scan":1,"agent_id":"002"`), Answers: notStored("", "p1"),
		Traffic: []string{
			"query sca query_scan p1", "post sca insert_scan_info 100|101|11|p1|1|2|0|3|33|h1",
			"query sca query_policy p1", "post sca insert_policy Pol|p.yml|p1|a¦b|NULL|f1", firstDump, results, firstDump,
		},
	}, {
		Name: "unchanged", Text: summaryMessage(""), Answers: upToDate("", ""),
		Traffic: update(results),
	}, {
		Name: "forced alert", Text: summaryMessage(`,"force_alert":"1"`), Answers: upToDate("", ""),
		Traffic: update(results), Fields: fields,
	}, {
		Name: "changed results", Text: summaryMessage(""), Answers: upToDate("sca query_scan p1", "ok found h0 10"),
		Traffic: update(results), Fields: fields,
	}, {
		Name: "a check was lost", Text: summaryMessage(""), Answers: upToDate("sca query_results p1", "ok found h0"),
		Traffic: update(results, dump),
	}, {
		Name: "changed policy file", Text: summaryMessage(""), Answers: upToDate("sca query_policy_sha256 p1", "ok found f0"),
		Traffic: update("post sca delete_policy p1", "post sca delete_check p1", firstDump, results),
	}, {
		Name: "unreachable database", Text: summaryMessage(""), Answers: upToDate("sca query_results p1", moduletest.Unreachable),
		Traffic: update(results), Err: moduletest.Unreachable,
	}})
}

func TestDecode_DumpRequests(t *testing.T) {
	for _, test := range []struct {
		name, header, policy string
		want                 []string
	}{
		{"agent", header, "p1", []string{dump}},
		{"this node", "p:sca:", "p1", []string{"send queue/alerts/cfgaq sca-dump:p1:0"}},
		{"blank in the id", header, "my policy", []string{"send queue/alerts/cfgarq 001:sca-dump:my policy:0"}},
		{"colon in the id", header, "p2:1", nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			node := &moduletest.Node{Answers: notStored("", test.policy)}
			maps.Copy(node.Answers, notStored("agent 000 ", test.policy))
			e := moduletest.Parse(t, test.header+strings.Replace(summaryMessage(""), "p1", test.policy, 1))
			_, err := New(node.Env()).Decode(t.Context(), e)
			sent := slices.DeleteFunc(node.Traffic, func(line string) bool { return !strings.HasPrefix(line, "send ") })
			if !slices.Equal(sent, test.want) || (err != nil) != (test.want == nil) {
				t.Errorf("sent %q with the error %v, want %q", sent, err, test.want)
			}
		})
	}
}

func TestDecode_DumpEnd(t *testing.T) {
	const text = `{"type":"dump_end","elements_sent":3,"policy_id":"p1","scan_id":11}`
	traffic := []string{"post sca delete_check_distinct p1|11", "query sca query_results p1", "query sca query_scan p1", dump}
	moduletest.Run(t, header, newDecoder, []moduletest.Case{
		{Name: "complete", Text: text, Answers: upToDate("", ""), Traffic: traffic[:3]},
		{Name: "incomplete", Text: text, Answers: upToDate("sca query_results p1", "ok found h0"), Traffic: traffic},
		{Name: "no summary", Text: text, Answers: upToDate("sca query_scan p1", "ok not found"), Traffic: traffic[:3]},
		{Name: "no checks", Text: text, Answers: notStored("", "p1"), Traffic: traffic[:2]},
	})
}

func TestDecode_Policies(t *testing.T) {
	const list = "sca query_policies "
	stored := func(ids string) map[string]string { return map[string]string{list: "ok found " + ids} }
	deletion := []string{"post sca delete_policy p2", "post sca delete_check p2"}
	moduletest.Run(t, header, newDecoder, []moduletest.Case{{
		Name: "one was removed", Text: `{"type":"policies","policies":["p1",2,"p3"]}`, Answers: stored("p1,p2"),
		Traffic: append([]string{"query " + list}, deletion...),
	}, {
		Name: "none is stored", Text: `{"type":"policies","policies":["p1"]}`, Answers: map[string]string{list: "ok not found"},
		Traffic: []string{"query " + list},
	}, {
		Name: "deletions are bounded", Text: `{"type":"policies","policies":[]}`, Answers: stored(strings.Repeat("p2,", 20000)),
		Traffic: append([]string{"query " + list}, slices.Repeat(deletion, maxDeletions)...),
	}})
}
