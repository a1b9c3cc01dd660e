package removedagents

import (
	"bytes"
	"cmp"
	"context"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

// State declares the table. Its records are blocks, by keyOf.
var State = &ledger.Declaration{
	Name:            "removed",
	Holds:           "the last groups of removed agents",
	Storage:         ledger.NodeTable,
	OnWorkers:       true,
	OnRestore:       ledger.Merge("joined with the backup's", joinBackup),
	IfLost:          "The other nodes send theirs. Otherwise those agents' alerts match no group, and searches say so.",
	IfUnreadable:    ledger.SetAside,
	WhileUnreadable: "The alerts of removed agents may match no group.",
	Check:           checkBlock,
	IsLarge:         true,
}

func joinBackup(r ledger.Restore) (ledger.Records, bool) {
	joined := ledger.Records{}
	maps.Copy(joined, r.Present)
	for key, value := range r.Backup {
		joined[key] = block(joined[key]).merged(value)
	}
	return joined, r.IsCurrent
}

const (
	// MaxBytes bounds the table. It is enough for about 600,000 agents with consecutive ids.
	MaxBytes = 8 << 20
	// blockOverhead is added to the size of each block, which bounds their number.
	blockOverhead = 128

	retryTime = 10 * time.Second
)

// Table is one node's record of the removed agents. A change takes effect even if it can't be
// written; the ledger.Store then raises a condition, and Run tries again. Table is safe for concurrent use.
type Table struct {
	store    *ledger.Store // nil if the table is only in memory
	maxBytes int

	writing  sync.Mutex      // guards the next three fields; its holder may read blocks without mu
	isLoaded bool            // blocks has the stored records
	unsaved  map[string]bool // the keys of the blocks that the store lacks
	size     int

	mu      sync.RWMutex
	blocks  ledger.Records
	changed wakeup.Broadcast
}

// Open returns the table in a store of State. If the store is unreadable, the table begins empty.
func Open(ctx context.Context, store *ledger.Store) *Table {
	t := InMemory(nil)
	t.store = store
	t.save(ctx)
	return t
}

// InMemory returns a table with the given records of State. It saves nothing.
func InMemory(records ledger.Records) *Table {
	t := &Table{maxBytes: MaxBytes, unsaved: map[string]bool{}, blocks: ledger.Records{}}
	t.apply(records)
	return t
}

// Run repeats failed reads and writes until ctx ends.
func (t *Table) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		changed := t.Changed()
		t.writing.Lock()
		isSaved := t.save(ctx)
		t.writing.Unlock()
		if isSaved {
			wakeup.Wait(ctx, changed)
		} else {
			lifecycle.Sleep(ctx, retryTime)
		}
	}
	return nil
}

// Changed returns a channel that is closed at the next change.
func (t *Table) Changed() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changed.Next()
}

// Records returns a copy of all records.
func (t *Table) Records() ledger.Records {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return maps.Clone(t.blocks)
}

// Sums returns a checksum of each record.
func (t *Table) Sums() map[string]uint64 {
	sums := map[string]uint64{}
	for key, value := range t.Records() {
		hash := fnv.New64a()
		_, _ = hash.Write(value) // can't fail
		sums[key] = hash.Sum64()
	}
	return sums
}

// Holders returns the removed agents that have had an id.
func (t *Table) Holders(id agent.ID) []Agent {
	t.mu.RLock()
	b := block(t.blocks[keyOf(id)])
	t.mu.RUnlock()
	return b.holders(id)
}

// HasAgents reports whether the table has any removed agent.
func (t *Table) HasAgents() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return len(t.blocks) > 0
}

// Add records agents that this node is about to forget, and waits for the write to disk. A worker's record never
// replaces a master's. A record without groups never replaces an existing record.
func (t *Table) Add(ctx context.Context, agents []Agent, isMaster bool) {
	byKey := map[string][]Agent{}
	for _, a := range agents {
		if isMaster {
			a = a.revised(a.Groups)
		}
		byKey[keyOf(a.ID)] = append(byKey[keyOf(a.ID)], a)
	}
	choose := func(old, added Agent) Agent {
		wouldOverruleMaster := !isMaster && old.revision > 0
		switch {
		case added.Groups == "" || wouldOverruleMaster:
			return old
		case isMaster:
			return old.revised(added.Groups)
		}
		return added
	}
	t.change(ctx, func(changes ledger.Records) {
		for key, added := range byKey {
			changes[key] = block(t.blocks[key]).with(added, time.Now().Unix(), choose)
		}
	})
}

