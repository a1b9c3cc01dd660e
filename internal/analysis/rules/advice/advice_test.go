package advice

import (
	"strings"
	"testing"
	"unicode/utf8"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/check"
)

// compile returns a ruleset with the given rules, and its warnings. The XML rules begin in line 2.
func compile(t *testing.T, xml, sigma string) (*ruleset.Ruleset, string) {
	t.Helper()
	file := func(name, text string) []ruleset.File { return []ruleset.File{{Name: name, Text: []byte(text)}} }
	source := ruleset.Source{
		Decoders: file("d.xml", `<decoder name="a"><program_name>a</program_name></decoder><decoder name="b"><prematch>b</prematch></decoder>`),
		Rules:    file("r.xml", `<group name="g,"><rule id="1" level="0"><description>Root</description></rule>`+"\n"+xml+"</group>"),
	}
	if sigma != "" {
		source.Sigma = file("s.yml", sigma)
	}
	set, problems, err := source.Compile()
	check.Must(t, err)
	warnings := make([]string, len(problems))
	for i, p := range problems {
		warnings[i] = p.Error()
	}
	return set, strings.Join(warnings, "\n")
}

// doorRule returns rule 100 with an <info> for each text, each on a new line.
func doorRule(attributes string, infos ...string) string {
	var b strings.Builder
	for _, text := range infos {
		b.WriteString("\n<info>" + text + "</info>")
	}
	return `<rule id="100" level="10" ` + attributes + `><description>Door $(gate) is open.</description>` + b.String() + "</rule>"
}

var doorAlert = event.Citation{RuleID: 100, Description: "Door east is open."}

