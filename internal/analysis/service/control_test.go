package service

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/recording"
)

// ask sends a request to the named socket in home/queue/sockets and returns the answer.
func ask(t testing.TB, home, socket, request string) string {
	t.Helper()
	limits := unixsock.DefaultLimits()
	limits.Message = 64 << 20
	client, err := unixsock.Dial(t.Context(), filepath.Join(home, "queue/sockets", socket), unixsock.LengthPrefix(), limits)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	answer, err := client.Call(t.Context(), []byte(request))
	if err != nil {
		t.Fatal(err)
	}
	return string(answer)
}

var (
	number = regexp.MustCompile(`:\d+(\.\d+)?`)
	count  = regexp.MustCompile(`(_written|_received|_decoded|_processed|_dispatched)='\d+'`)
)

// recordedConfig returns the settings that Wazuh had when its replies were recorded:
// the default ossec.conf with all archives enabled.
func recordedConfig(home string) Config {
	c := newConfig(home)
	c.Settings.LogAlertLevel, c.Settings.EmailAlertLevel = 3, 12
	return c
}

func TestControl_Recorded(t *testing.T) {
	home := newHome(t)
	start(t, recordedConfig(home))
	type line struct {
		Name, Socket, Request string
		Cut                   any
		Answer                json.RawMessage
	}
	for _, l := range recording.Lines[line](t, "golden/analysis/control.jsonl") {
		if l.Socket != "queue/sockets/analysis" || l.Cut != nil {
			continue
		}
		t.Run(l.Name, func(t *testing.T) {
			got, want := ask(t, home, "analysis", l.Request), string(l.Answer)
			if l.Name == "getstats" || l.Name == "agents" { // mask the numbers: counters and times vary between runs
				got, want = number.ReplaceAllString(got, ":N"), number.ReplaceAllString(want, ":N")
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("answer (-want +got):\n%s", diff)
			}
		})
	}
}

func TestState_Recorded(t *testing.T) {
	home := newHome(t)
	s, stop := start(t, recordedConfig(home))
	type line struct{ Name, Text string }
	for _, l := range recording.Lines[line](t, "golden/analysis/control.jsonl") {
		if l.Name == "state-file" {
			want, got := count.ReplaceAllString(l.Text, "$1"), count.ReplaceAllString(string(s.state()), "$1")
			if diff := cmp.Diff(strings.Split(want, "\n"), strings.Split(got, "\n")); diff != "" {
				t.Errorf("state file (-want +got):\n%s", diff)
			}
		}
	}
	stop() // stop waits for the goroutine that writes the state file
	if _, err := os.Stat(filepath.Join(home, "var/run/wazuh-analysisd.state")); err != nil {
		t.Error(err)
	}
}
