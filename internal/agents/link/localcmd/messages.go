package localcmd

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/platform/logging"
)

// response is a parsed datagram from queue/alerts/ar:
//
//	(LOCATION) [SOURCE] XYZ ID TEXT
//
// X, Y and Z are one-letter flags. They select the recipients and say whether TEXT is
// an active response.
type response struct {
	toAll   bool
	id      string // id of the receiving agent, unless toAll is set
	message []byte // message to send to the agents, including the "#!-" prefix
}

// parseResponse parses a datagram. ok is false if it is malformed or has no recipient.
func parseResponse(datagram []byte) (r response, ok bool) {
	if end := bytes.IndexByte(datagram, 0); end >= 0 {
		datagram = datagram[:end]
	}
	_, rest, location := bytes.Cut(datagram, []byte(") "))
	_, rest, source := bytes.Cut(rest, []byte("] "))
	who, rest, letters := bytes.Cut(rest, []byte(" "))
	id, text, some := bytes.Cut(rest, []byte(" "))
	if !location || !source || !letters || !some || datagram[0] != '(' || len(who) != 3 {
		return r, false
	}
	mark := "#!-execd "
	if who[1] == '!' {
		mark = "#!-"
	}
	r = response{toAll: who[0] == 'A', id: string(id), message: append([]byte(mark), text...)}
	return r, r.toAll || who[1] == 'R' || who[2] == 'S'
}

// respond forwards an active response or another message to its agents without
// blocking.
func (s *Server) respond(datagram []byte) {
	r, ok := parseResponse(datagram)
	if !ok {
		s.dropped.NoteEach(slog.LevelError, dropMalformedResponse, "a program at queue/alerts/ar", "(1310): Invalid active response (execd) message '"+logging.Quote(string(datagram))+"'.")
		return
	}
	if !r.toAll {
		s.send(r.id, r.message, traffic.ActiveResponse)
		return
	}
	var all []string
	s.c.Sender.Connected(func(p listener.Peer) bool {
		all = append(all, p.ID)
		return true
	})
	for _, id := range all {
		s.send(id, r.message, traffic.ActiveResponse)
	}
}

func (s *Server) send(id string, message []byte, kind traffic.Kind) {
	l := pendingMessage{id, message, kind, time.Now().Add(retryTimeout)}
	if s.retries.addIfPending(l) {
		return
	}
	err := s.c.Sender.Send(id, message)
	switch {
	case errors.Is(err, listener.ErrUnknownAgent):
		s.dropped.NoteEach(slog.LevelError, dropUnknownAgent, "the analysis, to agent "+id, fmt.Sprintf("(1320): Agent '%s' not found.", logging.Quote(id)))
	case errors.Is(err, listener.ErrQueueFull) && s.retries.add(l):
	default:
		s.recordResult(id, kind, err)
	}
}

const (
	// maxPolicy is the size limit of a datagram on queue/alerts/cfgarq.
	maxPolicy  = 4096
	policyMark = "sca-dump"
)

// dumpPolicy handles a datagram "007:sca-dump…" by asking the agent to resend its
// results for a configuration assessment (SCA) policy.
func (s *Server) dumpPolicy(datagram []byte) {
	id, text, ok := strings.Cut(string(bytes.TrimRight(datagram, "\x00")), ":")
	if ok && strings.HasPrefix(text, policyMark) {
		s.send(id, []byte("#!-"+text), traffic.PolicyDump)
		return
	}
	s.dropped.Note(slog.LevelWarn, dropMalformedPolicyRequest, "a program at queue/alerts/cfgarq", "Ignored a malformed request for policy results.")
}
