package rulecheck

import (
	"regexp"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
)

// childRule returns rule 20, a child of the rule for failed logins.
func childRule(attributes, elements string) string {
	return `<rule id="20" level="6"` + attributes + `><if_sid>11</if_sid>` + elements + `</rule>`
}

func childDecoder(elements string) string {
	return `<decoder name="c"><parent>kv</parent>` + elements + `</decoder>`
}

func TestCheck_QuirksAreReal(t *testing.T) {
	const (
		fires, rests = failed + "rule = 20", failed + "rule = 11"
		capture      = `<regex>a=(\w+)</regex>`
		firstSeen    = `<rule id="20" level="3"><decoded_as>kv</decoded_as><if_fts/></rule>`
		secondIsNew  = "log = kv a=1\nlog = kv a=2\nrule = 20"
	)
	proveTraps(t, []trap{
		{
			name: misreadValue, about: "maxsize",
			rules: childRule(`« maxsize="99"→»`, `«→<regex type="pcre2">(?s)^.{0,99}$</regex>»`), intent: fires,
		},
		{name: misreadValue, about: "! in a field", rules: childRule("", `<field name="site"«>!→ negate="yes">»b</field>`), intent: fires},
		{name: misreadValue, about: "second !", rules: childRule("", `<user>!ann|«!→»root</user>`), intent: rests},
		{name: misreadValue, about: "literal !", rules: childRule("", `<match«→ type="osregex"»>!!!</match>`), intent: rests},
		{
			name: joinedElements, about: "negate",
			rules:  childRule("", `<srcip negate="yes">192.0.2.1</srcip><srcip«→ negate="yes"»>192.0.2.2</srcip>`),
			intent: rests,
		},
		{
			name: joinedElements, about: "type",
			rules:  childRule("", `<match type="pcre2">ro+t|</match><match«→ type="pcre2"»>ann</match>`),
			intent: fires,
		},
		{
			name: noEffect, about: "check_value",
			rules:  childRule("", `<list field="user" check_value="x"«→ lookup="match_key_value"»>known</list>`),
			intent: rests,
		},
		{
			name: neverMatches, about: "no check_value",
			rules: childRule("", `<list field="user" lookup="match_key«_value→»">known</list>`), intent: fires,
		},
		{name: noEffect, about: "switch", rules: childRule("", `«<check_diff>no</check_diff>→»`), intent: fires},
		{name: noEffect, about: "category", rules: childRule("", `«<category>web-log</category>→<match>GET</match>»`), intent: rests},
		{name: noEffect, about: "noalert", rules: `<rule id="20" level="0"« noalert="1"→»><if_sid>11</if_sid></rule>`, intent: fires},
		{name: noEffect, about: "root", rules: `<rule id="«9→20»" level="6"><if_sid>11</if_sid></rule>`, intent: failed + "level = 6"},
		{
			name: misreadValue, about: "port", decoders: childDecoder(capture + `<order>dstport</order>`), intent: "log = kv a=2222\nrule = 20",
			rules: `<rule id="20" level="3"><decoded_as>kv</decoded_as><dstport negate="yes">«22→^22$»</dstport></rule>`,
		},
		{
			name: missingField, about: "no fts",
			decoders: childDecoder(`<prematch>a</prematch>` + capture + `<order>a</order>«→<fts>a</fts>»`),
			rules:    firstSeen, intent: secondIsNew,
		},
		{
			name: noEffect, about: "fts without prematch",
			decoders: childDecoder(`«→<prematch>a</prematch>»` + capture + `<order>a</order><fts>a</fts>`),
			rules:    firstSeen, intent: secondIsNew,
		},
		{
			name: noEffect, about: "fts before order",
			decoders: childDecoder(`<prematch>a</prematch>` + capture + `«<fts>a</fts>→»<order>a</order>«→<fts>a</fts>»`),
			rules:    firstSeen, intent: secondIsNew,
		},
		{
			name: misreadValue, about: "extra_data",
			decoders: childDecoder(`<prematch>a</prematch>` + capture + `<order>«extra_→»data</order><fts>«extra_→»data</fts>`),
			rules:    firstSeen, intent: secondIsNew,
		},
		{
			name: misreadValue, about: "own name",
			decoders: childDecoder(`<prematch>a</prematch><use_own_name>«yes→true»</use_own_name>`),
			intent:   "log = kv a\ndecoder = c",
		},
		{
			name: noEffect, about: "child's program",
			decoders: childDecoder(`«<program_name>x</program_name>→<prematch>x</prematch>»` + capture + `<order>a</order>`),
			intent:   "log = kv a=1\nfield a =",
		},
		{
			name: noEffect, about: "two orders",
			decoders: childDecoder(`<regex>(\d) (\d)</regex><order>a«</order><order>→,»b</order>`),
			intent:   "log = kv 1 2\nfield b = 2",
		},
		{
			name: noEffect, about: "JSON after a regex", intent: "log = kv {\"a\":\"1\"}\nfield a = 1",
			decoders: childDecoder(`<prematch>kv </prematch><plugin_decoder offset="after_«regex→prematch»">JSON_Decoder</plugin_decoder>`),
		},
		{
			name: noEffect, about: "parent's type", rules: `<rule id="20" level="3"><category>web-log</category></rule>`, intent: "log = web a\nrule = 20",
			decoders: `<decoder name="web"><prematch>^web</prematch><type>web-log</type></decoder>
				<decoder name="c"><parent>web</parent><prematch>a</prematch>«→<type>web-log</type>»</decoder>`,
		},
	})
}

