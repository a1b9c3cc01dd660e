package config

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

func TestAnalysis_NothingSet(t *testing.T) {
	c, problems := loadConf(t, daemonConf())
	if diff := cmp.Diff(defaultAnalysis(), c.Analysis); diff != "" || problems != "" || !c.Runs(AnalysisService) {
		t.Errorf("%s (-want +got):\n%s", problems, diff)
	}
}

func TestAnalysis_EveryOption(t *testing.T) {
	c, problems := loadConf(t, daemonConf(
		`<global><jsonout_output>no</jsonout_output><logall>yes</logall><logall_json>yes</logall_json><stats>0</stats>`+
			`<memory_size>100</memory_size><white_list>127.0.0.1</white_list><white_list>^localhost$</white_list>`+
			`<rotate_interval>1h</rotate_interval><max_output_size>2M</max_output_size><custom_alert_output>$RULEID</custom_alert_output>`+
			`<limits><eps><maximum>500</maximum></eps></limits></global>`,
		`<alerts><log_alert_level>3</log_alert_level><email_alert_level>12</email_alert_level></alerts>`,
		`<global><white_list>10.0.0.0/8, 192.0.2.4</white_list></global>`,
		`<ruleset><rule_dir>lost</rule_dir></ruleset>`,
		`<ruleset><decoder_dir>ruleset/decoders</decoder_dir><decoder_dir pattern="_dec">etc/decoders</decoder_dir>`+
			`<rule_include>one.xml</rule_include><decoder_include>etc/x.xml</decoder_include>`+
			`<rule_exclude>0215-policy_rules.xml</rule_exclude><list>etc/lists/audit-keys</list></ruleset>`,
		`<labels><label key="site">old</label><label key="site">hq</label><label key="room" hidden="yes">7</label></labels>`,
		`<rule_test><threads>4</threads><max_sessions>9</max_sessions><session_timeout>2h</session_timeout></rule_test>`))
	want := defaultAnalysis()
	want.JSONAlerts, want.TextArchives, want.JSONArchives = false, true, true
	want.StatsLevel, want.MemorySize = 0, 2048
	want.WhiteList = []string{"127.0.0.1", "^localhost$", "10.0.0.0/8", "192.0.2.4"}
	want.RotateInterval, want.MaxOutputSize, want.CustomAlertOutput = time.Hour, 2<<20, "$RULEID"
	want.EPS = EPSLimit{Maximum: 500, Timeframe: 10}
	want.LogAlertLevel, want.EmailAlertLevel = 3, 12
	want.Ruleset = Ruleset{
		DecoderDirs:     []RulesetDir{{"ruleset/decoders", ".xml$"}, {"etc/decoders", "_dec"}},
		RuleDirs:        []RulesetDir{{"ruleset/rules", ".xml$"}},
		DecoderIncludes: []string{"etc/x.xml"}, RuleIncludes: []string{"ruleset/rules/one.xml"},
		RuleExcludes: []string{"0215-policy_rules.xml"}, Lists: []string{"etc/lists/audit-keys"},
	}
	want.Labels = []Label{{"site", "hq", false}, {"room", "7", true}}
	want.RuleTest = RuleTest{Enabled: true, Threads: 4, MaxSessions: 9, SessionTimeout: 2 * time.Hour}
	const warning = "etc/ossec.conf:6: warning: ruleset: replaces the section <ruleset> on line 5; join the two sections\n" +
		"etc/ossec.conf:7: warning: labels: overrides the earlier label \"site\"; remove one of the two\n"
	if diff := cmp.Diff(want, c.Analysis); diff != "" || problems != warning {
		t.Errorf("%s (-want +got):\n%s", problems, diff)
	}
}

