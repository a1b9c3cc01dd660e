package simulate

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"testudo/internal/lab/poll"
)

const (
	// archivePath is where a node writes all events, if <logall_json> is on.
	archivePath = "logs/archives/archives.json"
	// AlertPath is where it writes those that raise an alert.
	AlertPath = "logs/alerts/alerts.json"
)

// arrivals reads the archives or alerts of nodes as they grow, and notes which events
// of a fleet are in them.
type arrivals struct {
	mark  []byte // what stands before the numbers of an event
	began time.Time
	tails []*tail

	mu     sync.Mutex
	agents [][]uint64 // a bit for each event
	count  int64
	twice  int64 // further occurrences of an event
	took   timings
	err    error
}

// tail is the growing file of one node.
type tail struct {
	*poll.Tail
	home  string
	count int64 // events of the fleet
}

func newArrivals(homes []string, path, mark string, agents int, began time.Time) (*arrivals, error) {
	a := &arrivals{mark: []byte(hostPrefix + mark + "-"), began: began, agents: make([][]uint64, agents)}
	for _, home := range homes {
		t, err := poll.OpenTail(filepath.Join(home, path))
		if err != nil {
			a.close()
			return nil, fmt.Errorf("read the events of a node: %w", err)
		}
		a.tails = append(a.tails, &tail{Tail: t, home: home})
	}
	return a, nil
}

func (a *arrivals) close() {
	for _, t := range a.tails {
		t.Close()
	}
}

// followEvery is how often the archives are looked at, and so how exact times are.
const followEvery = 2 * time.Millisecond

// follow reads until ctx ends.
func (a *arrivals) follow(ctx context.Context) {
	defer a.close()
	poll.Every(ctx, followEvery, func() {
		for _, t := range a.tails {
			for more := true; more; {
				more = a.readNext(t)
			}
		}
	})
}

// readNext notes the events in the next lines of a file, and reports whether there were
// any lines.
func (a *arrivals) readNext(t *tail) bool {
	text, err := t.Next()
	now := time.Since(a.began)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.err = fmt.Errorf("read the events of a node: %w", err)
	}
	for line := range bytes.Lines(text) {
		a.line(t, line, now)
	}
	return len(text) > 0
}

// line notes the event of one line, if it is one of the fleet. mu is held.
func (a *arrivals) line(t *tail, line []byte, now time.Duration) {
	// Earlier events may stand before this one, in "previous_output".
	_, text, _ := bytes.Cut(line, []byte(`"full_log":"`))
	_, rest, found := bytes.Cut(text, a.mark)
	if !found {
		return
	}
	var numbers [3]uint64 // agent, event, microseconds
	for i := range numbers {
		end := 0
		for end < len(rest) && (rest[end] >= '0' && rest[end] <= '9' || rest[end] >= 'a' && rest[end] <= 'z') {
			end++
		}
		n, err := strconv.ParseUint(string(rest[:end]), 36, 64)
		if err != nil {
			return
		}
		numbers[i], rest = n, rest[min(end+1, len(rest)):]
	}
	number, event := numbers[0], numbers[1]
	if number >= uint64(len(a.agents)) || event == 0 || event > maxEvents {
		return
	}
	t.count++
	bits := &a.agents[number]
	for uint64(len(*bits)) <= event/64 {
		*bits = append(*bits, 0)
	}
	if (*bits)[event/64]>>(event%64)&1 == 1 {
		a.twice++
		return
	}
	(*bits)[event/64] |= 1 << (event % 64)
	a.count++
	a.took.add(now - time.Duration(numbers[2])*time.Microsecond)
}

// maxEvents bounds the number of an event that is believed.
const maxEvents = 1 << 32

// has tells whether an event has arrived. mu is held.
func (a *arrivals) has(agent int, event uint64) bool {
	bits := a.agents[agent]
	return event/64 < uint64(len(bits)) && bits[event/64]>>(event%64)&1 == 1
}

// timings keep an even choice of durations.
type timings struct {
	kept  []time.Duration
	seen  int
	every int // of which one is kept
}

// timingsSize bounds timings.
const timingsSize = 1 << 16

func (s *timings) add(d time.Duration) {
	s.every = max(s.every, 1)
	if s.seen%s.every == 0 {
		s.kept = append(s.kept, d)
	}
	s.seen++
	if len(s.kept) == timingsSize {
		for i := range timingsSize / 2 {
			s.kept[i] = s.kept[2*i]
		}
		s.kept, s.every = s.kept[:timingsSize/2], 2*s.every
	}
}
