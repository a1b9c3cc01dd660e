package forward

import (
	"maps"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
)

// trail records how far the reader of a Bulk has read each day. wazuh-analysisd records
// no dayfile.Order: after the clock was changed, it returns to earlier days or jumps
// over days that are finished. A trail never changes, so a saved state can share it.
type trail struct {
	// Since is the file in which the destination began. Earlier days are history, which
	// Filebeat may have sent.
	Since string            `json:"since"`
	Days  map[string]dayEnd `json:"days,omitempty"` // by dayOf
}

// dayEnd is where the reader has left a day. The analysis only appends to a day's last
// file, or starts one with a higher number.
type dayEnd struct {
	position
	Size uint32 `json:"size"` // size of the file then, with any unfinished record; modulo 4 GiB, as in gzip
}

func dayOf(file string) string { return dayfile.IDOf(file).Date().Format(time.DateOnly) }

// leave returns the trail after the file that ends at "at". names are the existing files.
func (t trail) leave(dir string, names []string, at position) *trail {
	if at.File == "" {
		t.Since = names[0]
		return &t
	}
	days := map[string]dayEnd{}
	oldest := dayOf(slices.MinFunc(names, fileOrder{}.compare))
	maps.Copy(days, t.Days)
	maps.DeleteFunc(days, func(day string, _ dayEnd) bool { return day < oldest })
	days[dayOf(at.File)] = dayEnd{at, uint32(plainSize(filepath.Join(dir, at.File)))}
	return &trail{t.Since, days}
}

// next returns the first unread place for a reader that has left the file "from". The
// current file comes last, because the reader stays there.
func (t trail) next(dir string, names []string, order fileOrder, from, current string) position {
	isAllBefore := order.compare(current, t.Since) < 0 // the destination may have begun with a clock that was ahead
	isJumpedOver := func(name string) bool {
		return isAllBefore && order.compare(from, name) < 0 && order.compare(name, current) < 0
	}
	for _, name := range names {
		switch end, isKnown := t.Days[dayOf(name)]; {
		case name == current:
		case name == end.File:
			size := plainSize(filepath.Join(dir, name))
			hasOtherSize := size > 0 && uint32(size) != end.Size
			if hasOtherSize && !dayfile.IsShortened(dir, name) {
				return end.position
			}
		case isKnown && order.compare(name, end.File) < 0:
		case isKnown, order.compare(name, t.Since) >= 0, isJumpedOver(name):
			return position{File: name}
		}
	}
	if end := t.Days[dayOf(current)]; end.File == current {
		return end.position
	}
	return position{File: current}
}
