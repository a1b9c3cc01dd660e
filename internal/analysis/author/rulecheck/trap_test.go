package rulecheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
)

const baseDecoders = `
<decoder name="json"><prematch>^{\s*"</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>
<decoder name="cron"><program_name>^cron$</program_name></decoder>
<decoder name="kv"><prematch>^kv </prematch></decoder>
<decoder name="app"><prematch>^app </prematch></decoder>
<decoder name="app-login"><parent>app</parent><prematch>user=</prematch>
  <regex>user=(\S+) ip=(\S+) site=(\S+) (\S+)</regex><order>user, srcip, site, action</order></decoder>`

const baseRules = `<var name="BAD">denied</var><group name="base,">
<rule id="1" level="0" noalert="1"><category>syslog</category><description>d</description></rule>
<rule id="2" level="0" noalert="1"><category>web-log</category><description>d</description></rule>
<rule id="10" level="0"><decoded_as>app</decoded_as><description>d</description></rule>
<rule id="11" level="5"><if_sid>10</if_sid><match>failed</match><group>bad,</group><description>d</description></rule>
</group>`

// Log lines in the format of package ruletest.
const (
	failed = "log = app user=root ip=192.0.2.1 site=a failed\n"
	denied = "log = app user=root ip=192.0.2.1 site=a denied\n"
)

func ruleFile(name, rules string) ruleset.File {
	rules = strings.ReplaceAll(rules, "</rule>", "<description>d</description></rule>")
	return ruleset.File{Name: name, Text: []byte(`<group name="own,">` + rules + `</group>`)}
}

// sourceOf returns the base ruleset plus the given decoders and one rule file for each
// string in rules.
func sourceOf(decoders string, rules ...string) *ruleset.Source {
	s := &ruleset.Source{
		Decoders: []ruleset.File{{Name: "decoders.xml", Text: []byte(baseDecoders + "\n" + decoders)}},
		Rules:    []ruleset.File{{Name: "base.xml", Text: []byte(baseRules)}},
		Lists: []ruleset.File{
			{Name: "cidr", Text: []byte("192.0.2.0/24:\n")},
			{Name: "known", Text: []byte("192.0.2.:lab\nroot:\n")},
		},
	}
	for i, text := range rules {
		if text != "" {
			s.Rules = append(s.Rules, ruleFile(fmt.Sprintf("own%d.xml", i), text))
		}
	}
	return s
}

// trap is a ruleset with a mistake. In its XML, «wrong→right» gives both the mistake
// and its fix.
type trap struct {
	name            Name
	about           string
	decoders, rules string
	intent          string // a ruletest test case with the behaviour that the rule's author intended
	options         Options
}

func (tr trap) source(fixed bool) *ruleset.Source {
	choice := "$1"
	if fixed {
		choice = "$2"
	}
	return sourceOf(remedy.ReplaceAllString(tr.decoders, choice), remedy.ReplaceAllString(tr.rules, choice))
}

var remedy = regexp.MustCompile(`«([^→]*)→([^»]*)»`)

// proveTraps uses the engine to show that each mistake is real and that its fix works.
// Check must report the mistake, and report nothing after the fix.
func proveTraps(t *testing.T, traps []trap) {
	t.Helper()
	for _, tr := range traps {
		t.Run(string(tr.name)+"/"+tr.about, func(t *testing.T) {
			found := Check(tr.source(false), tr.options)
			if !slices.ContainsFunc(found, func(f *Finding) bool { return f.Name == tr.name && f.Line > 0 && f.Advice != "" }) || strings.Contains(show(found), "%!") {
				t.Errorf("findings:\n%s", show(found))
			}
			if failures(t, tr.source(false), tr.intent) == nil {
				t.Error("the test case passes despite the mistake")
			}
			if found := Check(tr.source(true), tr.options); found != nil {
				t.Errorf("findings after the remedy:\n%s", show(found))
			}
			if left := failures(t, tr.source(true), tr.intent); left != nil {
				t.Errorf("the remedy doesn't work: %v", left)
			}
		})
	}
}

func failures(t *testing.T, s *ruleset.Source, intent string) []ruletest.Failure {
	t.Helper()
	rules, problems, err := s.Compile()
	cases, mistakes := ruletest.Parse("wish.ini", []byte("[wish]\n"+intent))
	if err != nil || mistakes != nil {
		t.Fatal(err, problems, mistakes)
	}
	results, err := ruletest.Run(t.Context(), rules, ruletest.Options{Settings: &config.Default("").Analysis, NewDatabase: func() ruletest.Database { return new(agenttable.Memory) }}, cases)
	if err != nil {
		t.Fatal(err)
	}
	return results[0].Failures
}

func show(findings []*Finding) string {
	var b strings.Builder
	for _, f := range findings {
		fmt.Fprintf(&b, "%s %s: %s %s\n", f.Place, f.Name, f.Text, f.Advice)
	}
	return b.String()
}
