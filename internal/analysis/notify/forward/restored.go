package forward

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/statefile"
)

// delivered holds the bytes that a destination has already received of each file after its position.
// A restore records them, because it joins two histories that may each have a backlog. It is immutable.
type delivered struct {
	Offsets map[string]int64 `json:"offsets"`
}

// of returns the offset at which a reader begins a file. d may be nil.
func (d *delivered) of(file string) int64 {
	if d == nil {
		return 0
	}
	return d.Offsets[file]
}

// after returns d, or nil if a reader at this position has begun all files of d.
func (d *delivered) after(at position, order fileOrder) *delivered {
	if d == nil {
		return nil
	}
	for file := range d.Offsets {
		if order.compare(file, at.File) > 0 || file == at.File && at.Offset == 0 {
			return d
		}
	}
	return nil
}

// reached returns how much of a file the destination has got.
func (s *state) reached(file string, files fileOrder) int64 {
	at := s.position
	if s.UnderWay.Alerts > 0 {
		at = s.UnderWay.End
	}
	switch order := files.compare(file, at.File); {
	case order < 0:
		return endOffset
	case order == 0:
		return max(at.Offset, s.Delivered.of(file))
	}
	return s.Delivered.of(file)
}

// ArrivalKind says how the records of a backup's day file get into a home.
type ArrivalKind int

// The kinds of arrival.
const (
	Added    ArrivalKind = iota // they become a new file
	Repaired                    // they complete the home's copy of the file
	Present                     // the home's file begins with them
)

// UnknownSize is the Arrival.Size of a compressed file that wasn't unpacked.
const UnknownSize = endOffset

// Arrival describes a day file that holds records of a backup. Names are as in package dayfile.
type Arrival struct {
	Kind    ArrivalKind
	File    string
	From    string // the file's name in the backup; "" if no position refers to it
	Size    int64  // size of the backup's records, which begin the file
	Omitted int64  // the bytes of the backup's file that other files of the home have
}

// Restore describes what a restore is about to add to a home whose node is stopped.
type Restore struct {
	Home       confine.Dir
	IsSameDisk bool              // the home's positions continue the backup's
	Archived   map[string][]byte // the backup's files for which IsPosition is true
	Orders     map[string][]byte // the backup's files for which IsOrder is true
	Arrivals   []Arrival
}

// IsOrder reports whether a path in the home holds the dayfile.Order of files that destinations read.
func IsOrder(name string) bool {
	return slices.ContainsFunc([]Source{JSON, Text, Archives}, func(s Source) bool { return name == s.orderPath() })
}

// restoreOrders holds the orders of a source's files. Each position is valid only in its own one.
type restoreOrders struct {
	own, archived fileOrder
	final         fileOrder // after the restore: the home keeps its own order, if it has one
}

func (r Restore) ordersOf(source Source, own fileOrder) restoreOrders {
	archived, _ := statefile.Decode(source.series().OrderFile(), r.Orders[source.orderPath()]) // without it, the IDs give the order
	orders := restoreOrders{own: own, archived: fileOrder{archived}, final: own}
	if _, err := r.Home.Stat(source.orderPath()); err != nil {
		orders.final = orders.archived
	}
	return orders
}

// IsPosition reports whether a path in the home is that of a destination's position.
func IsPosition(name string) bool {
	return path.Dir(name) == layout.NotifyPositions && path.Ext(name) == stateSuffix
}

// Positions returns the files to write, so that each destination gets the alerts that were waiting
// for it in the home or in the backup, and no others.
func (r Restore) Positions() (map[string][]byte, error) {
	own, hasDir := r.ownStates()
	files := map[string][]byte{}
	archived := map[string]*state{}
	for _, name := range sorted.Keys(r.Archived) {
		s, err := statefile.Decode(savedState(name), r.Archived[name])
		heir := r.heirOf(name, &s, own)
		if heir == "" {
			if _, absent := r.Home.Stat(name); absent != nil && hasDir && r.IsSameDisk {
				continue // the destination was removed since, so nothing waits for it
			}
			heir = name
			own[name] = nil
			files[name] = r.Archived[name]
		}
		if err == nil {
			archived[heir] = &s
		}
	}

	for name, s := range own {
		_, source, _ := splitStateFile(name)
		joined := r.join(source, s, archived[name])
		if joined == nil {
			continue
		}
		text, err := statefile.Encode(savedState(name), *joined)
		if err != nil {
			return nil, err
		}
		files[name] = text
	}
	return files, nil
}

