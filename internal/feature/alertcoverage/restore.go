package alertcoverage

import (
	"slices"
	"sort"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

const restoreVersion = 1

// Restore is the note that a restore leaves on a new disk. If the master's records are as old as
// the backup, only this note tells that the node may have had later alerts.
type Restore struct {
	Version  int       `json:"version"`
	Node     string    `json:"node"`
	Made     time.Time `json:"made"` // time of the backup, rounded down to a second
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
	return statefile.Encode(restoreFile, r)
}

func lastRestore(home, node string) *Restore {
	if r, err := statefile.LoadFrom(home, restoreFile); err == nil && r.Node == node {
		return &r
	}
	return nil
}

// measureRestore sets Restore.Kept, once. The caller holds c.mu.
func (c *Catalogue) measureRestore(files []file) {
	if c.restore == nil || c.restore.Kept != 0 {
		return
	}
	r := *c.restore
	r.Kept = r.Made.UnixMilli()
	for _, f := range files {
		isFromBackup := f.First < r.Made.Add(time.Second).UnixMilli() // a new installation may have run before the restore
		if isFromBackup && f.Last.Time > r.Kept {
			f.Last = alertindex.Landmark{End: f.Last.End + 1, Time: r.Restored.UnixMilli()}
			kept, _ := c.verify(f) // after an error, the loss begins too early
			r.Kept = max(r.Kept, kept)
		}
	}
	c.restore = &r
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
	return l.Cause == alertsearch.Restored && l.Until >= r.Restored.UnixMilli()
}

// mayContinue reports whether f is another file that begins within the period of a file that was cut.
func (f file) mayContinue(cut file) bool {
	return f.Key != cut.Key && f.Day == cut.Day && cut.First <= f.First && f.First <= cut.Last.Time
}

// continues reports whether a file has the last record of a file that was cut. A restore puts the
// missing records into a file of their own if the cut file has grown again.
func (c *Catalogue) continues(id dayfile.ID, cut file) bool {
	f, err := c.dir.Open(id)
	if err != nil {
		return false
	}
	defer f.Close()
	end := sort.Search(int(c.files[id].Last.End), func(offset int) bool {
		found, _ := f.LastBefore(int64(offset) + 1) // after an error, its time is 0
		return found.Time > cut.Last.Time
	})
	found, err := f.LastBefore(int64(end))
	return err == nil && found.Sum == cut.Last.Sum
}
