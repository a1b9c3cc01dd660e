package apitest

import (
	_ "embed"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

// FixtureOptions configures StartFixture.
type FixtureOptions struct {
	Options
	// Ruleset, if not empty, is a directory with Wazuh's decoders, lists and rules, which
	// replace Testudo's.
	Ruleset string
	Users   Users
}

// Fixture is a cluster with data:
//
//   - the agents 001 to 008 are connected and answer requests; 005 to 008 have version
//     3.13.2. Agents 009 and 010 are disconnected, and 011 and 012 have never connected.
//   - the groups default, group1, group2 and group3 have members.
//   - User is an administrator, unless FixtureOptions.Users says otherwise.
//   - every node has logs, statistics for StatisticsDay, and a repository of packages.
type Fixture struct {
	*Cluster
	agents []*fakeAgent
}

// StatisticsDay is the day for which the nodes of a Fixture have statistics.
const StatisticsDay = "2019-08-27"

//go:embed fixture/ossec.conf
var moreSections string

// StartFixture starts a Fixture, and waits until it has settled.
func StartFixture(t testing.TB, o FixtureOptions) *Fixture {
	t.Helper()
	repository, prepare := StartRepository(t), o.Prepare
	o.Prepare = func(n *Node) {
		n.Append(config.ConfPath, strings.Replace(moreSections, "REPOSITORY", repository, 1))
		n.writeAgents()
		n.writeLogs()
		if o.Ruleset != "" {
			n.copyRuleset(o.Ruleset)
		}
		if n.Name == MasterName {
			n.WriteUsers(o.Users)
		}
		if prepare != nil {
			prepare(n)
		}
	}
	f := &Fixture{Cluster: Start(t, o.Options)}
	f.describeManager()
	f.connectAgents()
	f.Settle()
	return f
}

// copyRuleset replaces the node's ruleset by the one in dir.
func (n *Node) copyRuleset(dir string) {
	t := n.cluster.t
	t.Helper()
	for from, to := range map[string]string{"decoders": "ruleset/decoders", "rules": "ruleset/rules", "lists": "etc/lists"} {
		if err := os.RemoveAll(n.Path(to)); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(n.Path(to), os.DirFS(dir+"/"+from)); err != nil {
			t.Fatal(err)
		}
	}
	n.Replace(config.ConfPath, "<rule_dir>ruleset/rules</rule_dir>", `<rule_dir>ruleset/rules</rule_dir>
    <rule_exclude>0215-policy_rules.xml</rule_exclude>
    <list>etc/lists/audit-keys</list>
    <list>etc/lists/amazon/aws-eventnames</list>
    <list>etc/lists/security-eventchannel</list>`)
	// Rename the example rules and decoders to Wazuh's file names, which clients expect.
	for from, to := range map[string]string{home.ExampleRules: "etc/rules/local_rules.xml", home.ExampleDecoders: "etc/decoders/local_decoder.xml"} {
		if err := os.Rename(n.Path(from), n.Path(to)); err != nil {
			t.Fatal(err)
		}
	}
	n.Replace(config.ConfPath, "</ruleset>", "  <decoder_dir>etc/decoders/subdir</decoder_dir>\n    <rule_dir>etc/rules/subdir</rule_dir>\n  </ruleset>")
	for _, name := range []string{"etc/decoders/subdir", "etc/rules/subdir"} {
		if err := os.Mkdir(n.Path(name), 0o750); err != nil {
			t.Fatal(err)
		}
	}
}

// logTags are the daemons and modules that write to a Wazuh manager's log.
var logTags = strings.Fields(`sca rootcheck wazuh-agentlessd wazuh-analysisd wazuh-authd wazuh-csyslogd wazuh-db wazuh-dbd
	wazuh-execd wazuh-integratord wazuh-logcollector wazuh-modulesd wazuh-modulesd:agent-upgrade wazuh-modulesd:ciscat
	wazuh-modulesd:control wazuh-modulesd:database wazuh-modulesd:download wazuh-modulesd:osquery wazuh-modulesd:syscollector
	wazuh-modulesd:task-manager wazuh-monitord wazuh-remoted wazuh-syscheckd`)

// writeLogs writes ossec.log and a day's statistics, as Wazuh's daemons leave them.
func (n *Node) writeLogs() {
	var log strings.Builder
	at := time.Now().Add(-time.Hour)
	for i, level := range []string{"INFO", "INFO", "INFO", "INFO", "WARNING", "ERROR"} {
		for _, tag := range logTags {
			at = at.Add(time.Second)
			fmt.Fprintf(&log, "%s %s: %s: Message %d.\n", at.Format("2006/01/02 15:04:05"), tag, level, i)
		}
	}
	n.Write("logs/ossec.log", log.String())
	n.Write(layout.LocalInternalOptions, "auth.open_enrolment=1\nmonitord.rotate_log=0\n") // just after midnight, the lines are yesterday's
	n.Write("stats/totals/2019/Aug/ossec-totals-27.log", "0-5715-3-2\n0-5716-5-1\n0--3--40--5--0\n\n1-5715-3-4\n1--4--25--0--0\n\n")
}
