package faults

import (
	"strings"
)

const (
	sigmaSource = "logsource: {product: windows, service: security}\ndetection:\n  condition: 1 of s*\n"
	sigmaHead   = "title: Large\n" + sigmaSource
	sigmaSmall  = "---\ntitle: Rule §\n" + sigmaSource + "  s: {a|contains: text§}\n"
)

var (
	sigmaFile   = inRuleset(1, "etc/rules/large.yml")
	sigmaUpload = uploaded(asFile, "/rules/files/large.yml")
	denseSigma  = limitCase{"sigma/beyond-items", sigmaFile, filled(10<<20, sigmaHead+"  s:\n    a: [", "1,", "1]"), "keys and values"}
)

var sigmaLimits = []limitCase{
	{"sigma/none", sigmaFile, shape{"", sigmaSmall, 1, ""}, allLoaded},
	{"sigma/hashes", sigmaFile, filled(16<<20, sigmaHead+"  s:\n    a|contains:\n", "    - ¤\n", ""), allLoaded},
	{"sigma/tiny-values", sigmaFile, shape{sigmaHead + "  s:\n    a: [", "§,", 499_900, "1]"}, allLoaded},
	{"sigma/one-value", sigmaFile, filled(16<<20, sigmaHead+"  s:\n    a|contains: x", "¤", ""), allLoaded},
	{"sigma/documents", sigmaFile, shape{"", sigmaSmall, 20_000, ""}, allLoaded},
	{"sigma/selections", sigmaFile, shape{sigmaHead, "  s§:\n    a: §\n", 120_000, ""}, allLoaded},
	{"sigma/fields", sigmaFile, shape{sigmaHead + "  s:\n", "  - f§|contains: text\n", 19_000, ""}, allLoaded},
	{"sigma/wildcards", sigmaFile, shape{sigmaHead + "  s:\n    a:\n", "    - a*§*b\n", 20_000, ""}, allLoaded},
	{
		"sigma/aliases", sigmaUpload,
		shape{sigmaHead + "  s: {a: b}\nx: &x [" + strings.Repeat("aaaaaaaaaaaaaaaa,", 999) + "a]\ny: [", "*x,", 2000, "a]"},
		wasUploaded,
	},
	{"sigma/upload", sigmaUpload, shape{sigmaHead + "  s:\n    a: [", "§,", 499_900, "1]"}, wasUploaded},
	denseSigma,
	{"sigma/beyond-size", sigmaFile, filled(100<<20, sigmaHead, "#\n", ""), "larger than 16 MiB"},
	{"sigma/beyond-depth", sigmaUpload, nested(200_000, "a: ", "[", "]", ""), "levels deep"},
	{
		"sigma/beyond-aliases", sigmaUpload,
		shape{"x: &x [" + strings.Repeat("a,", 999) + "a]\ny: [", "*x,", 100_000, "a]"}, "aliases expand",
	},
	{
		"sigma/beyond-condition", sigmaUpload,
		filled(10<<20, "title: a\nlogsource: {}\ndetection:\n  s: {a: b}\n  condition: s", " or(s)", ""),
		"longer than 1 MiB",
	},
	{
		"sigma/beyond-all-values", inRuleset(3, "etc/rules/*.yml"),
		shape{sigmaHead + "  s:\n    a|contains: [", "§,", 499_900, "1]"}, "all Sigma rules",
	},
	{
		"sigma/beyond-all-patterns", sigmaFile,
		shape{sigmaHead + "  s:\n    a|re:\n", "    - §" + strings.Repeat(`\d+a?`, 200) + "\n", 15_000, ""},
		"all Sigma rules",
	},
	{
		"sigma/beyond-all-bytes", inRuleset(4, "etc/rules/*.yml"),
		filled(16<<20, sigmaHead+"  s:\n    a|contains:\n", "    - ¤\n", ""), "all Sigma files",
	},
	{"sigma/beyond-documents", sigmaFile, shape{"", "---\ndetection: a\n", 100_000, ""}, "documents"},
	{
		"sigma/beyond-filters", sigmaFile,
		shape{"", sigmaSmall + "---\nfilter: {rules: any, s: {a: b}, condition: s}\n", 5000, ""},
		"all Sigma rules",
	},
}

const (
	groupHead   = `<group name="large,">`
	ruleHead    = groupHead + `<rule id="200000" level="3"><description>a</description>`
	ruleTail    = "</rule></group>"
	smallRule   = `<rule id="§" level="3"><match>text§</match><description>a</description></rule>` + "\n"
	wasUploaded = "successfully"
)