func TestAnalysis_Problems(t *testing.T) {
	command := "<command><name>drop</name><executable>drop.sh</executable></command>"
	response := func(options string) string {
		return command + "<active-response><command>drop</command>" + options + "</active-response>"
	}
	tests := []struct{ name, section, want string }{
		{"truth", "<global><logall>1</logall></global>", `error: global.logall: must be yes or no, not "1"`},
		{"level", "<alerts><log_alert_level>high</log_alert_level></alerts>", `error: alerts.log_alert_level: must be a whole number, not "high"`},
		{"size", "<global><max_output_size>2T</max_output_size></global>", `error: global.max_output_size: "2T" is not a size such as 1000000, 500M or 2G`},
		{"small size", "<global><max_output_size>10K</max_output_size></global>", "error: global.max_output_size: 10KiB is neither 0 nor at least 1000000 bytes"},
		{"rotation", "<global><rotate_interval>5m</rotate_interval></global>", "error: global.rotate_interval: 5m is less than analysisd.min_rotate_interval, 10m"},
		{"rare rotation", "<global><rotate_interval>2d</rotate_interval></global>", "error: global.rotate_interval: 172800 is not between 0 s and 86400 s"},
		{"eps without maximum", "<global><limits><eps><timeframe>5</timeframe></eps></limits></global>",
			"warning: global.limits.eps.maximum: is missing or 0: events are not limited"},
		{"eps", "<global><limits><eps><maximum>100001</maximum></eps></limits></global>",
			"error: global.limits.eps.maximum: 100001 is not between 0 and 100000\netc/ossec.conf:2: warning: global.limits.eps.maximum: is missing or 0: events are not limited"},
		{"no alerts", "<global><jsonout_output>no</jsonout_output><alerts_log>no</alerts_log></global>",
			"warning: global.jsonout_output: and global.alerts_log are both no: alerts are written nowhere"},
		{"other output", "<global><zeromq_output>yes</zeromq_output></global>",
			"warning: global: outputs to Prelude and ZeroMQ are not supported; alerts go to files only"},
		{"unknown ruleset option", "<ruleset><rules_dir>x</rules_dir></ruleset>", "error: ruleset.rules_dir: there is no such option; did you mean rule_dir?"},
		{"empty ruleset option", "<ruleset><list/></ruleset>", "error: ruleset.list: is empty"},
		{"label without key", "<labels><label>x</label></labels>", `error: labels: must hold <label key="NAME">VALUE</label>, with a key that is not empty`},
		{"hidden label", `<labels><label key="a" hidden="1">x</label></labels>`, `error: labels: hidden must be yes or no, not "1"`},
		{"sessions", "<rule_test><max_sessions>501</max_sessions></rule_test>", "warning: rule_test.max_sessions: is lowered to 500, the largest value"},
		{"command without program", "<command><name>x</name></command>", "error: command: needs <name> and <executable>"},
		{"response", response("<location>local</location>"), ""},
		{"response switched off", response("<disabled>yes</disabled>"), ""},
		{"response without place", response(""), "error: active-response: needs <command> and <location>"},
		{"response elsewhere", response("<location>moon</location>"), `error: active-response.location: must be local, server, defined-agent, defined-group or all, not "moon"`},
		{"response at no agent", response("<location>defined-agent</location>"), "error: active-response.agent_id: is missing; the location defined-agent needs it"},
		{"response with timeout", response("<location>all</location><timeout>5</timeout>"),
			"warning: active-response.timeout: (1305): Timeout not allowed for command: 'drop'."},
		{"response with a unit", response("<location>all</location><timeout>0m</timeout>"),
			`warning: active-response.timeout: "0m" is not a whole number; it counts as 0`},
		{"group for all", response("<location>all</location><agent_group>web</agent_group>"),
			"error: active-response.location: must be defined-group, because there is an <agent_group>"},
		{"no group", response("<location>defined-group</location>"), "error: active-response.agent_group: is missing; the location defined-group needs it"},
		{"bad group", response("<location>defined-group</location><agent_group>web,a'b</agent_group>"),
			"error: active-response.agent_group: must be names separated by commas; " + agent.ErrGroupName.Error()},
		{"settings of execd and more", "<active-response><repeated_offenders>1,5</repeated_offenders><timeout>5</timeout></active-response>", ""},
		{"response without command", "<active-response><command>x</command><location>all</location></active-response>",
			`error: active-response.command: there is no <command> with the name "x"`},
		{"response at the manager's id", response("<location>defined-agent</location><agent_id>000</agent_id>"),
			"warning: active-response.agent_id: (1306): Invalid agent ID. Use location=server to run AR on the manager."},
		{"rules without commas", response("<location>all</location><rules_id>1, 2 3,x,4</rules_id>"),
			`error: active-response.rules_id: must be rule IDs separated by commas, such as 5710, 5712; "x" isn't one`},
		{"a range of rules", response("<location>all</location><rules_id>5710-5720</rules_id>"),
			`error: active-response.rules_id: must be rule IDs separated by commas, such as 5710, 5712; "5710-5720" isn't one`},
		{"several agents", response("<location>defined-agent</location><agent_id>004,7\n 012</agent_id>"), ""},
		{"an agent's name", response("<location>defined-agent</location><agent_id>004, web-1</agent_id>"),
			`error: active-response.agent_id: must be agent IDs separated by commas, such as 001, 002; "web-1" isn't one`},
		{"the manager among agents", response("<location>defined-agent</location><agent_id>004, 000</agent_id>"),
			"error: active-response.agent_id: 000 is the manager; give it a response of its own with the location server"},
		{"two locations", response("<location>local, server</location>"),
			`error: active-response.location: must be one location, not "local, server"; write an <active-response> for each`},
		{"program elsewhere", "<command><name>drop</name><executable>../x</executable></command>" + strings.TrimPrefix(response("<location>all</location>"), command),
			`warning: active-response.command: the response is ignored: "../x" is not a file in active-response/bin`},
		{"separator in a command", "<command><name>drop</name><executable>a - b</executable></command>" + strings.TrimPrefix(response("<location>all</location>"), command),
			`warning: active-response.command: the response is ignored: its command starts with "!", or has " - " or a line break`},
		{"first response switched off", response("<disabled>yes</disabled>") + response("<location>server</location>"),
			"warning: active-response.disabled: is the first of its kind, so it turns off all responses on this machine; put <disabled>no</disabled> into an earlier section"},
		{"offenders with a unit", "<active-response><repeated_offenders>1,5h</repeated_offenders></active-response>",
			`warning: active-response.repeated_offenders: must list up to five numbers of minutes; "5h" and the rest are ignored`},
		{"settings of execd", "<active-response><repeated_offenders>1,5</repeated_offenders></active-response>", ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, problems := loadConf(t, daemonConf(test.section))
			want := ""
			if test.want != "" {
				want = "etc/ossec.conf:2: " + test.want + "\n"
			}
			if diff := cmp.Diff(want, problems); diff != "" {
				t.Errorf("problems (-want +got):\n%s", diff)
			}
		})
	}
}

