package listener

import (
	"testing"
	"time"

	"testudo/internal/agents/link/envelope"
)

// BenchmarkNoteMessage measures what the tracking of stays adds to each event.
func BenchmarkNoteMessage(b *testing.B) {
	l := new(Listener)
	s := &sender{agent: new(agentState)}
	c := new(conn)
	now := time.Now()
	m := envelope.Message{Text: []byte("1:auth:a line")}
	for b.Loop() {
		l.noteMessage(s, c, now, m)
	}
}