var (
	xmlFile     = inRuleset(1, "etc/rules/large.xml")
	xmlUpload   = uploaded(asFile, "/rules/files/large.xml")
	decoderFile = inRuleset(1, "etc/decoders/large.xml")
	listUpload  = uploaded(asFile, "/lists/files/large")
)

var xmlLimits = []limitCase{
	{"xml/rules", xmlFile, shape{groupHead, smallRule, 28_000, "</group>"}, allLoaded},
	{"xml/files", inRuleset(9_800, "etc/rules/*.xml"), shape{groupHead, smallRule, 1, "</group>"}, allLoaded},
	{"xml/decoders", decoderFile, shape{"", `<decoder name="d§"><prematch>^text§</prematch></decoder>` + "\n", 15_000, ""}, allLoaded},
	{
		"xml/tree", xmlFile,
		shape{shape{groupHead, smallRule, 15, ""}.nth(2), `<rule id="§" level="3"><if_group>large</if_group><description>a</description></rule>`, 15, "</group>"},
		allLoaded,
	},
	{"xml/joined-elements", xmlUpload, shape{ruleHead, "<match>|§</match>", 199_000, ruleTail}, wasUploaded},
	{
		"xml/beyond-variables", xmlUpload,
		shape{`<var name="v">` + strings.Repeat("x", 65_000) + "</var>" + groupHead, `<rule id="§" level="3"><match>§ $v</match><description>a</description></rule>`, 1000, "</group>"},
		"all XML rules",
	},
	{"xml/beyond-elements", xmlUpload, filled(10<<20, ruleHead, "<a/>", ruleTail), "elements"},
	{"xml/beyond-depth", xmlUpload, nested(1_000_000, "", "<a>", "</a>", ""), "Max recursion"},
	{"xml/beyond-size", besideLastGood("etc/rules/large.xml"), filled(100<<20, ruleHead, "<a/>", ruleTail), "larger than 16 MiB"},
	{"xml/beyond-rules", besideLastGood("etc/rules/large.xml"), shape{groupHead, smallRule, 160_000, "</group>"}, "all XML rules"},
	{
		"xml/size", xmlFile,
		filled(16<<20, groupHead,
			`<rule id="§" level="3"><match>text§</match><description>`+strings.Repeat("a", 2000)+"</description></rule>",
			"</group>"),
		allLoaded,
	},
	{"pattern/match", xmlFile, filled(1<<20, ruleHead+"<match>", "§|", "x</match>"+ruleTail), allLoaded},
	{"pattern/regex", xmlFile, filled(1<<20, ruleHead+"<regex>", `§\d+|`, "x</regex>"+ruleTail), allLoaded},
	{"pattern/pcre2-hashes", xmlFile, filled(1<<20, ruleHead+`<regex type="pcre2">`, "¤|", "x</regex>"+ruleTail), allLoaded},
	{"pattern/pcre2-classes", xmlFile, shape{ruleHead + `<regex type="pcre2">`, `\d+a?`, 75_000, "x</regex>" + ruleTail}, allLoaded},
	{
		"pattern/beyond-all", xmlUpload,
		filled(10<<20, groupHead,
			`<rule id="§" level="3"><description>a</description><regex type="pcre2">§`+strings.Repeat(`\d+a?`, 200)+"</regex></rule>",
			"</group>"),
		"all XML rules",
	},
	{"pattern/beyond", xmlFile, filled(5<<20, ruleHead+"<match>", "§|", "x</match>"+ruleTail), "longer than 1 MiB"},
	{"list/keys", inRuleset(1, "etc/lists/large"), shape{"", "§:\n", 1_900_000, ""}, allLoaded},
	{"list/blank-lines", inRuleset(1, "etc/lists/large"), filled(16<<20, "a:\n", "\n", ""), allLoaded},
	{"list/upload", listUpload, shape{"", "§:\n", 1_250_000, ""}, wasUploaded},
	{"list/long-lines", listUpload, filled(10<<20, "", "§:"+strings.Repeat("x", 65_000)+"\n", ""), wasUploaded},
}

var (
	agentConfUpload = uploaded(asXML, "/groups/default/configuration")
	groupFile       = atStart("etc/shared/default/large.txt",
		"GET /groups/default/files/large.txt/json?type=rootkit_files&wait_for_complete=true")
	confUpload = uploaded(asFile, "/manager/configuration")
	confFile   = atStart("etc/ossec.conf", "GET /manager/configuration?wait_for_complete=true")
)

