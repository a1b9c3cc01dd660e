// Package alertindex reads the JSON files of alerts and archives in blocks, and keeps an index
// of these blocks (docs/internals/search.md#the-index).
//
// The index only makes reading faster. File.Rest reads whatever it doesn't cover, and Run
// builds it again if it is deleted or damaged.
package alertindex

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
)

// indexDir is below logs/alerts and logs/archives. It is hidden, so that the patterns of
// users' scripts don't match it.
const indexDir = ".index"

// Dir is the directory of a home's alerts, or of its archives.
type Dir struct {
	Home     string
	Archives bool
}

// String returns the directory's path in the home.
func (d Dir) String() string {
	if d.Archives {
		return layout.ArchivesDir
	}
	return layout.AlertsDir
}

func (d Dir) prefix() string {
	if d.Archives {
		return "ossec-archive-"
	}
	return "ossec-alerts-"
}

// FileID names a file, whether it is compressed or not.
type FileID struct {
	Day    int // such as 20260514, in the node's time zone
	Number int // the file's sequence number within its day, from 0
}

// Compare orders files from the oldest to the newest.
func (f FileID) Compare(other FileID) int {
	return cmp.Or(cmp.Compare(f.Day, other.Day), cmp.Compare(f.Number, other.Number))
}

// DayOf returns the date of t as a number such as 20260514.
func DayOf(t time.Time) int { return t.Year()*10000 + int(t.Month())*100 + t.Day() }

// Date returns the file's day, as midnight in UTC.
func (f FileID) Date() time.Time {
	return time.Date(f.Day/10000, time.Month(f.Day/100%100), f.Day%100, 0, 0, 0, 0, time.UTC)
}

// Name returns the path of the uncompressed file in the home.
func (d Dir) Name(f FileID) string {
	name := d.String() + f.Date().Format("/2006/Jan/") + d.prefix() + f.Date().Format("02")
	if f.Number > 0 {
		name += fmt.Sprintf("-%03d", f.Number)
	}
	return name + ".json"
}

// StoredName is like Name, but ends with ".gz" if the file is compressed.
func (d Dir) StoredName(f FileID) string {
	_, plainErr := os.Lstat(d.path(d.Name(f)))
	if _, err := os.Lstat(d.path(d.Name(f) + ".gz")); err == nil && plainErr != nil {
		return d.Name(f) + ".gz"
	}
	return d.Name(f)
}

func (d Dir) path(name string) string { return filepath.Join(d.Home, name) }

// Listing holds the files of a Dir.
type Listing struct {
	Files []FileID // the oldest first

	dir    Dir
	signed []FileID // the days that have a checksum file, the oldest first
}

// List returns the files of d. If a month can't be read, it returns the others, and an error.
func (d Dir) List() (*Listing, error) {
	var failure error
	names := func(dir string) []fs.DirEntry {
		entries, err := os.ReadDir(d.path(dir))
		if errors.Is(err, fs.ErrNotExist) {
			if _, notLink := os.Readlink(d.path(dir)); notLink != nil { // a link's volume may not be mounted
				return nil
			}
		}
		if err != nil && !errors.Is(err, syscall.ENOTDIR) {
			failure = err
		}
		return entries
	}
	files, signed := map[FileID]bool{}, map[FileID]bool{}
	for _, year := range names(d.String()) {
		if _, err := time.Parse("2006", year.Name()); err != nil {
			continue
		}
		for _, m := range names(d.String() + "/" + year.Name()) {
			month, err := time.Parse("2006/Jan", year.Name()+"/"+m.Name())
			if err != nil {
				continue
			}
			for _, entry := range names(d.String() + month.Format("/2006/Jan")) {
				switch id, suffix := d.parseName(month, entry.Name()); suffix {
				case "json", "json.gz":
					files[id] = true
				case "json.sum":
					signed[id] = true
				}
			}
		}
	}
	return &Listing{slices.SortedFunc(maps.Keys(files), FileID.Compare), d, slices.SortedFunc(maps.Keys(signed), FileID.Compare)}, failure
}

// parseName splits a name such as ossec-alerts-18-001.json.gz. The suffix is empty for other names.
func (d Dir) parseName(month time.Time, name string) (id FileID, suffix string) {
	name, isOurs := strings.CutPrefix(name, d.prefix())
	stem, suffix, _ := strings.Cut(name, ".")
	dayText, numberText, _ := strings.Cut(stem, "-")
	day, err := strconv.ParseUint(dayText, 10, 5)
	number, numberErr := strconv.ParseUint(cmp.Or(numberText, "0"), 10, 31)
	if !isOurs || err != nil || numberErr != nil {
		return id, ""
	}
	return FileID{DayOf(month) - 1 + int(day), int(number)}, suffix
}

// Around returns the files that can hold records of a period, the newest first. A zero time is
// no limit. The times must be in the node's time zone.
//
// A file is named for the local day on which it was opened. It may stay in use after that day,
// and may get events that have waited since an earlier one. So the result includes the two
// nearest days with files on each side.
func (l *Listing) Around(since, until time.Time) []FileID {
	const margin = 2
	var days []int
	for _, f := range l.Files {
		days = append(days, f.Day)
	}
	days = slices.Compact(days)
	first, _ := slices.BinarySearch(days, DayOf(since))
	end := len(days)
	if !until.IsZero() {
		end, _ = slices.BinarySearch(days, DayOf(until)+1)
	}
	days = days[max(first-margin, 0):min(end+margin, len(days))]
	var files []FileID
	for _, f := range slices.Backward(l.Files) {
		if _, ok := slices.BinarySearch(days, f.Day); ok {
			files = append(files, f)
		}
	}
	return files
}

// Deleted returns the days of a period that had records according to their checksum files,
// but have none now. A zero time is no limit.
func (l *Listing) Deleted(since, until time.Time) (days []time.Time) {
	for _, f := range l.signed {
		_, hasFile := slices.BinarySearchFunc(l.Files, f.Day, func(f FileID, day int) int { return cmp.Compare(f.Day, day) })
		if hasFile || f.Day < DayOf(since.Local()) || !until.IsZero() && f.Day > DayOf(until.Add(-1).Local()) {
			continue
		}
		if own, _ := l.readSum(f); own {
			days = append(days, f.Date())
		}
	}
	return days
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
func (l *Listing) readSum(f FileID) (own, previous bool) {
	text, _ := os.ReadFile(l.dir.path(l.dir.Name(f) + ".sum")) // "testudo alerts verify" reports such a failure
	first, second, _ := strings.Cut(string(text), "Chained checksum")
	has := func(section string) bool {
		return strings.Contains(section, ") = ") && !strings.Contains(section, ") = none")
	}
	return has(first), has(second)
}
