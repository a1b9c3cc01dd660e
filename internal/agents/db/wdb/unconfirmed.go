package wdb

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// maxUnconfirmedBytes limits the size of each "unconfirmed" buffer. There is one for
// agent data and one for groups.
const maxUnconfirmedBytes = 64 << 20

// errStuck is returned when one agent's record is larger than a page, so paging can
// never get past it (docs/internals/agentdb.md#sync-agent-info-get).
var errStuck = errors.New("the database has an agent whose record does not fit a page: shorten its labels")

// unconfirmed holds chunks that the database has returned and already marked as synced.
// They are delivered again, before newer chunks, until their receiver confirms them.
type unconfirmed struct {
	limit int

	mu     sync.Mutex
	chunks []unconfirmedChunk // oldest first
	bytes  int
	last   uint64 // sequence number of the newest chunk
	sent   uint64 // sequence number of the last chunk that deliver returned
	warned bool   // the buffer was already full at the last call of size
}

type unconfirmedChunk struct {
	number uint64
	text   []byte
	agents int
}

func newUnconfirmed() unconfirmed { return unconfirmed{limit: maxUnconfirmedBytes} }

// add appends a chunk. A chunk without agents carries only the global group hash, so it
// replaces any earlier chunk without agents.
func (k *unconfirmed) add(text []byte, agents int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if agents == 0 {
		k.chunks = slices.DeleteFunc(k.chunks, func(c unconfirmedChunk) bool {
			if c.agents == 0 {
				k.bytes -= len(c.text)
			}
			return c.agents == 0
		})
	}
	k.last++
	k.chunks = append(k.chunks, unconfirmedChunk{k.last, text, agents})
	k.bytes += len(text)
}

// size returns the number of agents in the buffer. full is true if one more reply from
// the database might exceed the buffer's limit. first is true if the buffer has become
// full since the previous call.
func (k *unconfirmed) size() (agents int, full, first bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.chunks {
		agents += c.agents
	}
	full = k.bytes+replyBytes > k.limit
	first = full && !k.warned
	k.warned = full
	return agents, full, first
}

// deliver returns chunks, oldest first, until they contain at least maxAgents agents; 0
// means no limit. more is true if chunks are left. The returned chunks stay in the
// buffer until the caller calls confirm.
func (k *unconfirmed) deliver(maxAgents int) (texts [][]byte, more bool, confirm func(context.Context) error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	var upTo uint64
	agents := 0
	for _, c := range k.chunks {
		if maxAgents > 0 && agents >= maxAgents {
			more = true
			break
		}
		agents += c.agents
		texts = append(texts, c.text)
		upTo = c.number
	}
	k.sent = upTo
	return texts, more, func(context.Context) error {
		k.drop(upTo)
		return nil
	}
}

// delivered returns the unconfirmed chunks of the last call of deliver.
func (k *unconfirmed) delivered() []unconfirmedChunk {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(k.chunks), func(c unconfirmedChunk) bool { return c.number > k.sent })
}

// replace overwrites the chunk that has the same sequence number as c. If c has no agents,
// it removes that chunk instead.
func (k *unconfirmed) replace(c unconfirmedChunk) {
	k.mu.Lock()
	defer k.mu.Unlock()
	i := slices.IndexFunc(k.chunks, func(old unconfirmedChunk) bool { return old.number == c.number })
	if i < 0 {
		return
	}
	k.bytes -= len(k.chunks[i].text)
	if c.agents == 0 {
		k.chunks = slices.Delete(k.chunks, i, i+1)
		return
	}
	k.chunks[i], k.bytes = c, k.bytes+len(c.text)
}

// drop removes the chunks with sequence numbers up to and including upTo.
func (k *unconfirmed) drop(upTo uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	n := 0
	for n < len(k.chunks) && k.chunks[n].number <= upTo {
		k.bytes -= len(k.chunks[n].text)
		n++
	}
	k.chunks = append(k.chunks[:0:0], k.chunks[n:]...)
}
