package event

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/recording"
)

func TestParse_Location(t *testing.T) {
	tests := []struct{ message, agent, location, hostname, full string }{
		{"1:/var/log/messages:LAB drop", "000", "/var/log/messages", "node", "LAB drop"},
		{"1:[001] (web-01) 10.0.0.5->/var/log/auth.log:text", "001", "(web-01) 10.0.0.5->/var/log/auth.log", "web-01", "text"},
		{`1:C|:\logs\a||b:text`, "000", `C:\logs\a|b`, "node", "text"},
		{`1:[001] (web|:01) 10.0.0.5->C|:\x:text`, "001", `(web:01) 10.0.0.5->C:\x`, "web:01", "text"},
		{"1:a|b|:text:x", "000", "ab:text", "node", "x"},
		{"1:[002] any->x:text", "002", "any->x", "", "text"},
		{"1:[002] (open:text", "002", "(open", "", "text"},
		{"1:[002]:text", "002", "", "", "text"},
		{"1:(script) admin@fw1->agentless:text", "000", "(script) admin@fw1->agentless", "node", "text"},
		{"1:/x:", "000", "/x", "node", ""},
		{"1:/" + strings.Repeat("x", 9000) + ":text", "000", "/" + strings.Repeat("x", maxLocation-1), "node", "text"},
		{"1:/x:a\tb\nc \xff\xfe", "000", "/x", "node", "a\tb\nc \xff\xfe"},
		{"1:/x:text\x00more", "000", "/x", "node", "text"},
		{"zz::::", "000", "", "node", ":::"},
	}
	for _, test := range tests {
		var e Event
		if err := e.Parse(test.message, time.Time{}, "node"); err != nil {
			t.Errorf("%q: %v", test.message, err)
			continue
		}
		if e.Kind != test.message[0] || e.AgentID != test.agent || e.Location != test.location || e.Hostname != test.hostname || e.Full != test.full {
			t.Errorf("%q: got kind %c, agent %q, location %q, host name %q, text %q", test.message, e.Kind, e.AgentID, e.Location, e.Hostname, e.Full)
		}
	}
}

func TestParse_Refused(t *testing.T) {
	for message, want := range map[string]error{
		"":               ErrShort,
		"1:a":            ErrShort,
		"1:a\x00:text":   ErrShort,
		"1:abcdef":       ErrFormat,
		"1:abc|:def":     ErrFormat,
		"1:abc|":         ErrFormat,
		"1:[001 (a:text": ErrFormat,
	} {
		var e Event
		if err := e.Parse(message, time.Time{}, "node"); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", message, err, want)
		}
	}
}

