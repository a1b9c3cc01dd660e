//go:build interop

package interop

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"testudo/internal/testkit/check"
)

// explanation describes a warning or error that a test expects in the logs, and why.
type explanation struct {
	who  string // nodes it applies to: a prefix such as "our master", or "" for all
	line string // regular expression that matches the log line
	why  string
}

// lines returns the lines of the node's log.
func (n *node) lines() []string {
	content, err := os.ReadFile(filepath.Join(n.home, "logs/cluster.log"))
	if err != nil {
		return nil
	}
	return strings.Split(strings.TrimRight(string(content), "\n"), "\n")
}

// count returns the number of log lines that match a regular expression.
func (n *node) count(pattern string) int {
	re := regexp.MustCompile(pattern)
	count := 0
	for _, line := range n.lines() {
		if re.MatchString(line) {
			count++
		}
	}
	return count
}

// waitFor waits until more than "before" log lines match pattern.
func (n *node) waitFor(before int, pattern string) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		if n.count(pattern) > before {
			return ""
		}
		return n.String() + " does not log " + pattern + n.tail()
	})
}

// tail returns the end of the node's log and output, for failure messages.
func (n *node) tail() string {
	return "\n--- " + n.String() + ":\n" + lastLines(filepath.Join(n.home, "logs/cluster.log"), 15) +
		"\n--- its output:\n" + lastLines(n.outputPath(), 5)
}

var (
	logLine = regexp.MustCompile(`^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d ([A-Z]+2?): `)
	fatal   = regexp.MustCompile(`panic:|goroutine \d|DATA RACE`)
	// databaseTrouble matches wazuh-db's warnings and errors.
	databaseTrouble = regexp.MustCompile(`(ERROR|WARNING|CRITICAL): `)
	unhandled       = regexp.MustCompile(`^Unhandled exception|never retrieved`)
)

// unexplained returns the suspicious lines that no explanation in known matches:
// warnings, errors, malformed log lines and signs of a crash in the output. A Python
// traceback counts as part of the log line before it.
func (n *node) unexplained(known []explanation) []string {
	known = slices.Concat(known, defaultsWarnings(ours.node()))
	if n.isExternal() {
		known = append(known, explanation{
			ours.node(), `\(1210\): Queue .* not accessible|Alerts about the cluster's health may come late`,
			"the node has an alert about the missing daemons, and no wazuh-analysisd takes it",
		})
	}
	var bad []string
	explained := false // whether the previous log line was an expected warning or error
	for i, line := range n.lines() {
		if n.leaving > 0 && i == n.leaving {
			known = append(slices.Clone(known), shutdownErrors()...)
		}
		level := logLine.FindStringSubmatch(line)
		switch {
		case level == nil && (explained || strings.TrimSpace(line) == ""):
		case level == nil:
			bad = append(bad, line)
		case level[1] != "ERROR" && level[1] != "WARNING" && level[1] != "CRITICAL":
			explained = false
		default:
			explained = n.isKnown(line, known)
			if !explained {
				bad = append(bad, line)
			}
		}
	}
	return append(append(bad, n.crashes(known)...), n.databaseErrors(known)...)
}

// defaultsWarnings returns the warnings that Testudo logs in a home with Wazuh's default
// files. who selects the nodes, as in [explanation].
func defaultsWarnings(who string) []explanation {
	return []explanation{
		{
			who, `WARNING: .*( has no effect|nobody does this work|0215-policy_rules\.xml is loaded)`,
			"the homes have Wazuh's default configuration, and the tests start few of its daemons",
		},
		{who, `WARNING: .*rule 995\d\d have the id "TA\d+" without a name`, "rules of 4.14.7 name tactics in place of techniques"},
		{who, `WARNING: .*malicious-ioc/malware-hashes:\d+: The line is left out`, "a list of 4.14.7 has a key twice"},
	}
}

// incompleteRuleset returns the warnings expected from a worker whose ruleset refers to
// lists and rules that it doesn't have.
func incompleteRuleset() []explanation {
	return []explanation{
		{"our worker", `WARNING: .*Could not open file 'etc/lists/`, "a worker begins without lists, and a real master has other ones"},
		{"our worker", `WARNING: .*\.xml:\d+: \(76(10|16|17|19|20)\)`, "rules need those lists"},
	}
}

var abandonedQuery = explanation{
	"", `wazuh-db: ERROR: at run_worker\(\): at recv\(\): Connection reset by peer`, "a node that stops does not wait for the answer",
}

// shutdownErrors returns the errors expected while a node or its peer is being stopped.
func shutdownErrors() []explanation {
	return []explanation{
		{
			ours.node(), `Error during connection with '[^']+': (connection reset by peer|broken pipe)\.$`,
			"a real worker that is ended leaves unread what has just been sent to it",
		},
		{
			"their master", `Error during connection with '[^']+': \[Errno (104\] Connection reset by peer|32\] Broken pipe)\.$`,
			"the same under a real master",
		},
		{theirs.node(), `Error while trying to terminate the process with ID \d+\.$`, "it ended by itself in the same instant"},
		abandonedQuery,
	}
}

// crashes returns the distinct lines in the node's output that indicate a crash.
func (n *node) crashes(known []explanation) []string {
	output, err := os.ReadFile(n.outputPath())
	if err != nil {
		return nil
	}
	pattern := fatal
	if n.impl == theirs {
		pattern = unhandled
	}
	var bad []string
	for line := range strings.SplitSeq(string(output), "\n") {
		if pattern.MatchString(line) && !n.isKnown(line, known) && !slices.Contains(bad, "(output) "+line) {
			bad = append(bad, "(output) "+line)
		}
	}
	return bad
}

func (n *node) isKnown(line string, known []explanation) bool {
	return slices.ContainsFunc(known, func(e explanation) bool {
		return strings.HasPrefix(n.kind(), e.who) && matches(e.line, line)
	})
}

// waitTimeout is the timeout of every wait. Most waits take a second or two, but a busy
// machine needs longer.
const waitTimeout = 2 * time.Minute

func matches(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }
