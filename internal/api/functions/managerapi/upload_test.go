package managerapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

func TestUpdateConf_LaterRestrictions(t *testing.T) {
	quotas := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key := r.Header.Get("X-Apikey")
		if key == "key-hangs-up" {
			panic(http.ErrAbortHandler)
		}
		if quota, ok := map[string]int{"key-free": 240, "key-paid": 9000}[key]; ok && r.URL.Path == "/api/v3/users/"+key+"/overall_quotas" {
			fmt.Fprintf(w, `{"data": {"api_requests_hourly": {"user": {"allowed": %d}}}}`, quota)
		}
	}))
	defer quotas.Close()
	const (
		command = "<localfile><log_format>command</log_format><command>df</command></localfile>"
		indexer = "<indexer><enabled>no</enabled></indexer>"
	)
	with := func(sections string) string { return conf("w3") + "<ossec_config>" + sections + "</ossec_config>" }
	virusTotal := func(key string) string {
		return command + indexer + "<integration><name>virustotal</name><api_key>" + key + "</api_key></integration>"
	}
	for _, test := range []struct {
		of       wazuhversion.Release
		sections string
		want     errcode.Code
	}{
		{wazuhversion.Baseline, indexer + command, 0},
		{wazuhversion.Baseline, indexer, 0},
		{wazuhversion.Baseline, command + command + indexer, errcode.RemoteCommand},
		{wazuhversion.Baseline, strings.Replace(command, "df", "df<!-- -->; id", 1) + indexer, errcode.RemoteCommand},
		{wazuhversion.Baseline, strings.Replace(command, ">command<", ">full_command<", 1) + indexer, errcode.RemoteCommand},
		{wazuhversion.Baseline, command + indexer + "<remote><agents><allow_higher_versions>yes</allow_higher_versions></agents></remote>", errcode.HigherVersions},
		{wazuhversion.Newest, command + "<indexer>\n  <!-- off --><enabled>no</enabled>\n</indexer>", 0},
		{wazuhversion.Newest, strings.Replace(command, "df", "id", 1) + indexer, errcode.RemoteCommand},
		{wazuhversion.Newest, command + indexer + `<wodle name="command"><command>id</command></wodle>`, errcode.RemoteCommand},
		{wazuhversion.Newest, command, errcode.ProtectedSection},
		{wazuhversion.Newest, command + indexer + "<auth><agents><allow_higher_versions>yes</allow_higher_versions></agents></auth>", errcode.HigherVersions},
		{wazuhversion.Newest, command + "</ossec_config><unread>" + indexer + "</unread><ossec_config>", errcode.ProtectedSection},
		{wazuhversion.Baseline, indexer + "<!-- !>" + command + "<! -->", errcode.InvalidXML},
		{wazuhversion.Newest, virusTotal("key-paid"), 0},
		{wazuhversion.Newest, virusTotal("key-free"), errcode.PublicVirusTotal},
		{wazuhversion.Newest, strings.ReplaceAll(virusTotal("etc/lists/free"), "api_key", "api_key_file"), errcode.InvalidConfig},
		{wazuhversion.Newest, virusTotal("key-unknown"), errcode.VirusTotalCheck},
		{wazuhversion.Newest, virusTotal("key-hangs-up"), errcode.VirusTotalCheck},
	} {
		h := newFixture(t)
		h.uninstallExecutor()
		h.build(Config{Release: wazuhversion.NewCurrent(test.of), VirusTotalURL: quotas.URL})
		h.write(config.ConfPath, with(command+indexer))
		h.write("VERSION.json", `{"version": "`+test.of.String()+`"}`)
		h.write(config.APIConfPath, `upload_configuration: {remote_commands: {localfile: {allow: no}, wodle_command: {allow: no}},
  agents: {allow_higher_versions: {allow: no}}, indexer: {allow: no}, integrations: {virustotal: {public_key: {allow: no}}}}`)
		outcome := h.update(with(test.sections))
		if test.want == 0 {
			if h.read(config.ConfPath) != with(test.sections) {
				t.Errorf("%s: %s", test.sections, outcome.JSON())
			}
		} else if got := h.failure(outcome); got.Code != test.want || strings.Contains(got.Error(), "key-") {
			t.Errorf("%s: %v, want error %d", test.sections, got, test.want)
		}
	}
}

