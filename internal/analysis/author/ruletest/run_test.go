package ruletest

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
)

const (
	testDecoders = `<decoder name="cron"><program_name>cron</program_name></decoder>
<decoder name="fw"><type>firewall</type><prematch>^fw</prematch></decoder>
<decoder name="app"><prematch>^app</prematch><regex>^app (\w+) (\w+)</regex><order>user, site</order></decoder>`
	testRules = `<group name="app,">
<rule id="1" level="0" noalert="1"><description>root</description></rule>
<rule id="2" level="0"><category>firewall</category><description>packet</description></rule>
<rule id="10" level="3"><decoded_as>app</decoded_as><description>seen</description></rule>
<rule id="11" level="9" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><description>often</description></rule>
<rule id="12" level="5"><if_sid>10</if_sid><weekday>sat</weekday><time>02:00-04:00</time><description>late</description></rule>
</group>`
)

func runText(t *testing.T, text string) (*ruleset.Ruleset, []Result) {
	t.Helper()
	source := ruleset.Source{Decoders: []ruleset.File{{Text: []byte(testDecoders)}}, Rules: []ruleset.File{{Text: []byte(testRules)}}}
	rules, problems, err := source.Compile()
	cases, mistakes := Parse("t.ini", []byte("[a]\n"+strings.ReplaceAll(text, "; ", "\n")))
	if err != nil || mistakes != nil {
		t.Fatal(problems, mistakes)
	}
	results, err := Run(t.Context(), rules, Options{Settings: &config.Default("").Analysis, NewDatabase: func() Database { return new(agenttable.Memory) }}, cases)
	if err != nil {
		t.Fatal(err)
	}
	return rules, results
}

func TestRun(t *testing.T) {
	for _, test := range []struct{ text, want string }{
		{"log = app root a; rule = 10; level = 3; decoder = app; group = app; field user = root; field Site = a", "passed[]"},
		{"log = other; rule = none; decoder = none; not rule = 10; field site =", "passed[]"},
		{"log = app; repeat = 2; rule = 10; [fresh]; log = app; rule = 10", "passed[]passed[]"},
		{"log = app; repeat = 2; wait = 60s; log = app; rule = 11", "passed[]"},
		{"log = app; repeat = 2; wait = 61s; log = app; rule = 10", "passed[]"},
		{"log = app; repeat = 2; agent = 2 web; log = app; rule = 10; field hostname = web", "passed[]"},
		{"time = sat 03:00; log = app; rule = 12", "passed[]"},
		{"log = app; rule = 11; field site = a", `failed[{3 rule 11 rule 10 (seen)} {4 field site "a" no such field}]`},
		{"log = app; not level = 3", "failed[{3 not level 3 level 3}]"},
		{"log = app; rule = 99", "failed[{3 rule 99 rule 10 (seen); rule 99 isn't loaded, see 'testudo ruleset check'}]"},
		{"log = fw; rule = none", "passed[]"},
		{"module = rootcheck; log = File '/x' is hidden.; decoder = rootcheck; field file = /x", "passed[]"},
		{"module = hostinfo; log = Host: a, 22; log = Host: a, 23; decoder = hostinfo_modified", "passed[]"},
		{"module = hostinfo; log = Host: a, 22; module = none; log = app; rule = 10", "passed[]"},
		{"module = hostinfo; log = nothing; rule = none", `failed[{1 valid messages expected "Host: ADDRESS, PORTS"}]`},

		// Wazuh 4.7.5's test format.
		{"log 1 pass = fw; rule = 2", "passed[]"},
		{"log 1 pass = app; log 1 pass = app; log 1 pass = app; log 2 fail = app; rule = 11; alert = 9", "passed[]passed[]"},
		{"log 1 fail = app; alert = 3", "failed[{2 another result level 3}]"},
		{"log 1 fail = other; decoder =", "skipped[]"},
	} {
		_, results := runText(t, test.text)
		got := ""
		for _, r := range results {
			got += fmt.Sprint(r.Status, r.Failures)
		}
		if got != test.want {
			t.Errorf("%s: got %s, want %s", test.text, got, test.want)
		}
	}
}

func TestUntested(t *testing.T) {
	for text, want := range map[string]string{
		"log = app; repeat = 3; rule = 11": "[2 10 12]",
		"log = app; rule = 11":             "[1 2 10 11 12]",
		"log 1 fail = app; rule = 11":      "[1 2 10 11 12]",
	} {
		rules, results := runText(t, text)
		var ids []int
		for _, r := range Untested(rules.Rules, results) {
			ids = append(ids, r.ID)
		}
		if fmt.Sprint(ids) != want {
			t.Errorf("%s: got %v, want %s", text, ids, want)
		}
	}
}
