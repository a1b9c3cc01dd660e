package forward

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/analysis/dayfile"
)

// fileOrder orders the names of day files as they were written. Other names, such as "", come first.
// The zero value orders them by their dates and numbers.
type fileOrder struct{ dayfile.Order }

func orderIn(dir string, source Source) (fileOrder, error) {
	order, err := source.series().Order(dir)
	return fileOrder{order}, err
}

func (o fileOrder) compare(a, b string) int { return o.Compare(dayfile.IDOf(a), dayfile.IDOf(b)) }

// isBefore reports whether a reader passes one position before another.
func (o fileOrder) isBefore(a, b position) bool {
	if a.File == b.File {
		return a.Offset < b.Offset
	}
	return o.compare(a.File, b.File) < 0
}

// listFiles returns the names of a source's day files in dir, in the order of writing. It also returns
// that order, and the directories that it can't list. Compressed files are listed without their ".gz".
// If the order can't be read, all days count as unreadable.
func listFiles(dir string, source Source) (names []string, order fileOrder, unreadable []dayfile.Unreadable) {
	unreadable = dayfile.Walk(dir, func(name string, _ fs.DirEntry) {
		if name = strings.TrimSuffix(name, ".gz"); source.hasFile(name) {
			names = append(names, name)
		}
	})
	order, err := orderIn(dir, source)
	if err != nil {
		unreadable = append(unreadable, dayfile.AllUnreadable(err))
	}
	slices.SortFunc(names, order.compare)
	return slices.Compact(names), order, unreadable
}

// following returns the first of the sorted names that comes after file, or "".
func (o fileOrder) following(names []string, file string) string {
	if i := slices.IndexFunc(names, func(name string) bool { return o.compare(name, file) > 0 }); i >= 0 {
		return names[i]
	}
	return ""
}

// checkGap returns an error if moving from file to next could skip files, because a
// directory for the dates in between is unreadable. next is "" if no later file is known.
func checkGap(unreadable []dayfile.Unreadable, file, next string) error {
	for _, d := range unreadable {
		if d.Overlaps(dayfile.IDOf(file).Day, cmp.Or(dayfile.IDOf(next).Day, math.MaxInt)) {
			return d.Err
		}
	}
	return nil
}

// findCurrent returns the daily file that the analysis is writing, which is the file that
// alerts.json or alerts.log is hard-linked to. If there is no such link, it returns the
// newest file. If there are no files, it returns "".
func findCurrent(dir string, source Source, names []string) string {
	if link, err := os.Stat(linkPath(dir, source)); err == nil {
		for _, name := range slices.Backward(names) {
			if info, err := os.Stat(filepath.Join(dir, name)); err == nil && os.SameFile(link, info) {
				return name
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return names[len(names)-1]
}

func linkPath(dir string, source Source) string {
	return filepath.Join(dir, filepath.Base(source.series().Current))
}

func (s Source) series() dayfile.Series {
	switch s {
	case Text:
		return dayfile.AlertsLog
	case Archives:
		return dayfile.ArchivesJSON
	}
	return dayfile.AlertsJSON
}

// dir returns the path below the home of the directory with the source's files.
func (s Source) dir() string { return s.series().Dir }

// orderPath returns the path below the home of the file with the source's dayfile.Order.
func (s Source) orderPath() string { return s.dir() + "/" + s.series().OrderFile().Name }

// hasFile reports whether a name below s.dir is that of one of the source's uncompressed day files.
func (s Source) hasFile(name string) bool {
	_, suffix, ok := s.series().Parse(name)
	return ok && suffix == ""
}

// isMissing reports whether err says that a file doesn't exist.
func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
