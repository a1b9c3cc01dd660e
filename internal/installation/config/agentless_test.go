package config

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const mailServer = `<global><smtp_server>relay</smtp_server><email_from>from@example.com</email_from></global>`

func TestAgentlessAndReports_EveryOption(t *testing.T) {
	c, problems := loadConf(t, daemonConf(mailServer,
		`<agentless><type>probe</type><host>a@x</host><host>use_sudo b@y</host><state>periodic_diff</state><arguments>s3cret b</arguments></agentless>`,
		`<reports><title>T</title><email_to>ops</email_to><level>7</level><rule>1, 2</rule><category>sshd</category><location>web</location>`+
			`<srcip>192.0.2.</srcip><srcip type="relation">user</srcip><user>root</user><showlogs>yes</showlogs></reports>`))
	checks := []AgentlessCheck{{"probe", []AgentlessHost{{"a@x", ""}, {"b@y", "use_sudo"}}, "s3cret b", 24 * time.Hour, true}}
	reports := []Report{{"T", []string{"ops"}, true, 7, []int{1, 2}, "web", "sshd", "192.0.2.", "root", map[string][]string{"srcip": {"user"}}}}
	if diff := cmp.Diff(checks, c.Agentless.Checks) + cmp.Diff(reports, c.Reports.List); diff != "" || problems != "" || c.Reports.Mail.Server != "relay" {
		t.Errorf("%s(-want +got):\n%s", problems, diff)
	}
	if shown := fmt.Sprintf("%+v %+v", c.Explain(), c.Agentless); strings.Contains(shown, "s3cret") || !strings.Contains(shown, "agentless.1") {
		t.Errorf("the settings print as %s", shown)
	}
}

// An invalid option disables its section, but the node still starts.
func TestAgentlessAndReports_Mistakes(t *testing.T) {
	const valid = `<agentless><type>probe</type><state>periodic</state>`
	for section, want := range map[string]string{
		valid + `</agentless>`:                                             "agentless.host: is missing",
		valid + `<host>../x</host></agentless>`:                            "agentless.host: must be one word",
		valid + `<host>-oProxyCommand=x</host></agentless>`:                "agentless.host: must be one word",
		valid + `<host>x</host><type>../bin/x</type></agentless>`:          "agentless.type: must be the name of a file",
		valid + `<host>x</host><state>stay_connected</state></agentless>`:  "agentless.state: must be one of",
		`<reports><email_to>ops</email_to></reports>`:                      "no reports are sent",
		mailServer + `<reports><title>T</title></reports>`:                 "reports.email_to: there is no recipient",
		mailServer + `<reports><user type="relation">age</user></reports>`: "reports.user: a relation must be between",
	} {
		c, problems := loadConf(t, daemonConf(section))
		if !strings.Contains(problems, want) || strings.Contains(problems, "error") || c.Agentless.Checks != nil || c.Reports.List != nil ||
			c.Agentless.Unusable == nil && c.Reports.Unusable == nil || c.Notifications.Unusable != nil {
			t.Errorf("%s:\n%s", section, problems)
		}
	}
}
