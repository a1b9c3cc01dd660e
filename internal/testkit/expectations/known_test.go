package expectations

import (
	"encoding/json"
	"fmt"
	"regexp"
)

// knownFailures lists the lines that must fail, each with its reason. A pattern matches
// "ID METHOD PATH STATUS JSON", so that one entry covers all lines with the same cause.
var knownFailures = []struct {
	lines  *regexp.Regexp
	reason string
}{
	{
		regexp.MustCompile(`^(agent_GET|cluster|manager)-\S+ GET /(agents/000/config|(manager|cluster/[\w-]+)/configuration)/(logcollector|syscheck)/(localfile|socket|syscheck|rootcheck|internal) 200 `),
		"a node doesn't monitor its own machine, so it has no such component and answers with error 1121",
	},
	{
		regexp.MustCompile(`^\S+ GET /agents/000/stats/logcollector 200 .*"error":0`),
		"a node doesn't collect its own machine's logs, so it has no statistics about that",
	},
	{
		regexp.MustCompile(`^manager-\S+ PUT /manager/configuration \S+ .*"manager"`),
		`the line expects the name "manager", which Wazuh uses only with the cluster disabled; a node doesn't run then`,
	},
	{
		regexp.MustCompile(`^rbac_(white|black)_manager-\S+ (GET /manager/api/config|PUT /manager/configuration) `),
		"the role's actions manager:* count only with the cluster disabled; a node doesn't run then",
	},
	{
		regexp.MustCompile(`^(manager|cluster)-\S+ (PUT|DELETE) /rules/files/\S+corrupted\S+ 200 .*"error":0`),
		"a node refuses a rule that its loader rejects; Wazuh stores it",
	},
	{
		regexp.MustCompile(`^(manager|cluster)-\S+ GET /\w+/configuration/validation \S+ .*"code":1908`),
		"the configuration is valid, because the node has refused the corrupted rule of an earlier line",
	},
	{
		regexp.MustCompile(`^agent_POST-005\.7 `),
		"the body has an unknown member, which the specification and Wazuh 4.7.5's code refuse",
	},
}

// knownFailure returns the reason why a line fails, or "" if it must pass.
func knownFailure(l *line) string {
	expected, _ := json.Marshal(l.Expect.JSON)
	text := fmt.Sprintf("%s %s %s %v %s", l.ID, l.Method, l.Path, l.Expect.Status, expected)
	for _, known := range knownFailures {
		if known.lines.MatchString(text) {
			return known.reason
		}
	}
	return ""
}
