package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

func loadWithOverrides(t *testing.T, overrides string) (*Config, []Problem) {
	const conf = `<ossec_config>
<cluster><key>0123456789abcdef0123456789abcdef</key><nodes><node>192.0.2.1</node></nodes></cluster>
<alerts><log_alert_level>3</log_alert_level></alerts>
<remote><connection>secure</connection></remote>
<remote><connection>syslog</connection><port>514</port><allowed-ips>192.0.2.0/24</allowed-ips></remote>
<localfile><log_format>syslog</log_format><location>/a</location></localfile>
</ossec_config>
<ossec_config><alerts><log_alert_level>4</log_alert_level></alerts></ossec_config>`
	return Load(LoadOptions{Home: t.TempDir(), Files: map[string][]byte{
		ConfPath: []byte(conf), layout.Settings: []byte("mail:\n  tls: implicit\nsettings:\n  follow: yes\n"),
		APIConfPath: []byte("max_upload_size: 5\n"), layout.Overrides: []byte(overrides),
	}})
}

func TestLoad_Overrides(t *testing.T) {
	c, problems := loadWithOverrides(t, `alerts: {log_alert_level: 9}
remote.syslog.port: 5514
global.logall: true
mail.tls: auto
api.max_upload_size: 7
analysisd.debug: 1
`+NoLocalLogs+`ossec.conf: |
  <localfile><log_format>syslog</log_format>
  <location>/b</location></localfile>
`)
	if len(problems) > 0 || !c.Follows() {
		t.Fatalf("follows: %t; problems: %v", c.Follows(), problems)
	}
	at := filepath.Join(c.Home, layout.Overrides) + ":"
	all := c.Explain()
	for _, want := range []Setting{
		{"alerts.log_alert_level", "9", at + "1"}, {"remote.2.port", `"5514"`, at + "2"}, {"global.logall", "true", at + "3"},
		{"mail.tls", `"auto"`, at + "4"}, {"analysisd.debug", "1", at + "6"}, {"localfile.1.location", `"/b"`, at + "11"},
	} {
		if i := slices.IndexFunc(all, func(s Setting) bool { return s.Path == want.Path }); i < 0 || all[i] != want {
			t.Errorf("got %v, want %v", all[max(i, 0)], want)
		}
	}
	if c.API.MaxUploadSize != 7 {
		t.Errorf("max_upload_size is %d", c.API.MaxUploadSize)
	}
}

func TestLoad_OverrideMustChooseOneSection(t *testing.T) {
	const syslog = "<remote><connection>syslog</connection><protocol>%s</protocol><port>%d</port><allowed-ips>192.0.2.0/24</allowed-ips></remote>"
	conf := "<ossec_config><cluster><key>0123456789abcdef0123456789abcdef</key><nodes><node>192.0.2.1</node></nodes></cluster>" +
		"<remote><connection>secure</connection></remote>" + fmt.Sprintf(syslog+syslog, "udp", 514, "tcp", 1601) + "</ossec_config>"
	for line, want := range map[string]string{
		"remote.syslog.port: 5514": "number 2 and 3; choose by number, as in remote.2.port", "remote.2.port: 5514": "<nil>", "remote.syslog: []": "<nil>",
	} {
		_, problems := Load(LoadOptions{Home: t.TempDir(), Files: map[string][]byte{ConfPath: []byte(conf), layout.Overrides: []byte(line)}})
		if got := fmt.Sprint(Error(problems)); !strings.Contains(got, want) {
			t.Errorf("%s gives %s, want %s", line, got, want)
		}
	}
}

func TestLoad_OverridesWithMistakes(t *testing.T) {
	for line, want := range map[string]string{
		"alerts.log_alert_level: high":  "error: alerts.log_alert_level",
		"mail.tsl: auto":                "error: mail.tsl: unknown key",
		"remote.port: 1":                "error: remote.port: ossec.conf has 2 sections",
		"localfile.7.location: /x":      "warning: localfile.7.location: has no effect",
		"integration.slack.level: 3":    "warning: integration.slack.level: has no effect",
		"analysisd.debug: 9":            "error: analysisd.debug",
		"settings.follow: perhaps":      "not auto, true or false",
		"localfile: /x":                 "give an option",
		"ossec.conf: <localfile>":       "never closed",
		"alerts.log_alert_levl: 3":      "log_alert_level",
		"localfile.log_format: unknown": "log_format",
	} {
		_, problems := loadWithOverrides(t, "# mine\n"+line+"\n")
		if !slices.ContainsFunc(problems, func(p Problem) bool {
			return strings.Contains(p.String(), layout.Overrides+":2: ") && strings.Contains(p.String(), want)
		}) {
			t.Errorf("%s gives %v, want %q", line, problems, want)
		}
	}
}
