package fakeagent

import (
	"testing"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/lab/eventmix"
)

// BenchmarkFrame compares the cost of encrypting each event with that of sending a
// pre-encrypted one.
func BenchmarkFrame(b *testing.B) {
	a, err := New(Config{Key: testKey, Servers: []Server{{Address: "127.0.0.1:1"}}})
	if err != nil {
		b.Fatal(err)
	}
	mix, err := eventmix.New(eventmix.Logs, 1)
	if err != nil {
		b.Fatal(err)
	}
	event := mix.Next().Append(nil)
	ready, err := a.key.SealAs(nil, "", envelope.AES, a.counter, event)
	if err != nil {
		b.Fatal(err)
	}
	l := &link{a: a}
	for name, message := range map[string][]byte{"each": event, "sealed": ready} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			var wire []byte
			for b.Loop() {
				if wire, err = l.appendFrame(wire[:0], message, name == "sealed"); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
