package event

import (
	"strconv"
	"strings"
	"time"
)

// A message of the HTTP input may have a trailer with the data that a shipper sent beside the line:
//
//	H:NAME:LINE \0 TIME \0 FIELD \0 VALUE \0 FIELD \0 VALUE ...
//
// TIME is in Unix nanoseconds, or 0. Testudo 0.3 ends the text at the first zero byte.

// ShipperPrefix begins the names of a trailer's fields. An event can have these fields whichever
// decoder matched it.
const ShipperPrefix = "shipper."

// IsFromSender reports whether the event came through the HTTP input.
func (e *Event) IsFromSender() bool { return e.Kind == HTTPKind && e.AgentID == NodeID }

// cutTrailer returns a message without its trailer, which it stores in e.
func (e *Event) cutTrailer(message string) string {
	if len(message) < 3 || message[0] != HTTPKind || message[2] == '[' { // an agent can choose any kind
		return message
	}
	message, e.trailer, _ = strings.Cut(message, "\x00")
	return message
}

// AddTrailer completes a decoded event with its trailer's fields, time and host. The line's own host
// and an envelope's time stay.
func (e *Event) AddTrailer() {
	if e.trailer == "" {
		return
	}
	stamp, rest, _ := strings.Cut(e.trailer, "\x00")
	nanoseconds, err := strconv.ParseInt(stamp, 10, 64)
	if err == nil && nanoseconds > 0 && e.Written.IsZero() {
		e.Written = time.Unix(0, nanoseconds)
	}
	budget := e.UsedBudget()
	for rest != "" {
		var name, value string
		name, rest, _ = strings.Cut(rest, "\x00")
		value, rest, _ = strings.Cut(rest, "\x00")
		budget.Add(e, name, value)
		if name == ShipperPrefix+"host.name" && e.Hostname == e.machine && isHost(value) {
			e.Hostname = value
		}
	}
}
