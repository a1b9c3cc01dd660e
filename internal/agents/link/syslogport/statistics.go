package syslogport

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"time"
)

// Loss says why a message was lost or cut, or why a sender was refused.
type Loss uint8

// The values of Loss. They are the indexes of Statistics.Lost.
const (
	TooLong    Loss = iota // cut after 64 KiB
	QueueFull              // UDP messages arrived faster than the analysis engine accepted them
	Rejected               // the analysis engine returned an error, or the node stopped
	Dropped                // dropped by the kernel, because we read too slowly
	Unfinished             // the connection broke within a message
	BadCount               // the connection lost its framing and was closed

	NotAllowed // from here on, the reasons count refused datagrams and connections, not messages
	TooMany
	Handshake
	WantsTLS
	LacksTLS
	losses
)

// reasons holds the metric label and the log line of each Loss; %s is the sender. The line
// for NotAllowed must start like Wazuh's message 1213, because operators search for it.
var reasons = [losses]struct{ label, line string }{
	TooLong:    {"too long", "Cut a syslog message from '%s' after 64 KiB. Make the device send shorter messages."},
	QueueFull:  {"queue full", "Dropped syslog from '%s', because the analysis is behind and the queue is full. Switch the device to TCP."},
	Rejected:   {"rejected", "Dropped syslog from '%s', because the analysis rejected it."},
	Dropped:    {"dropped by the system", ""},
	Unfinished: {"unfinished", "Dropped an unfinished syslog message from '%s': the connection ended within it."},
	BadCount:   {"bad count", "Closed a syslog connection from '%s' with a wrong octet count; its unread messages are lost. Make the device count bytes, or end messages with a line feed."},
	NotAllowed: {"address", "(1213): Message from '%s' not allowed. To accept its syslog, add the address to <allowed-ips> and keep it out of <denied-ips>."},
	TooMany:    {"too many", "Too many syslog connections; closed one from '%s'. Find the device that opens them."},
	Handshake:  {"handshake", "Refused syslog from '%s': the TLS handshake failed. The device must trust the node's certificate, and have its own if <tls_client_ca> is set."},
	WantsTLS:   {"TLS at plain port", "Refused syslog from '%s': the device speaks TLS, but the port doesn't. Send to a port with <protocol>tls</protocol>."},
	LacksTLS:   {"plain text at TLS port", "Refused syslog from '%s': the device sends plain text to a TLS port. Turn on TLS in the device, or send to a port with <protocol>tcp</protocol>."},
}

// String returns the reason as the label of a metric.
func (l Loss) String() string { return reasons[l].label }

// IsRefusal reports whether l counts refused datagrams and connections, not messages.
func (l Loss) IsRefusal() bool { return l >= NotAllowed }

// lose counts a loss, and logs it unless the same reason was recently logged for that
// sender.
func (p *Port) lose(why Loss, from netip.Addr, details ...slog.Attr) {
	p.lost[why].Add(1)
	p.lines[why].Log(p.log, slog.LevelWarn, fmt.Sprintf(reasons[why].line, from), details...)
}

// Statistics holds a Port's counters since it was created.
type Statistics struct {
	Messages    uint64         // messages accepted by the analysis engine
	Lost        [losses]uint64 // indexed by Loss
	Connections int            // open TCP connections
}

// Statistics returns the current counters.
func (p *Port) Statistics() Statistics {
	s := Statistics{Messages: p.messages.Load(), Connections: p.conns.Len()}
	for i := range s.Lost {
		s.Lost[i] = p.lost[i].Load()
	}
	if p.udp != nil {
		s.Lost[Dropped] = max(s.Lost[Dropped], p.udp.Drops())
	}
	return s
}

// Totals returns the number of lost or cut messages, and the number of refusals.
func (s *Statistics) Totals() (lost, refused uint64) {
	for why, count := range s.Lost {
		if Loss(why).IsRefusal() {
			refused += count
		} else {
			lost += count
		}
	}
	return lost, refused
}

// lostByNode returns the number of losses that a full spool or a stop can cause.
func (s *Statistics) lostByNode() uint64 {
	return s.Lost[QueueFull] + s.Lost[Rejected] + s.Lost[Dropped] + s.Lost[Unfinished]
}

// describeLosses lists the lost or cut messages by reason.
func (s *Statistics) describeLosses() string {
	var parts []string
	for why := range NotAllowed {
		if s.Lost[why] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", s.Lost[why], why))
		}
	}
	return strings.Join(parts, ", ")
}

// healthInterval is how often the kernel's drops are logged and the condition is updated.
const healthInterval = time.Second

// updateHealth logs datagrams that the kernel has newly dropped, and raises or clears the
// health condition for lost messages.
func (p *Port) updateHealth(now time.Time) {
	s := p.Statistics()
	if drops := s.Lost[Dropped]; p.lost[Dropped].Swap(drops) < drops {
		p.lines[Dropped].Log(p.log, slog.LevelWarn, "The kernel dropped syslog datagrams of unknown senders, because its buffer was full. "+
			"Raise the sysctl net.core.rmem_max, or switch the devices to TCP.", slog.Uint64("total", drops))
	}
	lost, _ := s.Totals()
	p.losses.Update(now, lost, func() (detail, remedy string) {
		return fmt.Sprintf("Syslog messages lost or cut at %s since the start: %s.", p.name, s.describeLosses()),
			"The log names the senders, and says what to do."
	})
}
