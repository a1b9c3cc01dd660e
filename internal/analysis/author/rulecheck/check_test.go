package rulecheck

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
)

func TestCheck_Reports(t *testing.T) {
	const counter = `<rule id="20" level="9" frequency="3" timeframe="60"><if_matched_sid>11</if_matched_sid></rule>`
	for name, test := range map[string]struct {
		source *ruleset.Source
		want   string // regular expression for the findings, one per line
	}{
		"every broken file, and no consequences": {
			sourceOf("", `<rule id="20" level="3"><match>a</mach></rule>`, `<rule id="21" level="3"><if_sid>20</if_sid></rule>`,
				"<rule id=\"22\" level=\"3\">\n<regex>(a|b)</regex></rule>"),
			"own0.xml:1 load-error.*\nown2.xml:2 load-error.*inside a group.*add type=\"pcre2\".*\n",
		},
		"a broken decoder file doesn't blame its rules": {sourceOf("<decoder"), "decoders.xml:.* load-error.*\n"},
		"child as parent":      {sourceOf(`<decoder name="c"><parent>app-login</parent></decoder>`), ".*Use its parent app.\n"},
		"static field":         {sourceOf("", `<rule id="20" level="3"><field name="dstuser">a</field></rule>`), ".*Write <user>.*\n"},
		"both places of an id": {sourceOf("", `<rule id="11" level="3"></rule>`), "own0.xml:1 duplicate-id.*base.xml:5.*\n"},
		"parents that load later": {
			sourceOf("", "<rule id=\"20\" level=\"3\"><if_sid>30</if_sid></rule>\n<rule id=\"21\" level=\"3\"><if_group>late</if_group></rule>",
				`<rule id="30" level="3"><if_sid>11</if_sid><group>late,</group></rule>`),
			"(.*unknown-parent.*own1.xml:1.*loads later.*sorts after own1.xml.\n){2}",
		},
		"no root": {
			sourceOf("", `<rule id="20" level="3"><category>ids</category></rule>`), ".*unknown-parent.*no root rule.*\n",
		},
		"child in another file": {
			sourceOf("", counter, `<rule id="21" level="6"><if_sid>11</if_sid><user>root</user></rule>`), ".*uncounted-events.*rule 21.*\n",
		},
		"silence for a member of a counted group": {
			sourceOf("", `<rule id="20" level="9" frequency="3" timeframe="60"><if_matched_group>bad</if_matched_group></rule>`,
				`<rule id="21" level="1"><if_sid>11</if_sid><user>root</user><options>no_log</options></rule>`), ".*uncounted-events.*rule 21.*\n",
		},
		"cluster group without a count": {
			sourceOf("", `<rule id="20" level="3"><if_sid>11</if_sid><group>cluster_frequency,</group></rule>`), ".*no-effect.*counts nothing.*\n",
		},
		"pause for each key without a pause": {
			sourceOf("", `<rule id="20" level="9" frequency="3" timeframe="60"><if_matched_sid>11</if_matched_sid><group>ignore_per_key,</group></rule>`),
			".*no-effect.*never pauses.*\n",
		},
		"search in all logs": {sourceOf("", `<rule id="20" level="3"><regex>\w+\d+</regex></rule>`), ".*costly-pattern.*\n"},
		"comments silence one rule each": {
			sourceOf("", `
			<!-- testudo:ignore odd-character, wrong-syntax -->
			<rule id="20" level="3"><match>a.*</match></rule>
			<rule id="21" level="3"><match>b.*</match></rule> <!-- testudo:ignore wrong-syntax: $BAD is meant -->
			<rule id="22" level="3"><match>c.*</match></rule>`),
			"own0.xml:5 wrong-syntax.*\n",
		},
	} {
		if got := show(Check(test.source, Options{})); !regexp.MustCompile("^" + test.want + "$").MatchString(got) {
			t.Errorf("%s: got\n%swant\n%s", name, got, test.want)
		}
	}
}