// ownStates returns the home's usable positions by their paths.
func (r Restore) ownStates() (states map[string]*state, hasDir bool) {
	states = map[string]*state{}
	entries, err := fs.ReadDir(r.Home.FS(), layout.NotifyPositions)
	for _, e := range entries {
		name := path.Join(layout.NotifyPositions, e.Name())
		if s, err := statefile.Load(r.Home, savedState(name)); err == nil && IsPosition(name) && s.isValid() {
			states[name] = &s
		}
	}
	return states, err == nil
}

// heirOf returns the path of the home's position for a destination of the backup, or "". The path
// differs if the destination's settings have changed.
func (r Restore) heirOf(name string, archived *state, own map[string]*state) string {
	if own[name] != nil {
		return name
	}
	_, source, _ := splitStateFile(name)
	for _, other := range sorted.Keys(own) {
		_, otherSource, _ := splitStateFile(other)
		_, isTaken := r.Archived[other]
		if !isTaken && otherSource == source && own[other].Destination == archived.Destination {
			return other
		}
	}
	return ""
}

// join returns a destination's state after the restore, or nil if it needs no change. own and
// archived are its states in the home and in the backup; each may be nil.
func (r Restore) join(source Source, own, archived *state) *state {
	if own == nil && archived == nil {
		return nil
	}
	if own != nil && r.isReplaced(source, own.position) {
		own.position = position{File: own.File}
	}
	names, order, _ := listFiles(filepath.Join(r.Home.Name(), source.dir()), source) // the reader reports unreadable directories
	if own != nil && len(names) == 1 && order.compare(own.File, names[0]) > 0 {
		own.position = position{File: names[0]} // as in reader.moveOn, if the node has stopped before that
	}
	base := cmp.Or(own, archived)
	offsets := map[string]int64{}
	orders := r.ordersOf(source, order)
	if own == nil {
		order = orders.archived
	}
	for _, name := range names {
		offsets[name] = base.reached(name, order)
		if own == nil && dayfile.IDOf(name).Day == dayfile.IDOf(base.File).Day {
			offsets[name] = 0 // the backup's position is in other files, unless an Arrival says otherwise
		}
	}

	isChanged := false
	for _, a := range r.Arrivals {
		if source.hasFile(a.File) && (own == nil || a.Kind != Present) {
			offsets[a.File] = r.reachedIn(a, base.File, orders, own, archived)
			isChanged = true
		}
	}
	if !isChanged {
		return nil
	}
	if own != nil && archived != nil && !r.IsSameDisk {
		own.Lost.inherit(archived.Lost)
	}
	return withOffsets(*base, offsets, orders.final)
}

// isReplaced reports whether a position refers to an earlier file of its name. The node may have
// stopped before the destination noticed the new one.
func (r Restore) isReplaced(source Source, at position) bool {
	if slices.ContainsFunc(r.Arrivals, func(a Arrival) bool { return a.File == at.File }) {
		return false // the earlier content comes back
	}
	in := reader{dir: filepath.Join(r.Home.Name(), source.dir()), source: source, at: at}
	defer in.close()
	return in.hasPlainFile() && in.open(context.Background()) == nil && in.at.Offset == 0
}

// reachedIn returns how much of an arriving file a destination has got. current is the file of its position.
func (r Restore) reachedIn(a Arrival, current string, orders restoreOrders, own, archived *state) int64 {
	offset := a.Size // the records are older than the destination
	if archived != nil && a.From != "" {
		if before := archived.reached(a.From, orders.archived); before != endOffset {
			offset = min(max(before-a.Omitted, 0), a.Size)
		}
	}
	switch {
	case own != nil && a.Kind == Repaired:
		return max(offset, own.reached(a.File, orders.own))
	case own != nil && a.File == a.From && (r.IsSameDisk || a.File == current):
		offset = max(offset, min(own.reached(a.File, orders.own), a.Size))
	}
	if offset == a.Size && a.Kind == Added && dayfile.IDOf(a.File).Day < dayfile.IDOf(current).Day {
		return endOffset // the analysis won't append to it
	}
	return offset
}

// withOffsets returns s at the first file that may have undelivered records.
func withOffsets(s state, offsets map[string]int64, order fileOrder) *state {
	names := slices.SortedFunc(maps.Keys(offsets), order.compare)
	for len(names) > 1 && offsets[names[0]] == endOffset {
		delete(offsets, names[0])
		names = names[1:]
	}
	maps.DeleteFunc(offsets, func(_ string, offset int64) bool { return offset == 0 })
	s.position = position{File: names[0]}
	s.Delivered = &delivered{offsets}
	s.Trail = nil // it would lead back to the restored files
	s.Queue = nil // its alerts are folded again
	if s.UnderWay.Alerts > 0 {
		s.UnderWay.End = s.position
	}
	return &s
}
