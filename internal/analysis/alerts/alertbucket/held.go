package alertbucket

import (
	"slices"
)

// Held describes the files that a node has searched itself, so that a search of the bucket can leave
// out their records.
type Held struct {
	Files []HeldFile `json:"files"`
	Links []Link     `json:"links,omitempty"` // to files that the node no longer has
	Disk  uint64     `json:"disk"`            // see Life
	Since int64      `json:"since,omitempty"` // the node has left out the records before this millisecond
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
