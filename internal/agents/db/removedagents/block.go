package removedagents

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sort"
	"strconv"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/statefile"
)

// Agent is one removed agent. Alerts identify it by its id and its name.
type Agent struct {
	ID     agent.ID
	Name   agent.NameHash
	Groups string // separated by commas

	// revision is 0 in a worker's own record, whose groups may be outdated. Each change by a master
	// raises it.
	revision uint8
}

func compareAgents(a, b Agent) int {
	return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Name, b.Name))
}

// revised returns the record with other groups, and the next revision.
func (a Agent) revised(groups string) Agent {
	a.Groups = groups
	a.revision = min(a.revision, math.MaxUint8-1) + 1
	return a
}

// isNewer reports whether a should replace b. At the same revision, a record with groups wins, because an empty
// record may come from a node that never learnt the groups.
func (a Agent) isNewer(b Agent) bool {
	return a.revision > b.revision || a.revision == b.revision && b.Groups == "" && a.Groups != ""
}

const (
	blockVersion = 1
	idsPerBlock  = 256
	headerSize   = 13 // the version, the time of the latest removal, and the number of entries
	entrySize    = 13 // the id, the name's hash, the revision, and the offset of the groups
)

// keyOf returns the key of an agent's block.
func keyOf(id agent.ID) string { return strconv.Itoa(int(id / idsPerBlock)) }

// block is one record of the table: a header, the sorted entries, and each list of groups on a line.
// Searches read it without decoding it. nil is an empty block.
type block []byte

// newBlock encodes agents, which must be sorted. latest is in seconds since 1970.
func newBlock(agents []Agent, latest int64) block {
	b := block{blockVersion}
	b = binary.LittleEndian.AppendUint64(b, uint64(latest))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(agents)))
	var lists []byte
	offsets := map[string]int{}
	for _, a := range agents {
		if _, isListed := offsets[a.Groups]; !isListed {
			offsets[a.Groups] = len(lists)
			lists = append(lists, a.Groups...)
			lists = append(lists, '\n')
		}
		b = binary.LittleEndian.AppendUint32(b, uint32(a.ID))
		b = binary.LittleEndian.AppendUint32(b, uint32(a.Name))
		b = append(b, a.revision)
		b = binary.LittleEndian.AppendUint32(b, uint32(offsets[a.Groups]))
	}
	return slices.Concat(b, lists)
}

var errMalformed = errors.New("it isn't a list of agents")

// checkBlock returns an error unless the methods of block can read value.
func checkBlock(_ string, value []byte) error {
	b := block(value)
	if len(b) > 0 && b[0] > blockVersion {
		return statefile.ErrTooNew
	}
	if len(b) < headerSize || b[0] != blockVersion {
		return errMalformed
	}
	maxEntries := (len(b) - headerSize) / entrySize
	if b.len() < 0 || b.len() > maxEntries {
		return errMalformed
	}
	lists := b.lists()
	for i := range b.len() {
		offset := b.offset(i)
		isLine := offset < uint32(len(lists)) && (offset == 0 || lists[offset-1] == '\n')
		isSorted := i == 0 || compareAgents(b.entry(i-1), b.entry(i)) < 0
		if !isLine || !isSorted {
			return errMalformed
		}
	}
	return nil
}

// latest returns the time of the block's latest removal, in seconds since 1970.
func (b block) latest() int64 {
	if b == nil {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(b[1:]))
}

func (b block) len() int {
	if b == nil {
		return 0
	}
	return int(binary.LittleEndian.Uint32(b[9:]))
}

func (b block) lists() []byte { return b[headerSize+b.len()*entrySize:] }

func (b block) offset(i int) uint32 {
	return binary.LittleEndian.Uint32(b[headerSize+i*entrySize+9:])
}

// entry returns an agent without its groups.
func (b block) entry(i int) Agent {
	e := b[headerSize+i*entrySize:]
	return Agent{
		ID:       agent.ID(binary.LittleEndian.Uint32(e)),
		Name:     agent.NameHash(binary.LittleEndian.Uint32(e[4:])),
		revision: e[8],
	}
}

// agents returns the entries that start at the index first and have an id of at most last.
func (b block) agents(first int, last agent.ID) (agents []Agent) {
	lists := map[uint32]string{} // entries share one copy of each list, which may be long
	for i := first; i < b.len() && b.entry(i).ID <= last; i++ {
		offset := b.offset(i)
		if _, isRead := lists[offset]; !isRead {
			line, _, _ := bytes.Cut(b.lists()[offset:], []byte("\n"))
			lists[offset] = string(line)
		}
		a := b.entry(i)
		a.Groups = lists[offset]
		agents = append(agents, a)
	}
	return agents
}

func (b block) all() []Agent { return b.agents(0, math.MaxInt32) }

// holders returns the agents that have had an id.
func (b block) holders(id agent.ID) []Agent {
	return b.agents(sort.Search(b.len(), func(i int) bool { return b.entry(i).ID >= id }), id)
}

// with returns a block that also has the given agents. choose decides between two records of one agent.
func (b block) with(added []Agent, latest int64, choose func(old, added Agent) Agent) block {
	agents := append(b.all(), added...)
	slices.SortStableFunc(agents, compareAgents)
	var chosen []Agent
	for _, a := range agents {
		if last := len(chosen) - 1; last >= 0 && compareAgents(chosen[last], a) == 0 {
			chosen[last] = choose(chosen[last], a)
		} else {
			chosen = append(chosen, a)
		}
	}
	return newBlock(chosen, latest)
}

// merged returns the agents of both blocks. b wins unless other has a newer record. The result keeps b's time, so
// that two nodes end with equal blocks.
func (b block) merged(other block) block {
	return b.with(other.all(), cmp.Or(b.latest(), other.latest()), preferNewer)
}

func preferNewer(old, added Agent) Agent {
	if added.isNewer(old) {
		return added
	}
	return old
}

func preferOld(old, _ Agent) Agent { return old }
