package destinationapi

import (
	"encoding/pem"
	"fmt"
	"io/fs"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

const (
	hookURL  = "https://hooks.example.com/hunter2"
	baseConf = `<ossec_config>
  <cluster><key>9d273b53510fef702b54a92e9cffc82e</key><disabled>no</disabled><nodes><node>192.0.2.1</node></nodes></cluster>
%s</ossec_config>
`
	mailOn = `<global><email_notification>yes</email_notification><smtp_server>old.example.com</smtp_server>` +
		`<email_from>node@example.com</email_from><email_to>all@example.com</email_to></global>` + "\n"
)

// testHome is a stopped node with the group web.
type testHome struct {
	t   testing.TB
	dir string
}

func newHome(t testing.TB, sections string) testHome {
	h := testHome{t, t.TempDir()}
	h.write(layout.SharedDir+"/web/agent.conf", "")
	h.write(config.ConfPath, fmt.Sprintf(baseConf, sections))
	h.write(layout.Settings, "# Mine.\n")
	check.Must(t, os.MkdirAll(filepath.Join(h.dir, "queue/db"), 0o750))
	return h
}

func (h testHome) write(file, text string) {
	path := filepath.Join(h.dir, file)
	check.Must(h.t, os.MkdirAll(filepath.Dir(path), 0o750))
	check.Must(h.t, os.WriteFile(path, []byte(text), 0o750))
}

// files returns the texts of the files in etc.
func (h testHome) files() map[string]string {
	texts := map[string]string{}
	check.Must(h.t, fs.WalkDir(os.DirFS(h.dir), "etc", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(h.dir, file))
		texts[file] = string(text)
		return err
	}))
	return texts
}

func (h testHome) config() *config.Config {
	cfg, _ := config.Load(config.LoadOptions{Home: h.dir})
	return cfg
}

func (h testHome) add(s Spec) (isChanged bool, _ error) {
	edited, err := settings.EditHome(h.dir, func(d *confedit.Draft) error {
		_, err := Add(d, s)
		return err
	})
	if len(edited.Warnings) > 0 {
		h.t.Errorf("warnings: %q", edited.Warnings)
	}
	return len(edited.Files) > 0, err
}

func (h testHome) mustAdd(s Spec) {
	h.t.Helper()
	_, err := h.add(s)
	check.Must(h.t, err)
}

func (h testHome) remove(name string) error {
	_, err := settings.EditHome(h.dir, func(d *confedit.Draft) error {
		_, err := Remove(d, name)
		return err
	})
	return err
}

func (h testHome) expect(want ...string) {
	h.t.Helper()
	var got []string
	for _, d := range ListOf(h.config()).Items {
		got = append(got, fmt.Sprintf("%s (%s): %s", d.Name, d.Type, d.Gets()))
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		h.t.Errorf("got %q, want %q", got, want)
	}
}

