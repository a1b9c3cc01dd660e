package rulecheck

import "testing"

func TestCheck_UnreachableRules(t *testing.T) {
	proveTraps(t, []trap{
		{
			name: duplicateID, about: "without overwrite",
			rules:  `<rule id="11" level="9"«→ overwrite="yes"»><if_sid>10</if_sid><match>failed</match></rule>`,
			intent: failed + "level = 9",
		},
		{
			name: unknownParent, about: "typing error",
			rules:  `<rule id="20" level="3"><if_sid>«100→10»</if_sid></rule>`,
			intent: denied + "rule = 20",
		},
		{
			name: skippedRule, about: "wrong separator",
			rules:  `<rule id="20" level="3"><if_sid>10«|→,»11</if_sid></rule>`,
			intent: denied + "rule = 20",
		},
		{
			name: unknownList, about: "wrong name",
			rules:  `<rule id="20" level="3"><if_sid>10</if_sid><list field="user">«unknown→known»</list></rule>`,
			intent: denied + "rule = 20",
		},
		{
			name: shadowedRule, about: "broader sibling",
			rules:  `<rule id="20" level="3"><if_sid>«10→11»</if_sid><regex>root \.+ failed$</regex></rule>`,
			intent: failed + "rule = 20",
		},
		{
			name: contradiction, about: "the parent",
			rules:  `<rule id="20" level="3"><if_sid>«11→10»</if_sid><match negate="yes">fail</match></rule>`,
			intent: denied + "rule = 20",
		},
		{
			name: contradiction, about: "itself",
			rules:  `<rule id="20" level="3"><if_sid>10</if_sid><field name="site">^a$«</field><field name="site">→|»^b$</field></rule>`,
			intent: denied + "rule = 20",
		},
		{
			name: contradiction, about: "the category",
			decoders: `<decoder name="web"><type>web-log</type><prematch>^GET</prematch></decoder>`,
			rules:    `<rule id="20" level="3">«→<category>web-log</category>»<decoded_as>web</decoded_as></rule>`,
			intent:   "log = GET /\nrule = 20",
		},
		{
			name: missingField, about: "structured data without its prefix",
			rules:  `<rule id="20" level="3"><if_sid>10</if_sid><field name="«→syslog.»origin.ip">a</field></rule>`,
			intent: `log = 1 - h - - - [origin ip="a"] app user=root ip=192.0.2.1 site=a denied` + "\nrule = 20",
		},
		{
			name: missingField, about: "typing error",
			rules:  `<rule id="20" level="3"><if_sid>10</if_sid><field name="«sight→Site»">a</field></rule>`,
			intent: denied + "rule = 20",
		},
		{
			name: hiddenDecoderName, about: "child decoder",
			decoders: `<decoder name="c"><parent>kv</parent><prematch>a=</prematch>«→<use_own_name>true</use_own_name>»</decoder>`,
			rules:    `<rule id="20" level="3"><decoded_as>c</decoded_as></rule>`,
			intent:   "log = kv a=1\nrule = 20",
		},
	})
}

func TestCheck_ExtraParents(t *testing.T) {
	proveTraps(t, []trap{
		{
			name: extraParents, about: "trailing comma",
			rules:  `<rule id="20" level="3"><if_sid>11«,→»</if_sid></rule>`,
			intent: "log = other\nrule = none",
		},
		{
			name: extraParents, about: "if_level",
			rules:  `<rule id="20" level="3">«<if_level>5</if_level>→<if_sid>11</if_sid>»</rule>`,
			intent: "log = other\nrule = none",
		},
		{
			name: extraParents, about: "part of a group name",
			rules: `<rule id="20" level="3"><if_sid>10</if_sid><match>denied</match><group>badge,</group></rule>
				<rule id="21" level="3"><if_group>bad«→,»</if_group></rule>`,
			intent: denied + "rule = 20",
		},
	})
}
