package block

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90m": 90 * time.Minute, "7d": 7 * day, "30d": MaxDuration, "31d": 0, "59s": 0, "-1d": 0, "4": 0, "d": 0, "": 0, "213504d": 0,
	} {
		if got, err := ParseDuration(text); got != want || (err == nil) != (want != 0) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

const (
	add    = `{"version":1,"command":"add","parameters":{"alert":{"testudo_block":7,"data":{"srcip":"192.0.2.7"}}}}`
	remove = `{"version":1,"command":"delete","parameters":{"alert":{"data":{"srcip":"192.0.2.7"}}}}`
	keys   = `{"version":1,"command":"check_keys","parameters":{"keys":["192.0.2.7"]}}`
	linux  = "active-response/bin/firewall-drop"
)

func TestTranscript(t *testing.T) {
	for _, c := range []struct {
		program string
		lines   []string
		want    string
	}{
		{linux, []string{"Starting", add, keys, `{"command":"continue"}`, "Ended"}, "{192.0.2.7 added 7 }"},
		{linux, []string{"Starting", add, keys, `{"command":"continue"}`}, ""},
		{linux, []string{"Starting", add, keys, "Starting", "Ended"}, ""},
		{linux, []string{add, keys, `{"command":"abort"}`, "Aborted"}, "{192.0.2.7 kept 7 }"},
		{linux, []string{add, "Unable to run iptables", "Ended"}, "{192.0.2.7 add_failed 7 Unable to run iptables}"},
		{linux, []string{add, "Killed process 7 holding lock.", "Table 'a' does not exist", "Ended"}, "{192.0.2.7 added 7 }"},
		{linux, []string{remove, "Ended"}, "{192.0.2.7 deleted 0 }"},
		{linux, []string{remove, "Odd\x1b"}, "{192.0.2.7 delete_failed 0 Odd?}"},
		{"active-response/bin/host-deny", []string{remove, "Ended"}, ""},
		{`C:\Program Files\agent\netsh.exe`, []string{add, "Ended\r"}, "{192.0.2.7 added 7 }"},
		{
			"active-response/bin/netsh.exe",
			[]string{add, `{"status":"inactive","script":"netsh"}`, "Ended"},
			"{192.0.2.7 add_failed 7 Its firewall is off, at least for one profile}",
		},
	} {
		var transcript Transcript
		got := ""
		for _, line := range c.lines {
			if r, isEnd := transcript.Read("2027/01/08 10:00:00 " + c.program + ": " + line); isEnd {
				got += fmt.Sprint(r)
			}
		}
		if got != c.want {
			t.Errorf("%s %q: got %q, want %q", c.program, c.lines, got, c.want)
		}
	}
}

func FuzzTranscript(f *testing.F) {
	f.Add(linux + ": " + add + "\n" + linux + ": " + strings.Repeat("é", MaxDetail))
	f.Fuzz(func(t *testing.T, text string) {
		var transcript Transcript
		for line := range strings.Lines(text) {
			if r, isEnd := transcript.Read(line); isEnd && (!r.IP.IsValid() || len(r.Detail) > MaxDetail) {
				t.Errorf("got %+v", r)
			}
		}
	})
}
