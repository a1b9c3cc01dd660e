package agentmodel

import (
	"context"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/eventmix"
)

// Mixes returns the names of the workloads.
func Mixes() []string { return []string{"fim", "inventory", "sca", "windows"} }

// maxBurst is the largest number of messages that one agent sends before another agent's
// messages arrive.
const maxBurst = 20

// Workload generates the messages of one module for many agents, which it numbers from 0
// (docs/internals/bench.md describes the mixes). Workloads with the same arguments generate the same
// messages.
type Workload struct {
	random *rand.Rand
	hosts  []*host
	// scan changes a host's data and returns the messages that report it.
	scan func(h *host) []eventmix.Event
}

// host is the data of one agent.
type host struct {
	tables []*Table
	policy *policy          // nil unless the mix is sca
	unsent []eventmix.Event // the rest of the current scan
}

// NewWorkload returns the workload named mix, which must be one of Mixes. rows is the
// initial size of each agent's file table or inventory, at least MinRows.
func NewWorkload(mix string, agents, rows int) (*Workload, error) {
	w := &Workload{random: rand.New(rand.NewPCG(1, 2))} //nolint:gosec // repeatable, not secret
	windows, err := eventmix.New("windows:1", 1)
	if err != nil {
		return nil, err
	}
	windows.Now = func() time.Time { return time.Unix(epoch, 0) }
	for seed := range uint32(agents) {
		h := new(host)
		switch mix {
		case "fim":
			h.tables, w.scan = []*Table{Files(seed, rows)}, w.scanFiles
		case "inventory":
			h.tables, w.scan = Inventory(seed, rows), w.scanInventory
		case "sca":
			h.policy = newPolicy(w.random)
			w.scan = func(h *host) []eventmix.Event { return h.policy.scan(w.random, w.random.IntN(10) == 0) }
		case "windows":
			w.scan = func(*host) []eventmix.Event { return []eventmix.Event{windows.Next()} }
		default:
			return nil, fmt.Errorf("%w: %q", eventmix.ErrMix, mix)
		}
		w.hosts = append(w.hosts, h)
	}
	return w, nil
}

// changeRows modifies some random rows of t, and replaces some others by new rows. It
// appends the events to messages.
func changeRows(random *rand.Rand, messages []eventmix.Event, t *Table, modify, replace int) []eventmix.Event {
	rows := random.Perm(t.Len())
	for _, i := range rows[:modify] {
		messages = append(messages, t.Modify(i))
	}
	// Delete from the end, so that the other indexes stay valid.
	for _, i := range slices.Backward(slices.Sorted(slices.Values(rows[modify : modify+replace]))) {
		messages = append(messages, t.Delete(i))
	}
	for range replace {
		messages = append(messages, t.Add())
	}
	return messages
}

// scanFiles modifies six files, deletes two and adds two.
func (w *Workload) scanFiles(h *host) []eventmix.Event {
	return changeRows(w.random, nil, h.tables[0], 6, 2)
}

// scanInventory modifies a third of the processes, a tenth of the ports, and the rows
// with counters. It replaces a tenth of the processes and ports, and 0.5% of the packages.
func (w *Workload) scanInventory(h *host) (messages []eventmix.Event) {
	for _, t := range h.tables {
		n := t.Len()
		switch t.kind {
		case processes:
			messages = changeRows(w.random, messages, t, n/3, n/10)
		case ports:
			messages = changeRows(w.random, messages, t, n/10, n/10)
		case packages:
			messages = changeRows(w.random, messages, t, 0, n/200)
		case system, hardware, networkInterface:
			messages = append(messages, t.Modify(0))
		}
	}
	return messages
}

// Initial yields the messages that fill the agents' empty tables, each paired with the
// agent that sends it. The messages carry the state of every row, or the first scan of the
// policy. Call it once, before Changes.
func (w *Workload) Initial() iter.Seq2[int, eventmix.Event] {
	// Each host's messages are generated one at a time, to save memory.
	type position struct{ table, row int }
	positions := make(map[*host]*position, len(w.hosts))
	for _, h := range w.hosts {
		positions[h] = new(position)
		if h.policy != nil {
			h.unsent = h.policy.scan(w.random, true)
		}
	}
	return w.interleave(func(h *host) []eventmix.Event {
		for p := positions[h]; p.table < len(h.tables); p.table, p.row = p.table+1, 0 {
			if t := h.tables[p.table]; p.row < t.Len() {
				p.row++
				return []eventmix.Event{t.State(p.row - 1)}
			}
		}
		return nil
	})
}

// Changes returns the messages of the agents' scans, each with its agent. Agents start
// scans until there are count messages, so the last scan can exceed count.
func (w *Workload) Changes(count int) iter.Seq2[int, eventmix.Event] {
	return w.interleave(func(h *host) []eventmix.Event {
		if count <= 0 {
			return nil
		}
		messages := w.scan(h)
		count -= len(messages)
		return messages
	})
}

// interleave yields the agents' messages in bursts, each from a random agent. It calls more
// to get an agent's next messages, and ends when no agent has any left.
func (w *Workload) interleave(more func(*host) []eventmix.Event) iter.Seq2[int, eventmix.Event] {
	return func(yield func(int, eventmix.Event) bool) {
		for active := w.random.Perm(len(w.hosts)); len(active) > 0; {
			at := w.random.IntN(len(active))
			h := w.hosts[active[at]]
			for range 1 + w.random.IntN(maxBurst) {
				if len(h.unsent) == 0 {
					h.unsent = more(h)
				}
				if len(h.unsent) == 0 {
					active[at], active = active[len(active)-1], active[:len(active)-1]
					break
				}
				if !yield(active[at], h.unsent[0]) {
					return
				}
				h.unsent = h.unsent[1:]
			}
		}
	}
}

// Clear empties the tables that the workload uses in the database of the agent id.
func (w *Workload) Clear(ctx context.Context, db *wdb.Conn, id agent.ID) error {
	var commands []string
	for _, t := range w.hosts[0].tables {
		commands = append(commands, t.Component()+` integrity_clear {"id":1}`)
	}
	if w.hosts[0].policy != nil {
		commands = append(commands, "sca delete_policy "+policyID, "sca delete_check "+policyID)
	}
	for _, command := range commands {
		if err := db.Do(ctx, "agent "+id.String()+" "+command); err != nil {
			return err
		}
	}
	return nil
}

// HasTables reports whether the workload's messages are stored in the agents' databases.
func (w *Workload) HasTables() bool { return w.hosts[0].policy != nil || len(w.hosts[0].tables) > 0 }

// Compare compares the data of the workload's i-th agent with the database of the agent
// that has the given id.
func (w *Workload) Compare(ctx context.Context, db *wdb.Conn, i int, id agent.ID) (Comparison, error) {
	if p := w.hosts[i].policy; p != nil {
		return p.compare(ctx, db, id)
	}
	return Compare(ctx, db, id, w.hosts[i].tables)
}
