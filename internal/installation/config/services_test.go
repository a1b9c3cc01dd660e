package config

import "testing"

func TestRuns(t *testing.T) {
	for _, test := range []struct {
		name, choice          string
		installed, asClusterd bool
		want                  bool
	}{
		{name: "by default", want: true},
		{name: "daemon installed", installed: true},
		{name: "auto with the daemon installed", choice: Auto, installed: true},
		{name: "started as wazuh-clusterd", asClusterd: true},
		{name: "set to external", choice: External},
		{name: "set to embedded", choice: Embedded, installed: true, asClusterd: true, want: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			files := map[string]string{ConfPath: ""}
			if test.installed {
				files["bin/wazuh-maild"] = "a program"
			}
			if test.choice != "" {
				files[SettingsPath] = "services: {mail: " + test.choice + "}"
			}
			c, problems := Load(LoadOptions{Home: writeHome(t, files), AsClusterd: test.asClusterd})
			if got := c.Runs(MailService); got != test.want || len(problems) > 0 {
				t.Errorf("the node sends mail: %t, want %t; problems: %v", got, test.want, problems)
			}
			if got := c.Runs(ExecService); got == test.asClusterd {
				t.Errorf("the node runs active responses: %t", got)
			}
		})
	}
}
