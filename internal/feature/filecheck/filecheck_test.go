package filecheck

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

const (
	keysPath, rulePath, decoderPath = "etc/client.keys", "etc/rules/own.xml", "etc/decoders/own.xml"
	listPath, confPath, mergedPath  = "etc/lists/named", "etc/shared/web/agent.conf", "etc/shared/web/merged.mg"

	twoKeys = "001 a any secret1\n002 b any secret2\n"
)

func rule(body string) string {
	return "<group name='own,'>\n<rule id='100100' level='3'>" + body + "<description>x</description></rule></group>"
}

func utf16(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
}

func put(t testing.TB, home, name, text string) {
	t.Helper()
	path := filepath.Join(home, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o770), os.WriteFile(path, []byte(text), 0o660)); err != nil {
		t.Fatal(err)
	}
}

// newChecker returns a Checker for a temporary node whose analysis service is external.
func newChecker(t testing.TB) *Checker {
	t.Helper()
	cfg := config.Default(t.TempDir())
	cfg.ConfFile, cfg.Testudo.Services.Choice[config.AnalysisService] = filepath.Join(cfg.Home, config.ConfPath), config.External
	put(t, cfg.Home, config.ConfPath, `<ossec_config><cluster><disabled>no</disabled></cluster><ruleset>
		<decoder_dir>etc/decoders</decoder_dir><rule_dir>etc/rules/</rule_dir>
		<rule_exclude>off.xml</rule_exclude><list>etc/lists/named</list></ruleset></ossec_config>`)
	put(t, cfg.Home, "etc/decoders/0.xml", `<decoder name="a"><program_name>a</program_name></decoder><decoder name="b"><prematch>b</prematch></decoder>`)
	put(t, cfg.Home, "etc/rules/0.xml", `<group name="s,"><rule id="1" level="0"><category>syslog</category><description>x</description></rule></group>`)
	return New(cfg, true)
}

func changeOf(path, content, previous string) *filesync.Change {
	return &filesync.Change{Path: path, Content: []byte(content), Previous: func() ([]byte, bool) { return []byte(previous), previous != "" }}
}

// verdicts writes the changed files, checks them and returns each error as text, or
// "ok".
func verdicts(t *testing.T, c *Checker, changes ...*filesync.Change) (texts []string) {
	t.Helper()
	var selected []*filesync.Change
	for _, change := range changes {
		put(t, c.cfg.Home, change.Path, string(change.Content))
		if c.Select()(change.Path) {
			selected = append(selected, change)
		}
	}
	c.Check(t.Context(), selected)
	for _, change := range changes {
		texts = append(texts, strings.Replace(fmt.Sprint(change.Err), "<nil>", "ok", 1))
	}
	return texts
}

func TestCheck(t *testing.T) {
	for _, test := range []struct{ path, content, previous, want string }{
		{accepted.Path, `{"version":1,"acceptances":[]}`, "", "ok"},
		{accepted.Path, `{"version":1,"acceptances":[{}]}`, "", "acceptance 1: name a CVE, a package or both"},
		{layout.TrustedList, "192.0.2.1\n<an invalid line", "", "ok"},
		{"etc/rules/sigma/a.yml", "title: no rule, but YAML", "", "ok"},
		{"etc/rules/sigma/a.yml", "title: a\n\tb", "", "line 2: it isn't valid YAML"},
		{keysPath, twoKeys + "a note\n", "", "ok"},
		{keysPath, twoKeys[:18], twoKeys, "ok"},
		{keysPath, strings.TrimSpace(twoKeys), twoKeys, "ok"},
		{keysPath, utf16(twoKeys), twoKeys, "line 1: no key can be read: the file is in UTF-16LE"},
		{keysPath, twoKeys + utf16(twoKeys), twoKeys, "line 3: the line has NUL"},
		{keysPath, "\x00\n" + twoKeys, "\x00\n", "ok"},
		{keysPath, "<html>\n", twoKeys, "line 1: no key"},
		{keysPath, "x\ny\n003 c any k\n", twoKeys, "line 1: most lines"},
		{keysPath, twoKeys[:31], twoKeys, "line 2: the line is cut off"},
		{keysPath, twoKeys[:23] + "\n003 c any k\n", twoKeys, "line 2: the line is cut off"},
		{rulePath, rule("<match>a & b</match>"), "", "ok"},
		{rulePath, "", "", "ok"},
		{rulePath, rule("<if_sid>999</if_sid>"), "", "ok"},
		{rulePath, rule(`<regex type="pcre2">a(?R)?b</regex>`), "", "ok"},
		{rulePath, rule(`<regex type="pcre2">a(b</regex>`), "", "line 2"},
		{rulePath, rule("<match>"), "", "line 2: Element 'match' not closed"},
		{rulePath, rule(`<regex><\d></regex>`), "", `line 2: Element '\d' not closed. A "<" in the text of <regex> starts a tag. Write \< instead`},
		{rulePath, rule("<mach>a</mach>"), "", "line 2"},
		{rulePath, utf16(rule("")), "", "line 1: the file is in UTF-16LE"},
		{"etc/rules/off.xml", "<", "", "ok"},
		{"etc/rules/own.xml.bak", "<", "", "ok"},
		{"etc/rules/old/own.xml", "<", "", "ok"},
		{decoderPath, "", "", "line 1: the decoder file is empty"},
		{listPath, "a:b\r\nno colon\n\x00", "", "ok"},
		{listPath, "; none\n192.0.2.0/25\n", "", "ok"},
		{"etc/lists/a.mmdb", "<html>", "", "the file is cut off"},
		{listPath, "# none yet\n", "", "ok"},
		{listPath, "\n<h1>Not found</h1>\n", "", "line 2: no line"},
		{listPath, "\x00\x00\x00", "", "line 1: the file has a NUL"},
		{listPath + ".cdb", "\x00", "", "ok"},
		{confPath, "\ufeff<agent_config\r\n os='a'><x>$1 && $HOME \\< b</x></agent_config><agent_config/>", "", "ok"},
		{confPath, "", "", "ok"},
		{confPath, "<agent_config>\n<a></agent_config>", "", "line 2: Element 'a' not closed"},
		{confPath, "<agent_config/>\n<syscheck/>", "", "line 2: <syscheck> is outside"},
		{confPath, "<agent_config/>\n\x00\n", "", "line 2: the line has a NUL"},
		{confPath, utf16("<agent_config/>"), "", "line 1: the file is in UTF-16LE"},
		{mergedPath, "#web\n!1 a\n<!15 agent.conf\n<agent_config/>", "", "ok"},
		{mergedPath, "#web\n!1 a\n<!14 agent.conf\n<agent_config>", "", "in its agent.conf, line 1"},
	} {
		got := verdicts(t, newChecker(t), changeOf(test.path, test.content, test.previous))[0]
		if !strings.HasPrefix(got, test.want) || strings.Contains(got, "secret") {
			t.Errorf("%s with %q: %s, want %s", test.path, test.content, got, test.want)
		}
	}
}

