package agentdb

import (
	"math"
	"slices"
	"sort"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
)

// A block holds the agents whose ids differ only in the last blockBits bits. So a change moves
// at most blockSize entries, whatever the size of the fleet.
const (
	blockBits = 8
	blockSize = agentreport.BlockSize // 1 << blockBits
)

// trait is a set of an entry's flags.
type trait uint16

// Each block counts its entries for the first countedTraits flags, so that a search for one of
// them can skip the block.
const (
	traitSyncreq trait = 1 << iota
	traitGroupsPending
	traitSyncDirty
	traitConnected   // active or pending
	traitUnknownTime // see record.hasUnknownTime
	traitAlertOwed
	traitAlertSent
	traitHasIP
	traitOversized // see oversized

	countedTraits = 6
	anyTrait      = trait(0) // selects all agents
)

func (t trait) when(set bool) trait {
	if set {
		return t
	}
	return 0
}

// entry is a record as the roster stores it: 72 bytes without pointers, which the garbage
// collector needn't read.
type entry struct {
	key                           KeyHash
	fingerprint, ackedFingerprint uint64

	keepalive, addedAt, disconnectedAt uint32 // see packTime
	seq, groupsSeq                     uint32
	heardAt                            int32
	state, system, group               uint32 // indexes into the roster's tallies

	text           uint32 // offset of the name in block.text; the address follows it
	nameLen, ipLen uint16
	traits         trait
	partial        syncMark
	low            uint8 // the last bits of the id
}

func (e *entry) alert() agentreport.Alert {
	switch {
	case e.traits&traitAlertOwed != 0:
		return agentreport.AlertOwed
	case e.traits&traitAlertSent != 0:
		return agentreport.AlertSent
	}
	return agentreport.NoAlert
}

// oversized holds the values of a record if one of them doesn't fit into an entry, as the
// manager's last keep-alive doesn't.
type oversized struct {
	name, ip                           string
	keepalive, addedAt, disconnectedAt int64
}

const packedNull = math.MaxUint32

// packTime returns the nearest time that fits into an entry.
func packTime(at int64) uint32 {
	if at == nullTime {
		return packedNull
	}
	return uint32(min(max(at, 0), packedNull-1))
}

func unpackTime(at uint32) int64 {
	if at == packedNull {
		return nullTime
	}
	return int64(at)
}

// block holds the entries of up to blockSize agents. A block is never empty.
type block struct {
	base    agent.ID // the lowest id that belongs here
	counts  [countedTraits]int16
	newest  uint32          // the highest addedAt, not counting the manager
	seq     uint32          // the seq of the entry that changed last
	entries []entry         // by ascending id
	text    strings.Builder // names and addresses; only appended to, so readers may keep slices of it
	dead    int             // bytes of text that no entry uses
}

func (b *block) id(e *entry) agent.ID { return b.base + agent.ID(e.low) }

// search returns the index of an agent of this block, or the index at which it would be inserted.
func (b *block) search(id agent.ID) (i int, found bool) {
	low := uint8(id)
	if int(low) < len(b.entries) && b.entries[low].low == low {
		return int(low), true
	}
	i = sort.Search(len(b.entries), func(i int) bool { return b.entries[i].low >= low })
	return i, i < len(b.entries) && b.entries[i].low == low
}

// mayHave reports whether an entry has t, which is one counted flag or anyTrait.
func (b *block) mayHave(t trait) bool {
	for i, n := range b.counts {
		if t == 1<<i {
			return n > 0
		}
	}
	return true
}

// setTraits changes the flags of an entry.
func (b *block) setTraits(e *entry, t trait) {
	for i := range b.counts {
		b.counts[i] += int16(t>>i&1) - int16(e.traits>>i&1)
	}
	e.traits = t
}

func (b *block) texts(e *entry) (name, ip string) {
	text := b.text.String()[e.text:]
	return text[:e.nameLen], text[e.nameLen:][:e.ipLen]
}

// setTexts changes the name and the address of an entry.
func (b *block) setTexts(e *entry, name, ip string) {
	if oldName, oldIP := b.texts(e); name == oldName && ip == oldIP {
		return
	}
	b.dead += int(e.nameLen) + int(e.ipLen)
	e.text, e.nameLen, e.ipLen = uint32(b.text.Len()), uint16(len(name)), uint16(len(ip))
	b.text.WriteString(name)
	b.text.WriteString(ip)
	if b.dead > b.text.Len()/2 {
		b.compactText()
	}
}

func (b *block) compactText() {
	old := b.text.String()
	b.text.Reset()
	b.text.Grow(len(old) - b.dead)
	b.dead = 0
	for i := range b.entries {
		e := &b.entries[i]
		text := old[e.text:][:int(e.nameLen)+int(e.ipLen)]
		e.text = uint32(b.text.Len())
		b.text.WriteString(text)
	}
}

// setAddedAt changes the enrolment time of an entry.
func (b *block) setAddedAt(e *entry, at uint32) {
	lowered := at < e.addedAt && e.addedAt == b.newest
	e.addedAt = at
	if !lowered {
		b.noteAddedAt(e)
		return
	}
	b.newest = 0
	for i := range b.entries {
		b.noteAddedAt(&b.entries[i])
	}
}

func (b *block) noteAddedAt(e *entry) {
	if b.id(e) != agent.Manager {
		b.newest = max(b.newest, e.addedAt)
	}
}

// insert adds an empty entry at index i. It never reserves room for more than blockSize.
func (b *block) insert(i int, id agent.ID) {
	if n := len(b.entries); n == cap(b.entries) {
		b.entries = append(make([]entry, 0, min(max(4*n, 1), blockSize)), b.entries...)
	}
	b.entries = slices.Insert(b.entries, i, entry{low: uint8(id)})
}

// delete removes the entry at index i.
func (b *block) delete(i int) {
	e := &b.entries[i]
	b.setTraits(e, 0)
	b.setTexts(e, "", "")
	b.setAddedAt(e, 0)
	if b.entries = slices.Delete(b.entries, i, i+1); len(b.entries) < cap(b.entries)/4 {
		b.entries = slices.Clone(b.entries)
	}
}