// The first <disabled> and the first <repeated_offenders> apply to the whole machine.
func TestExecd_Options(t *testing.T) {
	c, problems := loadConf(t, daemonConf(
		"<active-response><repeated_offenders>1, 30</repeated_offenders></active-response>",
		"<active-response><disabled>yes</disabled><repeated_offenders>7</repeated_offenders></active-response>",
		"<active-response><disabled>no</disabled></active-response>"))
	want := Execd{Disabled: true, RepeatedOffenders: []time.Duration{time.Minute, 30 * time.Minute}, RequestTimeout: 60, MaxRestartLock: 600}
	if diff := cmp.Diff(want, c.Execd); diff != "" || !strings.Contains(problems, "the one on line 2 counts") {
		t.Errorf("%s (-want +got):\n%s", problems, diff)
	}
}

func TestAnalysis_Options(t *testing.T) {
	home := writeHome(t, map[string]string{
		ConfPath: daemonConf(),
		OptionsPath: "analysisd.log_fw=0\nanalysisd.state_interval=0\nanalysisd.decode_event_queue_size=128\n" +
			"analysisd.event_threads=33\nanalysisd.debug=1\n",
		layout.LocalInternalOptions: "analysisd.debug=2\n",
	})
	c, problems := Load(LoadOptions{Home: home})
	want := "etc/internal_options.conf:4: error: analysisd.event_threads: 33 is not between 0 and 32\n" +
		"etc/local_internal_options.conf:1: warning: analysisd.debug: analysisd.debug has no effect; wazuh_clusterd.debug sets the log level of the whole node\n"
	if diff := cmp.Diff(want, lines(home, problems)); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
	options := defaultAnalysis().Options
	options.LogFirewall, options.StateInterval, options.Queues.Event, options.Debug = false, 0, 128, 2
	if diff := cmp.Diff(options, c.Analysis.Options); diff != "" {
		t.Errorf("options (-want +got):\n%s", diff)
	}
}

// If an external daemon does the analysis, its settings are neither validated nor
// listed by Explain.
func TestAnalysis_External(t *testing.T) {
	home := writeHome(t, map[string]string{
		ConfPath:    daemonConf("<global><logall>1</logall></global>"),
		OptionsPath: "analysisd.log_fw=7\n",
	})
	c, problems := Load(LoadOptions{Home: home, External: []Service{AnalysisService}})
	if len(problems) > 0 || c.Runs(AnalysisService) {
		t.Error(lines(home, problems))
	}
	for _, s := range c.Explain() {
		if strings.HasPrefix(s.Path, "analysisd.") {
			t.Errorf("%s is explained, but is not in force", s.Path)
		}
	}
}

func FuzzAnalysis(f *testing.F) {
	f.Add(`<global><max_output_size>2M</max_output_size></global><rule_test><threads>auto</threads></rule_test>`)
	f.Add(`<ruleset><rule_dir pattern="x">a</rule_dir></ruleset><labels><label key="a">b</label></labels>`)
	f.Add(`<command><name>a</name><executable>b</executable></command><active-response><command>a</command><location>all</location></active-response>`)
	f.Fuzz(func(t *testing.T, sections string) {
		c := Default("")
		r := &report{file: "f"}
		text := daemonConf(sections)
		if lines := r.readCluster(c, strings.NewReader(text)); lines == nil {
			return
		}
		checkProblems(t, text, r.problems)
		a := c.Analysis
		if a.MemorySize < minMemorySize || a.RuleTest.MaxSessions < 1 || a.RuleTest.MaxSessions > maxTestSessions ||
			len(a.Ruleset.RuleDirs) == 0 || a.RuleTest.SessionTimeout < time.Second {
			t.Errorf("%q gives %+v", sections, a)
		}
	})
}