// wantWarning checks that the warnings begin with want, and that there are none if want is empty.
func wantWarning(t *testing.T, got, want string) {
	t.Helper()
	if !strings.HasPrefix(got, want) || (got == "") != (want == "") {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}

func TestFor_XML(t *testing.T) {
	const overwrite = `overwrite="yes"`
	whole := doorRule("", "Means: m", "Check: c", "Do: d")
	longest := strings.Repeat("é", event.MaxAdvice)
	for name, test := range map[string]struct {
		rules         string
		want          event.Advice
		info, warning string
	}{
		"whole":         {rules: whole, want: event.Advice{Means: "m", Check: "c", Do: "d"}},
		"several lines": {rules: doorRule("", "\n  Do: Ring\n  us: now. "), want: event.Advice{Do: "Ring us: now."}},
		"other texts":   {rules: doorRule("", "Done: a", "Do: d", "do: b", "Do"), want: event.Advice{Do: "d"}, info: "Done: ado: bDo"},
		"longest":       {rules: doorRule("", "Do: "+longest), want: event.Advice{Do: longest}},
		"too long":      {rules: doorRule("", "Do: x"+longest), info: "Do: x" + longest, warning: "r.xml:3: The text after 'Do:' in rule 100"},
		"repeated":      {rules: doorRule("", "Do: a", "Do: b"), want: event.Advice{Do: "a"}, info: "Do: b", warning: "r.xml:4: A second <info>"},
		"overwritten":   {rules: whole + doorRule(overwrite), want: event.Advice{Means: "m", Check: "c", Do: "d"}},
		"own parts":     {rules: whole + doorRule(overwrite, "Do: ours", "Check:"), want: event.Advice{Means: "m", Do: "ours"}},
	} {
		t.Run(name, func(t *testing.T) {
			set, warnings := compile(t, test.rules, "")
			wantWarning(t, warnings, test.warning)
			if got, note := For(set, doorAlert); got != test.want || note != "" {
				t.Errorf("got %+v and %q, want %+v", got, note, test.want)
			}
			info := set.Rules.Rules[1].Info
			if (info == nil) != (test.info == "") || info != nil && *info != test.info {
				t.Errorf("rule.info isn't %q", test.info)
			}
		})
	}
}

func TestFor_OnlyOfTheRuleThatFired(t *testing.T) {
	set, _ := compile(t, doorRule("", "Means: A door")+
		`<rule id="101" level="10"><if_sid>100</if_sid><description>Child</description></rule>
		<rule id="12" level="3"><description>Twelve</description><info>Means: Our twelve</info></rule>
		<rule id="181" level="3"><description>Ours</description></rule>`, "")
	gaveUp := engine.GaveUpVerdict(&event.Event{GaveUp: []string{"rule 100"}})
	for _, test := range []struct {
		alert   event.Citation
		means   string
		hasNote bool
	}{
		{doorAlert, "A door", false},
		{event.Citation{RuleID: 100, Description: "The till is open."}, "", true},
		{event.Citation{RuleID: 101, Description: "Child"}, "", false},
		{event.Citation{RuleID: 101, Description: "Reworded"}, "", false},
		{event.Citation{RuleID: 999, Description: "Gone"}, "", false},
		{event.Citation{RuleID: 12, Description: "Twelve"}, "Our twelve", false},
		{event.Citation{RuleID: 12, Description: gaveUp.Description}, "A rule or decoder", false},
		{event.Citation{RuleID: 181, Description: "w: The node is down", Location: event.HealthSource}, "Testudo itself", false},
		{event.Citation{RuleID: 181, Description: "Ours", Location: "auth.log"}, "", false},
		{event.Citation{RuleID: 182, Description: "A former rule of ours", Location: "auth.log"}, "", false},
	} {
		got, note := For(set, test.alert)
		if !strings.HasPrefix(got.Means, test.means) || (got.Means == "") != (test.means == "") || (note != "") != test.hasNote {
			t.Errorf("%+v gets %+v and %q", test.alert, got, note)
		}
	}
	if got, note := For(nil, doorAlert); got != (event.Advice{}) || note != "" {
		t.Errorf("without a ruleset: %+v and %q", got, note)
	}
}

func TestFor_Sigma(t *testing.T) {
	const (
		detection   = "title: A\nid: aa\nname: a\nlogsource: {product: windows}\ndetection: {s: {Image: a}, condition: s}\n"
		correlation = "title: B\nid: bb\ncorrelation: {type: event_count, rules: [a], timespan: 1m, condition: {gte: 2}}\n"
		imported    = "description: |\n  Two\n  lines.\nfalsepositives: [Unknown, Backups., very unlikely, Admins' scripts]\n"
		leftOut     = "s.yml:2: The Sigma rule's advice is left out: "
	)
	derived := event.Advice{Means: "Two lines.", Check: "Rule out: Backups; Admins' scripts."}
	for name, test := range map[string]struct {
		keys    string
		want    event.Advice
		warning string
	}{
		"none":        {keys: "advice:\n"},
		"whole":       {keys: imported + "advice: {means: m, check: c, do: d}\n", want: event.Advice{Means: "m", Check: "c", Do: "d"}},
		"imported":    {keys: imported, want: derived},
		"no cases":    {keys: "falsepositives: [Unknown, Unlikely.]\n"},
		"completed":   {keys: imported + "advice: {do: d}\n", want: event.Advice{Means: derived.Means, Check: derived.Check, Do: "d"}},
		"unknown key": {keys: "advice:\n  fix: x\n" + imported, want: derived, warning: leftOut + `'advice' has the unknown key "fix"`},
		"a list":      {keys: "advice:\n  do: [a, b]\n", warning: leftOut + "'do' must be one text"},
		"a text":      {keys: "advice:\n  Ring us\n", warning: leftOut + "'advice' must consist of lines"},
		"too long":    {keys: "advice:\n  do: " + strings.Repeat("x", event.MaxAdvice+1) + "\n", warning: leftOut + "'do' is too long"},
	} {
		for uuid, text := range map[string]string{"aa": detection, "bb": correlation + "---\n" + detection} {
			t.Run(name+" "+uuid, func(t *testing.T) {
				set, warnings := compile(t, "", test.keys+text)
				wantWarning(t, warnings, test.warning)
				r := set.Sigma.Find(uuid)
				if r == nil {
					t.Fatal("the rule isn't active")
				}
				if got, _ := For(set, event.Citation{RuleID: r.ID, Sigma: event.SigmaRule{UUID: uuid}}); got != test.want {
					t.Errorf("got %+v, want %+v", got, test.want)
				}
			})
		}
	}
}

func TestFor_RemovedSigmaRule(t *testing.T) {
	set, _ := compile(t, "", "{title: A, id: aa, advice: {do: d}, logsource: {product: windows}, detection: {s: {Image: a}, condition: s}}")
	number := set.Sigma.Rules[0].ID // which the removed rule had too
	about := event.SigmaRule{UUID: "bb", Description: strings.Repeat("é", 5000), FalsePositives: []string{"Backups"}}
	for i, set := range []*ruleset.Ruleset{set, nil} {
		got, _ := For(set, event.Citation{RuleID: number, Sigma: about})
		if utf8.RuneCountInString(got.Means) != 1000 || !strings.HasSuffix(got.Means, "é…") || got.Check != "Rule out: Backups." || got.Do != "" {
			t.Errorf("ruleset %d: got %+v", i, got)
		}
	}
}
