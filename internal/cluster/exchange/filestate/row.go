package filestate

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"strings"
	"time"
	"unicode/utf8"

	"testudo/internal/files/manifest"
)

// State is the synchronisation state of a file on a node.
type State string

// The states of a file on a node.
const (
	Synchronized State = "synchronized"  // equal to the master's file
	Pending      State = "pending"       // differs from the master's file, which will be sent
	Failed       State = "failed"        // differs and can't be updated; see Row.Reason
	ToBeDeleted  State = "to be deleted" // not on the master
)

// States returns all states in display order.
func States() []State { return []State{Synchronized, Pending, Failed, ToBeDeleted} }

// Valid reports whether s is one of the four states.
func (s State) Valid() bool {
	switch s {
	case Synchronized, Pending, Failed, ToBeDeleted:
		return true
	}
	return false
}

// ErrSnapshot is logged, and returned by Flush, if the rows given to Set are not
// strictly ascending by file or have an unknown state. The snapshot is dropped, and the
// node keeps its previous rows.
var ErrSnapshot = errors.New("invalid snapshot of a node's files")

// maxReasonBytes limits the length of Row.Reason; longer reasons are truncated.
const maxReasonBytes = 1024

// Row is the state of one file on one node.
type Row struct {
	Node   string
	File   string // slash-separated, relative to the installation directory
	State  State
	Reason string          // why the file failed; truncated to 1024 bytes
	Digest manifest.Digest // digest of the master's file (the node's if ToBeDeleted); zero if unknown
	Since  time.Time       // when State, Digest or Reason last changed
}

// cleanReason replaces invalid UTF-8 in a reason and truncates it.
func cleanReason(s string) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	if len(s) <= maxReasonBytes {
		return s
	}
	cut := maxReasonBytes
	for !utf8.RuneStart(s[cut]) {
		cut--
	}
	return s[:cut]
}

// summary holds the row counts of a snapshot, and hashes that tell whether two
// snapshots are equal.
type summary struct {
	fingerprint uint64
	names       uint64 // hash of the file names, leaving out rows in state ToBeDeleted
	counts      map[State]int
	rows        int
}

// summarise validates a snapshot and returns its summary.
func summarise(seed maphash.Seed, rows iter.Seq[Row]) (summary, error) {
	sum := summary{counts: make(map[State]int, 4)}
	var h maphash.Hash
	h.SetSeed(seed)
	previous := ""
	for r := range rows {
		if r.File <= previous {
			return summary{}, fmt.Errorf("%w: %q follows %q", ErrSnapshot, r.File, previous)
		}
		if !r.State.Valid() {
			return summary{}, fmt.Errorf("%w: %q has state %q", ErrSnapshot, r.File, r.State)
		}
		previous = r.File
		sum.counts[r.State]++
		sum.rows++
		if r.State != ToBeDeleted {
			sum.names += maphash.String(seed, r.File)
		}
		// head holds two lengths, which keep the hashed fields apart, and the state's first
		// letter.
		var head [9]byte
		binary.BigEndian.PutUint32(head[0:], uint32(len(r.File)))
		binary.BigEndian.PutUint32(head[4:], uint32(len(r.Reason)))
		head[8] = r.State[0]
		h.Write(head[:])
		h.WriteString(r.File)
		h.Write(r.Digest[:])
		h.WriteString(r.Reason)
	}
	sum.fingerprint = h.Sum64()
	return sum, nil
}
