package engine

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
)

// countsX is a rule that counts three events of rule 10.
const countsX = `<rule id="11" level="5" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><description>c</description></rule>`

// A rule's state, such as the events that it has counted, must survive a change of ruleset.
func TestUse_Remembers(t *testing.T) {
	const one = `<rule id="10" level="3"><match>x</match><description>x</description></rule>
`
	tests := []struct {
		name, before, after string
		logs                []string // the ruleset is switched after the first half of the logs
		want                string
	}{
		{
			"counted events", one + countsX, `<rule id="5" level="3"><match>z</match><description>new</description></rule>` + one + countsX,
			[]string{"x", "x", "x", "x"}, "10/1 10/2 11/1 10/3",
		},
		{
			"counted events, with another frequency", one + countsX, one + strings.Replace(countsX, `"3"`, `"4"`, 1),
			[]string{"x", "x", "x", "x"}, "10/1 10/2 10/3 11/1",
		},
		{
			"no events of another rule",
			one + countsX + `<rule id="20" level="3"><match>y</match><description>y</description></rule>`,
			one + `<rule id="20" level="3"><match>y</match><description>y</description></rule>` + strings.Replace(countsX, ">10<", ">20<", 1),
			[]string{"x", "x", "y", "y"}, "10/1 10/2 20/1 20/2",
		},
		{
			"no events with other fields to compare",
			one + strings.Replace(countsX, "<desc", "<same_srcip/><desc", 1), one + strings.Replace(countsX, "<desc", "<different_srcip/><desc", 1),
			[]string{"login x from 1", "login x from 1", "login x from 2", "login x from 3"}, "10/1 10/2 10/3 10/4",
		},
		{
			"no events without the fields that must differ now",
			one + countsX, one + strings.Replace(countsX, "<desc", "<different_field>f</different_field><desc", 1),
			[]string{"x", "x", "x", "x"}, "10/1 10/2 10/3 10/4",
		},
		{
			"ignore time", `<rule id="10" level="5" ignore="9"><match>x</match><description>x</description></rule>`,
			`<rule id="9" level="3"><match>z</match><description>new</description></rule><rule id="10" level="6" ignore="9"><match>x</match><description>x</description></rule>`,
			[]string{"x", "x"}, "10/1 1/2",
		},
		{
			"keys seen before", `<rule id="10" level="3"><if_fts/><description>new</description></rule>`,
			`<rule id="12" level="3"><if_fts/><description>new</description></rule>`,
			[]string{"login anna from 1", "login bob from 1", "login anna from 2", "login eve from 2"}, "10/1 10/2 - 12/1",
		},
		{
			"log for check_diff", `<rule id="10" level="3"><match>x</match><check_diff/><description>d</description></rule>`,
			`<rule id="10" level="7"><match>x</match><check_diff/><description>d</description></rule>`,
			[]string{"x 1", "x 2"}, "- 10/1",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			e := newEngine(t, t.TempDir(), test.before)
			w := e.Worker()
			half := len(test.logs) / 2
			got := fired(t, w, test.logs[:half]...)
			e.Use(newRules(t, test.after))
			w.Update()
			if got += " " + fired(t, w, test.logs[half:]...); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

// Hits keeps reporting a removed rule until ResetHits. Workers that still use the old
// ruleset keep adding to that rule's count.
func TestUse_Hits(t *testing.T) {
	rule := func(id int, text string) string {
		return fmt.Sprintf(`<rule id="%d" level="3"><match>%s</match><description>%[2]s</description></rule>`, id, text)
	}
	e := newEngine(t, "", rule(10, "x")+rule(20, "y"))
	hits := func() string {
		all := ""
		for r, n := range e.Hits {
			all += fmt.Sprintf("%d:%d ", r.ID, n)
		}
		return all
	}
	w := e.Worker()
	fired(t, w, "x", "y")
	e.Use(newRules(t, rule(10, "x")+rule(30, "z")))
	fired(t, w, "x", "y")
	if got := hits(); got != "10:2 20:2 " {
		t.Errorf("before the worker has the new ruleset: %s", got)
	}
	w.Update()
	if got := fired(t, w, "x", "y", "z"); got != "10/3 - 30/1" {
		t.Errorf("with the new ruleset: %s", got)
	}
	e.Use(newRules(t, rule(20, "y")))
	w.Update()
	if got := fired(t, w, "y"); got != "20/3" {
		t.Errorf("a rule that returns: %s", got)
	}
	if got := hits(); got != "20:3 10:3 30:1 " {
		t.Errorf("hits: %s", got)
	}
	e.ResetHits()
	e.Use(newRules(t, rule(40, "x")))
	if got := hits(); got != "" || len(e.rules.Load().removed) != 1 {
		t.Errorf("after a reset: %s, %d removed rules", got, len(e.rules.Load().removed))
	}
}

// newRules loads testDecoders, two root rules and the given rules.
func newRules(t *testing.T, rules string) *ruleset.Ruleset {
	t.Helper()
	return load(t, map[string]string{
		"ruleset/decoders/a.xml": testDecoders,
		"ruleset/rules/a.xml": `<group name="g,"><rule id="1" level="0" noalert="1"><category>syslog</category><description>all</description></rule>
<rule id="2" level="0" noalert="1"><category>firewall</category><description>firewalls</description></rule>` + rules + `</group>`,
	}, ruleset.Settings{})
}
