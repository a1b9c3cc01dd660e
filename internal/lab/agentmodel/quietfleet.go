package agentmodel

import (
	"bytes"
	"cmp"
	"iter"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"testudo/internal/lab/eventmix"
)

// The intervals of a default agent of Wazuh 4.14 on Linux, and that of a quiet host's log lines.
const (
	keepaliveInterval = 20 * time.Second
	checksumInterval  = 5 * time.Minute
	commandInterval   = 6 * time.Minute
	inventoryInterval = time.Hour
	securityInterval  = 12 * time.Hour
	logInterval       = 5 * time.Second
)

// quietLines is the mix of the log lines. A tenth of them raise an alert, as the manual's sizes assume.
const quietLines = "sshd:6,sudo:2,noise:72,web:20"

const (
	// scanGap is the time between two messages of a scan: the agent's default limit is 10 a second.
	scanGap = 100 * time.Millisecond
	// gapsBeforeChecksums separates an inventory's changes from its checksums. Wazuh has a queue for
	// each, and the checksums must not overtake the changes.
	gapsBeforeChecksums = 50
)

// QuietFleet returns a script with one run, in which default agents on quiet hosts do their
// periodic tasks (docs/internals/bench.md#the-quiet-fleet). The run has every task that begins
// within window, so the last scans end some seconds later. now is the agents' local time.
func QuietFleet(agents int, window time.Duration, now time.Time) (*Script, error) {
	p := &planner{random: newRandom(), agents: agents, window: window}
	host := newQuietHost(p.random, quietFiles, int(now.Unix()))
	s := &Script{Tables: host.copyTables()}
	s.Fill = [][]eventmix.Event{append(states(s.Tables...), host.policyResults()...), host.scanSecurity()}
	earlier := slices.Concat(host.checksums(host.files), host.checksums(host.inventory...))

	gap := min(scanGap, window/500) // a short window isn't mostly the end of its scans
	p.repeat(keepaliveInterval, func() []Message { return []Message{{}} })
	p.repeat(checksumInterval, func() []Message { return spaced(host.checksums(host.files), 0, 0) })
	p.repeat(commandInterval, func() []Message { return spaced(commandOutputs(), 0, 0) })
	p.repeat(securityInterval, func() []Message { return spaced(host.scanSecurity(), 0, gap) })
	p.repeat(inventoryInterval, func() []Message {
		changes := spaced(host.scanInventory(), 0, gap)
		later := time.Duration(len(changes)+gapsBeforeChecksums) * gap
		return append(changes, spaced(host.checksums(host.inventory...), later, gap)...)
	})
	if err := p.addLogLines(now); err != nil {
		return nil, err
	}
	slices.SortStableFunc(p.run, func(a, b Message) int { return cmp.Compare(a.Due, b.Due) })

	s.WarmUp = rehearse(p.run, earlier)
	s.Runs = [][]Message{p.run}
	return s, nil
}

// spaced returns events as messages, of which the first is due at start.
func spaced(events []eventmix.Event, start, gap time.Duration) []Message {
	messages := make([]Message, len(events))
	for i, event := range events {
		messages[i] = Message{Due: start + time.Duration(i)*gap, Event: event}
	}
	return messages
}

// planner collects the messages of a run.
type planner struct {
	random *rand.Rand
	agents int
	window time.Duration
	run    []Message
}

// turn says when an agent begins a periodic task.
type turn struct {
	due         time.Duration
	agent       int
	beginsRound bool // in a round, each agent has one turn
}

// turns yields the window's turns of a task. They are spread evenly over the interval, and each
// task has its own order of the agents.
func (p *planner) turns(interval time.Duration) iter.Seq[turn] {
	order := p.random.Perm(p.agents)
	return func(yield func(turn) bool) {
		for n := 0; ; n++ {
			due := interval * time.Duration(n) / time.Duration(p.agents)
			if due >= p.window || !yield(turn{due, order[n%p.agents], n%p.agents == 0}) {
				return
			}
		}
	}
}

// repeat adds a periodic task. nextRound returns the messages that each agent sends in a round,
// with their times since the start of its turn.
func (p *planner) repeat(interval time.Duration, nextRound func() []Message) {
	var messages []Message
	for t := range p.turns(interval) {
		if t.beginsRound {
			messages = nextRound()
		}
		for _, m := range messages {
			p.run = append(p.run, Message{t.due + m.Due, t.agent, m.Event})
		}
	}
}

func (p *planner) addLogLines(now time.Time) error {
	source, err := eventmix.New(quietLines, 1)
	if err != nil {
		return err
	}
	source.Now = func() time.Time { return now }
	for t := range p.turns(logInterval) {
		source.Host = "host-" + strconv.Itoa(t.agent)
		line := source.Next()
		line.Text = slices.Clone(line.Text)
		p.run = append(p.run, Message{t.due, t.agent, line})
	}
	return nil
}

// rehearse returns the warm-up for a run, after which nothing in the run happens for the first
// time. Each agent sends its first message from each source, and its logins and sudo commands. For
// the checksums in the run, it sends the earlier ones, which match the filled tables.
func rehearse(run []Message, earlier []eventmix.Event) (warmUp []Message) {
	type source struct {
		agent    int
		location string
	}
	seen := map[source]bool{}
	for _, m := range run {
		from := source{m.Agent, m.Event.Location}
		isFirst := !seen[from]
		seen[from] = true
		changesOrChecks := m.IsInventoryChange() || m.Event.Queue == syncQueue
		switch {
		case isFirst && changesOrChecks:
			for _, checksum := range earlier {
				if checksum.Location == from.location {
					warmUp = append(warmUp, Message{Agent: m.Agent, Event: checksum})
				}
			}
		case isFirst || namesUser(m.Event):
			warmUp = append(warmUp, Message{Agent: m.Agent, Event: m.Event})
		}
	}
	return warmUp
}

// namesUser reports whether e is a login or a sudo command, which rules report as a user's first.
func namesUser(e eventmix.Event) bool {
	return bytes.Contains(e.Text, []byte(": Accepted ")) || bytes.Contains(e.Text, []byte(" COMMAND="))
}