func TestCheck_CleansKeys(t *testing.T) {
	for saved, want := range map[string]string{"\ufeff" + strings.ReplaceAll(twoKeys, "\n", " \r\n"): twoKeys, "\ufeff\r\n": ""} {
		change := changeOf(keysPath, saved, twoKeys)
		if err := checkKeys(change); err != nil || string(change.Content) != want {
			t.Errorf("%q becomes %q, %v", saved, change.Content, err)
		}
	}
}

// A rule is checked against the decoders that the workers would have. For a broken decoder
// file, that is its previous version, if there is one.
func TestCheck_RuleNeedsAHeldDecoder(t *testing.T) {
	const good = `<decoder name="own"><prematch>own</prematch></decoder>`
	c := newChecker(t)
	for _, step := range []struct {
		decoder, previous string
		travels           bool
	}{{"<decoder", "", false}, {"<decoder name", good, true}, {good, "", true}} {
		got := verdicts(t, c, changeOf(decoderPath, step.decoder, step.previous), changeOf(rulePath, rule("<decoded_as>own</decoded_as>"), ""))
		if (got[1] == "ok") != step.travels {
			t.Errorf("%+v: %q", step, got)
		}
	}
}

// FuzzCheck checks that no content causes a panic or a multi-line error.
func FuzzCheck(f *testing.F) {
	f.Add(twoKeys[:31], twoKeys)
	f.Add("#web\n!14 agent.conf\n<agent_config>", "")
	f.Fuzz(func(t *testing.T, content, previous string) {
		data := []byte(content)
		for _, err := range []error{checkKeys(changeOf(keysPath, content, previous)), AgentConf(data), checkMerged(data), checkList(data)} {
			if err != nil && strings.Contains(err.Error(), "\n") {
				t.Errorf("%q", err)
			}
		}
	})
}

func TestChecker_HoldsBackAnOversizedTrustedList(t *testing.T) {
	c := newChecker(t)
	if !c.Select()(layout.TrustedList) || c.CheckSize(layout.TrustedList, trust.MaxBytes) != nil || c.CheckSize(layout.TrustedList, trust.MaxBytes+1) == nil {
		t.Error("the workers get a list that they can't read, or miss one that they can")
	}
}

func TestChecker_CheckSize(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(800 << 20))
	c := newChecker(t)
	for _, file := range []struct {
		path string
		size int64
		want string
	}{
		{decoderPath, 16 << 20, "<nil>"},
		{"etc/rules/a.xml", 300 << 20, "larger than 16 MiB"},
		{"etc/rules/b.xml", 16 << 20, "all decoder and rule files have more than 32 MiB"},
		{"etc/rules/c.xml", 15 << 20, "<nil>"},
		{"etc/rules/a.yml", 16 << 20, "<nil>"},
		{"etc/rules/b.yml", 16 << 20, "<nil>"},
		{"etc/rules/c.yml", 1, "all Sigma files"},
		{listPath, 100 << 20, "<nil>"},
		{listPath, 100<<20 + 1, "all lists have more than 100 MiB"},
		{confPath, 16<<20 + 1, "larger than 16 MiB"},
		{keysPath, 300 << 20, "<nil>"},
	} {
		put(t, c.cfg.Home, file.path, "")
		if err := os.Truncate(filepath.Join(c.cfg.Home, file.path), file.size); err != nil {
			t.Fatal(err)
		}
		c.Select()
		if err := c.CheckSize(file.path, file.size); !strings.Contains(fmt.Sprint(err), file.want) {
			t.Errorf("%s of %d bytes: got %v, want %s", file.path, file.size, err, file.want)
		}
	}
	if err := Upload(c.cfg, rulePath, false, make([]byte, 2<<20)); !strings.Contains(fmt.Sprint(err), "more than 32 MiB") {
		t.Errorf("an upload beyond the limit of all files: %v", err)
	}
}
