package rulecheck

import "testing"

func TestCheck_CountsThatFail(t *testing.T) {
	proveTraps(t, []trap{
		{
			name: countsLevelZero, about: "by id",
			rules: `<rule id="20" level="«0→1»"><if_sid>10</if_sid><match>denied</match>«→<options>no_log</options>»</rule>
				<rule id="21" level="9" frequency="3" timeframe="60"><if_matched_sid>20</if_matched_sid></rule>`,
			intent: denied + "repeat = 3\nrule = 21",
		},
		{
			name: countsLevelZero, about: "by group",
			rules: `<rule id="20" level="«0→1»"><if_sid>10</if_sid><match>denied</match><group>no,</group></rule>
				<rule id="21" level="9" frequency="3" timeframe="60"><if_matched_group>no</if_matched_group></rule>`,
			intent: denied + "repeat = 3\nrule = 21",
		},
		{
			name: noEffect, about: "a static field must differ",
			rules:  `<rule id="20" level="9" frequency="3" timeframe="60"><if_matched_sid>11</if_matched_sid>«<different_field>srcip</different_field>→<different_srcip/>»</rule>`,
			intent: failed + "repeat = 3\nrule = 11",
		},
		{
			name: frequencyLevelZero, about: "the counting rule",
			rules:  `<rule id="20" level="«0→1»" frequency="3" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>`,
			intent: failed + "repeat = 3\nrule = 20",
		},
		{
			name: countsNothing, about: "a sibling takes the events",
			rules: `<rule id="20" level="3"><if_sid>10</if_sid><match>denied</match></rule>
				<rule id="21" level="4"><if_sid>10</if_sid><match>«den→denounced»</match></rule>
				<rule id="22" level="9" frequency="3" timeframe="60"><if_matched_sid>20</if_matched_sid></rule>`,
			intent: denied + "repeat = 3\nrule = 22",
		},
		{
			name: countsNothing, about: "a child takes the events",
			rules: `<rule id="20" level="6"><if_sid>11</if_sid></rule>
				<rule id="21" level="9" frequency="3" timeframe="60"><if_matched_sid>«11→20»</if_matched_sid></rule>`,
			intent: failed + "repeat = 3\nrule = 21",
		},
		{
			name: countsNothing, about: "unknown rule",
			rules:  `<rule id="20" level="9" frequency="3" timeframe="60"><if_sid>11</if_sid><if_matched_sid>«99→11»</if_matched_sid></rule>`,
			intent: failed + "repeat = 3\nrule = 20",
		},
		{
			name: countsNothing, about: "an id count empties a group count",
			rules: `<rule id="20" level="12" frequency="50" timeframe="60">«<if_matched_sid>11</if_matched_sid>→<if_matched_group>bad</if_matched_group>»</rule>
				<rule id="21" level="9" frequency="3" timeframe="60"><if_matched_group>bad</if_matched_group></rule>`,
			intent: failed + "repeat = 3\nrule = 21",
		},
		{
			name: uncountedEvents, about: "a member loads later",
			rules: `«<rule id="21" level="9" frequency="3" timeframe="60"><if_matched_group>bad</if_matched_group></rule>→»
				<rule id="20" level="5"><if_sid>10</if_sid><match>denied</match><group>bad,</group></rule>
				«→<rule id="21" level="9" frequency="3" timeframe="60"><if_matched_group>bad</if_matched_group></rule>»`,
			intent: denied + denied + failed + "rule = 21",
		},
	})
}

func TestCheck_RivalsAndKeys(t *testing.T) {
	proveTraps(t, []trap{
		{
			name: competingFrequency, about: "equal levels",
			rules: `<rule id="20" level="9" frequency="3" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>
				<rule id="21" level="«9→10»" frequency="5" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>`,
			intent: failed + "repeat = 6\nrule = 21",
		},
		{
			name: competingFrequency, about: "equal counts",
			rules: `<rule id="20" level="9" frequency="3" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>
				<rule id="21" level="«9→10»" frequency="3" timeframe="60"><if_matched_sid>«11→20»</if_matched_sid></rule>`,
			intent: failed + "repeat = 9\nrule = 21",
		},
		{
			name: competingFrequency, about: "a count of two takes all",
			rules: `<rule id="20" level="7" frequency="«2→3»" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>
				<rule id="21" level="10" frequency="5" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>`,
			intent: failed + "repeat = 6\nrule = 21",
		},
		{
			name: missingField, about: "static name in same_field",
			rules:  `<rule id="20" level="9" frequency="2" timeframe="60"><if_matched_sid>11</if_matched_sid>«<same_field>srcip</same_field>→<same_srcip/>»</rule>`,
			intent: failed + failed + "rule = 20",
		},
	})
}

func TestCheck_CountsThatMislead(t *testing.T) {
	proveTraps(t, []trap{
		{
			name: missingFrequency, about: "fires for the second event",
			rules:  `<rule id="20" level="9"«→ frequency="5" timeframe="60"»><if_matched_sid>11</if_matched_sid></rule>`,
			intent: failed + failed + "rule = 11",
		},
		{
			name: multipliedCount, about: "two parents",
			rules: `<rule id="20" level="0"><decoded_as>kv</decoded_as></rule>
				<rule id="21" level="5"><if_sid>10,20</if_sid><match>denied</match><group>no,</group></rule>
				<rule id="22" level="9" frequency="5" timeframe="60">«<if_matched_group>no</if_matched_group>→<if_matched_sid>21</if_matched_sid>»</rule>`,
			intent: denied + "repeat = 3\nrule = 21",
		},
		{
			name: mixedAgents, about: "same_agent is ignored",
			rules:  `<rule id="20" level="9" frequency="2" timeframe="60"><if_matched_sid>11</if_matched_sid>«<global_frequency/><same_agent/>→»</rule>`,
			intent: "agent = 001\n" + failed + "agent = 002\n" + failed + "rule = 11",
		},
		{
			name: mixedAgents, about: "global without a key",
			rules:  `<rule id="20" level="9" frequency="2" timeframe="60"><if_matched_sid>11</if_matched_sid>«<global_frequency/>→»</rule>`,
			intent: "agent = 001\n" + failed + "agent = 002\n" + failed + "rule = 11",
		},
		{
			name: mixedAgents, about: "syslog senders", options: Options{RemoteSyslog: true},
			rules:  `<rule id="20" level="9" frequency="2" timeframe="60"><if_matched_sid>11</if_matched_sid>«→<same_location/>»</rule>`,
			intent: "location = 192.0.2.8\n" + failed + "location = 192.0.2.9\n" + failed + "rule = 11",
		},
		{
			name: noEffect, about: "not_same_agent",
			rules:  `<rule id="20" level="9" frequency="2" timeframe="60"><if_matched_sid>11</if_matched_sid>«<not_same_agent/>→<global_frequency/><different_location/>»</rule>`,
			intent: "agent = 001\n" + failed + "agent = 002\n" + failed + "rule = 20",
		},
		{
			name: noEffect, about: "frequency without a count",
			rules:  `<rule id="20" level="9" frequency="2" timeframe="60">«<if_sid>11</if_sid>→<if_matched_sid>11</if_matched_sid>»</rule>`,
			intent: failed + "rule = 11",
		},
		{
			name: misreadValue, about: "long timeframe",
			rules:  `<rule id="20" level="9" frequency="2" timeframe="«100000→99999»"><if_matched_sid>11</if_matched_sid></rule>`,
			intent: failed + "wait = 5h\n" + failed + "rule = 20",
		},
	})
}
