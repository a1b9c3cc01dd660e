package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/layout"
)

// savedForms convert an ASCII text into the forms in which various editors would save
// it.
var savedForms = map[string]func(string) string{
	"mark":   func(s string) string { return "\ufeff" + s },
	"CRLF":   strings.NewReplacer("\n", "\r\n").Replace,
	"CR":     strings.NewReplacer("\n", "\r").Replace,
	"blanks": strings.NewReplacer("\n", " \t\n").Replace,
	"UTF-16": func(s string) string { return "\xff\xfe" + strings.Join(strings.Split(s, ""), "\x00") + "\x00" },
}

func TestLoad_SavedForms(t *testing.T) {
	clean := map[string]string{
		ConfPath:                    conf(keyOption, nodesOption),
		layout.Settings:             "integrity:\n  watch: false\n",
		OwnJSONPath:                 "{\n\"intervals\": {\"worker\": {\"sync_integrity\": 3}}}\n",
		OptionsPath:                 "wazuh_clusterd.debug=2\nremoted.merge_shared=0\n",
		layout.LocalInternalOptions: "remoted.shared_reload=5\nwazuh_db.open_db_limit=7\n",
		APIConfPath:                 "port: 7\nhost: h\n",
	}
	read := func(changed string, save func(string) string) (settings, problems string) {
		files := map[string]string{}
		for name, text := range clean {
			files[name] = text
			if name == changed {
				files[name] = save(text)
			}
		}
		home := writeHome(t, files)
		c, found := Load(LoadOptions{Home: home})
		api, err := ReadAPIConf(home)
		return strings.ReplaceAll(fmt.Sprint(c.Explain(), api, err), home, ""), lines(home, found)
	}
	want, _ := read("", nil)
	for name := range clean {
		for form, save := range savedForms {
			got, problems := read(name, save)
			if name == ConfPath && form == "UTF-16" { // expect an error: Wazuh 4.7.5 can't read this either
				if !strings.Contains(problems, "UTF-16LE; save it as UTF-8") {
					t.Error(problems)
				}
			} else if got != want || problems != "" {
				t.Errorf("%s, %s: %s%s", name, form, problems, cmp.Diff(want, got))
			}
		}
	}
}

func TestSettings_Scalars(t *testing.T) {
	for want, texts := range map[bool]string{true: "true,True,TRUE,yes,On,!!bool yes", false: "false,False,FALSE,No,off"} {
		for text := range strings.SplitSeq(texts, ",") {
			s, problems := CheckSettings("f", []byte("integrity:\n  hold_shrink: "+text))
			if s.Integrity.HoldShrink != want || problems != nil {
				t.Errorf("%s: %t, %v", text, !want, problems)
			}
		}
	}
	for _, text := range []string{"1000", "+1000", "1_000", "0x3E8", "0o1750"} {
		if s, problems := CheckSettings("f", []byte("local:\n  connections: "+text)); s.Local.Connections != 1000 || problems != nil {
			t.Errorf("%s: %d, %v", text, s.Local.Connections, problems)
		}
	}
}

// withSections returns a valid ossec.conf that has the extra sections in text, starting
// on line 1.
func withSections(text string) string {
	return "<ossec_config>" + text + "</ossec_config>\n" + conf(keyOption, nodesOption)
}

func TestLoad_NamesMistakes(t *testing.T) {
	for _, test := range []struct{ file, text, place, cause string }{
		{layout.Settings, "local:\n  connections: 010", "2: warning", "not an octal"},
		{layout.Settings, "local:\n  show_key:", "2: error", "not nothing"},
		{layout.Settings, "local:\nshow_key: false", "2: error", "did you mean local.show_key?"},
		{layout.Settings, "LOCAL:", "1: error", "did you mean local?"},
		{layout.Settings, "local.show_key: false\nlocal:\n  show_key: true", "3: warning", "overrides the value on line 1"},
		{layout.Settings, "\n# \xe4", "2: error", "save it as UTF-8"},
		{ConfPath, "<ossec_config>\n<clusters></clusters></ossec_config>", "2: error", "did you mean cluster?"},
		{ConfPath, "<ossec_conf><cluster></cluster></ossec_conf>", "1: error", "did you mean ossec_config?"},
		{ConfPath, "<ossec_config><global>\n<cluster></cluster></global></ossec_config>", "2: error", "inside <global>"},
		{ConfPath, withSections("<authd></authd>"), "1: warning", "did you mean auth?"},
		{ConfPath, withSections("<auth><use_pasword>yes</use_pasword></auth>"), "1: warning", "did you mean use_password?"},
		{ConfPath, withSections("<global><log_all>yes</log_all></global>"), "1: warning", "did you mean logall?"},
		{ConfPath, withSections(`<wdb><backup database="global"><max_file>1</max_file></backup></wdb>`), "1: warning", "max_files?"},
		{ConfPath, withSections("<global><logall>yes</logall>\n<logall>no</logall></global>"), "2: warning", "line 1"},
		{layout.LocalInternalOptions, "remoted.shared_relod=5", "1: warning", "did you mean remoted.shared_reload?"},
		{layout.LocalInternalOptions, "REMOTED.SHARED_RELOAD=5", "1: warning", "did you mean remoted.shared_reload?"},
		{layout.LocalInternalOptions, " remoted.shared_reload=5", "1: warning", "very start of the line"},
		{layout.LocalInternalOptions, "remoted.shared_reload: 5", "1: warning", "=VALUE"},
		{layout.LocalInternalOptions, "remoted.shared_reload = 0", "1: warning", "the line is ignored"},
	} {
		files := map[string]string{ConfPath: withSections("")}
		files[test.file] = test.text
		home := writeHome(t, files)
		_, problems := Load(LoadOptions{Home: home})
		if got := lines(home, problems); len(problems) != 1 || !strings.HasPrefix(got, test.file+":"+test.place) || !strings.Contains(got, test.cause) {
			t.Errorf("%q: %s", test.text, got)
		}
	}
	if _, err := ReadAPIConf(homeWithAPI(t, "https:\n  enabled: off\n  use_ka: yes")); fmt.Sprint(err) != APIConfPath+":3: https.use_ka: unknown key; did you mean https.use_ca?" {
		t.Error(err)
	}
}

func TestLoad_RepeatedSections(t *testing.T) {
	c, problems := loadConf(t, withSections(`<auth><purge>yes</purge><ipv6>YES</ipv6></auth>
		<auth><port>1600</port></auth><ruleset><list>etc/lists/a</list></ruleset><ruleset></ruleset>`))
	if a := c.Auth; a.Purge || !a.IPv6 || a.Port != 1600 || len(c.Analysis.Ruleset.Lists) != 1 {
		t.Errorf("%+v, %+v", a, c.Analysis.Ruleset)
	}
	if !strings.Contains(problems, ":1: warning: auth.purge: is ignored, because the section <auth> on line 2") {
		t.Error(problems)
	}
}

// The services' settings are read even if there is no <cluster> section, because
// commands such as "logtest" need them.
func TestLoad_ServicesWithoutCluster(t *testing.T) {
	c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{
		ConfPath:                    "<ossec_config><ruleset><rule_dir>mine</rule_dir></ruleset></ossec_config>",
		layout.LocalInternalOptions: "analysisd.default_timeframe = 60\n",
	})})
	if a := c.Analysis; problems != nil || a.Ruleset.RuleDirs[0] != (RulesetDir{"mine", defaultPattern}) || a.Options.DefaultTimeframe != 60 {
		t.Errorf("%v: %+v", problems, a)
	}
}