func TestParse_Header(t *testing.T) {
	tests := []struct{ name, text, stamp, hostname, program, log string }{
		{"syslog", "Dec 29 10:00:01 h prog: msg", "Dec 29 10:00:01", "h", "prog", "msg"},
		{"no blank behind the colon", "Dec 29 10:00:01 h prog:msg", "Dec 29 10:00:01", "h", "prog", "msg"},
		{"process id", "Dec 29 10:00:01 h prog[12]: msg", "Dec 29 10:00:01", "h", "prog", "msg"},
		{"process id without a colon", "Dec 29 10:00:01 h prog[12] msg", "Dec 29 10:00:01", "h", "prog", "msg"},
		{"invalid process id", "Dec 29 10:00:01 h prog[12x]: msg", "Dec 29 10:00:01", "h", "", "prog[12x]: msg"},
		{"empty program name", "Dec 29 10:00:01 fw : %ASA-6: msg", "Dec 29 10:00:01", "fw", "", "%ASA-6: msg"},
		{"no program name", "Dec 29 10:00:01 fw %ASA-6: msg", "Dec 29 10:00:01", "fw", "", "%ASA-6: msg"},
		{"no host name", "Dec 29 10:00:01 prog: msg", "Dec 29 10:00:01", "node", "prog", "msg"},
		{"one word", "Dec 29 10:00:01 msg", "Dec 29 10:00:01", "node", "", "msg"},
		{"odd first word", "Dec 29 10:00:01 h: prog: msg", "Dec 29 10:00:01", "node", "h", "prog: msg"},
		{"word of other characters", "Dec 29 10:00:01 a+b prog: msg", "Dec 29 10:00:01", "node", "", "a+b prog: msg"},
		{"Solaris", "Dec 29 10:00:01 h su: [ID 366847 auth.info] 'su root'", "Dec 29 10:00:01", "h", "su", "'su root'"},
		{"AIX", "Dec 29 10:00:01 h auth|security:info su: msg", "Dec 29 10:00:01", "h", "su", "msg"},
		{"AIX with a process id", "Dec 29 10:00:01 h auth|security:info su[1]: msg", "Dec 29 10:00:01", "h", "su", "msg"},
		{"AIX without a colon behind the program name", "Dec 29 10:00:01 h auth|security:info su msg", "Dec 29 10:00:01", "h", "su msg", " msg"},
		{"AIX without a blank behind the process id", "Dec 29 10:00:01 h auth|security:info su[1]:msg", "Dec 29 10:00:01", "h", "su", "auth|security:info su"},
		{"AIX without a severity", "Dec 29 10:00:01 h auth|security su: msg", "Dec 29 10:00:01", "h", "", "auth|security su: msg"},
		{"empty host name", "Dec 29 10:00:01   prog: msg", "Dec 29 10:00:01", "", "prog", "msg"},
		{"umlaut", "Mär 02 17:30:52 h prog: msg", "Mär 02 17:30:5", "h", "prog", "msg"},
		{"nothing behind the stamp", "Dec 29 10:00:01 x", "Dec 29 10:00:01", "node", "", "x"},
		{"too short", "Dec 29 10:00:01 ", "", "node", "", "Dec 29 10:00:01 "},
		{"milliseconds", "2015-04-16 21:51:02,805 h prog: msg", "2015-04-16 21:51:02,805", "h", "prog", "msg"},
		{"ISO", "2007-06-14T15:48:55-04:00 h prog: msg", "2007-06-14T15:48:55-04:00", "h", "prog", "msg"},
		{"ISO milliseconds", "2022-12-19T15:02:53.288+00:00 h prog: msg", "2022-12-19T15:02:53.288+00:00", "h", "prog", "msg"},
		{"ISO microseconds", "2009-05-22T09:36:46.214994-07:00 h prog: msg", "2009-05-22T09:36:46.214994-07:00", "h", "prog", "msg"},
		{"ISO with Z cuts into the text", "2022-12-19T15:02:53.288Z h prog: msg", "2022-12-19T15:02:53.288Z h prog", "node", "", "msg"},
		{"short ISO stamps are text", "2022-12-19T15:02:53Z host prog: message", "", "node", "", "2022-12-19T15:02:53Z host prog: message"},
		{"year first", "2015 Dec 29 10:00:01 h prog: msg", "2015 Dec 29 10:00:01", "h", "prog", "msg"},
		{"macOS unified log", "2021-04-21 10:16:09.404756+0200 h prog[1]: msg", "2021-04-21 10:16:09.404756+0200", "h", "prog", "msg"},
		{"xferlog", "Mon Apr 17 18:27:14 2006 1 64.160.42.130", "Mon Apr 17 18:27:14 2006", "node", "", "1 64.160.42.130"},
		{"snort", "01/28-09:13:16.240702  [**] x", "01/28-09:13:16.240702", "node", "", "[**] x"},
		{"suricata", "01/28/1979-09:13:16.240702  [**] x", "01/28/1979-09:13:16.240702", "node", "", "[**] x"},
		{"suricata without a text", "01/28/1979-09:13:16.240702 ", "01/28/1979-09:13:16.240702", "node", "", ""},
		{"apache", "[Fri Feb 11 18:06:35 2004] [warn] x", "Fri Feb 11 18:06:35 2004", "node", "", "[warn] x"},
		{"squid", "1140804070.368  11623 192.168.1.103 TCP_MISS", "1140804070.368 ", "node", "", "11623 192.168.1.103 TCP_MISS"},
		{"macOS system log", "[Time 2006.12.28 15:53:55 UTC] [Facility auth] [Sender sshd] [PID 483] [Message a b] [Message c] [Host mac] [Host x]", "", "mac", "sshd", "a b"},
		{"macOS system log without a message", "[Time 2006.12.28 15:53:55 UTC] [Facility auth] [Sender sshd] [PID 483] [Host mac]", "", "mac", "sshd", " UTC] [Facility auth] [Sender sshd"},
		{"macOS system log with a host name only", "[Time 2006.12.28 15:53:55 UTC] [Message] [Host mac] [Level 3]", "", "mac", "", " UTC] [Message] [Host mac"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var e Event
			if err := e.Parse("1:/x:"+test.text, time.Time{}, "node"); err != nil {
				t.Fatal(err)
			}
			if e.Stamp != test.stamp || e.Hostname != test.hostname || e.Program != test.program || e.Log != test.log {
				t.Errorf("%s\ngot  stamp %q, host %q, program %q, log %q\nwant stamp %q, host %q, program %q, log %q",
					test.text, e.Stamp, e.Hostname, e.Program, e.Log, test.stamp, test.hostname, test.program, test.log)
			}
			if e.HasProgram != (test.program != "" || test.name == "empty program name") {
				t.Errorf("HasProgram is %t", e.HasProgram)
			}
		})
	}
}