func TestCheck_QuirksHaveAdvice(t *testing.T) {
	const counts = `<rule id="20" level="9" frequency="3" timeframe="9"><if_matched_sid>11</if_matched_sid>`
	for rules, want := range map[string]string{
		childRule("", "\n<time>!10 pm - 6:30</time>"):        "own0.xml:2 misread-value.*Write <time>6:30-10 pm</time>",
		childRule("", "<time>9-9</time>"):                    "one minute",
		childRule("", "<time>22-6</time>"):                   "^$",
		childRule("", "<time>!6-22</time>"):                  "^$",
		childRule("", `<weekday negate="yes">sun</weekday>`): "can't be negated",
		childRule(` frequency="2"`, ""):                      "counts nothing.*Add <if_matched_sid>",
		childRule("", "<ignore>60</ignore>"):                 `ignore="SECONDS"`,
		childRule("", "<srcport>1-1024</srcport>"):           "no ranges",
		childRule("", "<check_diff/><same_user/>"):           "<same_user> is ignored",

		childRule("", "<options>no_log</options><options>alert_by_email</options>"):             "alert_by_email is ignored",
		childRule("", "<options>no_log</options><options>log_alert</options>"):                  "only the later",
		`<rule id="20" level="0" ignore="9"><if_sid>11</if_sid></rule>`:                         "ignore has no effect",
		`<rule id="11" level="5" overwrite="yes"><if_matched_regex>a</if_matched_regex></rule>`: "counts nothing",

		counts + `<same_user negate="yes"/></rule>`:    "negate of <same_user> is ignored",
		counts + `<same_field>a,b</same_field></rule>`: "one <same_field> for each",
		counts + `<if_level>3</if_level></rule>`:       "<if_level> is ignored",
		counts + `<different_srcgeoip/></rule>`:        "needs a GeoIP database of countries",
		counts + `<different_user/></rule>`:            "differs-from-last.*value_count",
	} {
		if got := show(Check(sourceOf("", rules), Options{Notes: true})); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: got\n%swant %s", rules, got, want)
		}
	}
}

func TestCheck_NotesTheFormOfFilters(t *testing.T) {
	for condition, want := range map[string]string{"known": "to drop", "not known": "to keep"} {
		source := sourceOf("")
		source.Sigma = []ruleset.File{{
			Name: "f.yml",
			Text: []byte("filter:\n  rules: any\n  known: [job]\n  condition: " + condition),
		}}
		found := Check(source, Options{Notes: true})
		if len(found) != 1 || found[0].Severity != Note || found[0].Line != 4 || !strings.Contains(found[0].Text, want) {
			t.Errorf("%s: %s", condition, show(found))
		}
	}
}
