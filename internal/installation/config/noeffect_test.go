package config

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

func TestLoad_SettingsWithoutEffect(t *testing.T) {
	const (
		command = "<command><name>c</name><executable>c</executable></command>"
		secure  = "<remote><connection>secure</connection>"
	)
	for _, test := range []struct{ file, text, want string }{
		{ConfPath, "<global><geoipdb>/geo.dat</geoipdb></global>", "<geoipdb> has no effect"},
		{ConfPath, "<alerts><use_geoip>no</use_geoip></alerts><logging><log_format>plain</log_format></logging>", ""},
		{ConfPath, "<logging><log_format>plain,json</log_format></logging>", "set log.format"},
		{ConfPath, "<global><logall>yes</logall></global>\n<global><logall>no</logall></global>", ":3: warning: global.logall: overrides the value on line 2"},
		{ConfPath, "<global><logall>yes</logall></global>\n<global><logall> yes </logall></global>", ""},
		{ConfPath, "<global><email_to>ops@example.org</email_to></global>", "<email_to> gets no mail"},
		{ConfPath, "<global><email_to>recipient@example.wazuh.com</email_to></global>", ""},
		{ConfPath, `<ruleset><rule_dir recursive="yes">etc/rules</rule_dir></ruleset>`, "the attribute recursive of <rule_dir> has no effect"},
		{ConfPath, "<alerts>7</alerts>", "the text directly in <alerts>"},
		{ConfPath, "<client><server/></client>", "only agents read it"},
		{ConfPath, "<agent-upgrade><ca_verification><enabled>yes</enabled></ca_verification></agent-upgrade>", "<ca_verification> has no effect"},
		{ConfPath, secure + "<allowed-ips>10.0.0.0/8</allowed-ips></remote>", "it doesn't restrict agents"},
		{ConfPath, secure + "<queue_size>9</queue_size></remote>", "only UDP needs a queue"},
		{ConfPath, secure + "<protocol>udp</protocol><queue_size>9</queue_size></remote>", ""},
		{ConfPath, "<socket><name>a</name><location>a</location></socket>", "no <forward_to> names it"},
		{ConfPath, "<global><forward_to>a</forward_to></global><socket><name>a</name><location>a</location></socket>", ""},
		{ConfPath, command + "\n<command><name>c</name><executable>d</executable></command>", "the one on line 2 has the same name"},
		{ConfPath, command + "<active-response><command>c</command><location>local</location><agent_id>3</agent_id></active-response>", "<agent_id> has no effect"},
		{layout.LocalInternalOptions, "remoted.worker_pool=8", "remoted.worker_pool has no effect"},
		{layout.LocalInternalOptions, "analysisd.winevt_threads=8", "analysisd.winevt_threads has no effect"},
		{layout.LocalInternalOptions, "something.else=1", "something.else has no effect"},
		{layout.LocalInternalOptions, "remoted.worker_pool=4\nremoted.request_pool=9\nwazuh_clusterd.debug=1", ""},
		{OptionsPath, "analysisd.fts_queue_size=999", "analysisd.fts_queue_size has no effect"},
		{OptionsPath, "analysisd.winevt_threads=0\nagent.tolerance=15\nwazuh_db.max_fragmentation=95", ""},
		{OwnJSONPath, `{"intervals": {"master": {"timeout_extra_valid": 5}}}`, "timeout_extra_valid has no effect"},
		{layout.Settings, "executor: {processes: 7}", "executor.program isn't set"},
		{layout.Settings, "services: {agentdb: external}\nagentdb: {sql_writes: true}", "set services.agentdb to embedded"},
		{APIConfPath, "cors: {source_route: x}", "cors.enabled isn't true"},
		{APIConfPath, "cors: {enabled: yes, source_route: x}\nhttps: {ca: ca.crt}", ""},
		{APIConfPath, "https: {ca: own.crt}", "https.use_ca isn't true"},
	} {
		files := map[string]string{ConfPath: daemonConf(), test.file: test.text}
		if test.file == ConfPath {
			files[ConfPath] = daemonConf(test.text)
		}
		home := writeHome(t, files)
		_, problems := Load(LoadOptions{Home: home})
		if got := lines(home, problems); HasErrors(problems) || !strings.Contains(got, test.want) || len(problems) != min(len(test.want), 1) {
			t.Errorf("%s:\n%s", test.text, got)
		}
	}
}

