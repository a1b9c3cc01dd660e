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

// arrivals reads the nodes' archive or alert files as they grow, and records which of
// the events sent by a [Fleet] appear in them.
type arrivals struct {
	mark  []byte // the text that precedes an event's numbers; see hostPrefix
	began time.Time
	tails []*tail

	mu         sync.Mutex
	agents     [][]uint64 // for each agent, a bit set in which bit n means that its event n has arrived
	count      int64
	duplicates int64 // number of events that were seen more than once
	took       timings
	err        error
}

// tail reads one node's archive or alert file as it grows.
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

// followEvery is the interval at which the files are polled. It limits the precision of
// the measured latencies.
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

// recordLine records the event in a line of the file, if this fleet sent it. The caller
// holds mu.
func (a *arrivals) recordLine(t *tail, line []byte, now time.Duration) {
	// Search only from "full_log" on, because "previous_output" may quote earlier
	// events.
	_, text, _ := bytes.Cut(line, []byte(`"full_log":"`))
	_, rest, found := bytes.Cut(text, a.mark)
	if !found {
		return
	}
	var numbers [3]uint64 // agent index, event number, creation time in microseconds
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

// maxEvents is the highest event number that is accepted. It limits the size of the bit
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
	every int // sampling interval: one in this many durations is kept
}

// timingsSize is the maximum sample size. On reaching it, timings halves the sample by
// dropping every other duration.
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