// TestParse_Recorded compares header parsing with a recording of Wazuh. The ruleset
// used for the recording exposes the parsed header: it puts PROGRAM@HOST in the
// description if the event has a program name, and the whole log in a field if it
// hasn't.
func TestParse_Recorded(t *testing.T) {
	var recorded struct {
		Answers []struct {
			Event, Location string
			Output          struct {
				Rule       struct{ Description string }
				Predecoder struct{ Timestamp string }
				Data       struct{ Whole string }
			}
		}
	}
	if err := json.Unmarshal(recording.Read(t, "golden/analysis/custom/predecode.json"), &recorded); err != nil {
		t.Fatal(err)
	}
	for _, answer := range recorded.Answers {
		var e Event
		if err := e.Parse("1:"+EscapeLocation(answer.Location)+":"+answer.Event, time.Time{}, "vm"); err != nil {
			t.Fatal(err)
		}
		want := answer.Output
		if e.Stamp != want.Predecoder.Timestamp {
			t.Errorf("%s: stamp %q, want %q", answer.Event, e.Stamp, want.Predecoder.Timestamp)
		}
		if e.HasProgram && e.Program+"@"+e.Hostname != want.Rule.Description {
			t.Errorf("%s: got %s@%s, want %s", answer.Event, e.Program, e.Hostname, want.Rule.Description)
		}
		if !e.HasProgram && e.Log != want.Data.Whole {
			t.Errorf("%s: log %q, want %q", answer.Event, e.Log, want.Data.Whole)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`1:[001] (web|:01) 10.0.0.5->C|:\x:Dec 29 10:00:01 h auth|security:info prog[1]: [ID 1 x] msg`)
	f.Add("1:/x:[Time 2006.12.28 15:53:55 UTC] [Sender sshd] [Message a] [Host b]")
	f.Add("1:/x:1140804070.368  11623 192.168.1.103 TCP_MISS")
	f.Add("1:/x:Mär 29 10:00:01 h")
	f.Fuzz(func(t *testing.T, message string) {
		var e Event
		if e.Parse(message, time.Time{}, "node") != nil {
			return
		}
		for _, part := range []string{e.Log, e.Stamp, e.Program} {
			if !strings.Contains(e.Full, part) {
				t.Fatalf("%q is no part of %q", part, e.Full)
			}
		}
	})
}

func BenchmarkParse(b *testing.B) {
	for name, message := range map[string]string{
		"sshd":    "1:[001] (web-01) 10.0.0.5->/var/log/auth.log:Oct  1 12:00:00 web sshd[1]: Failed password for root from 10.1.1.9 port 22 ssh2",
		"rfc5424": `2:10.0.0.5:1 2026-10-01T12:00:00.123456Z web sshd 1 - [meta sequenceId="7"] Failed password for root from 10.1.1.9 port 22 ssh2`,
		"access":  `1:/var/log/access.log:10.1.1.9 - - [01/Oct/2026:12:00:00 +0000] "GET / HTTP/1.1" 404 12 "-" "curl"`,
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			var e Event
			var h Header
			for b.Loop() {
				if err := e.Parse(message, time.Time{}, "node"); err != nil {
					b.Fatal(err)
				}
				e.ParseHeader(&h)
			}
		})
	}
}
