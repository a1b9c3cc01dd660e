package node

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/selfcheck"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
)

// liveNode is a running master whose settings come from files.
type liveNode struct {
	*instance
	t               *testing.T
	dir             string
	cluster, agents int // ports
}

// newLiveNode starts a node with the given sections in its ossec.conf.
func newLiveNode(t *testing.T, sections string) *liveNode {
	t.Helper()
	l := &liveNode{t: t, dir: eventHome(t, goodRules).Home, cluster: freeport.New(t), agents: freeport.New(t)}
	certificates := enrolmentHome(t, "m", config.Master, 0).Home
	for _, name := range []string{layout.EnrolCertificate, layout.EnrolPrivateKey} {
		check.Must(t, os.Rename(filepath.Join(certificates, name), filepath.Join(l.dir, name)))
	}
	l.write(layout.Settings, liveSettings)
	l.configure(sections)
	cfg, problems := config.Load(config.LoadOptions{Home: l.dir})
	check.Must(t, config.Error(problems))
	l.instance = run(t, cfg)
	awaitReady(t, l.instance)
	return l
}

const liveSettings = "metrics: {address: ''}\nenrolment: {address: 127.0.0.1}\n"

func (l *liveNode) write(name, text string) {
	l.t.Helper()
	path := filepath.Join(l.dir, name)
	check.Must(l.t, os.MkdirAll(filepath.Dir(path), 0o770), os.WriteFile(path+".new", []byte(text), 0o750), os.Rename(path+".new", path))
}

func (l *liveNode) read(name string) string {
	text, _ := alertfile.Read(l.dir, name)
	return string(text)
}

func (l *liveNode) configure(sections string) {
	l.write(config.ConfPath, fmt.Sprintf(`<ossec_config><cluster><name>c</name><node_name>m</node_name><node_type>master</node_type>
<key>%s</key><port>%d</port><bind_addr>127.0.0.1</bind_addr><nodes><node>127.0.0.1</node></nodes><disabled>no</disabled></cluster>
<remote><connection>secure</connection><port>%d</port><local_ip>127.0.0.1</local_ip></remote>
%s</ossec_config>`, strings.Repeat("k", 32), l.cluster, l.agents, sections))
}

// change reloads the node with other sections, all of which must apply.
func (l *liveNode) change(sections string) {
	l.t.Helper()
	l.configure(sections)
	check.Must(l.t, l.Reload(l.t.Context()))
	l.wantPending()
}

// wantPending checks NeedsRestart and its condition.
func (l *liveNode) wantPending(names ...string) {
	l.t.Helper()
	if got := l.NeedsRestart(); !slices.Equal(got, names) || l.has(restartNeeded.Name) != (names != nil) {
		l.t.Fatalf("these settings need a restart: %q, want %q; conditions: %v", got, names, l.health.All())
	}
}

func (l *liveNode) has(condition string) bool {
	return slices.ContainsFunc(l.health.All(), func(c status.Condition) bool { return c.Name == condition })
}

func (l *liveNode) analyse(text string) {
	l.t.Helper()
	check.Must(l.t, l.analysis.events.Submit(l.t.Context(), []byte("1:app:"+text)))
	check.Eventually(l.t, "the event is analysed", func() bool { return l.analysis.analyser.Spool().Statistics().Unfinished == 0 })
}

func (l *liveNode) ask(socket, request string) string {
	reply, err := unixsock.Ask(l.t.Context(), filepath.Join(l.dir, socket), unixsock.DefaultLimits(), []byte(request))
	return fmt.Sprint(string(reply), err)
}

func (l *liveNode) hasPID(s config.Service) bool {
	return l.read(fmt.Sprintf("%s/%s-%d.pid", layout.RunDir, s.Daemon(), os.Getpid())) != ""
}

func syslogSection(port int, address, allowed string) string {
	return fmt.Sprintf(`<remote><connection>syslog</connection><protocol>tcp</protocol><port>%d</port><local_ip>%s</local_ip>
<allowed-ips>%s</allowed-ips></remote>`, port, address, allowed)
}

// hook is a webhook that records its requests.
type hook struct {
	*httptest.Server
	log *check.Log
}

