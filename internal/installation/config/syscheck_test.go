package config

import "testing"

func TestSyscheck(t *testing.T) {
	const warning = "etc/ossec.conf:2: warning: syscheck."
	tests := []struct {
		name, options string
		want          FileIntegrity
		problems      string
	}{
		{"options of the daemon only", "<frequency>60</frequency><directories>/etc</directories>", FileIntegrity{true, false, 10, 3600}, ""},
		{
			"all options", `<alert_new_files>no</alert_new_files><auto_ignore timeframe="0" frequency="3">yes</auto_ignore>`,
			FileIntegrity{false, true, 3, 0}, "",
		},
		{
			"invalid values", `<alert_new_files>0</alert_new_files><auto_ignore frequency="100">yes</auto_ignore>`, FileIntegrity{true, true, 10, 3600},
			warning + "alert_new_files: must be yes or no, not \"0\"; the value is ignored\n" +
				warning + "auto_ignore: frequency must be between 1 and 99, not \"100\"; using 10\n",
		},
	}
	for _, test := range tests {
		c, problems := loadConf(t, daemonConf("<syscheck>"+test.options+"</syscheck>"))
		if got := c.Analysis.FileIntegrity; got != test.want || problems != test.problems {
			t.Errorf("%s: got %+v, want %+v; problems:\n%s", test.name, got, test.want, problems)
		}
	}
}
