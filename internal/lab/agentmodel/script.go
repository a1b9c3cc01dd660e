package agentmodel

import (
	"math/rand/v2"
	"slices"
	"time"

	"testudo/internal/lab/eventmix"
)

// The first byte of a message says which module has sent it.
const (
	logQueue       = '1'
	syncQueue      = '5'
	fileQueue      = '8'
	inventoryQueue = 'd'
)

// Script holds all that a fleet of agents sends. The agents are numbered from 0, and all have the
// same tables, so that copies of one database serve them all.
type Script struct {
	// Fill holds the messages that fill one agent's database. Each step must be stored before the
	// next one is sent.
	Fill [][]eventmix.Event
	// Tables holds the rows that Fill stores.
	Tables []*Table
	// WarmUp leaves a manager as if it had served these agents for a long time.
	WarmUp []Message
	// Runs holds the messages to measure. Those of a run are sorted by time.
	Runs [][]Message
}

// Message is an event or a keep-alive of a Script.
type Message struct {
	Due   time.Duration // since the start of the run
	Agent int
	Event eventmix.Event // empty for a keep-alive
}

// IsKeepalive reports whether m is a keep-alive.
func (m Message) IsKeepalive() bool { return m.Event.Queue == 0 }

// IsInventoryChange reports whether m changes a row of the inventory.
func (m Message) IsInventoryChange() bool { return m.Event.Queue == inventoryQueue }

// IsCounted reports whether a manager counts an event among those that it has analysed or
// synchronised. It doesn't count the start and the end of a scan of files.
func IsCounted(e eventmix.Event) bool { return e.Queue != 0 && e.Queue != fileQueue }

// AgentsWithTables returns, in ascending order, the agents whose databases the runs use.
func (s *Script) AgentsWithTables() (agents []int) {
	for _, run := range s.Runs {
		for _, m := range run {
			if !m.IsKeepalive() && m.Event.Queue != logQueue {
				agents = append(agents, m.Agent)
			}
		}
	}
	slices.Sort(agents)
	return slices.Compact(agents)
}

// UnchangedChecksums returns a script in which agents only repeat the checksum of their files,
// with a new id each time. In each run, they send it one after another within the given time.
func UnchangedChecksums(agents, fileCount, runs int, within time.Duration, now time.Time) *Script {
	host := newQuietHost(newRandom(), fileCount, int(now.Unix()))
	round := func() []Message {
		checksum := host.checksums(host.files)[0]
		messages := make([]Message, agents)
		for i := range messages {
			messages[i] = Message{within * time.Duration(i) / time.Duration(agents), i, checksum}
		}
		return messages
	}
	s := &Script{Fill: [][]eventmix.Event{states(host.files)}, Tables: []*Table{host.files}, WarmUp: round()}
	for range runs {
		s.Runs = append(s.Runs, round())
	}
	return s
}

func newRandom() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) } //nolint:gosec // repeatable, not secret