func newHook(t *testing.T) hook {
	h := hook{log: check.NewLog()}
	h.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(h.log, "%s %s\n", r.URL.Path, body)
	}))
	t.Cleanup(h.Close)
	return h
}

func TestReload_LevelsLabelsAndFiles(t *testing.T) {
	t.Parallel()
	l := newLiveNode(t, `<global><jsonout_output>no</jsonout_output></global><alerts><log_alert_level>6</log_alert_level></alerts>`)
	l.analyse("alarm one")
	l.change(`<global><alerts_log>no</alerts_log><logall_json>yes</logall_json></global><labels><label key="site">north</label></labels>
<alerts><log_alert_level>5</log_alert_level><email_alert_level>5</email_alert_level></alerts>`)
	l.analyse("alarm two")
	if got := l.ask(layout.AnalysisSocket, `{"command":"getconfig","parameters":{"section":"alerts"}}`); !strings.Contains(got, `"log_alert_level":5`) {
		t.Errorf("the active configuration: %s", got)
	}
	const level = `<alerts><log_alert_level>4</log_alert_level></alerts>` // above the records of these edits
	l.change(`<global><jsonout_output>no</jsonout_output></global>` + level)
	l.analyse("alarm three")
	const own = `(.*(Manager started|testudo-record).*\n)*` // the node sends these events after a delay
	for file, want := range map[string]string{
		"alerts/alerts.json":     `^[^\n]*"mail":true.*"site":"north".*alarm two[^\n]*\n$`,
		"archives/archives.json": `^` + own + `[^\n]*alarm two[^\n]*\n` + own + `$`,
		"alerts/alerts.log":      `^\*\* Alert [^*]*alarm three\n+$`,
	} {
		check.Within(t, time.Minute, func() string {
			if got, _ := os.ReadFile(filepath.Join(l.dir, "logs", file)); !regexp.MustCompile(want).Match(got) {
				return fmt.Sprintf("%s has:\n%s", file, got)
			}
			return ""
		})
	}
	check.Must(t, os.RemoveAll(filepath.Join(l.dir, "logs/archives/archives.json")), os.MkdirAll(filepath.Join(l.dir, "logs/archives/archives.json/x"), 0o770))
	l.configure(`<global><jsonout_output>no</jsonout_output><logall_json>yes</logall_json></global>` + level)
	if err := l.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "archives.json") {
		t.Errorf("a file that can't be opened: %v", err)
	}
	l.wantPending("global.logall_json")
}

func TestReload_NeedsRestart(t *testing.T) {
	t.Parallel()
	const sections = `<alerts><log_alert_level>9</log_alert_level></alerts>`
	l := newLiveNode(t, sections)
	l.agents++
	l.configure(sections + `<global><agents_disconnection_time>1m</agents_disconnection_time></global>`)
	l.write(layout.Settings, liveSettings+"services: {analysis: external}\nlimits: {uploads: 3}\nretention: {alert_days: 9}\n")
	check.Must(t, l.Reload(t.Context()))
	l.wantPending("global.agents_disconnection_time", "limits.uploads", "remote.secure.port", "services.analysis")
	if c := l.Config(); c.Analysis.LogAlertLevel != 9 || c.Testudo.Retention.AlertDays != 9 || metricValues(l.instance)["settings_unapplied"] != "4" {
		t.Errorf("level %d, retention %v", c.Analysis.LogAlertLevel, c.Testudo.Retention)
	}
	l.agents--
	l.write(layout.Settings, liveSettings)
	l.change(sections)
	for _, broken := range []string{"", "<ossec_config>", "<ossec_config></ossec_config>"} {
		l.write(config.ConfPath, broken)
		if err := l.Reload(t.Context()); !errors.Is(err, config.ErrInvalid) || !l.has(selfcheck.SettingsInvalid.Name) || l.Config().Analysis.LogAlertLevel != 9 {
			t.Errorf("%q: %v", broken, err)
		}
	}
	l.change(sections)
	if l.has(selfcheck.SettingsInvalid.Name) {
		t.Error("the condition stays after the repair")
	}
}

