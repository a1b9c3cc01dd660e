package listener

import (
	"errors"
	"fmt"
	"log/slog"
	"syscall"
	"time"

	"testudo/internal/platform/status"
)

// healthInterval is how often the health conditions are updated from the counters.
const healthInterval = time.Minute

// cannotAccept means that the system fails to accept connections.
var cannotAccept = status.Declaration{
	Name:     "agents-not-accepted",
	Severity: status.Critical,
	Title:    "Agents can't connect",
}

// eventsLost means that events were lost before the analysis, within the last ten minutes.
var eventsLost = status.Declaration{
	Name:     "agents-events-lost",
	Severity: status.Warning,
	Title:    "Events of agents were lost",
}

// healthCounters holds the counter values at the previous health check.
type healthCounters struct {
	acceptFailures, drops uint64
}

// watchHealth updates the health conditions on every tick until stop is closed.
func (l *Listener) watchHealth(ticks <-chan time.Time, stop <-chan struct{}) {
	var last healthCounters
	losses := status.Losses{Health: l.c.Health, Condition: eventsLost}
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

// updateConditions raises and clears health conditions based on how the counters have
// changed since the previous check. last holds the counters from that check; the result
// holds the current ones.
func (l *Listener) updateConditions(last healthCounters, s *Statistics) healthCounters {
	next := healthCounters{acceptFailures: s.AcceptFailures, drops: s.Drops}
	if next.drops > last.drops {
		l.log.Warn("The kernel dropped datagrams of agents, whose senders are unknown. "+lossRemedy(s), slog.Uint64("datagrams", next.drops-last.drops))
	}
	if next.acceptFailures == last.acceptFailures {
		l.c.Health.Clear(cannotAccept)
	}
	return next
}

func lossText(s *Statistics) string {
	return fmt.Sprintf("Agent events lost since the start: %d because the UDP queue was full, %d rejected by the analysis, %d datagrams dropped by the kernel.",
		s.Lost[QueueFull], s.Lost[Rejected], s.Drops)
}

func lossRemedy(s *Statistics) string {
	if s.Lost[QueueFull]+s.Drops == 0 {
		return "See logs/cluster.log for the reason."
	}
	return "Switch these agents to TCP, which slows them down instead of dropping events. For UDP, raise <queue_size> in <remote> and the sysctl net.core.rmem_max."
}

// acceptFailed raises the health condition that says that agents can't connect.
// updateConditions clears it after a minute without a failure.
func (l *Listener) acceptFailed(err error) {
	remedy := "See logs/cluster.log; agents retry automatically."
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		remedy = "Raise the limit of open files (LimitNOFILE in the service, or 'ulimit -n' before starting). Each agent needs one file descriptor."
	}
	l.c.Health.Raise(cannotAccept, fmt.Sprintf("Agents can't connect: %v.", err), remedy)
}
