package agentdrops

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

const (
	// MaxLogs limits the logs in a Report. It is the default of an agent's logcollector.max_files.
	MaxLogs = 1000
	// maxDrops limits a count, so that no sum overflows.
	maxDrops = 1 << 50
	// maxReportBytes limits an encoded Report.
	maxReportBytes = 512 << 10
	// maxTrackerBytes limits the records of a Tracker. It is enough for about 50,000 agents.
	maxTrackerBytes = 8 << 20
)

// Count holds an agent's counters for one log. Both return to zero when the log is rotated.
type Count struct {
	Lines uint64 `json:"lines"`
	Drops uint64 `json:"drops"`
}

// Counts holds the counters of an agent's log collector.
type Counts struct {
	Start string           `json:"start"` // when the collector started, in the agent's local time
	Logs  map[string]Count `json:"logs"`  // only the logs with drops
}

// since returns the drops of each log that old doesn't have.
func (c Counts) since(old Counts) map[string]uint64 {
	added := map[string]uint64{}
	for name, now := range c.Logs {
		before := old.Logs[name]
		isReset := c.Start != old.Start || now.Lines < before.Lines || now.Drops < before.Drops
		if isReset {
			before = Count{}
		}
		if now.Drops > before.Drops {
			added[name] = min(now.Drops-before.Drops, maxDrops)
		}
	}
	return added
}

// Report holds the counters that an agent has just given to its node.
type Report struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Counts
}

// Loss describes the lines that an agent has dropped since its previous Loss.
type Loss struct {
	Node     string // where the agent is now
	ID, Name string
	Logs     map[string]uint64 // the number of lines, by log
}

// record holds an agent's announced counters (docs/internals/formats.md#counters-of-dropped-log-lines).
type record struct {
	Counts
	Saved int64 `json:"saved"` // in Unix seconds

	size int // encoded, in bytes
}

// Tracker remembers which drops have been announced. It opens its table with the first report.
type Tracker struct {
	Store    *ledger.Store // of Table or OwnTable
	Announce func(context.Context, Loss) error

	mu       sync.Mutex
	isLoaded bool
	records  map[string]record // by agent ID
	size     int               // of all records
}

// enter announces the new drops in r before it stores them, so a crash repeats an alert and loses none.
func (t *Tracker) enter(ctx context.Context, node string, r Report) error {
	id, err := agent.ParseID(r.ID)
	if err != nil || len(r.Logs) > MaxLogs {
		return errors.New("the report has an invalid agent ID, or too many logs")
	}
	key := id.String()

	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.isLoaded {
		t.load(ctx)
	}
	old := t.records[key].Counts
	added := r.since(old)
	if len(added) == 0 && len(r.Logs) == len(old.Logs) {
		return nil
	}
	if len(added) > 0 {
		if err := t.Announce(ctx, Loss{Node: node, ID: key, Name: r.Name, Logs: added}); err != nil {
			return err
		}
	}

	changes := t.makeRoom()
	changes[key] = t.set(key, r.Counts)
	_ = t.Store.Commit(context.WithoutCancel(ctx), changes) // the store raises a condition; an alert may come twice
	return nil
}

// load adds the stored records. While the table is unreadable, the tracker works from memory.
func (t *Tracker) load(ctx context.Context) {
	stored, err := t.Store.Load(context.WithoutCancel(ctx))
	t.isLoaded = err == nil
	if t.records == nil {
		t.records = map[string]record{}
	}
	for key, r := range ledger.DecodeJSON[record](stored) {
		if _, isNewer := t.records[key]; !isNewer {
			r.size = len(stored[key])
			t.records[key] = r
			t.size += r.size
		}
	}
}

// set replaces an agent's record in memory, and returns it encoded. An agent without drops has none.
func (t *Tracker) set(key string, c Counts) []byte {
	t.size -= t.records[key].size
	delete(t.records, key)
	if len(c.Logs) == 0 {
		return nil
	}
	r := record{Counts: c, Saved: time.Now().Unix()}
	text, _ := json.Marshal(r) // can't fail
	r.size = len(text)
	t.records[key] = r
	t.size += r.size
	return text
}

// makeRoom forgets the oldest tenth of a full tracker, and returns the changes for the store.
func (t *Tracker) makeRoom() ledger.Records {
	changes := ledger.Records{}
	if t.size < maxTrackerBytes {
		return changes
	}
	byAge := func(x, y string) int { return cmp.Compare(t.records[x].Saved, t.records[y].Saved) }
	for _, key := range slices.SortedFunc(maps.Keys(t.records), byAge) {
		if t.size < maxTrackerBytes/10*9 {
			break
		}
		changes[key] = t.set(key, Counts{})
	}
	return changes
}