// ForgetGroup takes all removed agents out of a group. Call it when an operator creates a group, which
// mustn't inherit them from an earlier group with its name. A deletion is too early, because a restore may undo it.
func (t *Table) ForgetGroup(ctx context.Context, name string) {
	t.change(ctx, func(changes ledger.Records) {
		for key, value := range t.blocks {
			b := block(value)
			if !bytes.Contains(b.lists(), []byte(name)) {
				continue
			}
			agents := b.all()
			for i, a := range agents {
				groups := strings.Split(a.Groups, ",")
				if at := slices.Index(groups, name); at >= 0 {
					agents[i] = a.revised(strings.Join(slices.Delete(groups, at, at+1), ","))
				}
			}
			changes[key] = newBlock(agents, b.latest())
		}
	})
}

// Source is the node from which records come.
type Source int

// The sources of Table.Merge.
const (
	// Master wins, unless this node has a newer record.
	Master Source = iota
	// Worker wins only with a newer record.
	Worker
	// RestrictedWorker may only add agents, and only while the table is less than half full. So it can neither
	// change nor evict a record.
	RestrictedWorker
)

// Merge adds the records of another node. It fails, and changes nothing, if a record is malformed.
func (t *Table) Merge(ctx context.Context, records ledger.Records, from Source) error {
	for key, value := range records {
		if err := checkPeersBlock(key, value); err != nil {
			return err
		}
	}
	t.change(ctx, func(changes ledger.Records) {
		room := t.maxBytes/2 - t.size
		for key, value := range records {
			ours, theirs := block(t.blocks[key]), block(value)
			switch from {
			case Master:
				changes[key] = theirs.merged(ours)
			case Worker:
				changes[key] = ours.merged(theirs)
			case RestrictedWorker:
				latest := cmp.Or(ours.latest(), min(theirs.latest(), time.Now().Unix()))
				next := ours.with(theirs.all(), latest, preferOld)
				room -= sizeOf(next) - sizeOf(ours)
				if room >= 0 {
					changes[key] = next
				}
			}
		}
	})
	return nil
}

// checkPeersBlock is like checkBlock, and also checks that the block belongs to its key.
func checkPeersBlock(key string, value []byte) error {
	if err := checkBlock(key, value); err != nil {
		return err
	}
	b := block(value)
	if b.len() == 0 || keyOf(b.entry(0).ID) != key || keyOf(b.entry(b.len()-1).ID) != key {
		return errMalformed
	}
	return nil
}

// change calls edit to collect the changed blocks. It then applies and saves them.
func (t *Table) change(ctx context.Context, edit func(changes ledger.Records)) {
	t.writing.Lock()
	defer t.writing.Unlock()
	changes := ledger.Records{}
	edit(changes)
	maps.DeleteFunc(changes, func(key string, value []byte) bool { return bytes.Equal(value, t.blocks[key]) })
	t.trim(changes)
	if len(changes) == 0 {
		return
	}
	t.apply(changes)
	for key := range changes {
		t.unsaved[key] = true
	}
	t.save(ctx)
}

// trim adds deletions to changes until the table fits its bound. The blocks with the oldest removals go first.
func (t *Table) trim(changes ledger.Records) {
	size := t.size
	for key, value := range changes {
		size += sizeOf(value) - sizeOf(t.blocks[key])
	}
	if size <= t.maxBytes {
		return
	}
	next := maps.Clone(t.blocks)
	maps.Copy(next, changes)
	keys := sorted.Keys(next)
	slices.SortStableFunc(keys, func(a, b string) int {
		return cmp.Or(cmp.Compare(block(next[a]).latest(), block(next[b]).latest()), cmp.Compare(len(a), len(b)))
	})
	for ; size > t.maxBytes; keys = keys[1:] {
		oldest := keys[0]
		size -= sizeOf(next[oldest])
		changes[oldest] = nil
		if t.blocks[oldest] == nil {
			delete(changes, oldest)
		}
	}
}

func sizeOf(value []byte) int {
	if value == nil {
		return 0
	}
	return len(value) + blockOverhead
}

// apply changes the blocks in memory.
func (t *Table) apply(changes ledger.Records) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for key, value := range changes {
		t.size += sizeOf(value) - sizeOf(t.blocks[key])
		t.blocks[key] = value
		if value == nil {
			delete(t.blocks, key)
		}
	}
	t.changed.Notify()
}

// save loads the stored records if it hasn't yet, and writes the unsaved ones. It reports whether
// the store is up to date. The caller holds t.writing.
func (t *Table) save(ctx context.Context) bool {
	if t.store == nil {
		return true
	}
	if !t.isLoaded {
		stored, err := t.store.Load(ctx)
		if err != nil {
			return false
		}
		for key := range t.unsaved {
			stored[key] = block(t.blocks[key]).merged(stored[key])
		}
		t.apply(stored)
		t.isLoaded = true
	}

	changes := ledger.Records{}
	for key := range t.unsaved {
		changes[key] = t.blocks[key]
	}
	if t.store.Commit(ctx, changes) != nil {
		return false
	}
	clear(t.unsaved)
	return true
}
