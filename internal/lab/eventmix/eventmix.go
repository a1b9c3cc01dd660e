// Package eventmix makes the events that the agents of a busy site send: logins,
// sudo, system and web server logs, JSON logs, Windows events, changed files.
// Measurements use it to feed the listener and the analysis with the same load.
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
	// Logs are log lines only, in the proportions of a site with many web servers.
	Logs = "sshd:28,sudo:11,noise:20,web:41"
	// JSON are logs with one JSON object a line.
	JSON = "suricata:45,cloudtrail:25,docker:10,app:20"
	// All has log lines, Windows events and changed files.
	All = "sshd:20,sudo:8,noise:14,web:30,windows:20,syscheck:8"
)

// Event is one event as an agent sends it: QUEUE:LOCATION:TEXT.
type Event struct {
	Queue    byte   // '1' for a log line, 'f' for a Windows event, '8' for a changed file
	Location string // "/var/log/auth.log"
	Text     []byte // valid until the next event of the Source
}

// Append appends the event as the message that an agent sends to its node.
func (e Event) Append(dst []byte) []byte {
	dst = append(dst, e.Queue, ':')
	dst = append(dst, e.Location...)
	dst = append(dst, ':')
	return append(dst, e.Text...)
}

// AppendFrom appends the event as a node passes it on to the analysis, on behalf of
// an agent that is registered with the address any.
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

// Source makes events. It is not safe for concurrent use.
type Source struct {
	// Now is the clock of the events; nil for time.Now. It is looked at once every
	// clockEvery events.
	Now func() time.Time
	// Host is the name of the host in lines of syslog; New sets it to "web-01".
	Host string

	random *rand.Rand
	drawn  []*kind // each kind as often as its share says
	count  int
	text   []byte
	clock  clock
}

// ErrMix is returned for a mix that can't be read.
var ErrMix = errors.New("not a mix of events")

// New returns a source of events. mix lists kinds with their shares, such as Logs;
// Kinds names them all. Sources with the same seed make the same events, but for
// their times.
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

// maxShare bounds the share of a kind.
const maxShare = 1000

// Kinds returns the names of all kinds.
func Kinds() []string {
	names := make([]string, 0, len(kinds))
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Next makes the next event.
func (s *Source) Next() Event {
	if s.count%clockEvery == 0 {
		s.readClock()
	}
	s.count++
	k := s.drawn[s.random.IntN(len(s.drawn))]
	s.text = s.text[:0]
	for _, p := range k.templates[s.random.IntN(len(k.templates))] {
		s.text = append(s.text, p.literal...)
		if p.fill != nil {
			s.text = p.fill(s, s.text)
		}
	}
	return Event{Queue: k.queue, Location: k.location, Text: s.text}
}
