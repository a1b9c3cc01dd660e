package config

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

// pidFileOf returns the path of a pid file that makes a daemon appear to be running.
func pidFileOf(daemon string) string { return fmt.Sprintf("var/run/%s-%d.pid", daemon, os.Getpid()) }

func TestRuns(t *testing.T) {
	const program, mixed = "bin/wazuh-maild", "services: {analysis: external}"
	running, script := pidFileOf("wazuh-maild"), "var/start-script-lock/pid"
	type files = map[string]string
	for name, test := range map[string]struct {
		files            files
		asClusterd, want bool
	}{
		"by default":                     {want: true},
		"installed but off":              {files: files{program: ""}, want: true},
		"pid file of a dead daemon":      {files: files{program: "", "var/run/wazuh-maild-4194305.pid": ""}, want: true},
		"another daemon runs":            {files: files{program: "", pidFileOf("wazuh-syscheckd"): ""}, want: true},
		"the daemon runs":                {files: files{program: "", running: ""}},
		"wazuh-control is at work":       {files: files{program: "", script: strconv.Itoa(os.Getpid()) + "\n"}},
		"wazuh-control has crashed":      {files: files{program: "", script: "4194305\n"}, want: true},
		"Wazuh has a main service":       {files: files{program: "", layout.Settings: mixed}},
		"the same without the program":   {files: files{layout.Settings: mixed}, want: true},
		"a running node has taken it":    {files: files{program: "", layout.Settings: mixed, running: "", pidFileOf(clusterDaemon): ""}, want: true},
		"started as wazuh-clusterd":      {asClusterd: true},
		"set to external":                {files: files{layout.Settings: "services: {mail: external}"}},
		"set to embedded, come what may": {files: files{layout.Settings: "services: {mail: embedded}", running: ""}, asClusterd: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			all := files{ConfPath: ""}
			maps.Copy(all, test.files)
			c, problems := Load(LoadOptions{Home: writeHome(t, all), AsClusterd: test.asClusterd})
			if got := c.Runs(MailService); got != test.want || len(problems) > 0 {
				t.Errorf("the node sends mail: %t, want %t; problems: %v", got, test.want, problems)
			}
			if got := c.Runs(ExecService); got == test.asClusterd {
				t.Errorf("the node runs active responses: %t", got)
			}
		})
	}
}

func TestRuns_UnitEnabled(t *testing.T) {
	home := writeHome(t, map[string]string{"bin/wazuh-execd": ""})
	for starts, want := range map[string]bool{home: false, "/opt" + home: true} {
		unit := filepath.Join(writeHome(t, map[string]string{"unit": "ExecStart=/usr/bin/env " + starts + "/bin/wazuh-control start\n"}), "unit")
		c := Default(home)
		c.findDaemons(false, unit)
		if c.Runs(ExecService) != want {
			t.Errorf("with a unit for %s, the node runs active responses: %t", starts, !want)
		}
	}
}

func TestUnattended(t *testing.T) {
	const hook = "<integration><name>slack</name><hook_url>https://example.com</hook_url></integration>"
	for _, test := range []struct{ sections, settings, local, running, want string }{
		{sections: `<wodle name="azure-logs"/>`, want: `ossec.conf:2: warning: wodle: <wodle name="azure-logs"> has no effect, because only wazuh-modulesd`},
		{sections: `<wodle name="azure-logs"/>`, running: modulesDaemon},
		{sections: `<wodle name="osquery"><disabled>yes</disabled></wodle><github><enabled>no</enabled></github>`},
		{sections: "<office365><enabled>yes</enabled></office365>", want: "<office365> has no effect"},
		{sections: "<database_output/>", want: "only wazuh-dbd acts on it"},
		{sections: "<indexer><enabled>yes</enabled></indexer>"}, // no warning here, because Load has already given one
		{sections: "<syscheck><alert_new_files>no</alert_new_files></syscheck>"},
		{sections: "<syscheck><directories>/etc</directories></syscheck>", want: "only wazuh-syscheckd acts on it"},
		{sections: "<syscheck><directories>/etc</directories></syscheck><syscheck><disabled>yes</disabled></syscheck>"},
		{local: "sca.request_db_interval=9", want: "local_internal_options.conf:1: warning: sca.request_db_interval: sca.request_db_interval has no effect"},
		{sections: hook},
		{sections: hook, settings: "integrations", want: "testudo.yaml:1: warning: services.integrations: Alerts to programs and webhooks: nobody does this work"},
		{sections: hook, settings: "integrations", running: "wazuh-integratord"},
		{settings: "integrations", want: "info: services.integrations"},
		{sections: mailOn, settings: "mail", want: "so <email_notification> has no effect"},
		{settings: "monitor", want: "warning: services.monitor"},
		{settings: "upgrades", want: "warning: services.upgrades"},
		{settings: "agentdb", want: "warning: services.agentdb"},
		{settings: "api", want: "info: services.api"},
	} {
		files := map[string]string{ConfPath: daemonConf(test.sections), layout.LocalInternalOptions: test.local}
		if test.settings != "" {
			files[layout.Settings] = "services: {" + test.settings + ": external}"
		}
		home := writeHome(t, files)
		c, _ := Load(LoadOptions{Home: home})
		got := lines(home, c.Unattended(func(daemon string) bool { return daemon == test.running }))
		if !strings.Contains(got, test.want) || strings.Count(got, "\n") != min(len(test.want), 1) {
			t.Errorf("%+v:\n%s", test, got)
		}
	}
}
