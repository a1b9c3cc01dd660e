package demo

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/lab/stats"
)

// Failover counts the events that an agent sent while its worker was killed.
type Failover struct {
	Sent    int64            `json:"sent"`
	Arrived map[string]int64 `json:"arrived"` // number of alerts by node
	Lost    int64            `json:"lost"`
	Away    float64          `json:"away_ms"` // time from the kill until another worker accepted the agent
}

// loginRate is the number of logins per second that the agent reports during the
// failover.
const loginRate = 40

// failover is an agent that keeps reporting logins, each of which raises an alert.
type failover struct {
	agent *simulate.Fleet // a fleet with a single agent
	stop  func()          // stops the agent and waits for the last alerts; may be called more than once
}

// beginFailover starts sending logins to the last worker. It returns at a moment when
// every login sent so far has raised its alert.
func (s *show) beginFailover(ctx context.Context) (*failover, error) {
	s.live.disconnect() // the simulated agent below connects with the same key
	s.out.Linef("Agent %s reports a login every %d ms; each raises an alert.", s.key.Text, 1000/loginRate)
	sender, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: []agent.Key{s.key}, Servers: s.servers(), Rate: loginRate, Keepalive: time.Second, Retries: 1, RetryInterval: retryEvery,
		Homes: fleet.Homes(s.fleet.Workers()), Alerts: true, Patience: 5 * time.Second,
	})
	if err != nil {
		return nil, err
	}
	f := &failover{sender, poll.Start(ctx, sender.Run)}
	if err := poll.UntilTrue(ctx, pollInterval, func() bool { return sender.Arrived() >= loginRate/2 && sender.InFlight() == 0 }); err != nil {
		f.stop()
		return nil, fmt.Errorf("wait for the alerts of the logins: %w", err)
	}
	return f, nil
}

// awaitFailover waits until the agent is connected to another worker.
func (s *show) awaitFailover(ctx context.Context, f *failover) error {
	began := time.Now()
	if err := poll.UntilTrue(ctx, pollInterval, func() bool { return f.agent.Connections() >= 2 }); err != nil {
		return fmt.Errorf("the agent finds no other node: %w", err)
	}
	s.result.Failover = &Failover{Arrived: map[string]int64{}, Away: stats.Milliseconds(time.Since(began))}
	s.out.Linef("  agent %s fails over to %s after %.0f ms", s.key.Text, s.fleet.Workers()[len(s.fleet.Workers())-2].Name, s.result.Failover.Away)
	return nil
}

// endFailover stops the agent and prints how many of its events each node received.
func (s *show) endFailover(f *failover) error {
	f.stop()
	r, result := f.agent.Report(), s.result.Failover
	result.Sent, result.Lost = r.Sent, r.Lost+r.Excused
	s.out.Linef("The agent has sent %d logins:", r.Sent)
	for _, a := range r.Archives {
		node := filepath.Base(a.Home)
		result.Arrived[node] = a.Events
		s.out.Linef("  %4d alerts at %s", a.Events, node)
	}
	if r.Problem != "" {
		return errors.New(r.Problem)
	}
	if result.Lost > 0 {
		s.out.Linef("  %d were lost: they reached the node just before it was killed", result.Lost)
	} else {
		s.out.Linef("  none was lost, none arrived twice")
	}
	return nil
}
