package simulate

import (
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
)

// Events that were sent just before a connection broke count as lost, unless the node was
// killed.
func TestFleetMember_ExcusesOnlyKills(t *testing.T) {
	key, _, err := agent.ParseKey("001 one any " + randomHex(64))
	if err != nil {
		t.Fatal(err)
	}
	killed, alive := fakeagent.Server{Address: "127.0.0.1:1"}, fakeagent.Server{Address: "127.0.0.1:2"}
	f, err := NewFleet(FleetOptions{
		Keys: []agent.Key{key}, Servers: []fakeagent.Server{killed, alive}, Risk: time.Hour,
		Killed: func(server fakeagent.Server, _ time.Time) bool { return server == killed },
	})
	if err != nil {
		t.Fatal(err)
	}
	m := f.members[0]
	for i, server := range f.o.Servers {
		m.Connected(server, 0)
		m.Sent(1)
		m.Disconnected(fakeagent.ErrClosed)
		if got := m.atRisk(uint64(i + 1)); got != (server == killed) {
			t.Errorf("the event to %s is excused: %t", server.Address, got)
		}
	}
}
