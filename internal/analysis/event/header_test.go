package event

import (
	"cmp"
	"strings"
	"testing"
	"time"
)

// reparse parses a message and applies the header from ParseHeader. It returns the event
// and that header.
func reparse(t *testing.T, message string) (e Event, h Header) {
	t.Helper()
	if err := e.Parse(message, time.Time{}, "node"); err != nil {
		t.Fatal(err)
	}
	if e.ParseHeader(&h) {
		e.UseHeader(&h)
	}
	return e, h
}

func TestParseHeader_Stamps(t *testing.T) {
	const log = "Failed password for root: see [1]"
	stamps := []string{
		"Mar  3 08:15:02", "Mar 3 08:15:02", "Mar 03 08:15:02.123456", "Mar  3 08:15:02 2026", "Mar  3 2026 08:15:02", "2026 Mar 3 08:15:02",
		"Mar 13 08:15:02 UTC 2026", "Tue Mar  3 08:15:02 2026", "déc. 03 08:15:02", "2026-03-03 08:15:02", "2026-03-03 08:15:02.5+01:00",
		"Tue 2026-03-03 08:15:02 CET", "Di 2026-03-03 08:15:02 +0545", "1772525702.123456",
		"Tue Mar  3 08:15:02 CEST 2026", "2026-03-03 08:15:02 +0100", "2026-03-03 08:15:02 UTC", "2026-03-03T08:15:02 -03:30", "2026-03-03t08:15:02z", "12月 03 08:15:02",
		"[   12.345678]", "[   12.345678                ]", "[123456.789012 <    1.000000*>]",
	}
	for _, fraction := range []string{"", ".1", ".123", ",123", ".12345", ".123456", ".123456789"} {
		for _, zone := range []string{"", "Z", "+01", "+0100", "-03:30"} {
			stamps = append(stamps, "2026-03-03T08:15:02"+fraction+zone)
		}
	}
	for _, stamp := range stamps {
		for _, host := range []string{"h", "web1", "web1.a-long-domain.example.org", "192.0.2.7", "2001:db8::7", "::1", "fe80::1%eth0", ""} {
			for _, priority := range []string{"", "<38>"} {
				line := priority + stamp + " " + strings.TrimPrefix(host+" sshd[41]: ", " ") + log
				e, h := reparse(t, "1:/x:"+line)
				if e.Stamp != stamp || e.Hostname != cmp.Or(host, "node") || e.Program != "sshd" || e.Log != log || e.Full != line || e.Reparsed && !h.IsCertain {
					t.Errorf("%s\ngot stamp %q, host %q, program %q, log %q, certain %t", line, e.Stamp, e.Hostname, e.Program, e.Log, h.IsCertain)
				}
			}
		}
	}
}

func TestParseHeader(t *testing.T) {
	const stamp = "2026-03-03T08:15:02.5Z"
	for message, want := range map[string]string{ // host|program|log|certainty|parameters
		"1:/x:1 " + stamp + " h app 41 - - text":                                  "h|app|text|certain|",
		"1:/x:<165>1 " + stamp + " ::1 app - ID47 - \ufefftext":                   "::1|app|text|certain|.msgid=ID47 ",
		"1:/x:1 " + stamp + " h app - - -  [from] 3164":                           "h|app|[from] 3164|certain|",
		"1:/x:1 - - - - - -":                                                      "node|||certain|",
		"1:[001] (web) any->/x:1 - h app - - - a\nb":                              "web|app|a\nb|certain|",
		`1:/x:1 - h app - - [a@1 b="x\"y\]z\\\n" c=""][d][e f="]"] [g]`:           `h|app|[g]|certain|a@1.b=x"y]z\\n a@1.c= e.f=] `,
		"1:/x:1 " + stamp + ` h app - - [action:"Drop"; a:"b"]`:                   `h|app|[action:"Drop"; a:"b"]|certain|`,
		"1:/x:1 " + stamp + ` h app - - [a b="open\`:                              `h|app|[a b="open\|certain|`,
		"1:/x:1 " + stamp + " h app - - -rf":                                      "h|app|-rf|certain|",
		"1:/x:1 - is no header at all here":                                       "node||1 - is no header at all here||",
		"1:/x:Tue 2026-03-03 08:15:02 UTC h ssh@0-::1:22.service[4]: text":        "h|sshd|text|certain|",
		`1:/x:Tue 2026-03-03 08:15:02 UTC h user@1.service/a\x2db.scope[4]: text`: `h|a\x2db|text|certain|`,
		"1:/x:Mar  3 08:15:02 h auth.info app[4]: text":                           "h|app|text|certain|",
		"2:192.0.2.1: Mar  3 08:15:02 h app: text":                                "h|app|text|certain|",
		"1:/x:1 - h app[4]: - - - text":                                           "h|app|text|certain|",
		"1:/x:Mar 3 08:15:02 h app: text":                                         "h|app|text|certain|",
		"1:/x:Mar 3 08:15:02 fw %ASA-6-1: text":                                   "fw||%ASA-6-1: text||",
		"1:/x:2026-03-03T08:15:02Z ERROR: text":                                   "node|ERROR|text||",
		"1:/x:[   12.345678] usb 1-1: text":                                       "usb|1-1|text||",
		"1:/x:[   12.345678] h kernel: text":                                      "h|kernel|text|certain|",
		"2:192.0.2.1:app[7]: text":                                                "node|app|text|certain|",
		"1:/x:<14>app: text":                                                      "node|app|text||",
		"1:/x:app[7]: text":                                                       "node||app[7]: text||",
		"2:192.0.2.1:Failed login: text":                                          "node||Failed login: text||",
	} {
		e, h := reparse(t, message)
		got := e.Hostname + "|" + e.Program + "|" + e.Log + "|" + map[bool]string{true: "certain"}[h.IsCertain] + "|"
		h.Parameters(func(id, name, value string) { got += id + "." + name + "=" + value + " " })
		if got != want {
			t.Errorf("%q\ngot  %q\nwant %q", message, got, want)
		}
	}
}

// FuzzParseHeader checks that the parsed timestamp, sender and log are substrings of the
// input line, and that any value survives a round trip through structured data.
func FuzzParseHeader(f *testing.F) {
	f.Add(`<1>1 2026-03-03T08:15:02.5+01:00 h app 1 id [a b="c\"" d="e"][f] text`)
	f.Add("Tue 2026-03-03 08:15:02 CET h a/b@c.service[1]: text")
	f.Add("Mar 3 2026 08:15:02.1 UTC 2001:db8::1 a|b:c d[1]: [ID 1] text")
	f.Add("[ 1.000000 < 2.000000*>] h app[1] text")
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ReplaceAll(text, "\x00", "")
		e, h := reparse(t, "2:x:"+text)
		h.Parameters(func(_, _, _ string) {})
		for _, part := range []string{e.Stamp, e.Sender, e.Log} {
			if !strings.Contains(text, part) {
				t.Fatalf("%q is no part of %q", part, text)
			}
		}
		escaped := strings.NewReplacer(`"`, `\"`, `\`, `\\`, `]`, `\]`).Replace(text)
		e, h = reparse(t, `2:x:1 - h app - - [a b="`+escaped+`"] log`)
		var got []string
		h.Parameters(func(_, _, value string) { got = append(got, value) })
		if len(got) != 1 || got[0] != text || e.Log != "log" {
			t.Errorf("%q became %q, with the log %q", text, got, e.Log)
		}
	})
}
