package web

import (
	"encoding/json"
	"fmt"
	"regexp"
)

// knownFailure describes expectation lines that are known to fail for one cause.
type knownFailure struct {
	lines   *regexp.Regexp // selects the affected lines, matched as "ID METHOD PATH STATUS JSON"
	symptom *regexp.Regexp // matches the expected error, so that any other failure is still reported
	reason  string
}

// knownFailures lists the lines that are expected to fail. Some entries match only lines of
// the full set of expectations, of which the default file is a subset.
var knownFailures = []knownFailure{
	{
		regexp.MustCompile(`^(agent_GET|cluster|manager)-\S+ GET /(agents/000/config|(manager|cluster/[\w-]+)/configuration)/syscheck/(syscheck|rootcheck|internal) 200 `),
		regexp.MustCompile(`Error connecting with socket`),
		"a node doesn't monitor its own machine's files, so it has no such component and answers with error 1121",
	},
	{
		regexp.MustCompile(`^manager-\S+ PUT /manager/configuration \S+ .*"manager"`),
		regexp.MustCompile(`is "master-node", want "manager"`),
		`the line expects the name "manager", which Wazuh uses only with the cluster disabled; a node doesn't run then`,
	},
	{
		regexp.MustCompile(`^rbac_(white|black)_manager-\S+ (GET /manager/api/config|PUT /manager/configuration) `),
		regexp.MustCompile(`answer (200|403)`),
		"the role's actions manager:* count only with the cluster disabled; a node doesn't run then",
	},
	{
		regexp.MustCompile(`^(manager|cluster)-\S+ (PUT|DELETE) /rules/files/\S+corrupted\S+ 200 .*"error":0`),
		regexp.MustCompile(`"code": (1114|1906)`),
		"a node refuses a rule that its loader rejects; Wazuh stores it",
	},
	{
		regexp.MustCompile(`^(manager|cluster)-\S+ GET /\w+/configuration/validation \S+ .*"code":1908`),
		regexp.MustCompile(`"status": "OK"`),
		"the configuration is valid, because the node has refused the corrupted rule of an earlier line",
	},
	{
		regexp.MustCompile(`^rbac_white_security-002\.1 `),
		regexp.MustCompile(`total_affected_items is 15, want 14`),
		"a node has the further default role analyst",
	},
	{
		regexp.MustCompile(`^rbac_white_security-(008\.1|009\.1|011\.1|015\.2|019\.[234]) `),
		regexp.MustCompile(`you can't give rights that you don't have`),
		"the caller changes a user or role that has rights which the caller lacks; Wazuh allows that",
	},
	{
		regexp.MustCompile(`^agent_POST-005\.7 `),
		regexp.MustCompile(`Invalid field found`),
		"the body has an unknown member, which the specification and Wazuh 4.7.5's code refuse",
	},
}

// listed returns the line's entry in knownFailures, or nil if the line must pass.
func (l *expectation) listed() *knownFailure {
	expected, _ := json.Marshal(l.Expect.JSON)
	text := fmt.Sprintf("%s %s %s %v %s", l.ID, l.Method, l.Path, l.Expect.Status, expected)
	for _, known := range knownFailures {
		if known.lines.MatchString(text) {
			return &known
		}
	}
	return nil
}
