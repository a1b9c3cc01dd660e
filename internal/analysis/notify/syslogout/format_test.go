package syslogout

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

var formats = []string{"default", "cef", "splunk", "json"}

// sample describes an alert of an agent with a label.
type sample struct {
	description, user, log string
	change                 func(*event.Event, *event.Rule)
}

// read renders the alert as the analysis does, and reads it as a destination does.
func (s sample) read(t testing.TB, source forward.Source) *forward.Alert {
	t.Helper()
	zone := time.FixedZone("", 9*3600)
	e := &event.Event{AgentID: "001", Hostname: "a", Location: "(a) any->/var/log/x", Full: s.log, Received: time.Date(2026, 12, 8, 21, 38, 2, 882e6, zone)}
	rule := &event.Rule{ID: 550, Level: 12, Groups: "web,attack,pci_dss_11.4,"}
	e.Static.Set(event.DstUser, s.user)
	if s.change != nil {
		s.change(e, rule)
	}
	r, v := alert.New(alert.Options{Manager: "m.example.com", Zone: zone}), &event.Verdict{Rule: rule, Description: s.description}
	labels := alert.NewLabels([]alert.Label{{Key: "site", Value: "hq"}}, false)
	record, _ := r.AppendJSON(nil, e, v, labels, alert.Alert)
	if source == forward.Text {
		record, _ = r.AppendText(nil, e, v, labels)
	}
	a, ok := source.Parse(string(record))
	if !ok {
		t.Fatalf("not an alert: %q", record)
	}
	return a
}

// text returns the message for the alert without its header.
func (s sample) text(t testing.TB, format string, source forward.Source) string {
	t.Helper()
	c := config.SyslogOutput{Format: format, MaxSize: 8000, FromText: source == forward.Text}
	message := string(formatter{&c, "m", nil}.message(s.read(t, source)))
	text, ok := strings.CutPrefix(message, "<132>Dec  8 21:38:02 m ossec: ")
	if !ok {
		t.Fatalf("wrong header: %s", message)
	}
	return text
}

