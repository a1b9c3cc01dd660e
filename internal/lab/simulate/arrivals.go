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
	// archivePath is the file in a home that holds all events, if <logall_json> is on.
	archivePath = "logs/archives/archives.json"
	// AlertPath is the file in a home that holds the alerts as JSON lines.
	AlertPath = "logs/alerts/alerts.json"
)

// arrivals follows the archive or alert files of nodes and records which of a fleet's
// events appear in them.
type arrivals struct {
	mark  []byte // the text that precedes an event's numbers; see hostPrefix
	began time.Time
	tails []*tail

	mu         sync.Mutex
	agents     [][]uint64 // per agent, a bit set of the event numbers seen
	count      int64
	duplicates int64 // number of repeated events
	took       timings
	err        error
}

// tail follows the file of one node.
type tail struct {
	*poll.Tail
	home  string
	count int64 // number of the fleet's events in this file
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

// followEvery is the polling interval for the files, and so the resolution of
// latencies.
const followEvery = 2 * time.Millisecond

// follow reads the files until ctx ends, and then closes them.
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

// readNext records the events in the next batch of lines of a file. It reports whether
// there were any lines.
func (a *arrivals) readNext(t *tail) bool {
	text, err := t.Next()
	now := time.Since(a.began)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.err = fmt.Errorf("read the events of a node: %w", err)
	}
	for line := range bytes.Lines(text) {
		a.recordLine(t, line, now)
	}
	return len(text) > 0
}

// recordLine records the event in a line, if it belongs to the fleet. The caller holds
// mu.
func (a *arrivals) recordLine(t *tail, line []byte, now time.Duration) {
	// Search only from "full_log" on, because "previous_output" may quote earlier
	// events.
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
		a.duplicates++
		return
	}
	(*bits)[event/64] |= 1 << (event % 64)
	a.count++
	a.took.add(now - time.Duration(numbers[2])*time.Microsecond)
}

// maxEvents bounds the event numbers that are accepted, and so the size of the bit
// sets.
const maxEvents = 1 << 32

// has reports whether an agent's event has arrived. The caller holds mu.
func (a *arrivals) has(agent int, event uint64) bool {
	bits := a.agents[agent]
	return event/64 < uint64(len(bits)) && bits[event/64]>>(event%64)&1 == 1
}

// timings keeps an evenly spaced sample of a series of durations, in bounded memory.
type timings struct {
	kept  []time.Duration
	seen  int
	every int // one of this many durations is kept
}

// timingsSize is the sample size at which timings drops every second duration.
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
