package registrar

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/groups"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func TestEphemeralAgentReplacesNoWatchedOne(t *testing.T) {
	w := newFixture(t, withForce(replaceAll()), func(c *MasterConfig) {
		check.Must(t, groups.Create(c.Home, "ci"), groups.SetExpiry(c.Home, "ci", groups.Expiry(time.Hour)))
		c.IsEphemeral = func(id agent.ID) bool { return id == 1 }
	})
	w.enrol(t, line("runner", "G:'ci'"))
	w.enrol(t, line("runner", "G:'ci'"))
	w.enrol(t, line("web-01"))
	w.refused(t, line("web-01", "G:'ci'"))
	w.enrol(t, line("web-01", "G:'ci,default'"))
	if !strings.Contains(w.log.String(), "only for ephemeral groups") {
		t.Error(w.log)
	}
}

func TestEphemeralAgentTakesTheNameOfAStoppedOne(t *testing.T) {
	w := newFixture(t, func(c *MasterConfig) {
		check.Must(t, groups.Create(c.Home, "ci"), groups.SetExpiry(c.Home, "ci", groups.Expiry(time.Hour)))
		c.IsEphemeral = func(agent.ID) bool { return true }
	})
	w.enrol(t, line("runner", "G:'ci'"))
	w.db.setState(1, enrolment.Existing{Status: agent.Active, AddedAt: time.Now().Unix()})
	w.refused(t, line("runner", "G:'ci'"))
	w.db.setState(1, enrolment.Existing{Status: agent.Disconnected, DisconnectedAt: time.Now().Unix(), AddedAt: time.Now().Unix()})
	w.refused(t, line("runner"))
	w.enrol(t, line("runner", "G:'ci'"))
}
