package control

import (
	"testing"

	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
)

func TestStartup_FollowsTheRelease(t *testing.T) {
	h, sender, _ := newHandler(&fakeStore{})
	var refused []string
	h.c.Release = new(wazuhversion.Current)
	h.c.TooNew = func(_ agent.ID, _ listener.Peer, version string) { refused = append(refused, version) }
	startup := []byte(startupMark + `{"version":"v4.14.7"}`)
	h.Control(peer(1), startup)
	h.c.Release.Set(wazuhversion.Newest)
	h.Control(peer(1), startup)
	if replies := sender.take(); len(refused) != 1 || refused[0] != "v4.14.7" || replies[1] != string(ackMessage) {
		t.Errorf("refused %q, replied %q", refused, replies)
	}
}

// A node that presents a release before 4.6 accepts newer agents, because those managers
// never check an agent's version.
func TestStartup_EarlyReleaseAdmitsNewerAgents(t *testing.T) {
	h, sender, _ := newHandler(&fakeStore{})
	h.c.Release = wazuhversion.NewCurrent(wazuhversion.Oldest)
	h.Control(peer(1), []byte(startupMark+`{"version":"v4.14.7"}`))
	if replies := sender.take(); len(replies) != 1 || replies[0] != string(ackMessage) {
		t.Errorf("replied %q", replies)
	}
}
