package managerapi

import (
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

func TestConf_HiddenKey(t *testing.T) {
	key, _ := keyOf(conf("w3"))
	inUse := strings.Repeat("u", 32) // the running key differs from the one in the file
	stored := conf("w3") + "\n<!-- was " + inUse + " -->\n<!-- *** -->\n<ossec_config><sca><key>" + key + "</key></sca></ossec_config>\n"
	h := newFixture(t)
	h.serve(comSocket, always(`{"error": 0}`))
	h.build(Config{Key: config.Secret(inUse), HideKey: true})
	for _, file := range []string{"<broken>" + stored, strings.ReplaceAll(stored, "cluster>", "clusters>"), stored} {
		h.write(config.ConfPath, file)
		for _, args := range []string{`{}`, `{"raw": true}`, `{"section": "cluster", "field": "key"}`} {
			got := string(h.call("wazuh.manager.read_ossec_conf", args).JSON())
			if strings.Contains(got, key) || strings.Contains(got, inUse) || file == stored && !strings.Contains(got, keyMask) {
				t.Errorf("%s: %s", args, got)
			}
		}
	}
	// Restoring the key must also work in an upload that isn't strict XML, as long as the
	// node can read it.
	const added = "<!-- -- a & b -- -->\n<ossec_config><localfile><command>df 2>&1</command></localfile></ossec_config>"
	masked := strings.NewReplacer(key, keyMask, inUse, keyMask).Replace(stored)
	if got := h.items(h.update(masked + added)); got != `["w3"]` || h.read(config.ConfPath) != stored+added {
		t.Errorf("%s: %s", got, h.read(config.ConfPath))
	}
}

func TestConf_HiddenPasswords(t *testing.T) {
	stored := strings.Replace(conf("w3"), "</cluster>", `<haproxy_helper>
<!-- <haproxy_password>sesame1</haproxy_password> -->
<haproxy_password>sesame2</haproxy_password><client_cert_password>a<$sesame3</client_cert_password>
<!-- change <haproxy_password> yearly -->
</haproxy_helper></cluster>`, 1)
	h := newFixture(t)
	h.serve(comSocket, always(`{"error": 0}`))
	h.build(Config{HideKey: true})
	h.write(config.ConfPath, stored)
	for _, args := range []string{`{}`, `{"raw": true}`, `{"section": "cluster", "field": "haproxy_helper"}`} {
		if got := string(h.call("wazuh.manager.read_ossec_conf", args).JSON()); strings.Contains(got, "sesame") || !strings.Contains(got, "haproxy_password") {
			t.Errorf("%s: %s", args, got)
		}
	}
	masked := strings.NewReplacer("sesame1", keyMask, "sesame2", keyMask, `a<$sesame3`, keyMask).Replace(stored)
	if got := h.items(h.update(masked + "\n")); got != `["w3"]` || h.read(config.ConfPath) != stored+"\n" {
		t.Errorf("%s: %s", got, h.read(config.ConfPath))
	}
	redirected := strings.Replace(masked, "<haproxy_helper>", "<haproxy_helper><haproxy_address>other.example</haproxy_address>", 1)
	if got := string(h.update(redirected).JSON()); !strings.Contains(got, "write the credential") || h.read(config.ConfPath) != stored+"\n" {
		t.Errorf("%s: %s", got, h.read(config.ConfPath))
	}
}

func TestLogs_HideCredentials(t *testing.T) {
	h := newFixture(t)
	h.uninstallExecutor()
	h.build(Config{})
	h.write(config.ConfPath, conf("w3")+"<ossec_config><integration><api_key>open-sesame</api_key></integration></ossec_config>")
	h.write(layout.ClusterLog, "2026/01/02 03:04:05 INFO: Random password chosen for agent authentication: sesame1\n2026/01/02 03:04:06 ERROR: Bad key open-sesame\n")
	if got := h.items(h.call("wazuh.manager.ossec_log", `{}`)); strings.Contains(got, "sesame") || strings.Count(got, keyMask) != 2 {
		t.Errorf("got %s", got)
	}
	if got := h.items(h.call("wazuh.manager.ossec_log", `{"q": "description~sesa"}`)); got != "[]" {
		t.Errorf("a query finds %s", got)
	}
}
