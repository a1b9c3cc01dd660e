package alertindex

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/statefile"
)

// indexDir is below logs/alerts and logs/archives. It is hidden, so that the patterns of
// users' scripts don't match it.
const indexDir = ".index"

// Dir is the directory of a home's alerts, or of its archives.
type Dir struct {
	Home     string
	Archives bool
}

func (d Dir) series() dayfile.Series {
	if d.Archives {
		return dayfile.ArchivesJSON
	}
	return dayfile.AlertsJSON
}

// String returns the directory's path in the home.
func (d Dir) String() string { return d.series().Dir }

// Name returns the path of the uncompressed file in the home.
func (d Dir) Name(f dayfile.ID) string { return d.String() + "/" + d.series().Name(f) }

// StoredName is like Name, but ends with ".gz" if the file is compressed.
func (d Dir) StoredName(f dayfile.ID) string {
	_, plainErr := os.Lstat(d.path(d.Name(f)))
	if _, err := os.Lstat(d.path(d.Name(f) + ".gz")); err == nil && plainErr != nil {
		return d.Name(f) + ".gz"
	}
	return d.Name(f)
}

func (d Dir) path(name string) string { return filepath.Join(d.Home, name) }

// IndexBytes returns the size of a file's index.
func (d Dir) IndexBytes(f dayfile.ID) (size int64) {
	for _, isCompressed := range []bool{true, false} {
		if info, err := os.Stat(d.indexPath(f, isCompressed)); err == nil {
			return info.Size()
		}
	}
	return 0
}

// RemoveIndex deletes a file's index.
func (d Dir) RemoveIndex(f dayfile.ID) {
	for _, isCompressed := range []bool{true, false} {
		_ = os.Remove(d.indexPath(f, isCompressed)) // the Indexer deletes an unused index too
	}
}

// Pruned returns the last file that was deleted on purpose, or the zero value.
func (d Dir) Pruned() dayfile.Pruned {
	pruned, _ := statefile.LoadFrom(d.Home, d.series().PrunedFile()) // without it, the deleted files count as lost
	return pruned
}

// Order returns the order in which the files were written.
func (d Dir) Order() (dayfile.Order, error) { return d.series().Order(d.path(d.String())) }

// Listing holds the files of a Dir.
type Listing struct {
	Files []dayfile.ID // the oldest first

	dir    Dir
	signed []dayfile.ID // the days that have a checksum file, the oldest first
}

// List returns the files of d. If a month can't be read, it returns the others, and an error.
func (d Dir) List() (l *Listing, err error) {
	l = &Listing{dir: d}
	unreadable := dayfile.Walk(d.path(d.String()), func(name string, _ fs.DirEntry) {
		if id, suffix, ok := d.series().Parse(name); ok && suffix == ".sum" {
			l.signed = append(l.signed, id)
		} else if ok {
			l.Files = append(l.Files, id)
		}
	})
	slices.SortFunc(l.signed, dayfile.ID.Compare)
	slices.SortFunc(l.Files, dayfile.ID.Compare)
	l.Files = slices.Compact(l.Files)
	if len(unreadable) > 0 {
		err = unreadable[0].Err
	}
	return l, err
}

// Around returns the files that can hold records of a period, the newest first. A zero time is
// no limit. The times must be in the node's time zone.
//
// A file is named for the local day on which it was opened. It may stay in use after that day,
// and may get events that have waited since an earlier one. So the result includes the two
// nearest days with files on each side.
func (l *Listing) Around(since, until time.Time) []dayfile.ID {
	var days []int
	for _, f := range l.Files {
		days = append(days, f.Day)
	}
	days = DaysAround(slices.Compact(days), since, until)
	var files []dayfile.ID
	for _, f := range slices.Backward(l.Files) {
		if _, ok := slices.BinarySearch(days, f.Day); ok {
			files = append(files, f)
		}
	}
	return files
}

// DaysAround is like Listing.Around, for ascending days.
func DaysAround(days []int, since, until time.Time) []int {
	const margin = 2
	first, _ := slices.BinarySearch(days, dayfile.DayOf(since))
	end := len(days)
	if !until.IsZero() {
		end, _ = slices.BinarySearch(days, dayfile.DayOf(until)+1)
	}
	first = max(min(first, end)-margin, 0)
	end = min(end+margin, len(days))
	return days[first:end]
}

// Deleted returns the days of a period that had records according to their checksum files,
// but have none now. A zero time is no limit.
func (l *Listing) Deleted(since, until time.Time) (days []time.Time) {
	for _, f := range l.signed {
		_, hasFile := slices.BinarySearchFunc(l.Files, f.Day, func(f dayfile.ID, day int) int { return cmp.Compare(f.Day, day) })
		if hasFile || f.Day < dayfile.DayOf(since.Local()) || !until.IsZero() && f.Day > dayfile.DayOf(until.Add(-1).Local()) {
			continue
		}
		if own, _ := l.readSum(f); own {
			days = append(days, f.Date())
		}
	}
	return days
}

// Break is a run of dates without any file, between two days that have files.
type Break struct{ After, Before dayfile.ID }

// Breaks returns the breaks that end no later than a day. It omits a break that the chain of
// checksums spans, because the node wrote nothing then.
func (l *Listing) Breaks(lastDay int) (breaks []Break) {
	known := slices.Concat(l.Files, l.signed)
	slices.SortFunc(known, dayfile.ID.Compare)
	for i := 1; i < len(known) && known[i].Day <= lastDay; i++ {
		earlier := dayfile.ID{Day: known[i-1].Day}
		later := dayfile.ID{Day: known[i].Day}
		if !earlier.Date().AddDate(0, 0, 1).Before(later.Date()) {
			continue
		}
		sum, _ := os.ReadFile(l.dir.path(l.dir.Name(later) + ".sum")) // without it, the break counts
		if !strings.Contains(string(sum), l.dir.Name(earlier)+".sum") {
			breaks = append(breaks, Break{earlier, later})
		}
	}
	return breaks
}

// IsPruned reports whether the checksum files show that days before the oldest file were deleted.
func (l *Listing) IsPruned() bool {
	if len(l.signed) == 0 {
		return false
	}
	_, hasPrevious := l.readSum(l.signed[0])
	return hasPrevious || len(l.Files) > 0 && len(l.Deleted(time.Time{}, l.Files[0].Date())) > 0
}

// readSum reports which sections of a checksum file have checksums: that of its own day's
// files, and that of the previous day's checksum file.
func (l *Listing) readSum(f dayfile.ID) (own, previous bool) {
	text, _ := os.ReadFile(l.dir.path(l.dir.Name(f) + ".sum")) // "testudo alerts verify" reports such a failure
	first, second, _ := strings.Cut(string(text), "Chained checksum")
	has := func(section string) bool {
		return strings.Contains(section, ") = ") && !strings.Contains(section, ") = none")
	}
	return has(first), has(second)
}