// Explain must list every configured option. Each line of the test's files sets one option,
// so every line must appear as the source of a setting.
func TestExplain_EveryLine(t *testing.T) {
	conf := strings.Fields(`<global><email_notification>yes</email_notification> <smtp_server>m</smtp_server> <email_from>a@b</email_from>
		<email_to>c@d</email_to> <email_reply_to>e@f</email_reply_to> <helo_server>h</helo_server> <white_list>::1</white_list>
		<forward_to>s</forward_to></global> <socket><name>s</name> <location>s</location></socket>
		<command><name>c</name> <executable>c</executable> <extra_args>s3cret</extra_args></command>
		<active-response><command>c</command> <location>all</location> <level>9</level> <repeated_offenders>1</repeated_offenders></active-response>
		<integration><name>slack</name> <hook_url>https://s3cret</hook_url> <retries>1</retries></integration>
		<reports><email_to>a@b</email_to> <email_to>c@d</email_to> <srcip>::1</srcip></reports>
		<remote><connection>syslog</connection> <allowed-ips>any</allowed-ips> <allowed-ips>::1</allowed-ips></remote>
		<syscheck><alert_new_files>no</alert_new_files></syscheck> <rule_test><threads>auto</threads></rule_test>
		<agent-upgrade><wpk_repository>https://u:s3cret@host/</wpk_repository></agent-upgrade> <task-manager><task_timeout>1h</task_timeout></task-manager>`)
	api := []string{"port: 4443", "cors: {enabled: yes}", "cors.allow_headers: [a]", "upload_configuration.remote_commands.localfile.exceptions: [df]"}
	home := writeHome(t, map[string]string{
		ConfPath: daemonConf(conf...), APIConfPath: strings.Join(api, "\n"), layout.LocalInternalOptions: "execd.request_timeout=60",
	})
	c, problems := Load(LoadOptions{Home: home})
	if len(problems) > 0 {
		t.Error(lines(home, problems))
	}
	listed := map[string]bool{}
	for _, s := range c.Explain() {
		listed[strings.TrimPrefix(s.Source, home+"/")] = true
		if strings.Contains(s.Value, "s3cret") {
			t.Errorf("%s shows %s", s.Path, s.Value)
		}
	}
	for file, lines := range map[string][]string{ConfPath: append([]string{""}, conf...), APIConfPath: api, layout.LocalInternalOptions: {"execd"}} {
		for i, line := range lines {
			if source := file + ":" + strconv.Itoa(i+1); !listed[source] {
				t.Errorf("no setting comes from %s: %s", source, line)
			}
		}
	}
}

func TestLoad_WarnsOfUnusedOnlineServices(t *testing.T) {
	files := map[string]string{
		"bin/wazuh-control": control414, APIConfPath: "", layout.LocalInternalOptions: "remoted.control_msg_queue_size=9\n",
		ConfPath: confWithSections(`<global><update_check>yes</update_check><cti-url>x</cti-url></global><anti_tampering><disabled>yes</disabled></anti_tampering>
<indexer><enabled>yes</enabled><hosts><host>https://idx1:9200</host></hosts></indexer><vulnerability-detection><enabled>yes</enabled></vulnerability-detection>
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
	want := []string{"global.update_check", "global.cti-url", "remoted.control_msg_queue_size"}
	if got := warned(LoadOptions{}); !slices.Equal(got, want) {
		t.Errorf("a node that does all the work warns of %q, want %q", got, want)
	}
	if got := warned(LoadOptions{AsClusterd: true, External: []Service{ListenerService, AnalysisService}}); got != nil {
		t.Errorf("a node beside Wazuh's daemons warns of %q", got)
	}
}
