package filestate

import (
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
	previous := ""
	for r := range rows {
		if r.File <= previous {
			return summary{}, fmt.Errorf("%w: %q follows %q", ErrSnapshot, r.File, previous)
		}
		if !r.State.Valid() {
			return summary{}, fmt.Errorf("%w: %q has state %q", ErrSnapshot, r.File, r.State)
		}
		previous = r.File
		sum.add(seed, r, 1)
	}
	return sum, nil
}

// add counts a row n times; -1 takes it out again. It ignores the zero Row.
func (sum *summary) add(seed maphash.Seed, r Row, n int) {
	if r.State == "" {
		return
	}
	sum.rows += n
	if sum.counts[r.State] += n; sum.counts[r.State] == 0 {
		delete(sum.counts, r.State)
	}
	if r.State != ToBeDeleted {
		sum.names += uint64(n) * maphash.String(seed, r.File)
	}
	sum.fingerprint += uint64(n) * maphash.Comparable(seed, r.change(0))
}

// change returns the change that stores r with the given time. A Row without a State deletes its
// file.
func (r Row) change(since int64) change {
	return change{file: r.File, state: r.State, digest: r.Digest, reason: cleanReason(r.Reason), since: since}
}

// changeAt is like change, with the row's own time if it has one.
func (r Row) changeAt(now int64) change {
	if !r.Since.IsZero() {
		return r.change(r.Since.UnixMilli())
	}
	return r.change(now)
}
