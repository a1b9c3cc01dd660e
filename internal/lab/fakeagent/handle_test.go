package fakeagent

import (
	"testing"

	"testudo/internal/agents/link/envelope"
)

// FuzzHandle checks that no message from an authenticated node makes the agent fail or
// buffer unbounded data.
func FuzzHandle(f *testing.F) {
	f.Add("#!-up file "+mergedSum+" merged.mg\n", merged, "#!-close file ")
	f.Add("#!-req 1 agent getstate", "#!-req", "#!-req  ")
	f.Add("#!-up file x merged.mg\n", "!9999999999999999999 x\n!-1 agent.conf\n!3 agent.conf\nabcd", "#!-agent ack ")
	f.Add("#!-execd restart-wazuh0", "#!-force_reconnect", "#!-close file ")
	f.Fuzz(func(t *testing.T, first, second, third string) {
		a, err := New(Config{Key: testKey, Servers: []Server{{Address: "127.0.0.1:1"}}})
		if err != nil {
			t.Fatal(err)
		}
		l := &link{a: a}
		for _, text := range []string{first, second, third} {
			if err := l.handle(envelope.Message{Text: []byte(text)}); err != nil {
				t.Error(err)
			}
		}
		if l.push != nil && len(l.push.header) > maxPartHeader+len(first)+len(second)+len(third) {
			t.Errorf("%d bytes are kept", len(l.push.header))
		}
	})
}