func certificate() string {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

func TestAdd_IsRepeatableAndRemovable(t *testing.T) {
	ca := certificate()
	for want, s := range map[string]Spec{
		"ops (slack): from level 7, agents in web; bots' noise folded": {Type: "slack", Name: "ops", URL: hookURL, Level: 7, Groups: []string{"web", "web"}},
		"teams (teams): from level 10":                                 {Type: "teams", URL: hookURL + "?a=1&b=<2>\r\n", Noise: "send"},
		"pagerduty (pagerduty): from level 12":                         {Type: "pagerduty", Key: "hunter2"},
		"webhook (webhook): from level 10":                             {Type: "webhook", URL: hookURL, Key: "hunter2", CA: ca},
		"[2001:db8::1]:6514 cef (syslog): all levels":                  {Type: "syslog", Server: "2001:db8::1", Protocol: "tls", Format: "cef", CA: ca},
	} {
		h := newHome(t, "")
		before := h.files()
		h.mustAdd(s)
		h.expect(want)
		if conf := h.files()[config.ConfPath]; strings.Contains(conf, "hunter2") {
			t.Errorf("a secret is in %s", conf)
		}
		if isChanged, err := h.add(s); isChanged || err != nil {
			t.Errorf("%s again: %t, %v", want, isChanged, err)
		}
		name, _, _ := strings.Cut(want, " ")
		check.Must(t, h.remove(name))
		if after := h.files(); !maps.Equal(before, after) {
			t.Errorf("%s has left %q", want, after)
		}
	}
}

func TestAdd_AMistakeChangesNothing(t *testing.T) {
	h := newHome(t, mailOn+`<integration><name>old</name><type>slack</type><hook_url>`+hookURL+`</hook_url><level>10</level></integration>
		<integration><name>broken</name><lvl>3</lvl></integration>`)
	before := h.files()
	for want, s := range map[string]Spec{
		"type: must be":                     {Type: "program"},
		"url: is missing":                   {Type: "slack"},
		"url: must begin":                   {Type: "slack", URL: "file:///hunter2"},
		"without blanks":                    {Type: "slack", URL: hookURL + "\nmore"},
		"key: must be one word":             {Type: "pagerduty", Key: "a b"},
		"key: is missing":                   {Type: "pagerduty", Key: " "},
		"key: doesn't apply":                {Type: "slack", URL: hookURL, Key: "hunter2"},
		"name: must be":                     {Type: "slack", URL: hookURL, Name: "../x"},
		"level: must be":                    {Type: "slack", URL: hookURL, Level: 17},
		`no group of agents named "db"`:     {Type: "slack", URL: hookURL, Groups: []string{"web", "db"}},
		`no group of agents named ".."`:     {Type: "slack", URL: hookURL, Groups: []string{".."}},
		"more than 128":                     {Type: "slack", URL: hookURL, Groups: make([]string, maxGroups+1)},
		"ca: it has no certificate":         {Type: "webhook", URL: hookURL, CA: "/etc/hunter2"},
		"another URL":                       {Type: "slack", Name: "old", URL: hookURL + "x", Noise: "send"},
		"other filters (from level 10)":     {Type: "slack", Name: "old", URL: hookURL, Noise: "send", Level: 5},
		"off because of a mistake":          {Type: "slack", Name: "broken", URL: hookURL},
		"server: must be HOST or HOST:PORT": {Type: "syslog", Server: "a</server>"},
		"to: must be one address":           {Type: "mail", To: "|/bin/sh@example.com"},
		"let a program send":                {Type: "mail", To: "a@example.com", Server: "/bin/sh"},
		"serves all@example.com":            {Type: "mail", To: "a@example.com", Server: "new.example.com"},
		"password: is missing":              {Type: "mail", To: "a@example.com", Username: "me"},
		"give all@example.com more mails":   {Type: "mail", To: "a@example.com", Level: 3},
	} {
		if _, err := h.add(s); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	isChanged, err := h.add(Spec{Type: "slack", Name: "old", URL: hookURL, Noise: "send"})
	if isChanged || err != nil || !maps.Equal(before, h.files()) {
		t.Errorf("%v: %q", err, h.files())
	}
}

func TestAdd_RunsNoProgramOfTheSameName(t *testing.T) {
	h := newHome(t, "")
	h.write("integrations/ticket", "#!/bin/sh\n")
	h.mustAdd(Spec{Type: "webhook", Name: "ticket", URL: hookURL})
	h.expect("ticket (webhook): from level 10")
}

func TestAdd_KeepsAnotherSectionsFiles(t *testing.T) {
	h := newHome(t, "")
	h.mustAdd(Spec{Type: "webhook", Name: "a", URL: hookURL, Key: "hunter2"})
	h.write(config.ConfPath, strings.Replace(h.files()[config.ConfPath], "<name>a<", "<name>renamed<", 1))
	before := h.files()
	h.mustAdd(Spec{Type: "webhook", Name: "a", URL: "https://other.example.com"})
	if renamed := h.config().Notifications.Integrations[0]; !hasSecret("", renamed.HookURLFile, hookURL) {
		t.Error("its key would go to the new URL")
	}
	check.Must(t, h.remove("a"))
	if !maps.Equal(before, h.files()) {
		t.Errorf("got %q", h.files())
	}
}

func TestAddMail_InOneStep(t *testing.T) {
	h := newHome(t, `<global><email_notification>no</email_notification><smtp_server>smtp.example.wazuh.com</smtp_server>
		<email_from>wazuh@example.wazuh.com</email_from><email_to>recipient@example.wazuh.com</email_to></global>
		<alerts><email_alert_level>12</email_alert_level></alerts>`)
	first := Spec{Type: "mail", To: "a@example.com", Server: "smtp.example.com:587", From: "node@example.com", Username: "me", Password: "hunter 2"}
	h.mustAdd(first)
	h.mustAdd(Spec{Type: "mail", To: "b@example.com", Level: 5, Groups: []string{"web"}})
	h.expect("a@example.com (mail): from level 12", "b@example.com (mail): from level 5, agents in web")
	first.Level = 12
	if isChanged, err := h.add(first); isChanged || err != nil {
		t.Errorf("again: %t, %v", isChanged, err)
	}
	m := h.config().Notifications.Mail
	if m.Server != first.Server || m.Username != "me" || !hasSecret("", m.PasswordFile, "hunter 2") || !m.Rules[0].IsTestudoStyle {
		t.Errorf("%+v", m)
	}

	check.Must(t, h.remove("a@example.com"), h.remove("b@example.com"))
	h.expect()
	h.mustAdd(Spec{Type: "mail", To: "c@example.com", Server: "other.example.com"})
	if m := h.config().Notifications.Mail; m.Username != "" || strings.Contains(fmt.Sprint(h.files()), "hunter") {
		t.Errorf("the login has followed to another server: %+v", m)
	}
}

func TestAddMail_WakesNobodyAndNoProgram(t *testing.T) {
	h := newHome(t, strings.NewReplacer(">yes<", ">no<", "old.example.com", "/usr/sbin/sendmail -t").Replace(mailOn))
	s := Spec{Type: "mail", To: "a@example.com"}
	if _, err := h.add(s); err == nil || !strings.Contains(err.Error(), "let a program send") {
		t.Error(err)
	}
	s.Server = "localhost"
	if _, err := h.add(s); err == nil || !strings.Contains(err.Error(), "would also send alerts to all@example.com") {
		t.Error(err)
	}
	check.Must(t, h.remove("all@example.com"))
	h.mustAdd(s)
	h.expect("a@example.com (mail): from level 10")
}

func TestList_NamesTheRecipientsWhileMailIsOff(t *testing.T) {
	mailOff := strings.Replace(mailOn, "yes", "no", 1)
	h := newHome(t, mailOff+"<email_alerts><email_to>ops@example.com</email_to></email_alerts>\n")
	if got := fmt.Sprint(ListOf(h.config()).Problems); !strings.Contains(got, "no alerts go to all@example.com, ops@example.com.") {
		t.Errorf("got %s", got)
	}
	h = newHome(t, strings.Replace(mailOff, "all@example.com", "recipient@"+config.MailPlaceholder, 1))
	if got := ListOf(h.config()).Problems; got != nil {
		t.Errorf("with Wazuh's placeholder: got %q", got)
	}
}

func TestRemove_HandWrittenSections(t *testing.T) {
	h := newHome(t, mailOn+`<email_alerts><email_to>all@example.com</email_to><email_to>b@example.com</email_to><level>12</level><do_not_delay/></email_alerts>
		<integration><name>slack</name><hook_url_file>etc/mine.url</hook_url_file><rule_id>1,2</rule_id></integration>
		<integration><name>broken</name><lvl>3</lvl></integration>
		<integration><name>slack</name><hook_url>`+hookURL+`</hook_url><group>sshd</group></integration>
		<syslog_output><server>logs</server></syslog_output>
		<syslog_output><server>logs</server><format>json</format></syslog_output>
`)
	h.write("etc/mine.url", hookURL)
	for name, want := range map[string]string{"logs:514": "fits", "logs": "no such destination", "integration": "no such destination"} {
		if err := h.remove(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	check.Must(t, h.remove("slack #2"), h.remove("all@example.com do_not_delay"), h.remove("syslog logs:514 default"), h.remove("broken"))
	h.expect("slack (slack): all levels, rule 1 or 2", "all@example.com (mail): from level 7",
		"b@example.com do_not_delay (mail): from level 12", "logs:514 json (syslog): all levels")
	check.Must(t, h.remove("slack"), h.remove("all@example.com"), h.remove("b@example.com"), h.remove("logs:514"))
	h.expect()
	if problems := ListOf(h.config()).Problems; problems != nil || h.files()["etc/mine.url"] == "" {
		t.Errorf("%q, %q", problems, h.files())
	}
}

func TestDigest_FollowsSettingsButNotTheHome(t *testing.T) {
	digestOf := func(s Spec) string {
		h := newHome(t, "")
		h.mustAdd(s)
		return describe(h.config())[0].digest
	}
	mail := func(password string) Spec {
		return Spec{Type: "mail", To: "a@example.com", From: "b@example.com", Server: "smtp", Username: "me", Password: password}
	}
	seen := map[string]bool{}
	for _, s := range []Spec{{Type: "slack", URL: hookURL}, {Type: "slack", URL: hookURL + "x"}, {Type: "slack", URL: hookURL, Level: 5}, mail("1"), mail("2")} {
		digest := digestOf(s)
		if seen[digest] || digest != digestOf(s) {
			t.Errorf("%+v", s)
		}
		seen[digest] = true
	}
}

// FuzzAdd checks that no text adds anything but one usable destination.
func FuzzAdd(f *testing.F) {
	f.Add(uint8(0), "ops", hookURL)
	f.Add(uint8(4), "a@example.com", "smtp</smtp_server><smtp_server>/bin/sh")
	f.Add(uint8(4), "a@example.com", "smtp:25")
	f.Add(uint8(6), "", "[::1]:514")
	h := newHome(f, "")
	f.Fuzz(func(t *testing.T, kind uint8, name, address string) {
		d, _, err := settings.ReadHome(h.dir)
		check.Must(t, err)
		s := Spec{Type: Types[int(kind)%len(Types)].Name, Name: name, URL: address}
		switch s.Type {
		case TypeMail:
			s = Spec{Type: s.Type, To: name, From: name, Server: address}
		case TypeSyslog:
			s = Spec{Type: s.Type, Server: address}
		}
		if _, err := Add(d, s); err != nil {
			return
		}
		cfg := d.Config()
		list := ListOf(cfg)
		if len(list.Items) != 1 || list.Items[0].Type != s.Type || list.Problems != nil || cfg.Notifications.Mail.IsProgram() {
			t.Errorf("%+v gives %+v", s, list)
		}
	})
}
