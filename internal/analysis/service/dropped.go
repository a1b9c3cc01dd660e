package service

import (
	"errors"
	"log/slog"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
)

// The reasons for which this package drops inputs.
var (
	// dropZeroByte means that an event was cut at a zero byte, as happens to logs in UTF-16.
	dropZeroByte = droppedinput.Reason{Name: "zero byte"}
	// dropLocation means that the location of an event was cut.
	dropLocation = droppedinput.Reason{Name: "location too long"}
	// dropFields means that rules don't see an event's last fields (docs/reference/inputs.md#fields-of-an-event).
	dropFields = droppedinput.Reason{Name: "too many fields"}
	// dropValue means that one value of an event or of a description was cut, because it is too long or has a zero
	// byte.
	dropValue = droppedinput.Reason{Name: "value cut"}
	// dropDeepJSON means that an event's JSON is nested too deeply. Rules see its text, but no fields.
	dropDeepJSON = droppedinput.Reason{Name: "JSON too deep"}
	// dropInvalidJSON means that an event's JSON is invalid or incomplete. Rules see its text, but no fields.
	dropInvalidJSON = droppedinput.Reason{Name: "invalid JSON"}
	// dropTooLong means that an event was cut after 64 KiB at queue/sockets/queue, or after 256 KiB at the HTTP
	// input.
	dropTooLong = droppedinput.Reason{Name: "event too long"}
	// dropUnreadable means that a shipper's record can't be read. Rules see its text, but no fields
	// (docs/reference/inputs.md#bad-records).
	dropUnreadable = droppedinput.Reason{Name: "unreadable record"}
	// dropFirewall means that a firewall event is lost, because it lacks an action, a protocol, an address or a
	// port. With analysisd.log_fw=0, rules see such events.
	dropFirewall = droppedinput.Reason{Name: "incomplete firewall event"}
	// dropUndecoded means that a message of an agent's module is malformed or can't be stored. It may still reach
	// the rules (docs/reference/modules.md#malformed-messages-and-database-failures).
	dropUndecoded = droppedinput.Reason{Name: "undecoded ", Subject: "MODULE"}
	// dropTooShort means that an event is lost, because it is too short to have a location and a text.
	dropTooShort = droppedinput.Reason{Name: "event too short"}
	// dropMalformed means that an event is lost, because it isn't in the format of events.
	dropMalformed = droppedinput.Reason{Name: "malformed event"}
	// dropCrash means that an event was skipped, because the node has crashed repeatedly while it analysed the event
	// (docs/reference/spool.md#after-a-stop-or-a-failure).
	dropCrash = droppedinput.Reason{Name: "crash"}
	// dropStopping means that local programs' events are lost, because the node stopped while the spool was full.
	dropStopping = droppedinput.Reason{Name: "node stopping"}
)

// cuts holds the reason and the log line for each way in which part of an event can be lost
// (see event.Cut).
var cuts = []struct {
	cut    event.Cut
	reason droppedinput.Reason
	line   string
}{
	{event.CutAtZero, dropZeroByte, "An event has a zero byte; the text after it is lost. If the log is in UTF-16, convert it."},
	{event.CutLocation, dropLocation, "The location of an event is too long, and was cut."},
	{event.CutFields, dropFields, "An event has more than 10,000 fields or 512 KiB of them; rules don't see the last ones. Split the event at its source."},
	{event.CutValue, dropValue, "A value of an event is too long or has a zero byte, and was cut."},
	{event.CutDeepJSON, dropDeepJSON, "The JSON of an event is nested too deeply; rules see its text, but no fields."},
	{event.CutBadJSON, dropInvalidJSON, "The JSON of an event is invalid or incomplete; rules see its text, but no fields."},
	{event.CutLength, dropTooLong, "A record that was sent over HTTP has more than 256 KiB, and was cut. Shorten it at its source."},
	{event.CutUnreadable, dropUnreadable, "A shipper's record can't be read; rules see only its text. 'testudo sources SENDER' shows a sample."},
}

// sourceOf names the sender of a message: its agent, or else its location.
func sourceOf(message string) string {
	location := message[min(2, len(message)):]
	if rest, ok := strings.CutPrefix(location, "["); ok {
		id, _, _ := strings.Cut(rest, "]")
		return "agent " + id
	}
	for i := 1; i < len(location); i++ {
		if location[i] == ':' && location[i-1] != '|' {
			return strings.ReplaceAll(location[:i], "|:", ":")
		}
	}
	return "a local program"
}

// noteDropped counts and logs a message that is dropped or cut.
func (s *Service) noteDropped(level slog.Level, reason droppedinput.Reason, line, message string, attrs ...slog.Attr) {
	s.dropped.Note(level, reason, sourceOf(message), line, append(attrs, slog.String("message", logging.Cut(message)))...)
}

// noteCuts counts and logs each loss that e.Cut records.
func (s *Service) noteCuts(e *event.Event, message string) {
	for _, c := range cuts {
		if e.Cut&c.cut != 0 {
			s.noteDropped(slog.LevelWarn, c.reason, c.line, message)
		}
	}
}

// noteFirewall reports an event that the engine has dropped.
func (s *Service) noteFirewall(message string) {
	s.noteDropped(slog.LevelWarn, dropFirewall, "Dropped a firewall event that lacks an action, a protocol, an address or a port. "+
		"Set analysisd.log_fw to 0 to let rules see such events.", message)
}

// noteUndecoded reports a module's message that is malformed or couldn't be stored.
func (s *Service) noteUndecoded(e *event.Event, from component, err error) {
	s.dropped.Note(slog.LevelError, dropUndecoded.For(moduleNames[from]), "agent "+e.AgentID, "Can't process a "+moduleNames[from]+" message.",
		slog.String("agent", logging.Cut(e.AgentID)), slog.String("err", logging.Cut(err.Error())))
}

// refuse reports a malformed message with Wazuh's error numbers, which operators search
// for.
func (s *Service) refuse(err error, message string) {
	if errors.Is(err, event.ErrShort) {
		s.noteDropped(slog.LevelError, dropTooShort, "(1222): Invalid msg", message)
		return
	}
	s.noteDropped(slog.LevelError, dropMalformed, "(1106): String not correctly formatted.", message)
}
