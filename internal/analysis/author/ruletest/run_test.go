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
	testSigma = `{title: Guest, name: guest, level: high, logsource: {product: linux}, detection: {a: [guest], condition: a}}
---
{name: ping, logsource: {product: linux}, detection: {a: [ping], condition: a}}
---
{name: few, correlation: {type: event_count, rules: [ping], group-by: [Computer], timespan: 1m, condition: {lt: 3}}}
---
{name: both, correlation: {type: temporal, rules: [few, guest], timespan: 5m, generate: true}}
---
{name: old, status: deprecated, logsource: {product: linux}, detection: {a: [old], condition: a}}
---
{name: logon, logsource: {product: windows}, detection: {a: {EventID: 4624}, condition: a}}`
	cron = "log = Mar  3 08:15:02 hall cron[1]: "
)

func runText(t *testing.T, text string) (*ruleset.Ruleset, []Result) {
	t.Helper()
	source := ruleset.Source{Decoders: []ruleset.File{{Text: []byte(testDecoders)}}, Rules: []ruleset.File{{Text: []byte(testRules)}}}
	source.Sigma = []ruleset.File{{Name: "s.yml", Text: []byte(testSigma)}}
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

		// Sigma rules.
		{cron + "guest; level = high; sigma = guest; level = 12; group = sigma; rule = none; decoder = cron; not sigma = ping", "passed[]"},
		{"log = app; sigma = none; level = 3", "passed[]"},
		{cron + "ping; sigma = none; sigma = guest; level = 12", "failed[{3 sigma none sigma ping (ping)} {4 sigma guest sigma ping (ping)}]"},
		{cron + "ping; repeat = 2; wait = 61s; sigma = few; field sigma.measure = 2", "passed[]"},
		{cron + "ping; repeat = 3; wait = 61s; not sigma = few", "passed[]"},
		{cron + "ping; agent = 2; " + cron + "ping; repeat = 3; wait = 2m; log = app; sigma = few; field sigma.group = Computer=hall; rule = 10; level = 3", "passed[]"},
		{cron + "ping; " + cron + "guest; wait = 24h; sigma = both", "passed[]"},
		{cron + "ping; wait = 1m; sigma = few", "failed[{4 sigma few sigma ping (ping); the rule is judged when its window has ended, such as after wait = 61s}]"},
		{"log = app; not sigma = old", "failed[{3 not sigma old sigma none; the rule is left out: s.yml:9: its status is deprecated; change that to use it anyway}]"},
		{"log = app; not rule = 100000000", "failed[{3 not sigma 100000000 sigma none; no Sigma rule has this number, id or name, see 'testudo ruleset check'}]"},
		{`log = {"Message":"a \"b\"","Event":"<Event><System><EventID>4624</EventID></System></Event>"}; sigma = logon`, "passed[]"},
		{"module = eventchannel; log = <Event><System><EventID>4624</EventID></System></Event>; sigma = logon", "passed[]"},
		{"location = /log; log = <Event><System><EventID>4624</EventID></System></Event>; sigma = none", "passed[]"},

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

func TestUntestedSigma(t *testing.T) {
	for text, want := range map[string]string{
		cron + "guest; not sigma = ping":      "[guest ping logon few both]",
		cron + "guest; sigma = guest":         "[ping logon few both]",
		cron + "ping; wait = 2m; sigma = few": "[guest logon both]",
	} {
		rules, results := runText(t, text)
		var names []string
		for _, r := range UntestedSigma(rules.Sigma, results) {
			names = append(names, r.Name)
		}
		if fmt.Sprint(names) != want {
			t.Errorf("%s: got %v, want %s", text, names, want)
		}
	}
}
