package demo

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/stats"
)

// Takeover describes the change of master after a kill. All times count from the kill.
type Takeover struct {
	Agent     string  `json:"agent"` // the agent that got its key from the old master just before the kill
	Killed    string  `json:"killed"`
	Master    string  `json:"master"`
	Elected   float64 `json:"elected_ms"`   // time until the new master was ready
	Connected float64 `json:"connected_ms"` // time until the new master accepted the agent's key
}

// lastName is the name of the agent that enrols just before the master dies.
const lastName = "tortoise-02"

// killMaster enrols an agent at the master and kills the master at once. It shows that
// the next master has the agent's key, and then restarts the old one.
func (s *show) killMaster(ctx context.Context) error {
	old := s.fleet.Master()
	s.out.Linef("Another agent, %s, gets its key from the master. Killing %s at once (kill -9 %d).", lastName, old.Name, old.PID())
	key, err := requestKey(ctx, old, lastName)
	if err != nil {
		return err
	}
	killed := time.Now()
	if err := old.Kill(); err != nil {
		return err
	}
	master, err := s.fleet.WaitMaster(ctx)
	if err != nil {
		return err
	}
	t := &Takeover{Agent: key.Text, Killed: old.Name, Master: master.Name, Elected: stats.Milliseconds(time.Since(killed))}
	s.out.Linef("  %s is the new master after %.0f ms", master.Name, t.Elected)

	last, err := startAgent(ctx, key, []fakeagent.Server{{Address: master.AgentAddress()}})
	if err != nil {
		return err
	}
	defer last.disconnect()
	if err := last.await(ctx, 1, 0); err != nil {
		return fmt.Errorf("%s doesn't accept the key of agent %s: %w", master.Name, key.Text, err)
	}
	t.Connected, s.result.Takeover = stats.Milliseconds(time.Since(killed)), t
	s.out.Linef("  agent %s still has its key: it has connected to %s with it", key.Text, master.Name)
	s.pause(ctx)

	s.out.Linef("Starting %s again.", old.Name)
	began := time.Now()
	if err := old.Start(); err != nil {
		return err
	}
	if err := old.WaitReady(ctx); err != nil {
		return err
	}
	if err := s.fleet.WaitMembers(ctx); err != nil {
		return err
	}
	s.out.Linef("  %s is back as a worker after %.0f ms, and can take over in turn", old.Name, stats.Milliseconds(time.Since(began)))
	return s.compareFiles(ctx)
}
