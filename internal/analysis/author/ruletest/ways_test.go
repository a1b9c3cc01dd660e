package ruletest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have none

	"testudo/internal/analysis/author/workspace"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/origin"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/home"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// line is a test line of a shipped rule, as its host has just written it.
type line struct {
	text string
	at   time.Time

	stamp, host, program, pid, message string // "" unless text has a header of RFC 3164 with a program
}

// writersZone is neither UTC nor the zone of a node.
var writersZone = time.FixedZone("", 5*3600+1800)

var syslogHeader = regexp.MustCompile(`^(\w{3} [ \d]\d \d\d:\d\d:\d\d) ([\w.-]+) ([\w./-]+)(?:\[(\d+)\])?: (.*)$`)

func newLine(text string, at time.Time) line {
	parts := syslogHeader.FindStringSubmatch(text)
	if parts == nil {
		return line{text: text, at: at}
	}
	stamp := at.In(writersZone).Format(time.Stamp)
	return line{stamp + text[len(stamp):], at, stamp, parts[2], parts[3], parts[4], parts[5]}
}

// members is a JSON object. The shippers' records below are those of Fluent Bit 5.1, Vector 0.58 and
// the OpenTelemetry Collector 0.160.
type members map[string]string

func (m members) with(more members) members {
	all := maps.Clone(m)
	maps.Copy(all, more)
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

func (m members) json() string {
	text, _ := json.Marshal(m)
	return string(text)
}

func (m members) otlp() string {
	var pairs []string
	for key, value := range m {
		pairs = append(pairs, fmt.Sprintf(`{"key":%q,"value":%s}`, key, members{"stringValue": value}.json()))
	}
	return "[" + strings.Join(pairs, ",") + "]"
}

func (l line) iso() string { return l.at.UTC().Format(time.RFC3339Nano) }

func (l line) journal() members {
	return members{"_TRANSPORT": "syslog", "_HOSTNAME": l.host}.with(members{"SYSLOG_IDENTIFIER": l.program, "_PID": l.pid, "MESSAGE": l.message})
}

func (l line) fluentBit(m members) string {
	return fmt.Sprintf(`{"date":%d.0,%s`, l.at.Unix(), m.with(nil).json()[1:])
}

func (l line) vector(source string, m members) string {
	return members{"source_type": source, "timestamp": l.iso(), "host": "box"}.with(m).json()
}

func (l line) collector(body string, attributes members) string {
	const form = `{"resourceLogs":[{"resource":{"attributes":%s},"scopeLogs":[{"logRecords":[{"timeUnixNano":"%d","body":%s,"attributes":%s}]}]}]}`
	return fmt.Sprintf(form, members{"host.name": "box"}.otlp(), l.at.UnixNano(), body, attributes.otlp())
}

func (l line) body() string { return members{"stringValue": l.text}.json() }

// way is one way by which lines reach a node.
type way struct {
	name   string
	prefix string // of the message; "" for the HTTP input
	field  string // the sender's --field
	text   func(line) string

	needsHeader bool   // it takes the header apart
	isContained bool   // a container writes the line, so only the record names the host
	host        string // of a line that names none
}

func asIs(l line) string { return l.text }

var ways = []way{
	{name: "an agent's file", prefix: "1:[001] (web) any->/var/log/a:", text: asIs, host: "web"},
	{name: "an agent's journal", prefix: "1:[001] (web) any->journald:", needsHeader: true, text: func(l line) string {
		return l.at.UTC().Format("Jan 02 15:04:05") + l.text[len(l.stamp):]
	}},
	{name: "syslog", prefix: "2:192.0.2.200:", host: "192.0.2.200", text: func(l line) string { return event.WithoutPriority(l.text) }},
	{name: "a relay with RFC 5424", prefix: "2:192.0.2.200:", needsHeader: true, text: func(l line) string {
		return fmt.Sprintf("1 %s %s %s %s - - %s", l.iso(), l.host, l.program, cmp.Or(l.pid, "-"), l.message)
	}},
	{name: "a relay that adds a header", prefix: "2:192.0.2.200:", needsHeader: true, text: func(l line) string {
		return l.stamp + " relay " + l.text
	}},
	{name: "lines over HTTP", text: func(l line) string { return l.text + "\n" }, host: "ship"},

	{name: "Fluent Bit, tail", host: "ship", text: func(l line) string { return l.fluentBit(members{"log": l.text}) }},
	{name: "Fluent Bit, tail, --field", field: "log", host: "box", text: func(l line) string {
		return l.fluentBit(members{"log": l.text, "hostname": "box"})
	}},
	{name: "Fluent Bit, systemd", needsHeader: true, text: func(l line) string { return l.fluentBit(l.journal()) }},
	{name: "Fluent Bit, systemd, --field", field: "MESSAGE", needsHeader: true, text: func(l line) string { return l.fluentBit(l.journal()) }},
	{name: "Fluent Bit, syslog", needsHeader: true, text: func(l line) string {
		return l.fluentBit(members{"pri": "38", "time": l.stamp, "host": l.host, "ident": l.program, "pid": l.pid, "message": l.message})
	}},
	{name: "Fluent Bit, Kubernetes", isContained: true, host: "box", text: func(l line) string {
		record := l.fluentBit(members{"time": l.iso(), "stream": "stdout", "_p": "F", "log": l.text})
		return strings.TrimSuffix(record, "}") + `,"kubernetes":{"pod_name":"p","host":"box","container_name":"c"}}`
	}},

	{name: "Vector, file", host: "box", text: func(l line) string { return l.vector("file", members{"file": "/var/log/a", "message": l.text}) }},
	{name: "Vector, journald", needsHeader: true, text: func(l line) string {
		return l.vector("journald", members{"host": l.host, "SYSLOG_IDENTIFIER": l.program, "_PID": l.pid, "message": l.message})
	}},
	{name: "Vector, syslog", needsHeader: true, text: func(l line) string {
		l.at = l.at.Add(5*time.Hour + 30*time.Minute) // it reads the stamp in its own zone
		return l.vector("syslog", members{"host": l.host, "hostname": l.host, "appname": l.program, "procid": l.pid, "message": l.message})
	}},
	{name: "Vector, Docker", isContained: true, host: "box", text: func(l line) string {
		return l.vector("docker_logs", members{"container_name": "c", "stream": "stdout", "message": l.text})
	}},

	{name: "Collector, filelog", host: "box", text: func(l line) string { return l.collector(l.body(), members{"log.file.name": "a"}) }},
	{name: "Collector, journald", needsHeader: true, text: func(l line) string {
		return l.collector(`{"kvlistValue":{"values":`+l.journal().otlp()+`}}`, nil)
	}},
	{name: "Collector, syslog", host: "box", text: func(l line) string {
		l.text = "<38>" + event.WithoutPriority(l.text)
		return l.collector(l.body(), members{"appname": l.program, "message": l.message, "facility_text": "auth"})
	}},
	{name: "Collector, containers", isContained: true, host: "box", text: func(l line) string {
		return l.collector(l.body(), members{"log.iostream": "stdout", "k8s.container.name": "c"})
	}},
}

// lastMessage is a spool that keeps one message.
type lastMessage struct{ text string }

func (*lastMessage) Pace(context.Context, []byte) error { return nil }
func (*lastMessage) SyncAfter(add func() error) error   { return add() }
func (*lastMessage) Statistics() spool.Statistics       { return spool.Statistics{Limit: 1 << 30} }

func (m *lastMessage) Add(_ context.Context, message []byte) error {
	m.text = string(message)
	return nil
}

// message returns the message that a line becomes.
func (w way) message(t *testing.T, l line) string {
	body := w.text(l)
	if w.prefix != "" {
		return w.prefix + body
	}
	r := httptest.NewRequest(http.MethodPost, httpinput.EventsPath, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	switch {
	case strings.HasPrefix(body, `{"resourceLogs"`):
		r.URL.Path = httpinput.OTLPPath
	case strings.HasSuffix(body, "\n"):
		r.Header.Set("Content-Type", "text/plain")
	}
	var stored lastMessage
	identify := func(context.Context, string) (httpinput.Sender, error) {
		return httpinput.Sender{Name: "ship", Field: w.field}, nil
	}
	in := httpinput.New(httpinput.Config{Identify: identify, Spool: &stored, Log: slog.New(slog.DiscardHandler)})
	if a := in.Answer(httpinput.Request{HTTP: r, Body: r.Body, Accepted: func() {}}); a.Status != http.StatusOK {
		t.Fatalf("%s: %s gets %s", w.name, body, a.Body)
	}
	return stored.text
}

// arrival is the result of a case's last line.
type arrival struct {
	rule   *event.Rule
	event  event.Event
	isLate bool // a line with a fresh header was called late
}

// send analyses the lines of a case. It returns false if they can't take this way.
func (w way) send(t *testing.T, rules engine.Indexed, c *Case) (last arrival, ok bool) {
	e, err := engine.NewIndexed(rules, engine.Options{Zones: new(origin.Zones), DropFirewall: true})
	check.Must(t, err)
	defer e.Close()
	worker := e.Worker()
	for _, log := range c.logs {
		var l line
		var message string
		for n := range log.count {
			if n == 0 || log.isSeries {
				l = newLine(log.repeated(n+1).text, log.at)
				if w.needsHeader && l.stamp == "" {
					return last, false
				}
				message = w.message(t, l)
			}
			check.Must(t, last.event.Parse(message, log.at, host))
			last.rule = worker.Process(&last.event).Rule
			last.isLate = last.isLate || l.stamp != "" && (last.event.IsLate || last.event.Field(event.LocalTimeField) != "")
		}
	}
	return last, true
}

// isOrdinaryLog reports whether a case has only whole lines that any sender may deliver. The messages of
// agents and their modules may come only from agents.
func isOrdinaryLog(c *Case, e *event.Event) bool {
	for _, l := range c.logs {
		if l.source != logLines || strings.Contains(l.text, "\n") {
			return false
		}
	}
	isAgents := e.Decoder != nil && (e.Decoder.Type == "ossec" || e.Decoder.Name == "wazuh" || strings.HasPrefix(e.Decoder.Name, "ar_log"))
	isModules := slices.Contains([]string{"virustotal", "maltiverse", "docker"}, e.Field("integration"))
	return !isAgents && !isModules && e.Field("vulnerability.cve") == "" && e.Field("osquery.name") == ""
}

// mayBeContained reports whether a container may write an event. It may not pose as a cloud or as Windows.
func mayBeContained(e *event.Event) bool {
	return e.Field("integration") == "" && e.Field("win.system.channel") == "" && e.Field("container.stream") == ""
}

func shippedCases(t *testing.T) (engine.Indexed, []Case) {
	dir := t.TempDir()
	_, err := home.Init(dir, home.Spec{Role: "master", Name: "m"}, false)
	check.Must(t, err)
	w, err := workspace.Open(dir, ruleset.Settings{
		DecoderDirs: []ruleset.Dir{{Path: "ruleset/decoders"}},
		RuleDirs:    []ruleset.Dir{{Path: "ruleset/rules"}},
	}, nil)
	check.Must(t, err)
	rules, _, err := w.Source.Compile()
	check.Must(t, err)
	files, err := filepath.Glob(filepath.Join(dir, "ruleset/rules/*.ini"))
	check.Must(t, err)
	cases, _ := ReadFiles(files)
	return engine.Index(rules), cases
}

// Every alerting test line of the shipped rules keeps its rule, its host and its time by every way in.
// The short form tries each line and way in one of the node's three zones.
func TestShipped_EveryWayIn(t *testing.T) {
	long.SkipUnderRace(t)
	// Not parallel: it sets the process's time zone.
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	rules, cases := shippedCases(t)
	fromFile := way{prefix: "1:/var/log/a:", text: asIs}
	lines, tries := 0, 0
	for z, name := range []string{"UTC", "America/New_York", "Asia/Tokyo"} {
		zone, err := time.LoadLocation(name)
		check.Must(t, err)
		time.Local = zone
		lines = 0
		for i := range cases {
			c := &cases[i]
			want, _ := fromFile.send(t, rules, c)
			if want.rule == nil || want.rule.Level < 3 || !isOrdinaryLog(c, &want.event) {
				continue
			}
			lines++
			for j, w := range ways {
				if w.isContained && !mayBeContained(&want.event) || !long.Enabled() && (i+j)%3 != z {
					continue
				}
				got, ok := w.send(t, rules, c)
				if !ok {
					continue
				}
				tries++
				wantHost := cmp.Or(want.event.Host, w.host)
				if w.isContained {
					wantHost = w.host
				} else if origin.IsOfJournal(&got.event) {
					wantHost = want.event.HeaderHost
				}
				// A syslog message may name its host in a form that would be in doubt in a file.
				isNamed := want.event.Host == "" && got.event.Host != "" && strings.Contains(want.event.Full, got.event.Host+" ")
				hasHost := got.event.Writer() == wantHost || isNamed && strings.Contains(w.name, "syslog")
				if got.rule != want.rule || !hasHost || got.isLate {
					t.Errorf("%s:%d by %s in %s: got rule %d of %q, late: %t; want %d of %q", filepath.Base(c.File), c.Line, w.name, name,
						cmp.Or(got.rule, new(event.Rule)).ID, got.event.Writer(), got.isLate, want.rule.ID, wantHost)
				}
			}
		}
	}
	t.Logf("%d cases, %d ways, %d tries", lines, len(ways), tries)
	if lines < 800 {
		t.Errorf("only %d cases were tried", lines)
	}
}

// Many hosts send one line each. The alerts must be the same through one shipper as through their agents.
func TestShipped_CountsEachHostByItself(t *testing.T) {
	long.SkipUnderRace(t)
	rules, _ := shippedCases(t)
	for _, log := range []string{
		"systemd[1]: shop.service: Failed with result 'exit-code'.",
		"sshd[7]: Timeout before authentication for 192.0.2.{n} port 4022",
		"sshd[7]: Failed password for ann from 127.0.0.1 port 4022 ssh2",
		"sudo[7]: ann : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/bin/ls",
	} {
		var fired [2][]int
		for i, prefix := range []string{"1:[0{n}] (web{n}) any->journald:", "H:ship:"} {
			e, err := engine.NewIndexed(rules, engine.Options{})
			check.Must(t, err)
			w := e.Worker()
			for n := 10; n < 22; n++ {
				var line event.Event
				message := strings.ReplaceAll(prefix+"Mar  3 08:15:02 web{n} "+log, "{n}", fmt.Sprint(n))
				check.Must(t, line.Parse(message, firstLog.at, host))
				fired[i] = append(fired[i], w.Process(&line).Rule.ID)
			}
			check.Must(t, e.Close())
		}
		if !slices.Equal(fired[0], fired[1]) {
			t.Errorf("%s: agents get the rules %v, and a shipper %v", log, fired[0], fired[1])
		}
	}
}
