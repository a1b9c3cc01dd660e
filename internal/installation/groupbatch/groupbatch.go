// Package groupbatch defines the batches in which a master sends agents' groups to Testudo
// workers (docs/internals/agent-sync.md#memberships). The agent database reads and stores
// batches, and package agentgroups carries them.
package groupbatch

import (
	"encoding/binary"
	"errors"
	"math"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/setdiff"
)

const (
	// MaxEntries limits the agents in one batch.
	MaxEntries = 16384
	// MaxText is the total length of the distinct group lists at which a batch is full.
	MaxText = 512 << 10
	// LastID is the highest agent id.
	LastID agent.ID = math.MaxInt32
)

// Entry is one agent's membership.
type Entry struct {
	ID     agent.ID // above 0
	Groups string   // comma-separated, by priority; "" if the agent has no groups or doesn't exist
}

// Buckets is a set of the buckets of a setdiff.Table.
type Buckets [setdiff.Buckets / 8]byte

// BucketsOf returns the set of the given buckets.
func BucketsOf(list []int) (b Buckets) {
	for _, n := range list {
		b[n/8] |= 1 << (n % 8)
	}
	return b
}

// Has reports whether the set has the bucket of an agent.
func (b *Buckets) Has(id agent.ID) bool {
	n := uint32(id) % setdiff.Buckets
	return b[n/8]&(1<<(n%8)) != 0
}

// Scope selects the agents of some buckets with After < id <= Last.
type Scope struct {
	Buckets     Buckets
	After, Last agent.ID
}

// Has reports whether the scope selects an agent.
func (s *Scope) Has(id agent.ID) bool { return id > s.After && id <= s.Last && s.Buckets.Has(id) }

// Batch holds either the latest changes, or one piece of a repair.
type Batch struct {
	Entries []Entry // by ascending id
	// Scope is set in a piece of a repair. Its agents that aren't in Entries have no groups.
	Scope *Scope
	// Total is the sum of all the master's memberships when the batch was read.
	Total uint64
}

// The first byte of an encoded batch.
const (
	kindChanges = 1
	kindRepair  = 2
)

// ErrMalformed is returned by Decode.
var ErrMalformed = errors.New("malformed batch of memberships")

// Encode returns the batch as it is sent. Each distinct group list appears once.
func (b *Batch) Encode() []byte {
	data := binary.LittleEndian.AppendUint64([]byte{kindChanges}, b.Total)
	if s := b.Scope; s != nil {
		data[0] = kindRepair
		data = binary.AppendUvarint(binary.AppendUvarint(append(data, s.Buckets[:]...), uint64(s.After)), uint64(s.Last))
	}
	lists, previous := map[string]int{}, agent.Manager
	for _, e := range b.Entries {
		list, known := lists[e.Groups]
		if !known {
			list = len(lists)
			lists[e.Groups] = list
		}
		data = binary.AppendUvarint(binary.AppendUvarint(data, uint64(e.ID-previous)), uint64(list))
		previous = e.ID
		if !known {
			data = append(binary.AppendUvarint(data, uint64(len(e.Groups))), e.Groups...)
		}
	}
	return data
}

// Decode parses the result of Encode. The batch doesn't refer to data.
func Decode(data []byte) (b Batch, err error) {
	take := func(n int) (taken []byte) {
		if n > len(data) {
			err = ErrMalformed
			return nil
		}
		taken, data = data[:n], data[n:]
		return taken
	}
	number := func(highest int) int {
		n, size := binary.Uvarint(data)
		if size <= 0 || n > uint64(highest) {
			err = ErrMalformed
			return 0
		}
		data = data[size:]
		return int(n)
	}
	head := take(9)
	if err != nil || head[0] != kindChanges && head[0] != kindRepair {
		return Batch{}, ErrMalformed
	}
	b.Total = binary.LittleEndian.Uint64(head[1:])
	if head[0] == kindRepair {
		b.Scope = new(Scope)
		copy(b.Scope.Buckets[:], take(len(b.Scope.Buckets)))
		b.Scope.After, b.Scope.Last = agent.ID(number(int(LastID))), agent.ID(number(int(LastID)))
	}
	var lists []string
	for id := agent.Manager; err == nil && len(data) > 0; {
		step, list := number(int(LastID-id)), number(len(lists))
		if list == len(lists) {
			lists = append(lists, string(take(number(len(data)))))
		}
		if id += agent.ID(step); step == 0 || len(b.Entries) == MaxEntries || b.Scope != nil && !b.Scope.Has(id) {
			return Batch{}, ErrMalformed
		}
		b.Entries = append(b.Entries, Entry{id, lists[list]})
	}
	if err != nil {
		return Batch{}, err
	}
	return b, nil
}