var settingsLimits = []limitCase{
	{
		"ossec.conf/labels", confFile,
		shape{"<ossec_config><labels>", `<label key="§">a</label>`, 199_000, "</labels></ossec_config>"},
		"GET 200",
	},
	{
		"ossec.conf/addresses", confFile,
		shape{"<ossec_config><global>", "<white_list>192.0.2.1</white_list>", 199_000, "</global></ossec_config>"},
		"GET 200",
	},
	{"ossec.conf/size", confFile, filled(16<<20-16<<10, "", "<!-- a -->\n", ""), "GET 200"},
	{"ossec.conf/beyond", confUpload, filled(10<<20, "<ossec_config>", "<a/>", "</ossec_config>"), "200000 elements"},
	{"yaml/keys", toCommand("etc/testudo.yaml", "node", "-t"), filled(1<<20, "", "a§: 1\n", ""), "1000 keys"},
	{"yaml/values", toCommand("api/configuration/api.yaml", "node", "-t"), filled(1<<20, "host: [", "a,", "a]"), "host"},
	{"yaml/beyond", toCommand("etc/testudo.yaml", "node", "-t"), filled(100<<20, "a: [", "1,", "1]"), "larger than"},
	{"files.yml/groups", inDownloads, filled(256<<10, "groups:\n", " g§:\n", ""), ""},
	{"files.yml/beyond", inDownloads, filled(16<<20, "a: [", "1,", "1]"), "256 KiB"},
	{
		"agent.conf/sections", agentConfUpload,
		filled(10<<20, "",
			`<agent_config name="§"><localfile><location>/var/log/¤¤</location><log_format>syslog</log_format></localfile></agent_config>`,
			""),
		"GET 200",
	},
	{
		"agent.conf/elements", agentConfUpload,
		shape{"<agent_config><syscheck>", "<a§>1</a§>", 199_000, "</syscheck></agent_config>"}, "GET 200",
	},
	{"agent.conf/beyond", agentConfUpload, filled(10<<20, "<agent_config>", "<a/>", "</agent_config>"), "elements"},
	{"group-file/lines", groupFile, filled(16<<20, "", "/usr/lib/¤ ! name§ ::link\n", ""), "GET 200"},
	{"group-file/beyond", groupFile, filled(16<<20, "", "\n", ""), "200000 lines"},
}

const logtestHead = `{"log_format": "syslog", "location": "app", "event": "`

var apiLimits = []limitCase{
	{"body/members", inBody(asJSON, "PUT /logtest"), filled(8<<20, logtestHead+`a"`, `,"§":1`, "}"), "Invalid field"},
	{"body/items", inBody(asJSON, "POST /events"), filled(10<<20, `{"events": [`, `"",`, `""]}`), "bulk size"},
	{"body/arguments", inBody(asJSON, "PUT /active-response"), filled(10<<20, `{"command": "!a", "arguments": [`, `"",`, `""]}`), "PUT"},
	{
		"body/free-form", inBody(asJSON, "POST /security/rules"),
		filled(10<<20, `{"name": "a", "rule": {"MATCH": {"a": [`, `{},`, `1]}}}`), "POST",
	},
	{
		"body/policy", inBody(asJSON, "POST /security/policies"),
		filled(10<<20, `{"name": "a", "policy": {"effect": "allow", "actions": ["agent:read"], "resources": [`,
			`"agent:id:§",`, `"agent:id:1"]}}`),
		"POST",
	},
	{
		"body/events", inBody(asJSON, "POST /events"),
		shape{`{"events": [`, `"` + strings.Repeat("a ", 32_500) + `",`, 99, `"a"]}`}, "POST 200",
	},
	{"body/beyond-depth", inBody(asJSON, "POST /events"), nested(1<<20, "", "[", "]", ""), "32 levels"},
	{"body/beyond-size", inBody(asJSON, "POST /events"), shape{"", " ", 10<<20 + 1, ""}, "POST 413"},
	{"logtest/event", inBody(asJSON, "PUT /logtest"), filled(65_000, logtestHead, "a ", `"}`), "full_log"},
	{"logtest/beyond", inBody(asJSON, "PUT /logtest"), filled(10<<20, logtestHead, "a ", `"}`), "64 KiB"},
	{"query/conditions", inQuery("GET /alerts?query="), shape{"", "rule.id:§ or ", 127, "a"}, "GET 200"},
	{"query/beyond", inQuery("GET /alerts?query="), nested(4000, "", "(", ")", ""), "32"},
	{"query/list", inQuery("GET /rules?q="), shape{"", "id=§,", 200, "id=1"}, "GET 200"},
	{"query/beyond-headers", inQuery("GET /rules?q="), shape{"", "a", 40 << 10, ""}, "GET 431"},
}

