package alertbucket

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// Held describes the files that a node has searched itself, so that a search of the bucket can leave
// out their records.
type Held struct {
	Files []HeldFile `json:"files"`
	Links []Link     `json:"links,omitempty"` // to files that the node no longer has
	Disk  uint64     `json:"disk"`            // see Life
	Since int64      `json:"since,omitempty"` // the node has left out the records before this millisecond

	// Others is a digest of the node's backlog, and of the uploads of files that it no longer has.
	// A node with Testudo 0.4 leaves it 0.
	Others uint64 `json:"others,omitempty"`
}

// Stamp returns a digest that changes if the node may have uploaded anything but the new records of
// its files. While the digest is unchanged, a search can reuse an earlier listing of the node's folder.
func (h *Held) Stamp() [sha256.Size]byte {
	text := fmt.Append(nil, h.Disk, h.Others, h.Links)
	for _, f := range h.Files {
		text = fmt.Appendln(text, f.Day, f.Token, f.Size, f.Runs)
		if f.HasBacklog() {
			text = fmt.Appendln(text, f.Unsent.First)
		}
	}
	return sha256.Sum256(text)
}

// MaxRuns bounds HeldFile.Runs.
const MaxRuns = 1000

// maxHeld bounds the files and the links of a Held together.
const maxHeld = 100_000

// IsBounded reports whether h is nil or within the limits.
func (h *Held) IsBounded() bool {
	if h == nil {
		return true
	}
	hasManyRuns := func(f HeldFile) bool { return len(f.Runs) > MaxRuns }
	return len(h.Files)+len(h.Links) <= maxHeld && !slices.ContainsFunc(h.Files, hasManyRuns)
}

// Unlimited is the size of a file that is growing, or whose size is unknown.
const Unlimited = maxOffset

// HeldFile is one file of a node.
type HeldFile struct {
	Day    int     `json:"day"`
	Token  uint64  `json:"token"`
	Size   int64   `json:"size"`
	Runs   []Run   `json:"runs,omitempty"`
	Unsent *Unsent `json:"unsent_records,omitempty"` // nil if all are uploaded
}

// HasBacklog reports whether the file has unsent records other than the running process's new ones.
// A restore may have added these records, so the bucket may have them already.
func (f *HeldFile) HasBacklog() bool {
	if f.Unsent == nil {
		return false
	}
	isGrowing := f.Size == Unlimited && len(f.Runs) > 0
	return !isGrowing || f.Unsent.First.End <= f.Runs[len(f.Runs)-1].Size
}

// Run records the size of a file when a process began to upload it. Whatever earlier runs have
// uploaded beyond that size is no longer in the file.
type Run struct {
	ID   int64 `json:"id"` // see Batch.Run
	Size int64 `json:"size"`
}

// Limit returns the offset up to which the file has the records that a run has uploaded.
func (f *HeldFile) Limit(run int64) int64 {
	limit := f.Size
	for _, later := range f.Runs {
		if later.ID > run {
			limit = min(limit, later.Size)
		}
	}
	return limit
}
