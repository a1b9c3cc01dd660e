// Package eventmix generates the events that the agents of a busy site send: logins,
// sudo, system and web server logs, JSON logs, Windows events and file changes.
// Benchmarks use it to give the listener and the analysis the same load.
package eventmix

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// Logs is a mix of plain log lines, in the proportions of a site with many web
	// servers.
	Logs = "sshd:28,sudo:11,noise:20,web:41"
	// JSON is a mix of logs with one JSON object per line.
	JSON = "suricata:45,cloudtrail:25,docker:10,app:20"
	// All is a mix of log lines, Windows events and file changes.
	All = "sshd:20,sudo:8,noise:14,web:30,windows:20,syscheck:8"
)

// Event is one event as an agent sends it: QUEUE:LOCATION:TEXT.
type Event struct {
	Queue    byte   // '1' for a log line, 'f' for a Windows event, '8' for a changed file
	Location string // such as "/var/log/auth.log"
	Text     []byte // valid until the next call of Source.Next
}

// Append appends the event in the format that an agent sends to its node.
func (e Event) Append(dst []byte) []byte {
	dst = append(dst, e.Queue, ':')
	dst = append(dst, e.Location...)
	dst = append(dst, ':')
	return append(dst, e.Text...)
}

// AppendFrom appends the event in the format that a node passes to the analysis. The
// agent appears with the registered address "any".
func (e Event) AppendFrom(dst []byte, agentID, agentName string) []byte {
	dst = append(dst, e.Queue, ':', '[')
	dst = append(dst, agentID...)
	dst = append(dst, "] ("...)
	dst = append(dst, agentName...)
	dst = append(dst, ") any->"...)
	dst = append(dst, e.Location...)
	dst = append(dst, ':')
	return append(dst, e.Text...)
}

// Source generates events. It is not safe for concurrent use.
type Source struct {
	// Now supplies the events' timestamps; nil means time.Now. It is called once every
	// clockEvery events.
	Now func() time.Time
	// Host is the host name in syslog lines. New sets it to "web-01".
	Host string

	random *rand.Rand
	drawn  []*kind // the kinds of events to pick from at random; a kind with weight N appears N times
	count  int
	text   []byte
	marks  []int // positions in text; see mark
	clock  clock
}

// ErrMix is returned by New for a malformed mix.
var ErrMix = errors.New("not a mix of events")

// New returns a source of events. mix has the form "KIND:SHARE,...", as in Logs, where
// SHARE is the kind's relative weight. Kinds lists the valid kinds. Sources with the
// same seed generate the same events, apart from the timestamps.
func New(mix string, seed uint64) (*Source, error) {
	s := &Source{Host: "web-01", random: rand.New(rand.NewPCG(seed, 0))} //nolint:gosec // repeatable, not secret
	for part := range strings.SplitSeq(mix, ",") {
		name, text, _ := strings.Cut(strings.TrimSpace(part), ":")
		share, err := strconv.Atoi(text)
		k := slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })
		if k < 0 || err != nil || share < 1 || share > maxShare {
			return nil, fmt.Errorf("%w: %q; write KIND:SHARE,... with shares from 1 to %d of the kinds %s",
				ErrMix, part, maxShare, strings.Join(Kinds(), ", "))
		}
		for range share {
			s.drawn = append(s.drawn, &kinds[k])
		}
	}
	return s, nil
}

// maxShare is the largest weight that a mix may give to one kind of event. Weights are
// relative and needn't add up to any total.
const maxShare = 1000

// Kinds returns the names of the kinds of events that a mix may contain.
func Kinds() []string {
	names := make([]string, 0, len(kinds))
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Next generates the next event.
func (s *Source) Next() Event {
	if s.count%clockEvery == 0 {
		s.readClock()
	}
	s.count++
	k := s.drawn[s.random.IntN(len(s.drawn))]
	s.text, s.marks = s.text[:0], s.marks[:0]
	templates := k.templates()
	for _, p := range templates[s.random.IntN(len(templates))] {
		s.text = append(s.text, p.literal...)
		if p.fill != nil {
			s.text = p.fill(s, s.text)
		}
	}
	return Event{Queue: k.queue, Location: k.location, Text: s.text}
}
