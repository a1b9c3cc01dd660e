package holdings

import (
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

const restoreVersion = 1

// Restore is the note that a restore leaves on a new disk. If the master's records are as old as
// the backup, only this note tells that the node may have had later alerts.
type Restore struct {
	Version  int       `json:"version"`
	Node     string    `json:"node"`
	Made     time.Time `json:"made"` // of the backup, rounded down to a second
	Restored time.Time `json:"restored"`
	// HasRecords is set for a fixed master, whose records come from the same backup.
	HasRecords bool `json:"has_records,omitempty"`
	// Kept is the time of the last alert that the backup had. Only a report has it.
	Kept int64 `json:"kept,omitempty"`
}

var restoreFile = statefile.File[Restore]{Name: layout.LastRestore, Version: restoreVersion}

// Encode returns the content of layout.LastRestore.
func (r Restore) Encode() ([]byte, error) {
	r.Version = restoreVersion
	return restoreFile.Encode(r)
}

func lastRestore(home, node string) *Restore {
	if r, err := restoreFile.LoadFrom(home); err == nil && r.Node == node {
		return &r
	}
	return nil
}

// measureRestore sets Restore.Kept, once. The caller holds s.mu.
func (s *Shelf) measureRestore(files []file) {
	if s.restore == nil || s.restore.Kept != 0 {
		return
	}
	r := *s.restore
	r.Kept = r.Made.UnixMilli()
	for _, f := range files {
		if f.First < r.Restored.UnixMilli() && f.Last.Time > r.Kept {
			f.Last = alertindex.Landmark{End: f.Last.End + 1, Time: r.Restored.UnixMilli()}
			kept, _ := s.verify(f) // after an error, the loss begins too early
			r.Kept = max(r.Kept, kept)
		}
	}
	s.restore = &r
}

// isNewsTo reports whether a record knows nothing of the time between the backup and the restore.
// r may be nil.
func (r *Restore) isNewsTo(known *record) bool {
	switch {
	case r == nil || known.Stopped != 0 || known.Seen >= r.Restored.UnixMilli():
		return false
	case slices.ContainsFunc(known.Losses, r.hasCaused): // a promoted worker has inherited the loss
		return false
	case r.HasRecords:
		return true
	}
	return known.Seen < r.Made.Add(time.Second).UnixMilli()
}

func (r *Restore) hasCaused(l loss) bool {
	return l.Cause == alertapi.Restored && l.Until >= r.Restored.UnixMilli()
}
