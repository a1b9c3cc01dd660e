package forward

import (
	"cmp"
	"os"
	"path"
	"path/filepath"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// Positions tells a retention which files the destinations of a stopped node still need.
type Positions struct {
	all          forwarders
	isUnreadable bool // the positions can't be listed, so any file may be needed
}

// LoadPositions reads the saved positions of a home. A destination whose position is unreadable
// needs all files. mirrors holds the destinations that keep their own positions.
func LoadPositions(home string, mirrors ...Destination) (p Positions) {
	for _, d := range mirrors {
		p.all = append(p.all, &Forwarder{d: d})
	}
	entries, err := os.ReadDir(filepath.Join(home, layout.NotifyPositions))
	p.isUnreadable = err != nil && !isMissing(err) // without the directory, no destination has run
	for _, entry := range entries {
		if path.Ext(entry.Name()) != stateSuffix {
			continue
		}
		saved, _ := statefile.LoadFrom(home, savedState(path.Join(layout.NotifyPositions, entry.Name())))
		_, source, _ := splitStateFile(entry.Name())
		d := Destination{Name: cmp.Or(saved.Destination, entry.Name()), Source: source}
		p.all = append(p.all, &Forwarder{d: d, in: reader{dir: filepath.Join(home, source.dir())}, done: saved.position})
	}
	return p
}

// WaitingFor is like Pool.WaitingFor.
func (p Positions) WaitingFor(path string) []string {
	if p.isUnreadable {
		return []string{"the destinations in the unreadable " + layout.NotifyPositions}
	}
	return p.all.waitingFor(path)
}

// IsSettled returns true, because saved positions don't move.
func (Positions) IsSettled() bool { return true }

// CountDeleted does nothing. A destination reports a missing file when its node runs again.
func (Positions) CountDeleted([]string) {}
