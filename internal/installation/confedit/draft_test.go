package confedit

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

const certificate = `-----BEGIN CERTIFICATE-----
MIIBMDCB46ADAgECAhRYm64ss7WlZJ2HGqSkq8M7KQGhFjAFBgMrZXAwDTELMAkG
A1UEAwwCY2EwIBcNMjcwMTA5MTM0MzQxWhgPMjEyNjEyMTYxMzQzNDFaMA0xCzAJ
BgNVBAMMAmNhMCowBQYDK2VwAyEAKWOfq7Rz4XliH7ck9nv0nPsZrlK4lhpHcP2T
vrUr7z2jUzBRMB0GA1UdDgQWBBSlOhvMS0EW/TPqtibEn5vuMepIhzAfBgNVHSME
GDAWgBSlOhvMS0EW/TPqtibEn5vuMepIhzAPBgNVHRMBAf8EBTADAQH/MAUGAytl
cANBANRgZnjtad35QbBH+NBQa/O2HmEH2fqWm5rL/KovWcT9pbCgaKNWHCkOqCTc
k9jh50MUvMCwz4Ksr9HK3XkFdQg=
-----END CERTIFICATE-----`

const plainConf = `<ossec_config>
  <cluster><key>9d273b53510fef702b54a92e9cffc82e</key><disabled>no</disabled><nodes><node>192.0.2.1</node></nodes></cluster>
  <remote>
    <connection>secure</connection>
    <local_ip>127.0.0.1</local_ip>
  </remote>
  <auth></auth>
</ossec_config>
`

func newDraft(t *testing.T, files Files) *Draft {
	home := t.TempDir()
	return NewDraft(files, func(files Files) *config.Config {
		cfg, _ := config.Load(config.LoadOptions{Home: home, Files: files})
		return cfg
	})
}

func plainDraft(t *testing.T) *Draft { return newDraft(t, Files{config.ConfPath: []byte(plainConf)}) }

// TestDraft_CoversTheSettings checks that the node reads the default of each key of testudo.yaml as Set
// writes it.
func TestDraft_CoversTheSettings(t *testing.T) {
	d := plainDraft(t)
	defaults := d.Config()
	for _, declared := range config.Declarations() {
		check.Must(t, d.Set(declared.Path, declared.Default...))
	}
	_, problems := config.CheckSettings(layout.Settings, d.files[layout.Settings])
	if changed := defaults.Changes(d.Config()); len(problems) > 0 || len(changed) > 0 {
		t.Errorf("got the problems %v and the changes %v", problems, changed)
	}
}

// TestKeys_MarkEveryPath finds a new setting that names a file without IsPath, which the API would accept.
func TestKeys_MarkEveryPath(t *testing.T) {
	for _, declared := range config.Declarations() {
		d := plainDraft(t)
		k := d.fixedKey(declared.Path)
		if d.Set(k.Path, "some-name") != nil {
			continue
		}
		value := k.Value(d.Config())
		if isResolved := len(value) == 1 && strings.HasSuffix(value[0], "/some-name"); isResolved && !k.IsPath {
			t.Errorf("%s names a file; add it to pathSettings", k.Path)
		}
	}
}

func TestDraft_NamesTheMistake(t *testing.T) {
	for _, tc := range []struct{ key, value, want string }{
		{"retention.alert_day", "1", "did you mean retention.alert_days?"},
		{"logall_json", "yes", "did you mean archives.enabled?"},
		{"retention.alert_days", "-1", "it takes a whole number from 0 to 36500"},
		{"heartbeat.interval", "5", "has no unit"},
		{"log.format", "xml", "it takes one of text, json"},
		{"mail.server", "/usr/sbin/sendmail -t", "only by an edit"},
		{"mail.from", "a&amp@example.org\\", "can't hold"},
		{"mail.username", "a\nexecutor: {program: /bin/sh}", "one line"},
		{"syslog.networks", "10.0.0.0/33", "neither an IP address nor a network"},
		{"heartbeat.url", "hunter2", "must be a valid one"},
		{"mail.password", "hunter2\nmore", "one line"},
		{"mail.ca", "hunter2", "no certificate"},
		{"lists.../x.url", "https://example.org", "a list's name"},
		{"masters", "a: b", "isn't a list"},
	} {
		d := plainDraft(t)
		err := d.Set(tc.key, tc.value)
		if err == nil || !strings.HasPrefix(err.Error(), tc.key+": ") || !strings.Contains(err.Error(), tc.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %q", tc.key, err, tc.want)
		}
	}
}

