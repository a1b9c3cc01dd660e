package home

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
)

func TestPlaces(t *testing.T) {
	const (
		node  = "<ossec_config><cluster/></ossec_config>"
		agent = "<ossec_config><client/></ossec_config><ossec_config><localfile/></ossec_config>"
	)
	tests := []struct {
		name               string
		files              map[string]string
		unprivileged       bool
		existing, writable string
	}{
		{name: "new machine", existing: "ossec", writable: "ossec"},
		{name: "new machine, ordinary user", unprivileged: true, existing: "user", writable: "user"},
		{name: "node", files: map[string]string{"ossec/etc/ossec.conf": node}, existing: "ossec", writable: "ossec"},
		{name: "node, ordinary user", files: map[string]string{"ossec/etc/ossec.conf": node}, unprivileged: true, existing: "ossec", writable: "user"},
		{name: "user's own home", files: map[string]string{"ossec/etc/ossec.conf": node, "user/etc/ossec.conf": node}, unprivileged: true, existing: "user", writable: "user"},
		{name: "agent", files: map[string]string{"ossec/etc/ossec.conf": agent}, existing: "lib", writable: "lib"},
		{name: "agent, ordinary user", files: map[string]string{"ossec/etc/ossec.conf": agent}, unprivileged: true, existing: "user", writable: "user"},
		{name: "agent with a broken file", files: map[string]string{"ossec/etc/ossec.conf": "<a", "ossec/bin/wazuh-agentd": ""}, existing: "lib", writable: "lib"},
		{name: "node with a broken file", files: map[string]string{"ossec/etc/ossec.conf": "<a"}, existing: "ossec", writable: "ossec"},
		{name: "removed agent", files: map[string]string{"ossec/etc/ossec.conf.save": agent, "lib/etc/ossec.conf": node}, existing: "lib", writable: "lib"},
		{name: "two nodes", files: map[string]string{"ossec/etc/ossec.conf": node, "lib/etc/ossec.conf": node}, existing: "ossec", writable: "ossec"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for name, text := range test.files {
				if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			p := places{"ossec", "lib", "user", func(dir string) bool { return dir == "user" || !test.unprivileged }}
			if existing, writable := p.existing(), p.writable(); existing != test.existing || writable != test.writable {
				t.Errorf("commands use %s and init %s, want %s and %s", existing, writable, test.existing, test.writable)
			}
		})
	}
}

func TestUsualPlaces_DataDirectory(t *testing.T) {
	t.Setenv("HOME", "/home/u")
	for variable, want := range map[string]string{"": "/home/u/.local/share/testudo", "relative": "/home/u/.local/share/testudo", "/data": "/data/testudo"} {
		t.Setenv("XDG_DATA_HOME", variable)
		if got := usualPlaces().user; got != want {
			t.Errorf("XDG_DATA_HOME=%s: got %s, want %s", variable, got, want)
		}
	}
}

func TestFindLogs(t *testing.T) {
	const socket = "run/systemd/journal/socket"
	tests := []struct {
		name       string
		files      []string
		journalctl bool
		want       []string
		hasLogins  bool
	}{
		{"journal", []string{socket, "var/log/auth.log", "var/log/nginx/access.log"}, true, []string{"journald", "/var/log/nginx/access.log"}, true},
		{"journal without its program", []string{socket, "var/log/auth.log"}, false, []string{"/var/log/auth.log"}, true},
		{"no line twice", []string{"var/log/auth.log", "var/log/syslog", "var/log/messages"}, true, []string{"/var/log/auth.log", "/var/log/syslog"}, true},
		{"Red Hat", []string{"var/log/secure", "var/log/messages"}, true, []string{"/var/log/secure", "/var/log/messages"}, true},
		{"container", []string{"var/log/dpkg.log"}, true, []string{"/var/log/dpkg.log"}, false},
	}
	for _, test := range tests {
		machine := fstest.MapFS{}
		for _, name := range test.files {
			machine[name] = &fstest.MapFile{}
		}
		logs, hasLogins := findLogs(machine, test.journalctl)
		var got []string
		for _, log := range logs {
			got = append(got, log.Location)
		}
		if !slices.Equal(got, test.want) || hasLogins != test.hasLogins {
			t.Errorf("%s: got %v and %t, want %v and %t", test.name, got, hasLogins, test.want, test.hasLogins)
		}
	}
}
