package fakeagent

import (
	"encoding/base64"
	"path"
	"strings"
	"testing"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/agents/link/keepalive"
	"testudo/internal/testkit/recording"
)

// recorded is one message in a recording of a real agent and manager.
type recorded struct {
	Dir     string `json:"dir"`
	Message string `json:"message"`
	Base64  string `json:"message_base64"`
}

// text returns the message without its header (random number and counters).
func (r recorded) text(t *testing.T) string {
	t.Helper()
	message := r.Message
	if r.Base64 != "" {
		b, err := base64.StdEncoding.DecodeString(r.Base64)
		if err != nil {
			t.Fatal(err)
		}
		message = string(b)
	}
	return message[min(len(message), len("000000000000000:0000:")):]
}

// TestHandle_ReportsTheSumsOfRealAgents feeds a real manager's recorded messages to a
// simulated agent. It checks that the simulated agent reports the same checksums as the
// real agent in the recording.
func TestHandle_ReportsTheSumsOfRealAgents(t *testing.T) {
	for _, scenario := range []string{"tcp-start", "tcp-blowfish", "udp-start", "group-change", "agent-4.14"} {
		t.Run(scenario, func(t *testing.T) {
			a, err := New(Config{Key: testKey, Servers: []Server{{Address: "127.0.0.1:1"}}})
			if err != nil {
				t.Fatal(err)
			}
			compared := 0
			for _, name := range recording.Glob(t, "golden/agent/"+scenario+"-[0-9][0-9][0-9].jsonl") {
				l := &link{a: a}
				for i, m := range recording.Lines[recorded](t, name) {
					text := m.text(t)
					if m.Dir == "s2c" {
						if err := l.handle(envelope.Message{Text: []byte(text)}); err != nil {
							t.Errorf("%s, message %d: %v", path.Base(name), i+1, err)
						}
						continue
					}
					report, ok := strings.CutPrefix(text, "#!-")
					if !ok || !strings.Contains(report, " merged.mg\n") {
						continue
					}
					real, ours := keepalive.Parse([]byte(report)), a.shared.Load()
					if *real.MergedSum == "x" {
						continue // the file hasn't arrived yet
					}
					compared++
					if ours.merged != *real.MergedSum || real.ConfigSum != nil && ours.config != *real.ConfigSum {
						t.Errorf("%s, message %d: we report %+v, the real agent says %s", path.Base(name), i+1, *ours, report)
					}
				}
			}
			if compared == 0 {
				t.Error("no keep-alive to compare with")
			}
		})
	}
}
