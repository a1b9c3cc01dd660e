package syslogport

import (
	"fmt"
	"time"

	"testudo/internal/platform/udpsock"
)

// Loss says why messages were lost.
type Loss uint8

// Reasons for losing a message. They are the indexes of Statistics.Lost.
const (
	TooLong   Loss = iota // the line was longer than 64 KiB
	QueueFull             // UDP messages arrived faster than the analysis engine accepted them
	Rejected              // the analysis engine returned an error, or the node stopped
	losses
)

// String returns the reason in lower case.
func (l Loss) String() string { return [...]string{"too long", "queue full", "rejected"}[l] }

// Statistics holds a Port's counters since it was created.
type Statistics struct {
	Messages    uint64         // messages accepted by the analysis engine
	Lost        [losses]uint64 // lost messages, indexed by Loss
	Drops       uint64         // datagrams that the kernel dropped because we read too slowly
	Refused     uint64         // datagrams and connections from addresses that aren't allowed
	TooMany     uint64         // connections closed because the limit Config.Connections was reached
	Connections int            // open TCP connections
}

// Statistics returns the current counters.
func (p *Port) Statistics() Statistics {
	s := Statistics{Messages: p.messages.Load(), Refused: p.refusals.Load(), TooMany: p.tooMany.Load()}
	for i := range s.Lost {
		s.Lost[i] = p.lost[i].Load()
	}
	if p.udp != nil {
		s.Drops = udpsock.Drops(p.udp)
	}
	s.Connections = p.conns.Len()
	return s
}

// Lost returns the number of lost messages, excluding datagrams that the kernel
// dropped.
func (p *Port) Lost() (sum uint64) {
	for i := range p.lost {
		sum += p.lost[i].Load()
	}
	return sum
}

// healthInterval is how often the health condition is updated from the counters.
const healthInterval = time.Minute

// updateCondition raises or clears the health condition for lost messages.
func (p *Port) updateCondition(now time.Time) {
	s := p.Statistics()
	p.losses.Update(now, p.Lost()+s.Drops, func() (detail, remedy string) {
		return fmt.Sprintf("Syslog messages lost at %s since the start: %d longer than 64 KiB, %d because the queue was full, %d rejected by the analysis, %d dropped by the kernel.",
				p.Addr(), s.Lost[TooLong], s.Lost[QueueFull], s.Lost[Rejected], s.Drops),
			"Switch the devices to TCP, which slows them down instead of dropping messages. For UDP, raise the sysctl net.core.rmem_max."
	})
}