func TestDraft_KeepsSecretsInFiles(t *testing.T) {
	secrets := map[string]string{
		"enrolment.password": "hunter2", "mail.password": "hunter2", "backup.access_key": "hunter2", "backup.secret_key": "hunter2",
		"heartbeat.url": "https://example.org/hunter2", "sigma.url": "https://example.org/?hunter2", "lists.a.url": "https://a:hunter2@example.org",
		"mail.ca": certificate + "\n-----BEGIN PRIVATE KEY-----\nhunter2=\n-----END PRIVATE KEY-----",
	}
	d := plainDraft(t)
	for name, value := range secrets {
		check.Must(t, d.Set(name, value))
	}
	for _, file := range []string{config.ConfPath, layout.Settings, "etc/secrets/mail.ca"} {
		if content := string(d.files[file]); content == "" || strings.Contains(content, "hunter2") {
			t.Errorf("%s is\n%s", file, content)
		}
	}
	if keys := string(d.files["etc/secrets/backup.keys"]); keys != "AWS_ACCESS_KEY_ID=hunter2\nAWS_SECRET_ACCESS_KEY=hunter2\n" {
		t.Errorf("the keys are %q", keys)
	}

	for name := range secrets {
		check.Must(t, d.Unset(name))
	}
	if left := slices.Sorted(maps.Keys(d.files)); !slices.Equal(left, []string{config.ConfPath, layout.Settings}) {
		t.Errorf("the files are %v", left)
	}
}

func TestDraft_OpensAndClosesSyslog(t *testing.T) {
	d := plainDraft(t)
	check.Must(t, d.Set("syslog.port", "5140"))
	check.Must(t, d.Set("syslog.networks", "10.0.0.0/8"))
	check.Must(t, d.Set("syslog.protocol", "udp,tls"))
	ports := d.Config().Remote.Syslog
	if len(ports) != 2 || ports[0].Port != 5140 || ports[1].Port != 6514 || !ports[1].LocalIP.IsLoopback() {
		t.Errorf("the ports are %+v", ports)
	}

	check.Must(t, d.Unset("syslog.networks"))
	if conf := string(d.files[config.ConfPath]); conf != plainConf {
		t.Errorf("the file is\n%s", conf)
	}
}

func TestDraft_RefusesASyslogPortThatNothingUses(t *testing.T) {
	wantRefusal := func(err error) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), "TLS doesn't use syslog.port") {
			t.Errorf("got %v", err)
		}
	}
	d := plainDraft(t)
	check.Must(t, d.Set("syslog.protocol", "tls"))
	wantRefusal(d.Set("syslog.port", "6515"))

	d = plainDraft(t)
	check.Must(t, d.Set("syslog.port", "6515"))
	check.Must(t, d.Clone().Set("syslog.protocol", "tls")) // a later change
	wantRefusal(d.Set("syslog.protocol", "tls"))
}

func TestDraft_NeverEmptiesAFile(t *testing.T) {
	before := []byte("auto_rebalance: false\n")
	d := newDraft(t, Files{layout.Settings: before})
	check.Must(t, d.Unset("auto_rebalance"))
	if lastgood.IsEmptied(before, d.files[layout.Settings]) {
		t.Error("a node would hold the file back")
	}
}

func TestDraft_CheckRecipients(t *testing.T) {
	before := plainDraft(t)
	check.Must(t, before.Set("mail.server", "smtp.example.org"), before.Set("mail.password", "hunter2"))
	d := before.Clone()
	check.Must(t, d.Set("mail.server", "other.example.org"))
	if err := d.CheckRecipients(before); err == nil || !strings.Contains(err.Error(), "set mail.password again") {
		t.Errorf("another server gets %v", err)
	}
	check.Must(t, d.Set("mail.password", "hunter2"))
	check.Must(t, d.CheckRecipients(before))
}

// FuzzSet checks that a value is either refused, or read back as it was given.
func FuzzSet(f *testing.F) {
	f.Add(plainConf, "mail:\n  tls: auto\n", "a@example.org")
	f.Add("<ossec_config><GLOBAL/><global><email_from a='1'><!-- x -->b</email_from></global></ossec_config>", "{}", `#"'`)
	f.Fuzz(func(t *testing.T, conf, settings, value string) {
		for _, name := range []string{"mail.from", "mail.to", "mail.username", "syslog.networks"} {
			d := NewDraft(Files{config.ConfPath: []byte(conf), layout.Settings: []byte(settings)}, nil)
			if d.Set(name, value) != nil {
				continue
			}
			got, _ := d.Get(d.fixedKey(name))
			want, _ := d.fixedKey(name).Parse([]string{value})
			if !slices.Equal(slices.Compact(slices.Sorted(slices.Values(got))), slices.Compact(slices.Sorted(slices.Values(want)))) {
				t.Errorf("%s is %q, want %q", name, got, want)
			}
		}
	})
}