var eventLimits = []limitCase{
	{
		"event/words", asEvents,
		filled(65_000, "1:app:Jan  1 00:00:00 a sshd[1]: Failed password for ", "a ", "from 192.0.2.1 port 1 ssh2"),
		"",
	},
	{"event/json-fields", asEvents, filled(65_000, "1:app:{", `"§":1,`, `"a":1}`), ""},
	{"event/json-items", asEvents, filled(65_000, `1:app:{"a":[`, "1,", "1]}"), ""},
	{"event/json-depth", asEvents, nested(990, "1:app:", `{"`+strings.Repeat("a", 55)+`":[`, "]}", ""), ""},
	{
		"event/windows", asEvents,
		filled(65_000,
			`f:EventChannel:{"Message":"a","Event":"<Event><System><EventID>1</EventID></System><EventData>`,
			"<Data Name='a§'>1</Data>", `</EventData></Event>"}`),
		"",
	},
	{"syslog/lines", asSyslog, shape{"", "<13>" + strings.Repeat("a ", 32_500) + "\n", 100, ""}, ""},
	{"syslog/beyond", asSyslog, filled(100<<20, "<13>", "a ", ""), ""},
	{"local-log/lines", asLocalLog, shape{"", strings.Repeat("a ", 32_500) + "\n", 100, ""}, ""},
	{"local-log/beyond", asLocalLog, filled(100<<20, "", "a ", ""), ""},
	{"enrolment/groups", toEnrolment, filled(65_000, "OSSEC A:'web' G:'", "g§,", "g'\n"), "ERROR"},
	{"enrolment/beyond", toEnrolment, filled(100<<20, "OSSEC A:'", "a", "'\n"), "closed"},
	{"agent-message/beyond", toAgentPort, shape{"\x00\x00\x10\x00", "a", 1 << 20, ""}, "closed"},
	{"cluster-hello/beyond", toClusterPort, shape{"\x00\x00\x00\x01\x00\x10\x00\x00hello ------", "a", 1 << 20, ""}, "closed"},
}

const (
	stixReference = `"name":"a","external_references":[{"source_name":"mitre-attack","external_id":"T§","url":"a"}]`
	stixHead      = `{"type":"bundle","objects":[`
	stixTechnique = `{"type":"attack-pattern","id":"§","kill_chain_phases":[{"kill_chain_name":"mitre-attack","phase_name":"a"}],` + stixReference
	stixTail      = `{"type":"x-mitre-tactic","id":"a","x_mitre_shortname":"a",` + stixReference + "}]}"
)

var toMitre = toCommand("tmp/attack.json", "ruleset", "mitre", "tmp/attack.json")

var commandLimits = []limitCase{
	{"import/files", inArchive(50_000), shape{"", sigmaSmall, 1, ""}, "exit status 0"},
	{"import/bytes", inArchive(4), filled(16<<20, sigmaHead+"  s:\n    a|contains:\n", "    - ¤\n", ""), "exit status 0"},
	{"import/beyond", inArchive(1), filled(100<<20, "", "#\n", sigmaHead), "larger than 16 MiB"},
	{
		"mitre/bytes", toMitre,
		filled(100<<20, stixHead,
			stixTechnique+`,"description":"`+strings.Repeat("a", 330)+`"},`+strings.Repeat(" ", 510), stixTail),
		"exit status 0",
	},
	{"mitre/beyond", toMitre, filled(100<<20, stixHead, "{},", stixTail), "objects"},
	{
		"rule-test/cases", toCommand("etc/rules/large.ini", "ruleset", "test", "etc/rules/large.ini"),
		shape{"", "[case §]\nlog = a\nrule = none\n", 1000, ""}, "exit status 0",
	},
	{"logtest-file/beyond", toCommand("tmp/app.log", "logtest", "--file", "tmp/app.log"), filled(100<<20, "", "a ", "\n"), "cut"},
	{"replay/beyond", toCommand("tmp/app.log", "replay", "tmp/app.log"), filled(100<<20, "", "a ", "\n"), "cut"},
}
