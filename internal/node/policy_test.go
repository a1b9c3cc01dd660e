package node

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

// If the node lacks the results for an SCA scan summary, it asks the agent to resend them
// (a dump). Once the results are stored, the same summary causes no request.
func TestPolicies_DumpRequestReachesAgent(t *testing.T) {
	t.Parallel()
	n := run(t, eventHome(t, goodRules))
	awaitReady(t, n)
	sender, connected := connect(t, n, strings.Repeat("a", 64))
	<-connected
	check.Eventually(t, "the agent is in the database", func() bool {
		answer, _ := n.db.queries.Query(t.Context(), "agent 001 sca query 7")
		return answer == "ok not found"
	})
	summary := fmt.Appendf(nil, `p:sca:{"type":"summary","scan_id":1,"name":"P","policy_id":"p1","file":"p.yml","passed":1,"failed":0,`+
		`"invalid":0,"total_checks":1,"score":100,"start_time":1,"end_time":2,"hash":"%x","hash_file":"f"}`, sha256.Sum256([]byte("passed")))
	dumps := func() string { return metricValues(n)[`agent_messages_sent_total{kind="policy"}`] }

	sender.Offer(summary)
	check.Eventually(t, "a dump is requested", func() bool { return dumps() == "1" })

	sender.Offer([]byte(`p:sca:{"type":"check","id":1,"policy":"P","policy_id":"p1","check":{"id":7,"title":"T","result":"passed"}}`))
	sender.Offer([]byte(`p:sca:{"type":"dump_end","elements_sent":1,"policy_id":"p1","scan_id":1}`))
	sender.Offer(summary)
	sender.Offer([]byte(`p:sca:{"type":"policies","policies":[]}`))
	check.Eventually(t, "the last message has deleted the policy", func() bool {
		answer, _ := n.db.queries.Query(t.Context(), "agent 001 sca query_policy p1")
		return answer == "ok not found"
	})
	if got := dumps(); got != "1" {
		t.Errorf("%s dumps were requested, want 1", got)
	}
}
