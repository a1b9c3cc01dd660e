package forward

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
)

// dayFile matches the path of a file of alerts below logs/alerts, such as
// "2026/Dec/ossec-alerts-25-001.json", without the extension.
var dayFile = regexp.MustCompile(`^(\d{4}/[A-Za-z]{3}/ossec-(?:alerts|archive)-\d\d)(?:-(\d+))?\.`)

// compareFiles orders the names of day files by the time at which they were written.
// Other names, such as "", come first.
func compareFiles(a, b string) int {
	dayA, numberA := parseFileName(a)
	dayB, numberB := parseFileName(b)
	return cmp.Or(dayA.Compare(dayB), cmp.Compare(numberA, numberB))
}

func parseFileName(name string) (day time.Time, number int) {
	if parts := dayFile.FindStringSubmatch(name); parts != nil {
		day, _ = time.Parse("2006/Jan/ossec-alerts-02", strings.Replace(parts[1], "archive", "alerts", 1))
		number, _ = strconv.Atoi(parts[2]) // the first file of a day has no number
	}
	return day, number
}

// unreadableDir is a directory that may hold day files, but can't be listed.
type unreadableDir struct {
	from, until time.Time // the year or month that the directory covers
	err         error
}

// listFiles returns the names of a source's day files in dir, the oldest first, and the
// directories that it can't list. Compressed files are listed without their ".gz".
func listFiles(dir string, source Source) (names []string, unreadable []unreadableDir) {
	list := func(name string, from, until time.Time) []fs.DirEntry {
		entries, err := os.ReadDir(filepath.Join(dir, name))
		if err != nil && !isMissing(err) && !errors.Is(err, syscall.ENOTDIR) {
			unreadable = append(unreadable, unreadableDir{from, until, err})
		}
		return entries
	}
	for _, year := range list(".", time.Time{}, endOfTime) {
		from, err := time.Parse("2006", year.Name())
		if err != nil {
			continue
		}
		for _, month := range list(year.Name(), from, from.AddDate(1, 0, 0)) {
			parent := year.Name() + "/" + month.Name()
			if from, err = time.Parse("2006/Jan", parent); err != nil {
				continue
			}
			for _, file := range list(parent, from, from.AddDate(0, 1, 0)) {
				name := parent + "/" + strings.TrimSuffix(file.Name(), ".gz")
				if source.hasFile(name) {
					names = append(names, name)
				}
			}
		}
	}
	slices.SortFunc(names, compareFiles)
	return slices.Compact(names), unreadable
}

// endOfTime is later than the day of any file.
var endOfTime = time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)

// following returns the first of the sorted names that comes after file, or "".
func following(names []string, file string) string {
	if i := slices.IndexFunc(names, func(name string) bool { return compareFiles(name, file) > 0 }); i >= 0 {
		return names[i]
	}
	return ""
}

// checkGap returns an error if moving from file to next could skip files, because a
// directory for the dates in between is unreadable. next is "" if no later file is known.
func checkGap(unreadable []unreadableDir, file, next string) error {
	first, _ := parseFileName(file)
	last, _ := parseFileName(next)
	for _, d := range unreadable {
		if d.until.After(first) && (next == "" || !d.from.After(last)) {
			return d.err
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
	return filepath.Join(dir, filepath.Base(source.link()))
}

// link returns the path below the home of the hard link to the source's current file.
func (s Source) link() string {
	switch s {
	case Text:
		return layout.AlertsLog
	case Archives:
		return layout.ArchivesJSON
	}
	return layout.AlertsJSON
}

// dir returns the path below the home of the directory with the source's files.
func (s Source) dir() string { return filepath.Dir(s.link()) }

// hasFile reports whether a name below s.dir is that of one of the source's day files.
func (s Source) hasFile(name string) bool {
	return dayFile.MatchString(name) && filepath.Ext(name) == filepath.Ext(s.link())
}

// isMissing reports whether err says that a file doesn't exist.
func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
