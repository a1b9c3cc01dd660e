package simulate

import (
	"strconv"
	"sync"
	"time"

	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/fakeagent"
)

// hostPrefix is the prefix of the host name in a fleet's events. It is followed by the
// run id and three base-36 numbers: agent index, event number and creation time in
// microseconds. For example: sim-5a1f03c2-1-42-8z.
const hostPrefix = "sim-"

// fleetMember is one agent of a Fleet. It is also that agent's fakeagent.Watcher.
type fleetMember struct {
	*fakeagent.Agent
	f      *Fleet
	number int

	// Only the goroutine that generates events uses these fields.
	made   uint64 // events queued or sent so far
	buffer []byte

	mu      sync.Mutex
	server  fakeagent.Server // the server of the current connection
	dialled time.Time        // when the agent began to dial the current connection
	sent    uint64           // number of events written to a connection so far
	recent  []sentUntil      // when events were sent on the current connection
	risky   []span           // events sent shortly before a connection broke
}

// sentUntil records the total number of events sent by a point in time.
type sentUntil struct {
	at    time.Time
	total uint64
}

// span is an inclusive range of event numbers. Events are numbered from 1.
type span struct{ first, last uint64 }

// send generates the next event and queues it, unless the agent's buffer is full.
func (m *fleetMember) send(events *eventmix.Source) {
	host := append([]byte(hostPrefix), m.f.mark...)
	for _, n := range []uint64{uint64(m.number), m.made + 1, uint64(time.Since(m.f.began) / time.Microsecond)} {
		host = strconv.AppendUint(append(host, '-'), n, 36)
	}
	events.Host = string(host)
	m.buffer = events.Next().Append(m.buffer[:0])
	if m.Offer(m.buffer) {
		m.made++
	} else {
		m.f.tally.full.Add(1)
	}
}

// Connected counts the connection and resets the record of recent sends.
func (m *fleetMember) Connected(server fakeagent.Server, took time.Duration) {
	m.f.tally.connections.Add(1)
	m.f.tally.connected.Add(1)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.server, m.dialled = server, time.Now().Add(-took)
	m.recent = append(m.recent[:0], sentUntil{total: m.sent})
}

// Refused counts a failed connection attempt.
func (m *fleetMember) Refused(_ fakeagent.Server, err error) {
	m.f.tally.refused(outcomeOf(err, m.f.o.Keys[m.number].Name))
}

// Acknowledged records the latency of a keep-alive.
func (m *fleetMember) Acknowledged(took time.Duration) { m.f.tally.acknowledged(took) }

// Sent counts events that were written to the connection and records the time.
func (m *fleetMember) Sent(events int) {
	m.f.tally.sent.Add(int64(events))
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sent += uint64(events)
	m.recent = append(m.recent, sentUntil{now, m.sent})
	if old := m.lastSafe(now); old > 64 {
		m.recent = append(m.recent[:0], m.recent[old:]...)
	}
}

// lastSafe returns the index of the newest entry in m.recent that is older than
// FleetOptions.Risk. Events sent up to then must arrive even if the connection breaks
// now.
func (m *fleetMember) lastSafe(now time.Time) int {
	at := 0
	for at+1 < len(m.recent) && now.Sub(m.recent[at+1].at) > m.f.o.Risk {
		at++
	}
	return at
}

// Disconnected counts the end of a connection. If the connection broke, it marks the
// recently sent events as possibly lost.
func (m *fleetMember) Disconnected(err error) {
	m.f.tally.connected.Add(-1)
	if err == nil {
		return
	}
	m.f.tally.cuts.Add(1)
	m.mu.Lock()
	defer m.mu.Unlock()
	if before := m.recent[m.lastSafe(time.Now())].total; before < m.sent && m.f.o.Killed(m.server, m.dialled) {
		m.risky = append(m.risky, span{before + 1, m.sent})
	}
}