func TestUpdateConf_TakesWhatIsInForce(t *testing.T) {
	stored := conf("w3") + `<ossec_config><localfile><log_format>command</log_format><command>df</command></localfile>
<wodle name="command"><command>id</command></wodle><indexer><enabled>no</enabled></indexer><!-- odd !><! -->
<global><limits><eps><maximum>5</maximum></eps></limits></global><auth><agents><allow_higher_versions>yes</allow_higher_versions></agents></auth>
<integration><name>virustotal</name><api_key>key</api_key></integration></ossec_config>`
	for _, of := range []wazuhversion.Release{wazuhversion.Baseline, wazuhversion.Newest} {
		h := newFixture(t)
		h.uninstallExecutor()
		h.build(Config{Release: wazuhversion.NewCurrent(of), VirusTotalURL: "unusable:"})
		h.write(config.ConfPath, stored)
		h.write("VERSION.json", `{"version": "`+of.String()+`"}`)
		h.write(config.APIConfPath, `upload_configuration: {remote_commands: {localfile: {allow: no}, wodle_command: {allow: no}}, limits: {eps: {allow: no}},
  agents: {allow_higher_versions: {allow: no}}, indexer: {allow: no}, integrations: {virustotal: {public_key: {allow: no}}}}`)
		for _, text := range []string{stored, strings.Replace(stored, "10m", "20m", 1)} {
			if outcome := h.update(text); h.items(outcome) != `["w3"]` || h.read(config.ConfPath) != text {
				t.Errorf("%v: %s", of, outcome.JSON())
			}
		}
		hidden := strings.Replace(stored, "!><!", "!><localfile><command>id</command></localfile><!", 1)
		if got := h.failure(h.update(hidden)); got.Code != errcode.RemoteCommand {
			t.Errorf("%v: a command that only the daemons see: %v", of, got)
		}
	}
}

func TestUpdateConf_SendsNoFileElsewhere(t *testing.T) {
	const (
		url  = "<hook_url>https://127.0.0.1/a</hook_url>"
		file = "<api_key_file>etc/key</api_key_file>"
	)
	with := func(options string) string {
		return conf("w3") + "<ossec_config><integration><name>hook</name>" + options + "</integration></ossec_config>"
	}
	for options, isAllowed := range map[string]bool{
		url + file + "<level>9</level>":                          true,
		url + "<ca_file>etc/ca</ca_file>":                        true,
		url + "<api_key_file>etc/client.keys</api_key_file>":     false,
		url + "<header_file>etc/testudo.yaml</header_file>":      false,
		url + "<body_file>/proc/self/environ</body_file>":        false,
		url + "<proxy_url_file>etc/proxy</proxy_url_file>":       false,
		"<hook_url_file>etc/url</hook_url_file>":                 false,
		url + file + "<proxy_url>http://127.0.0.2</proxy_url>":   false,
		url + file + "<ca_file>etc/lists/ca</ca_file>":           false,
		strings.Replace(url, "127.0.0.1", "127.0.0.2", 1) + file: false,
	} {
		h := newFixture(t)
		h.uninstallExecutor()
		h.build(Config{Release: wazuhversion.NewCurrent(wazuhversion.Newest)})
		h.write(config.ConfPath, with(url+file))
		outcome := h.update(with(options))
		if (h.read(config.ConfPath) == with(options)) != isAllowed || !isAllowed && !strings.Contains(h.failure(outcome).Error(), "sends a file") {
			t.Errorf("%s: %s", options, outcome.JSON())
		}
	}
}

func TestStatus_WithoutRemovedDaemon(t *testing.T) {
	h := newFixture(t)
	for _, of := range []wazuhversion.Release{wazuhversion.Baseline, wazuhversion.Newest} {
		h.build(Config{Release: wazuhversion.NewCurrent(of)})
		if got := h.items(h.call("wazuh.manager.get_status", `{}`)); strings.Contains(got, "wazuh-dbd") != (of == wazuhversion.Baseline) {
			t.Errorf("%v: %s", of, got)
		}
	}
}