func TestBrokenSettingsDontBlameTheRuleset(t *testing.T) {
	t.Parallel()
	const broken = "<alerts><log_alert_level>high</log_alert_level></alerts>"
	l := newLiveNode(t, "")
	l.configure(broken)
	l.analysis.analyser.RereadRuleset(t.Context())
	if got := fmt.Sprint(l.health.All()); !strings.Contains(got, "because the configuration is not valid: /") {
		t.Errorf("conditions of a node with its own settings: %s", got)
	}

	l.configure("")
	l.write(layout.Settings, liveSettings+"settings: {follow: true}\n")
	check.Eventually(t, "the master watches its settings", l.files.settings.IsWatching)
	l.configure(broken)
	check.Eventually(t, "the change is held", func() bool { return l.has("settings-held") })
	l.analysis.analyser.RereadRuleset(t.Context())
	if l.has("ruleset-broken") {
		t.Errorf("conditions of a held change: %v", l.health.All())
	}
}

func TestReload_Destinations(t *testing.T) {
	t.Parallel()
	l, h := newLiveNode(t, ""), newHook(t)
	section := `<integration><name>chat</name><type>webhook</type><hook_url_file>etc/hook.url</hook_url_file></integration>`
	l.configure(section)
	if err := l.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "etc/hook.url") || !l.has(settingsFailed.Name) {
		t.Fatalf("a missing file: %v", err)
	}
	l.wantPending("integration")
	for _, path := range []string{"/first", "/second"} { // only the file changes
		l.write("etc/hook.url", h.URL+path)
		l.change(section)
		l.analyse("alarm " + path)
		check.Eventually(t, "the alert arrives at "+path, func() bool { return regexp.MustCompile(`(?m)^` + path + ` .*alarm`).MatchString(h.log.String()) })
	}
	socket := forward.ConfigSocket(config.IntegrationService)
	if got := l.ask(socket, "getconfig integration"); !strings.Contains(got, `"chat"`) || !l.hasPID(config.IntegrationService) || l.has(settingsFailed.Name) {
		t.Errorf("the active configuration: %s; conditions: %v", got, l.health.All())
	}
	l.configure(strings.Replace(section, "</name>", "</name><level>high</level>", 1))
	if err := l.Reload(t.Context()); err == nil || len(l.notify.pool.Status()) != 1 {
		t.Errorf("a mistake has stopped the destination: %v", err)
	}
	l.change("")
	if got := l.ask(socket, "getconfig integration"); strings.Contains(got, "chat") || l.hasPID(config.IntegrationService) || h.log.Count("An alarm") != 2 {
		t.Errorf("after the removal: %s; requests: %s", got, h.log)
	}
}

func TestReload_SyslogPorts(t *testing.T) {
	t.Parallel()
	port, other := freeport.New(t), freeport.New(t)
	l := newLiveNode(t, "")
	l.change(syslogSection(port, "127.0.0.1", "127.0.0.1"))
	device, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	check.Must(t, err)
	defer device.Close()
	rival, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", other))
	check.Must(t, err)
	defer rival.Close()
	l.configure(syslogSection(other, "127.0.0.1", "127.0.0.1"))
	if err := l.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), fmt.Sprint(other)) || !l.has(settingsFailed.Name) {
		t.Fatalf("a port in use: %v", err)
	}
	l.wantPending("remote.syslog")
	fmt.Fprintln(device, "alarm at the old port")
	check.Eventually(t, "the old port works", func() bool { return strings.Contains(l.read("logs/alerts/alerts.json"), "old port") })

	l.configure(syslogSection(port, "127.0.0.1", "127.0.0.2") + syslogSection(other, "127.0.0.1", "127.0.0.3"))
	if err := l.Reload(t.Context()); err == nil {
		t.Fatal("the port is still in use")
	}
	check.Must(t, rival.Close())
	check.Eventually(t, "the node applies the change by itself", func() bool {
		return !l.has(settingsFailed.Name) && !l.has(restartNeeded.Name)
	})
	if _, err := device.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("a device that is no longer allowed: %v", err)
	}
	if got := l.ask(layout.ListenerSocket, `{"command":"getconfig","parameters":{"section":"remote"}}`); !strings.Contains(got, fmt.Sprint(other)) {
		t.Errorf("the active configuration: %s", got)
	}
	l.change(strings.Replace(syslogSection(port, "127.0.0.1", "127.0.0.1"), "tcp", "tls", 1)) // the new port needs the old one's address
	if open := l.syslog.ports.servers(); len(open) != 1 || open[0].Protocol() != "TLS" {
		t.Errorf("the ports: %v", open)
	}
}

