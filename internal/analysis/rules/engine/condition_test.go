package engine

import (
	"testing"

	"testudo/internal/analysis/rules/ruleset"
)

// Every condition must apply exactly as written. In each of these rules, Wazuh 4.7.5 drops,
// adds or misreads a condition.
func TestProcess_ConditionsCountAsWritten(t *testing.T) {
	const counts = `<match>^login</match><description>d</description></rule>
<rule id="11" level="5" frequency="2" timeframe="60"><if_matched_sid>10</if_matched_sid>`
	for name, test := range map[string]struct {
		elements string
		logs     []string
		want     string
	}{
		"behind an empty mitre": {`<mitre></mitre><user>eve</user>`, []string{"login bob from a on x", "login eve from a on x"}, "- 10/1"},
		"first of three lists": {
			`<list field="user">etc/lists/l</list><list field="srcip">etc/lists/l</list><list field="tty">etc/lists/l</list>`,
			[]string{"login bob from a on x", "login eve from a on x"}, "- 10/1",
		},
		"srcuser in a list": {`<list field="srcuser">etc/lists/l</list>`, []string{"login bob from a on x", "login eve from a on x"}, "- 10/1"},
		"same_field beside a static field": {
			counts + `<same_field>tty</same_field><same_srcuser/>`,
			[]string{"login eve from a on x", "login eve from a on y", "login bob from a on x", "login eve from b on x"}, "10/1 10/2 10/3 11/1",
		},
		"same_field beside a different static field": {
			counts + `<same_field>tty</same_field><different_srcip/>`,
			[]string{"login eve from a on x", "login eve from a on x", "login eve from b on x"}, "10/1 10/2 11/1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			rules := load(t, map[string]string{
				"etc/lists/l": "eve:\na:\nx:\n",
				"ruleset/decoders/a.xml": `<decoder name="none"><program_name>^never$</program_name></decoder>
<decoder name="login"><prematch>^login </prematch><regex>^login (\S+) from (\S+) on (\S+)</regex><order>srcuser,srcip,tty</order></decoder>`,
				"ruleset/rules/a.xml": `<group name="g,"><rule id="1" level="0" noalert="1"><description>all</description></rule>
<rule id="10" level="3">` + test.elements + `<description>d</description></rule></group>`,
			}, ruleset.Settings{Lists: []string{"etc/lists/l"}})
			if got := fired(t, session(t, rules), test.logs...); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}
