package rulemap

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/check"
)

const decoders = `
<decoder name="sshd"><program_name>^sshd</program_name></decoder>
<decoder name="auditd"><prematch>^type=</prematch><regex type="pcre2">^type=(\S+).* key="(\w+)"</regex><order>audit.type, audit.key</order></decoder>`

const xmlRules = `<group name="test,">
<rule id="1" level="0" noalert="1"><category>syslog</category><description>root</description></rule>
<rule id="7" level="0" noalert="1"><category>ossec</category><description>root</description></rule>
<rule id="100" level="5"><if_sid>1</if_sid><match>error</match><description>any line</description></rule>
<rule id="101" level="0"><if_sid>1</if_sid><decoded_as>sshd</decoded_as><description>sshd</description></rule>
<rule id="102" level="5"><if_sid>101</if_sid><match>Failed</match><description>failed</description><group>authentication_failed,</group></rule>
<rule id="103" level="2"><if_sid>101</if_sid><match>closed</match><description>too low</description></rule>
<rule id="104" level="10" frequency="8" timeframe="60"><scenario>failures</scenario><description>guessing</description></rule>
<rule id="110" level="3"><if_sid>1</if_sid><field name="audit.key">^watch$</field><description>watch</description></rule>
<rule id="120" level="0"><if_sid>7</if_sid><decoded_as>windows_eventchannel</decoded_as><description>windows</description></rule>
<rule id="121" level="5"><if_sid>120</if_sid><field name="win.system.severityValue">FAILURE</field><description>any failure</description></rule>
<rule id="122" level="5"><if_sid>121</if_sid><field name="win.system.eventID">^4625$</field><description>logon</description></rule>
<rule id="123" level="9"><if_sid>120</if_sid><field name="win.system.channel">Sysmon</field>
  <field name="win.eventdata.queryName">evil</field><description>dns</description></rule>
<rule id="130" level="7"><if_sid>7</if_sid><decoded_as>syscheck_deleted</decoded_as><description>file</description></rule>
<rule id="131" level="7"><if_sid>7</if_sid><decoded_as>syscheck_registry_key_added</decoded_as><description>key</description></rule>
</group>`

func detection(title, logsource, selection string) string {
	return fmt.Sprintf("title: %s\nname: %[1]s\nlevel: high\nlogsource: {%s}\ndetection: {s: %s, condition: s}\n---\n", title, logsource, selection)
}

var sigmaRules = detection("image", "product: windows, category: process_creation", "{Image: a.exe}") +
	detection("command", "product: windows, category: process_creation", "{CommandLine: a}") +
	detection("hash", "product: windows, category: process_creation", "{Hashes: a}") +
	detection("registry", "product: windows, category: registry_set", "{TargetObject: a}") +
	detection("access", "product: windows, service: sysmon", "{EventID: 10, TargetImage: a}") +
	detection("task", "product: windows, service: security", "{EventID: 4698}") +
	detection("block", "product: windows, category: ps_script", "{ScriptBlockText: a}") +
	detection("shell", "product: linux, category: process_creation", "{CommandLine: a}") +
	detection("write", "product: linux, category: file_write", "{TargetFilename: a}") +
	detection("word", "product: linux", "[anything]") +
	"title: both\nlevel: high\ncorrelation: {type: temporal, rules: [command, registry], group-by: [Computer], timespan: 1m, generate: true}\n"

func load(t testing.TB, sigmaText string) *ruleset.Ruleset {
	t.Helper()
	home := t.TempDir()
	for name, text := range map[string]string{"decoders/a.xml": decoders, "rules/a.xml": xmlRules, "rules/b.yml": sigmaText} {
		path := filepath.Join(home, "ruleset", name)
		check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
		check.Must(t, os.WriteFile(path, []byte(text), 0o640))
	}
	rules, problems, err := ruleset.Load(home, ruleset.Settings{})
	if err != nil || len(problems) > 0 {
		t.Fatal(err, problems)
	}
	return rules
}

func TestSamplesHaveTheirTypes(t *testing.T) {
	p := newProber(load(t, sigmaRules))
	for _, s := range allSamples() {
		if s.message == "" {
			continue
		}
		got := eventtype.Of(p.decode(s.message))
		if got != s.of && (got != eventtype.SuspectScriptBlock || s.of != eventtype.ScriptBlock) {
			t.Errorf("%s has the type %q, want %q", s.message, got, s.of)
		}
		if eventtype.Of(p.decode(s.control)) == s.of {
			t.Errorf("the control %s has the type %q too", s.control, s.of)
		}
	}
}

func TestRulesThatCanFire(t *testing.T) {
	m := New(load(t, sigmaRules), 3)
	const everything = ^eventtype.Set(0)
	for _, c := range []struct {
		kind     eventtype.Kind
		platform eventtype.Platform
		sent     eventtype.Set
		want     string
	}{
		{eventtype.Logins, eventtype.Linux, everything, "failed guessing"},
		{eventtype.Logins, eventtype.Windows, everything, "logon"},
		{eventtype.Processes, eventtype.Windows, everything, "access both command dns hash image registry"},
		{eventtype.Processes, eventtype.Windows, eventtype.SetOf(eventtype.Sysmon(1)), "command hash image"},
		{eventtype.Processes, eventtype.Windows, eventtype.SetOf(eventtype.ProcessCreation), "command image"},
		{eventtype.Processes, eventtype.Windows, eventtype.SetOf(eventtype.BareProcessCreation), "image"},
		{eventtype.Processes, eventtype.Windows, eventtype.SetOf(eventtype.Sysmon(13), eventtype.Sysmon(22)), "dns registry"},
		{eventtype.Processes, eventtype.Linux, everything, "shell watch write"},
		{eventtype.Processes, eventtype.Linux, eventtype.SetOf(eventtype.AuditExecve), "shell watch write"},
		{eventtype.Processes, eventtype.Linux, eventtype.SetOf(eventtype.AuditSyscall), "watch write"},
		{eventtype.Processes, eventtype.MacOS, everything, ""},
		{eventtype.Scripts, eventtype.Windows, everything, "block"},
		{eventtype.Scripts, eventtype.Linux, everything, ""},
		{eventtype.FileChanges, eventtype.Linux, everything, "file"},
		{eventtype.FileChanges, eventtype.Windows, everything, "file key"},
	} {
		var got []string
		for _, r := range m.Rules(c.kind, c.platform) {
			if r.CanFire(c.sent) {
				got = append(got, r.Description)
			}
		}
		slices.Sort(got)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s on %s with the types %b: got %q, want %q", c.kind, c.platform, c.sent, got, c.want)
		}
	}
}

func TestIgnoredTypesFollowTheRuleset(t *testing.T) {
	with := New(load(t, sigmaRules), 3)
	without := New(load(t, detection("task", "product: windows", "{EventID: 4698}")), 3)
	for _, of := range []eventtype.Type{eventtype.Sysmon(1), eventtype.ScriptBlock, eventtype.AuditExecve} {
		if with.Ignores(of) || !without.Ignores(of) {
			t.Errorf("%s: ignored with its rules: %t; without them: %t", of, with.Ignores(of), without.Ignores(of))
		}
	}
	if !with.Ignores(eventtype.Sysmon(7)) || with.Ignores(eventtype.Inventory) || with.Ignores(eventtype.None) {
		t.Errorf("ignored: %q", with.Ignored().Names())
	}
}
