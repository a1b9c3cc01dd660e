package dayfile

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"slices"
	"syscall"

	"testudo/internal/platform/statefile"
)

const orderVersion = 1

// Order tells in which order the files of a Series were written (docs/reference/settings.md#files-of-alerts).
// That is the order of their IDs, until a change of the clock or the zone takes the date back.
// The writer never returns to a file, so a reader that follows the Order gets each record once.
// The zero value orders by ID. An Order never changes.
//
// While an Order can't be read, destinations wait at the end of their file, "alerts follow" reports a gap,
// and the node neither starts nor begins a new day's file. If all files are deleted and the date then
// goes back, a lagging destination gets the new files only if there is just one; otherwise it warns.
type Order struct {
	Version int    `json:"version"`
	Moved   []Move `json:"moved,omitempty"` // in the order of writing
	Late    []ID   `json:"late,omitempty"`  // the files that were begun after their day was signed
}

// Move says that File was written earlier than Before, although Before has the lower ID.
type Move struct {
	File   ID `json:"file"`
	Before ID `json:"before"`
}

// OrderFile describes the file of the series' Order, relative to s.Dir.
func (s Series) OrderFile() statefile.File[Order] {
	return statefile.File[Order]{Name: ".order-" + s.Ext, Mode: 0o640, Version: orderVersion}
}

// Order returns the Order of the series' files in dir. Load it after listing the files, because
// the writer saves the Order before it creates a file. If the Order's file is missing or damaged,
// the IDs give the order. An error means that the order is unknown.
func (s Series) Order(dir string) (Order, error) {
	o, err := statefile.LoadFrom(dir, s.OrderFile())
	if statefile.MustKeep(err) && !errors.Is(err, syscall.ENOTDIR) {
		return Order{}, err
	}
	return o, nil
}

// Files returns the IDs of the series' files in dir, unsorted. It omits unreadable directories.
func (s Series) Files(dir string) (ids []ID) {
	Walk(dir, func(name string, _ fs.DirEntry) {
		if id, suffix, ok := s.Parse(name); ok && suffix != ".sum" {
			ids = append(ids, id)
		}
	})
	return ids
}

// Compare orders files from the first written to the last.
func (o Order) Compare(a, b ID) int {
	placeA, rankA := o.Place(a)
	placeB, rankB := o.Place(b)
	return cmp.Or(placeA.Compare(placeB), cmp.Compare(rankA, rankB))
}

// Place returns the ID at which a file sorts, and its rank among the files with that place.
func (o Order) Place(file ID) (place ID, rank int) {
	if i := slices.IndexFunc(o.Moved, func(m Move) bool { return m.File == file }); i >= 0 {
		return o.Moved[i].Before, i
	}
	return file, math.MaxInt
}

// IsMoved reports whether a file was written before a file with a lower ID.
func (o Order) IsMoved(file ID) bool {
	place, _ := o.Place(file)
	return place != file
}

// Mentions reports whether any Move names a file.
func (o Order) Mentions(file ID) bool {
	return slices.ContainsFunc(o.Moved, func(m Move) bool { return m.File == file || m.Before == file })
}

// Then returns a copy of o in which the new file next follows the file previous. files lists the
// existing files, and the copy forgets the deleted ones. isLate says that next's day is signed already.
func (o Order) Then(previous, next ID, files []ID, isLate bool) Order {
	isGone := func(id ID) bool {
		isDeleted := id != previous && !slices.Contains(files, id)
		return isDeleted || id == next
	}
	kept := Order{
		Version: orderVersion,
		Moved:   slices.DeleteFunc(slices.Clone(o.Moved), func(m Move) bool { return isGone(m.File) }),
		Late:    slices.DeleteFunc(slices.Clone(o.Late), isGone),
	}
	if isLate {
		kept.Late = append(kept.Late, next)
	}

	// These files were written up to previous, but would sort after next.
	overtaken := slices.DeleteFunc(slices.Clone(files), func(id ID) bool {
		return id == next || kept.Compare(id, next) < 0 || kept.Compare(id, previous) > 0
	})
	slices.SortFunc(overtaken, kept.Compare)
	overtaken = slices.Compact(overtaken)
	kept.Moved = slices.DeleteFunc(kept.Moved, func(m Move) bool { return slices.Contains(overtaken, m.File) })
	for _, id := range overtaken {
		kept.Moved = append(kept.Moved, Move{File: id, Before: next})
	}
	return kept
}

// Equal reports whether o and other have the same entries.
func (o Order) Equal(other Order) bool {
	return slices.Equal(o.Moved, other.Moved) && slices.Equal(o.Late, other.Late)
}
