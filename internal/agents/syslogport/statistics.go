package syslogport

import (
	"fmt"
	"time"

	"testudo/internal/platform/udpsock"
)

// Loss is why messages are lost.
type Loss uint8

// Losses, as Statistics count them.
const (
	TooLong   Loss = iota // more than 64 KiB without an end of line
	QueueFull             // they came by UDP, faster than the analysis takes them
	Rejected              // the analysis returned an error, or the node stopped
	losses
)

// String is the reason in lower case.
func (l Loss) String() string { return [...]string{"too long", "queue full", "rejected"}[l] }

// Statistics are the counters of a Port since its start.
type Statistics struct {
	Messages    uint64         // given to the analysis
	Lost        [losses]uint64 // messages, by Loss
	Drops       uint64         // datagrams that the system dropped because we read too slowly
	Refused     uint64         // datagrams and connections from addresses that aren't allowed
	TooMany     uint64         // connections closed because there were too many
	Connections int            // open now
}

// Statistics returns the counters.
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

// Lost returns how many messages were lost, those not counted that the system dropped.
func (p *Port) Lost() (sum uint64) {
	for i := range p.lost {
		sum += p.lost[i].Load()
	}
	return sum
}

// examineTime is the time between two looks at the counters.
const examineTime = time.Minute

// examine puts up that messages are lost.
func (p *Port) examine(now time.Time) {
	s := p.Statistics()
	p.losses.Update(now, p.Lost()+s.Drops, func() (detail, remedy string) {
		return fmt.Sprintf("Syslog messages at %s were lost since the start: %d were longer than 64 KiB, %d came while the queue was full, %d were rejected by the analysis, %d were dropped by the system.",
				p.Addr(), s.Lost[TooLong], s.Lost[QueueFull], s.Lost[Rejected], s.Drops),
			"Let devices send over TCP, which holds them back instead. For UDP, raise net.core.rmem_max of the system."
	})
}
