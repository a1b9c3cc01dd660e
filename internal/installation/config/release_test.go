package config

import (
	"testing"
)

// control414 is the bin/wazuh-control of an installation of 4.14.
const control414 = "VERSION=\"v4.14.7\"\n"

func confWithSections(sections string) string {
	return conf(keyOption, "<nodes><node>127.0.0.1</node></nodes>") + "<ossec_config>" + sections + "</ossec_config>"
}

func TestLoad_DisconnectionTimeFollowsTheRelease(t *testing.T) {
	for sections, want := range map[string]string{"": "15m0s", "<global><agents_disconnection_time>10m</agents_disconnection_time></global>": "10m0s"} {
		c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{"bin/wazuh-control": control414, ConfPath: confWithSections(sections)})})
		if got := c.Agents.DisconnectionTime.String(); got != want {
			t.Errorf("%q: got %s, want %s; %v", sections, got, want, problems)
		}
	}
}

// In an installation older than Wazuh 4.7, allow_higher_versions defaults to yes, so that
// agents newer than the manager can still connect.
func TestLoad_HigherVersionsFollowTheRelease(t *testing.T) {
	const refuse = "<agents><allow_higher_versions>no</allow_higher_versions></agents>"
	for _, test := range []struct {
		control, option string
		want            bool
	}{
		{"", "", false},
		{`VERSION="v4.4.5"`, "", true},
		{`VERSION="v4.6.0"`, "", true},
		{`VERSION="v4.6.0"`, refuse, false},
		{`VERSION="v4.7.0"`, "", false},
	} {
		sections := "<remote><connection>secure</connection>" + test.option + "</remote><auth>" + test.option + "</auth>"
		c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{"bin/wazuh-control": test.control + "\n", ConfPath: confWithSections(sections)})})
		if c.Remote.Secure.HigherVersions != test.want || c.Auth.HigherVersions != test.want {
			t.Errorf("%+v: <remote> has %t, <auth> %t; %v", test, c.Remote.Secure.HigherVersions, c.Auth.HigherVersions, problems)
		}
	}
}