func TestReload_Enrolment(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	auth := func(options string) string { return fmt.Sprintf("<auth><port>%d</port>%s</auth>", port, options) }
	l := newLiveNode(t, auth("<disabled>yes</disabled>"))
	join := func(name, password string) error {
		_, err := enrolport.Enrol(t.Context(), enrolport.ClientConfig{
			Address: fmt.Sprint("127.0.0.1:", port), CA: filepath.Join(l.dir, layout.EnrolCertificate),
			Password: agent.NewSecret(password), Request: enrolment.Request{Name: name, Version: "v4.7.5"},
		})
		return err
	}
	l.change(auth(""))
	check.Must(t, join("web-a", ""))
	server := l.enrol.port()
	if !l.hasPID(config.EnrolmentService) || l.changedDaemon("wazuh-authd") != "running" {
		t.Error("wazuh-authd doesn't count as running")
	}
	strict := auth("<use_password>yes</use_password><purge>yes</purge>")
	for _, password := range []string{"first", "second"} {
		l.write(layout.EnrolPassword, password+"\n")
		l.change(strict)
		if join("web-b", "") == nil || join(password, password) != nil || join(password, password) == nil {
			t.Errorf("the password %q isn't in force", password)
		}
	}
	l.change(strings.Replace(strict, "</auth>", `<force><enabled>yes</enabled><key_mismatch>no</key_mismatch>
<disconnected_time enabled="no">0</disconnected_time><after_registration_time>0</after_registration_time></force></auth>`, 1))
	check.Must(t, join("web-a", "second"))
	if keys, active := l.read(layout.Keys), l.ask(layout.EnrolSocket, "getconfig auth"); strings.Contains(keys, "!") || !strings.Contains(active, `"purge":"yes"`) {
		t.Errorf("the keys: %s; the active configuration: %s", keys, active)
	}
	check.Must(t, os.Remove(filepath.Join(l.dir, layout.EnrolPassword)))
	if err := l.Reload(t.Context()); err == nil || join("web-c", "second") != nil || l.enrol.port() != server {
		t.Errorf("without the file of the password: %v", err)
	}
	l.change(auth("<disabled>yes</disabled>"))
	if join("web-d", "second") == nil || l.hasPID(config.EnrolmentService) || strings.Contains(l.ask(layout.EnrolSocket, "getconfig auth"), "purge") {
		t.Error("enrolment goes on")
	}
}

func TestReload_RulesetAndResponses(t *testing.T) {
	t.Parallel()
	l := newLiveNode(t, "")
	l.write("etc/more/a.xml", `<group name="x,"><rule id="200" level="9"><if_sid>100</if_sid><description>More</description></rule></group>`)
	ruleset := `<ruleset><decoder_dir>ruleset/decoders</decoder_dir><rule_dir>ruleset/rules</rule_dir><rule_dir>etc/more</rule_dir>%s</ruleset>`
	l.change(fmt.Sprintf(ruleset, "") + `<command><name>block</name><executable>block</executable><timeout_allowed>yes</timeout_allowed></command>
<active-response><command>block</command><location>local</location><level>9</level><timeout>60</timeout></active-response>`)
	if rules, commands := l.analysis.analyser.Ruleset().Rules, l.read("etc/shared/ar.conf"); rules != 3 || !strings.Contains(commands, "block60 - block - 60") {
		t.Errorf("%d rules; ar.conf: %s", rules, commands)
	}
	l.write("etc/broken.xml", "<group>")
	l.configure(fmt.Sprintf(ruleset, "<rule_include>etc/broken.xml</rule_include>"))
	if err := l.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "broken.xml") {
		t.Errorf("a broken file: %v", err)
	}
	l.wantPending("ruleset.rule_includes")
}

// collectSyslog copies the lines that arrive at a TCP port, and counts the connections. Call it
// before the node starts, because it waits for the sender's end.
func collectSyslog(t *testing.T, to io.Writer) (port int, connections *atomic.Int32) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check.Must(t, err)
	var task sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		task.Wait()
	})
	connections = new(atomic.Int32)
	task.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			connections.Add(1)
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				fmt.Fprintln(to, lines.Text())
			}
			conn.Close()
		}
	})
	return listener.Addr().(*net.TCPAddr).Port, connections
}

