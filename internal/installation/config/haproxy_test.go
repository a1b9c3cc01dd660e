package config

import (
	"fmt"
	"strings"
	"testing"
)

// helperConf returns an ossec.conf whose <haproxy_helper> holds the given options, one per
// line, starting at line 6.
func helperConf(options ...string) string {
	return conf(keyOption, nodesOption, "<haproxy_helper>\n"+strings.Join(options, "\n")+"\n</haproxy_helper>")
}

func TestHAProxy_ShownLikeWazuh(t *testing.T) {
	c, problems := loadConf(t, helperConf("<haproxy_disabled>no</haproxy_disabled><haproxy_address>lb</haproxy_address>",
		"<haproxy_user>u</haproxy_user><haproxy_password>sesame</haproxy_password>", "<excluded_nodes>a,b</excluded_nodes><frequency> 20 </frequency>"))
	text, err := c.Cluster.JSON()
	want := `"haproxy_helper": {"haproxy_disabled": false, "haproxy_address": "lb", "haproxy_user": "u", "haproxy_password": "sesame", ` +
		`"haproxy_port": 5555, "haproxy_protocol": "http", "haproxy_backend": "wazuh_reporting", "haproxy_resolver": null, "haproxy_cert": true, ` +
		`"client_cert": null, "client_cert_key": null, "client_cert_password": null, "excluded_nodes": ["a", "b"], "frequency": 20, ` +
		`"agent_chunk_size": 300, "agent_reconnection_time": 5, "agent_reconnection_stability_time": 60, "imbalance_tolerance": 0.1, ` +
		`"remove_disconnected_node_after": 240}}`
	if err != nil || problems != "" || !strings.HasSuffix(string(text), want) {
		t.Errorf("got %s, %v, %s\nwant the ending %s", text, err, problems, want)
	}
	masked := c.Cluster
	masked.HAProxy = masked.HAProxy.Masked()
	text, _ = masked.JSON()
	shown := fmt.Sprintf("%s %v %+v", text, c.Explain(), *c.Cluster.HAProxy)
	if strings.Contains(shown, "sesame") || !strings.Contains(shown, "{cluster.haproxy_helper.haproxy_password *** "+c.ConfFile+":7}") {
		t.Errorf("the password isn't masked: %s", shown)
	}
}

func TestHAProxy_Mistakes(t *testing.T) {
	for option, value := range map[string]string{
		"haproxy_disabled": "false", "haproxy_address": "http://lb", "haproxy_port": "1023", "haproxy_protocol": "HTTPS",
		"haproxy_backend": "a b", "haproxy_resolver": "a#", "haproxy_password": "<x>sesame</x>", "frequency": "9",
		"agent_chunk_size": "99", "agent_reconnection_time": "-1", "agent_reconnection_stability_time": "1m",
		"imbalance_tolerance": "0", "remove_disconnected_node_after": "99999999999",
	} {
		_, got := loadConf(t, helperConf("<"+option+">"+value+"</"+option+">"))
		want := "etc/ossec.conf:6: error: cluster.haproxy_helper." + option + ": Error 3004 - "
		if !strings.HasPrefix(got, want) || strings.Count(got, "\n") != 1 || strings.Contains(got, "sesame") {
			t.Errorf("got %q, want one line that begins with %q", got, want)
		}
	}
	for option, want := range map[string]string{
		"<haproxy_protocol>https</haproxy_protocol>": ":5: error: cluster.haproxy_helper: Error 3042 - ",
		"<client_cert>c.pem</client_cert>":           ":5: warning: cluster.haproxy_helper: HTTPS related parameters",
		"<frequenzy>10</frequenzy>":                  ":6: warning: cluster.haproxy_helper.frequenzy: there is no such option; it is ignored; did you mean frequency?",
	} {
		if _, got := loadConf(t, helperConf(option)); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", option, got, want)
		}
	}
}

func TestHAProxy_AgentPort(t *testing.T) {
	for remote, want := range map[string]int{
		"<connection>syslog</connection></remote><remote><connection>secure</connection><port>1600</port>": 1600,
		"<connection>secure</connection>":                         1514,
		"<connection>secure</connection><protocol>udp</protocol>": 0,
		"<connection>syslog</connection>":                         0,
	} {
		text := helperConf("<excluded_nodes><node>a</node><node>b</node></excluded_nodes>") + "<ossec_config><remote>" + remote + "</remote></ossec_config>"
		c, _ := Load(LoadOptions{Home: writeHome(t, map[string]string{ConfPath: text}), External: []Service{ListenerService}})
		if h := c.Cluster.HAProxy; h.AgentPort != want || fmt.Sprint(h.Excluded) != "[a b]" {
			t.Errorf("%s: got %+v, want port %d", remote, h, want)
		}
	}
}
