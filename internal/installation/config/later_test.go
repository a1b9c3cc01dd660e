package config

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
)

const laterControl = "VERSION=\"v4.14.7\"\n"

func laterConf(sections string) string {
	return conf(keyOption, "<nodes><node>127.0.0.1</node></nodes>") + "<ossec_config>" + sections + "</ossec_config>"
}

func TestLoad_LaterSections(t *testing.T) {
	files := map[string]string{
		"bin/wazuh-control": laterControl, APIConfPath: "", layout.LocalInternalOptions: "remoted.control_msg_queue_size=9\n",
		ConfPath: laterConf(`<global><update_check>yes</update_check><cti-url>x</cti-url></global><anti_tampering><disabled>yes</disabled></anti_tampering>
<indexer><enabled>yes</enabled></indexer><vulnerability-detection><enabled>yes</enabled></vulnerability-detection>
<agent-upgrade><chunk_size>60000</chunk_size></agent-upgrade>`),
	}
	warned := func(o LoadOptions) (paths []string) {
		o.Home = writeHome(t, files)
		_, problems := Load(o)
		for _, p := range problems {
			if p.Severity != SeverityWarning || !strings.Contains(p.Text, "has no effect") {
				t.Error(p)
			}
			paths = append(paths, p.Path)
		}
		return paths
	}
	want := []string{"global.update_check", "global.cti-url", "vulnerability-detection", "indexer", "remoted.control_msg_queue_size"}
	if got := warned(LoadOptions{}); !slices.Equal(got, want) {
		t.Errorf("a node that does all the work warns of %q, want %q", got, want)
	}
	if got := warned(LoadOptions{AsClusterd: true, External: []Service{ListenerService, AnalysisService}}); got != nil {
		t.Errorf("a node beside Wazuh's daemons warns of %q", got)
	}
}

func TestLoad_ForwardTo(t *testing.T) {
	c, problems := loadConf(t, laterConf(`<global><forward_to>a, b,lost,bad</forward_to></global>
<socket><name>other</name></socket><socket><name>bad</name><location>x</location><mode>sctp</mode></socket>
<socket><name>a</name><location>/var/run/a.sock</location></socket><socket><name>b</name><location>../b</location><mode>TCP</mode></socket>`))
	if got, want := c.Notifications.Sockets, []SocketOutput{{"a", "var/run/a.sock", false}, {"b", "b", true}}; !slices.Equal(got, want) {
		t.Errorf("sockets %v, want %v", got, want)
	}
	if len(c.Notifications.Unusable) != 2 || !strings.Contains(problems, `no <socket> has the name "lost"`) || !strings.Contains(problems, "must be udp or tcp") {
		t.Errorf("problems:\n%s", problems)
	}
}

func TestAPIConf_Ports(t *testing.T) {
	for _, test := range []struct{ control, text, want string }{
		{"", "", "[{tcp4 0.0.0.0:55000}]"},
		{laterControl, "", "[{tcp :55000}]"},
		{laterControl, "host: 127.0.0.1", "[{tcp4 127.0.0.1:55000}]"},
		{"", "host: ['::', 127.0.0.1, 127.0.0.1]", "[{tcp6 [::]:55000} {tcp4 127.0.0.1:55000}]"},
		{"", "host: []", "must list 1 to 16 addresses"},
		{"", "host: [" + strings.Repeat("a,", maxAPIHosts) + "a]", "must list 1 to 16 addresses"},
		{"", "host: [a, 'b c']", "not an IP address"},
	} {
		c, _ := Load(LoadOptions{Home: writeHome(t, map[string]string{"bin/wazuh-control": test.control, APIConfPath: test.text})})
		if got := fmt.Sprint(c.API.Ports(), c.APIError); !strings.Contains(got, test.want) {
			t.Errorf("%q: got %s, want %s", test.text, got, test.want)
		}
	}
}

func TestAPIConf_Shown(t *testing.T) {
	c, err := ReadAPIConf(homeWithAPI(t, "host: [a, b]\nauthentication_pool_size: 5\nupload_configuration: {indexer: {allow: no}}"))
	if err != nil {
		t.Fatal(err)
	}
	later := []string{`"host":["a","b"]`, `"authentication_pool_size":5`, `"ssl_protocol":"auto"`, `"indexer":{"allow":false}`, `"minimum_quota":240`}
	for _, of := range []release.Release{release.Baseline, release.Newest} {
		text, err := json.Marshal(c.Shown(of))
		if err != nil || strings.Contains(string(text), `"cache"`) != (of == release.Baseline) {
			t.Errorf("%v: %s, %v", of, text, err)
		}
		for _, member := range later {
			if strings.Contains(string(text), member) != (of == release.Newest) {
				t.Errorf("%v, %s: %s", of, member, text)
			}
		}
	}
}

func TestLoad_DisconnectionTimeOfLaterInstallation(t *testing.T) {
	for sections, want := range map[string]string{"": "15m0s", "<global><agents_disconnection_time>10m</agents_disconnection_time></global>": "10m0s"} {
		c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{"bin/wazuh-control": laterControl, ConfPath: laterConf(sections)})})
		if got := c.Agents.DisconnectionTime.String(); got != want {
			t.Errorf("%q: got %s, want %s; %v", sections, got, want, problems)
		}
	}
}

// A node that takes over an installation before 4.7 keeps admitting its newer agents.
func TestLoad_HigherVersionsOfEarlierInstallation(t *testing.T) {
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
		c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{"bin/wazuh-control": test.control + "\n", ConfPath: laterConf(sections)})})
		if c.Remote.Secure.HigherVersions != test.want || c.Auth.HigherVersions != test.want {
			t.Errorf("%+v: <remote> has %t, <auth> %t; %v", test, c.Remote.Secure.HigherVersions, c.Auth.HigherVersions, problems)
		}
	}
}
