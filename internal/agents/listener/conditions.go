package listener

import (
	"errors"
	"fmt"
	"syscall"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Conditions that the listener puts up for operators.
const (
	cannotAccept = "agents-not-accepted"
	manyRefused  = "agents-refused"
	eventsLost   = "agents-events-lost"
)

const (
	// examineTime is the time between two looks at the counters.
	examineTime = time.Minute
	// An agent with a wrong key tries again every 10 s. Ten of them are worth a word
	// until only five are left.
	manyRefusals = 60
	fewRefusals  = 30
)

// examined are the counters at the latest look.
type examined struct {
	acceptFailures, refused uint64
}

// watch looks at the counters until stop is closed.
func (l *Listener) watch(ticks <-chan time.Time, stop <-chan struct{}) {
	var last examined
	losses := status.Losses{Board: l.c.Health, Name: eventsLost}
	for {
		select {
		case <-stop:
			return
		case now := <-ticks:
			s := l.Statistics()
			last = l.examine(last, &s)
			losses.Update(now, s.Discarded+s.Drops, func() (detail, remedy string) { return lossText(&s), lossRemedy(&s) })
		}
	}
}

// examine raises and clears conditions by what has happened since the last look.
func (l *Listener) examine(last examined, s *Statistics) examined {
	next := examined{acceptFailures: s.AcceptFailures, refused: s.Refused[UnknownAgent] + s.Refused[WrongKey]}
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

// acceptFailed puts up that agents can't connect. A minute without a failure clears it.
func (l *Listener) acceptFailed(err error) {
	remedy := "See logs/cluster.log; agents try again by themselves."
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		remedy = "Raise the limit of open files: LimitNOFILE of the service, or 'ulimit -n' before the start. Each agent takes one."
	}
	l.c.Health.Raise(cannotAccept, status.Critical, fmt.Sprintf("Agents can't connect: %v.", err), remedy)
}