// Events from an agent, a device and a file each become one alert, which each destination
// gets once, while the settings of all these parts keep changing.
func TestReload_UnderLoad(t *testing.T) {
	t.Parallel()
	h, port, spare, received := newHook(t), freeport.New(t), freeport.New(t), check.NewLog()
	collector, connections := collectSyslog(t, received)
	sections := func(round int) string {
		yes := yesNo(round%2 == 1)
		text := fmt.Sprintf(`<global><logall_json>%s</logall_json><alerts_log>%[1]s</alerts_log></global><alerts><log_alert_level>%d</log_alert_level></alerts>
<integration><name>chat</name><type>webhook</type><hook_url>%s/%d</hook_url></integration>
<syslog_output><server>127.0.0.1</server><port>%d</port><protocol>tcp</protocol><format>json</format></syslog_output>
<localfile><log_format>syslog</log_format><location>logs/app.log</location></localfile>
<localfile><log_format>syslog</log_format><location>logs/%[4]d.log</location></localfile>`,
			yes, 1+round%5, h.URL, round, collector) + syslogSection(port, "127.0.0.1", "127.0.0.1")
		if round%2 == 1 {
			text += syslogSection(spare, "127.0.0.1", "127.0.0.2")
		}
		return text
	}
	l := newLiveNode(t, sections(0))
	a, connected := connect(t, l.instance, strings.Repeat("a", 64))
	<-connected
	device, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	check.Must(t, err)
	defer device.Close()
	file, err := os.Create(filepath.Join(l.dir, "logs/app.log"))
	check.Must(t, err)
	defer file.Close()

	const perRound = 20
	rounds, sent := 4, 0
	if long.Enabled() {
		rounds = 60
	}
	for round := 1; round <= rounds; round++ {
		var sending sync.WaitGroup
		sending.Go(func() {
			for range perRound {
				fmt.Fprintf(device, "alarm #%d#\n", sent)
				fmt.Fprintf(file, "alarm #%d#\n", sent+1)
				if !a.Offer(fmt.Appendf(nil, "1:app:alarm #%d#", sent+2)) {
					t.Error("the agent's buffer is full")
				}
				sent += 3
			}
		})
		l.change(sections(round))
		sending.Wait()
		if long.Enabled() { // let deliveries overlap the next change
			check.Eventually(t, "the webhook has begun with this round", func() bool { return h.log.Count("\n") > sent-3*perRound })
		}
	}
	for name, read := range map[string]func() string{
		"alerts.json": func() string { return l.read("logs/alerts/alerts.json") }, "the webhook": h.log.String, "the syslog server": received.String,
	} {
		var numbers []string
		check.Eventually(t, name+" has all alerts", func() bool {
			numbers = regexp.MustCompile(`#\d+#`).FindAllString(read(), -1)
			return len(numbers) >= sent
		})
		slices.Sort(numbers)
		if len(numbers) != sent || len(slices.Compact(numbers)) != sent {
			t.Errorf("%s has duplicates among %d alerts", name, sent)
		}
	}
	if agents := metricValues(l.instance)[`agent_messages_received_total{kind="startup"}`]; agents != "1" || connections.Load() != 1 {
		t.Errorf("the agent has connected %s times, and the node %d times to the syslog server", agents, connections.Load())
	}
}

func TestReloadUnlessHeld(t *testing.T) {
	t.Parallel()
	l := newLiveNode(t, "")
	l.write(layout.Settings, "metrics:\n  address: ''\nenrolment:\n  address: 127.0.0.1\nsettings:\n  follow: true\n")
	check.Must(t, l.ReloadUnlessHeld(t.Context()))
	l.configure("<alerts><log_alert_level>9</log_alert_level></alerts><integration><name>slack</name></integration>")
	if err := l.ReloadUnlessHeld(t.Context()); err == nil || l.Config().Analysis.LogAlertLevel == 9 {
		t.Errorf("a part of the held change is in force; error: %v", err)
	}
}
