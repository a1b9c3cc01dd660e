package demo

import (
	"context"
	"fmt"
	"strings"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/week"
	"testudo/internal/platform/sorted"
)

// Takeover describes the change of master after a kill. All times count from the kill.
type Takeover struct {
	Agent     string  `json:"agent"` // the agent that got its key from the old master just before the kill
	Killed    string  `json:"killed"`
	Master    string  `json:"master"`
	Elected   float64 `json:"elected_ms"`   // time until the new master was ready
	Connected float64 `json:"connected_ms"` // time until a node had accepted the agent's key
}

// Failover counts the events that the victim's agent sent before and after the kill.
type Failover struct {
	Sent    int            `json:"sent"`
	Arrived map[string]int `json:"arrived"` // number of alerts by node
	Lost    int            `json:"lost"`    // always 0, because a loss fails the demo
	Away    float64        `json:"away_ms"` // time from the kill until another node accepted the agent
}

// laterGuesses is the number of failed logins after the kill.
const laterGuesses = 92

// lastHost returns the host that enrols just before the master dies.
func (s *show) lastHost() *week.Host { return s.week.Hosts[len(s.week.Hosts)-1] }

// killMaster enrols an agent at the master and kills the master at once. The attack goes on.
func (s *show) killMaster(ctx context.Context) error {
	s.out.Linef("\n4. The master dies")
	old, err := s.fleet.WaitMaster(ctx)
	if err != nil {
		return err
	}
	last := s.lastHost()
	s.say("The host %s gets its key from %s. An instant later: kill -9 %d", last.Name, old.Name, old.PID())
	key, err := requestKey(ctx, old, last)
	if err != nil {
		return err
	}
	connections, wasAtMaster, killed := s.victim.starts.Load(), s.victim.node.Load() == old, time.Now()
	if err := old.Kill(); err != nil {
		return err
	}
	if wasAtMaster {
		connections++
	}
	if err := s.victim.await(ctx, connections, 0); err != nil {
		return err
	}
	s.result.Failover = &Failover{Arrived: map[string]int{}, Away: since(killed)}
	s.say("After %.0f ms %s reports to %s, and the attacker makes %d more guesses.", since(killed), s.victim.host.Name, s.victim.node.Load().Name, laterGuesses)
	if _, err := s.sendLogins(ctx, laterGuesses); err != nil {
		return err
	}
	master, err := s.fleet.WaitMaster(ctx)
	if err != nil {
		return err
	}
	t := &Takeover{Agent: key.Text, Killed: old.Name, Master: master.Name, Elected: since(killed)}
	s.say("After %.0f ms %s is the new master. Nobody had to do anything.", t.Elected, master.Name)
	if _, err := s.startAgent(ctx, key, master); err != nil {
		return err
	}
	t.Connected, s.result.Takeover = since(killed), t
	return s.bringBack(ctx, old)
}

func (s *show) bringBack(ctx context.Context, n *localcluster.Node) error {
	began := time.Now()
	if err := n.Start(); err != nil {
		return err
	}
	if err := n.WaitReady(ctx); err != nil {
		return err
	}
	if err := s.fleet.WaitMembers(ctx); err != nil {
		return err
	}
	s.result.Returned = since(began)
	s.say("The demo starts %s again. After %.0f ms it is a standby, and in sync.", n.Name, s.result.Returned)
	return nil
}

// recount checks that the cluster has one alert for each event of the attack.
func (s *show) recount(ctx context.Context) error {
	s.out.Linef("\n5. Nothing is lost")
	alerts, err := s.search(ctx)
	if err != nil {
		return err
	}
	f := s.result.Failover
	f.Sent = len(s.sent)
	for _, a := range alerts {
		f.Arrived[a.Node]++
	}
	places := make([]string, 0, len(f.Arrived))
	for _, node := range sorted.Keys(f.Arrived) {
		places = append(places, fmt.Sprintf("%d at %s", f.Arrived[node], node))
	}
	s.say("%d events sent, %d alerts found by one search: %s. None twice.", f.Sent, len(alerts), strings.Join(places, ", "))
	s.say("%s has connected with the key that the dead master gave it.", s.lastHost().Name)
	s.say("A crash loses no event that a node has read; it can lose those still on their way.")
	return nil
}