func TestCheck_NearMissesAreClean(t *testing.T) {
	for name, source := range map[string]*ruleset.Source{
		"noalert sibling":                   sourceOf("", `<rule id="20" level="0" noalert="1"><if_sid>10</if_sid></rule>`),
		"shadowed below one of two parents": sourceOf("", `<rule id="20" level="3"><if_sid>10,2</if_sid><match>failed</match></rule>`),
		"sibling that heeds case":           sourceOf("", `<rule id="20" level="9"><if_sid>10</if_sid><regex type="pcre2">failed</regex></rule>`),
		"any field of JSON":                 sourceOf("", `<rule id="20" level="3"><decoded_as>json</decoded_as><field name="x">y</field></rule>`),
		"literal brackets":                  sourceOf("", `<rule id="20" level="3"><regex>sshd[\d+]: \.*done</regex><match>[error] C:\windows</match></rule>`),
		"unambiguous repetition":            sourceOf("", `<rule id="20" level="3"><regex type="pcre2">host (?:\w+\.)+org(?:^|,)</regex></rule>`),
		"slow and fast count": sourceOf("", `
			<rule id="20" level="9" frequency="3" timeframe="10"><if_matched_sid>11</if_matched_sid></rule>
			<rule id="21" level="9" frequency="9" timeframe="900"><if_matched_sid>11</if_matched_sid></rule>`),
		"child of a later namesake": sourceOf(`<decoder name="a"><parent>kv</parent></decoder>
			<decoder name="kv"><prematch>^other</prematch></decoder><decoder name="b"><parent>kv</parent></decoder>`),
	} {
		if found := Check(source, Options{}); found != nil {
			t.Errorf("%s:\n%s", name, show(found))
		}
	}
}

func TestFinding_ConcernsTheFileThatCausesIt(t *testing.T) {
	found := Check(sourceOf("", `<rule id="20" level="0"><if_sid>10</if_sid></rule>`), Options{})
	if len(found) != 1 || found[0].File != "base.xml" || found[0].Rule != 11 {
		t.Fatal(show(found))
	}
	for file, want := range map[string]bool{"base.xml": true, "own0.xml": true, "decoders.xml": false} {
		if got := found[0].Concerns(func(name string) bool { return name == file }); got != want {
			t.Errorf("concerns %s: %v", file, got)
		}
	}
}

func TestNames_AreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/rule-tools.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range Names() {
		if !strings.Contains(string(page), "| `"+string(name)+"` |") {
			t.Errorf("no row for %s", name)
		}
	}
}

func FuzzCheck(f *testing.F) {
	f.Add(`<decoder name="c"><parent>kv</parent><regex>a=(\w+)|(\.*)</regex><order>a</order></decoder>`,
		`<rule id="20" level="9" frequency="3"><if_matched_group>bad</if_matched_group><regex type="pcre2">(a+)+$</regex></rule>`)
	f.Add("", `<rule id="11" level="3" overwrite="yes"><if_matched_sid>10</if_matched_sid></rule>`)
	f.Add("", `<rule id="20" ID="21" level="3"><if_sid>10</if_sid></rule>`)
	f.Fuzz(func(t *testing.T, decoders, rules string) {
		source := sourceOf(decoders, rules)
		_, _, err := source.Compile()
		if fatal := first(Check(source, Options{}), func(f *Finding) bool { return f.Fatal }); (fatal != nil) != (err != nil) {
			t.Errorf("fatal finding %v, but the loader says %v", fatal, err)
		}
	})
}

func TestCheck_HealthRules(t *testing.T) {
	for _, rules := range []string{
		`<rule id="20" level="5"><if_sid>180</if_sid></rule>`,
		`<rule id="20" level="0"><if_sid>183,184</if_sid><field name="cluster_health.node">^lab$</field></rule>`,
		`<rule id="20" level="5"><if_group>cluster_health</if_group></rule>`,
		`<rule id="20" level="14" frequency="3" timeframe="60"><if_matched_sid>181</if_matched_sid></rule>`,
		`<rule id="181" level="5" overwrite="yes"><if_sid>180</if_sid></rule>`,
	} {
		if found := Check(sourceOf("", rules), Options{}); found != nil {
			t.Errorf("%s: %s", rules, show(found))
		}
	}
}
