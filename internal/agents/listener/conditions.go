package listener

import (
	"errors"
	"fmt"
	"syscall"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Names of the health conditions that the listener raises.
const (
	cannotAccept = "agents-not-accepted"
	manyRefused  = "agents-refused"
	eventsLost   = "agents-events-lost"
)

const (
	// healthInterval is how often the health conditions are updated from the counters.
	healthInterval = time.Minute
	// The manyRefused condition is raised at manyRefusals per minute and cleared below
	// fewRefusals. An agent with a wrong key retries every 10 s, so these correspond to
	// ten and five agents.
	manyRefusals = 60
	fewRefusals  = 30
)

// healthCounters holds the counter values at the previous health check.
type healthCounters struct {
	acceptFailures, refused uint64
}

// watchHealth updates the health conditions on every tick until stop is closed.
func (l *Listener) watchHealth(ticks <-chan time.Time, stop <-chan struct{}) {
	var last healthCounters
	losses := status.Losses{Board: l.c.Health, Name: eventsLost}
	for {
		select {
		case <-stop:
			return
		case now := <-ticks:
			s := l.Statistics()
			last = l.updateConditions(last, &s)
			losses.Update(now, s.Discarded+s.Drops, func() (detail, remedy string) { return lossText(&s), lossRemedy(&s) })
		}
	}
}

// updateConditions raises and clears conditions based on how the counters have changed
// since last, and returns their current values.
func (l *Listener) updateConditions(last healthCounters, s *Statistics) healthCounters {
	next := healthCounters{acceptFailures: s.AcceptFailures, refused: s.Refused[UnknownAgent] + s.Refused[WrongKey]}
	if next.acceptFailures == last.acceptFailures {
		l.c.Health.Clear(cannotAccept)
	}
	switch refused := next.refused - last.refused; {
	case refused >= manyRefusals:
		l.c.Health.Raise(manyRefused, status.Warning,
			fmt.Sprintf("%d messages of agents without a valid key were refused within a minute. The last: %s", refused, logging.Cut(*l.keyRefusal.Load())),
			"Enrol these agents again. If this is a worker, see in 'testudo ctl why' whether it has the master's client.keys.")
	case refused < fewRefusals:
		l.c.Health.Clear(manyRefused)
	}
	return next
}

func lossText(s *Statistics) string {
	return fmt.Sprintf("Events of agents were lost since the start: %d because the queue for UDP was full, %d that the analysis rejected, %d datagrams that the system dropped.",
		s.Lost[QueueFull], s.Lost[Rejected], s.Drops)
}

func lossRemedy(s *Statistics) string {
	if s.Lost[QueueFull]+s.Drops == 0 {
		return "See logs/cluster.log for the reason."
	}
	return "Let these agents connect over TCP, which holds them back instead. For UDP, raise <queue_size> in the section <remote>, and net.core.rmem_max of the system."
}

// acceptFailed raises the condition that agents can't connect. updateConditions clears
// it after a minute without a failure.
func (l *Listener) acceptFailed(err error) {
	remedy := "See logs/cluster.log; agents try again by themselves."
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		remedy = "Raise the limit of open files: LimitNOFILE of the service, or 'ulimit -n' before the start. Each agent takes one."
	}
	l.c.Health.Raise(cannotAccept, status.Critical, fmt.Sprintf("Agents can't connect: %v.", err), remedy)
}