func TestMessage_Formats(t *testing.T) {
	s := sample{"Changed.", "root", "the log", func(e *event.Event, _ *event.Rule) {
		for field, value := range map[event.Field]string{event.SrcIP: "192.0.2.1", event.SrcPort: "22", event.DstIP: "192.0.2.2", event.DstPort: "80x"} {
			e.Static.Set(field, value)
		}
	}}
	for format, want := range map[string]string{
		"default": "Alert Level: 12; Rule: 550 - Changed.; Location: (a) any->/var/log/x; classification: web,attack,pci_dss_11.4,; " +
			"srcip: 192.0.2.1; dstip: 192.0.2.2; user: root; the log",
		"cef": "CEF:0|Wazuh Inc.|Wazuh|v4.7.5|550|Changed.|10|dvc=m cs1=(a) any->/var/log/x cs1Label=Location cat=web,attack,pci_dss_11.4, " +
			"src=192.0.2.1 dpt=80 spt=22 dhost=192.0.2.2 shost=192.0.2.1 suser=root dst=192.0.2.2 suser=root dst=192.0.2.2 msg=the log",
		"splunk": `crit=12 id=550 description="Changed." component="(a) any->/var/log/x", classification="web,attack,pci_dss_11.4,", ` +
			`src_ip="192.0.2.1", src_port=22, dst_ip="192.0.2.2", dst_port=80, acct="root", message="the log"`,
	} {
		for _, source := range []forward.Source{forward.JSON, forward.Text} {
			if got := s.text(t, format, source); got != want {
				t.Errorf("%s from %s:\n got %s\nwant %s", format, source, got, want)
			}
		}
	}
	a := s.read(t, forward.JSON)
	got := formatter{&config.SyslogOutput{Format: "json", Header: "rfc5424", MaxSize: 8000}, "m", nil}.message(a)
	if want := "<132>1 2026-12-08T21:38:02.882+09:00 m ossec - - - " + a.Record; string(got) != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestMessage_TextStaysText(t *testing.T) {
	hostile := sample{description: "a|b\\\n;", user: `x" y=1; srcip: 2`, log: "C:\\=\"\r\n\x1b\u2028\xfc; user: 3|"}
	for format, want := range map[string][]string{
		"default": {`550 - a|b\\n\x3b; Location`, ` user: x" y=1\x3b srcip\x3a 2; C:\="\r\n\x1b\xe2\x80\xa8\xfc; user\x3a 3|`},
		"cef":     {`|550|a\|b\\\\x0a;|10|`, ` suser=x" y\=1; srcip: 2 msg=C:\\\="\r\n\\x1b\\xe2\\x80\\xa8\\xfc; user: 3|`},
		"splunk":  {`description="a|b\\\n;" `, ` acct="x\" y=1; srcip: 2", message="C:\\=\"\r\n\\x1b\\xe2\\x80\\xa8\\xfc; user: 3|"`},
		"json":    {`"full_log":"C:\\=\"\r\n\u001b\u2028\\xfc; user: 3|"`},
	} {
		for _, part := range want {
			if got := hostile.text(t, format, forward.JSON); !strings.Contains(got, part) {
				t.Errorf("%s:\n%s\nlacks\n%s", format, got, part)
			}
		}
	}
}

func TestMessage_Fields(t *testing.T) {
	local := func(e *event.Event, _ *event.Rule) { e.AgentID, e.Location = "000", "192.0.2.9" }
	for _, test := range []struct {
		name   string
		source forward.Source
		sample sample
		end    string
	}{
		{"ordinary logs stay", forward.JSON, sample{user: "(none)", log: "new user: name=x"}, "11.4,; new user: name=x"},
		{"log like a field", forward.JSON, sample{log: "srcip: 192.0.2.6"}, `11.4,; srcip\x3a 192.0.2.6`},
		{"log like a line of alerts.log", forward.Text, sample{log: "User: root", change: func(e *event.Event, _ *event.Rule) { e.Static = event.Fields{} }}, "11.4,;  User: root"},
		{"lines in a description", forward.Text, sample{description: "d'\nSrc IP: 192.0.2.6", user: "u\nv", log: "log"}, `11.4,; user: u\nv; log`},
		{"no_full_log", forward.JSON, sample{user: "u", log: "log", change: func(_ *event.Event, r *event.Rule) { r.NoFullLog = true }}, `user: u; {"dstuser":"u"}`},
		{"own event", forward.JSON, sample{log: "log", change: local}, "Location: m->192.0.2.9; classification: web,attack,pci_dss_11.4,; log"},
		{
			"device", forward.JSON, sample{log: "2026-03-03T08:15:02.123456+01:00 fw app: x", change: local},
			"Location: fw->192.0.2.9; classification: web,attack,pci_dss_11.4,; 2026-03-03T08:15:02.123456+01:00 fw app: x",
		},
	} {
		if got := test.sample.text(t, "default", test.source); !strings.HasSuffix(got, test.end) {
			t.Errorf("%s: %s\ndoesn't end in %s", test.name, got, test.end)
		}
	}
}

func TestMessage_CutsOnlyTheLongestValues(t *testing.T) {
	for _, format := range formats {
		a := sample{description: "whole description", user: "whole user", log: strings.Repeat("ä\"=\n", 10000)}.read(t, forward.JSON)
		got := string(formatter{&config.SyslogOutput{Format: format, MaxSize: 2000}, "m", nil}.message(a))
		if len(got) > 2000 || len(got) < 1990 || a.CutTo == 0 || strings.Count(got, "...[cut]") != 1 ||
			!strings.Contains(got, "whole description") || !strings.Contains(got, "whole user") {
			t.Errorf("%s: %d bytes, cut to %d: %s", format, len(got), a.CutTo, got)
		}
	}
}

func TestMessage_JSONWithTooManyFields(t *testing.T) {
	a := sample{description: "d", log: "log", change: func(e *event.Event, _ *event.Rule) {
		for i := range 500 {
			e.Dynamic = append(e.Dynamic, event.DynamicField{Name: strconv.Itoa(i), Value: "v"})
		}
	}}.read(t, forward.JSON)
	const want = `{"timestamp":"2026-12-08T21:38:02.882+0900","rule":{"level":12,"description":"d","id":"550"},"agent":{"id":"001","name":"a"},` +
		`"manager":{"name":"m.example.com"},"id":"1796733482.","full_log":"log","location":"/var/log/x","truncated":true}`
	if got := string(a.JSON(1000)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// grammars match a whole text only if it has exactly the fields of a sample.
var grammars = func() map[string]*regexp.Regexp {
	const cef, quoted = `([^\\=]|\\[\\=nr])*`, `"([^\\"]|\\[\\"nr])*"`
	return map[string]*regexp.Regexp{
		"default": regexp.MustCompile(`^Alert Level: 12; Rule: 550 - [^;]*; Location: [^;]*; classification: [^;]*; user: [^;]*; .*$`),
		"cef":     regexp.MustCompile(`^CEF:0\|Wazuh Inc.\|Wazuh\|v4.7.5\|550\|([^\\|]|\\[\\|])*\|10\|dvc=m cs1=` + cef + ` cs1Label=Location cat=` + cef + `( suser=` + cef + `){2} msg=` + cef + `$`),
		"splunk":  regexp.MustCompile(`^crit=12 id=550 description=` + quoted + ` component=` + quoted + `, classification=` + quoted + `, acct=` + quoted + `, message=` + quoted + `$`),
	}
}()

// FuzzMessage checks that no text adds a field or a line, and that a cut message stays valid.
func FuzzMessage(f *testing.F) {
	f.Add("a|b\\", "\" x=\\", "\n\x00\xff\u0085; srcip: 1;", uint8(1))
	f.Add("\x01|", "🐢\\", "\x02=\"", uint8(255))
	f.Fuzz(func(t *testing.T, description, user, log string, repeat uint8) {
		s := sample{description: strings.Repeat(description, int(repeat)), user: "u" + strings.Repeat(user, int(repeat)), log: "l" + strings.Repeat(log, int(repeat))}
		for _, format := range formats {
			message := formatter{&config.SyslogOutput{Format: format, MaxSize: 1024}, "m", nil}.message(s.read(t, forward.JSON))
			_, text, _ := bytes.Cut(message, []byte(" ossec: "))
			isValid := format == "json" && json.Valid(text) && bytes.Contains(text, []byte(`"id":"550"`)) || format != "json" && grammars[format].Match(text)
			if !isValid || len(message) > 1024 || !utf8.Valid(message) || bytes.ContainsFunc(message, forward.IsControl) ||
				format == "default" && bytes.Contains(text, []byte("; srcip:")) {
				t.Errorf("%s: %d bytes: %q", format, len(message), message)
			}
		}
	})
}

func TestMessage_NamesTheAuthorOfASigmaRule(t *testing.T) {
	s := sample{description: "d", log: "log\nsigma.author: forged", change: func(_ *event.Event, r *event.Rule) {
		r.ID, r.Groups, r.Sigma = 987654321, "sigma,linux,", &event.SigmaRule{UUID: "4711", Author: "A; B=C"}
	}}
	for format, want := range map[string]string{
		"default": `Rule: 987654321 - d; Location: (a) any->/var/log/x; classification: sigma,linux,; sigma_id: 4711; sigma_author: A\x3b B=C;`,
		"cef":     ` cs2=4711 cs2Label=SigmaID cs3=A; B\=C cs3Label=SigmaAuthor `, "splunk": ` sigma_id="4711", sigma_author="A; B=C",`,
	} {
		for _, source := range []forward.Source{forward.JSON, forward.Text} {
			if got := s.text(t, format, source); !strings.Contains(got, want) {
				t.Errorf("%s from %s: %s", format, source, got)
			}
		}
	}
}
