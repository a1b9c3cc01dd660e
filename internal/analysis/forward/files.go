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
	"time"
)

// dayFile matches the path of a file of alerts below logs/alerts, such as
// "2026/Dec/ossec-alerts-25-001.json", without the extension.
var dayFile = regexp.MustCompile(`^(\d{4}/[A-Za-z]{3}/ossec-alerts-\d\d)(?:-(\d+))?\.`)

// compareFiles orders the names of day files by the time at which they were written.
// Other names, such as "", come first.
func compareFiles(a, b string) int {
	dayA, numberA := parseFileName(a)
	dayB, numberB := parseFileName(b)
	return cmp.Or(dayA.Compare(dayB), cmp.Compare(numberA, numberB))
}

func parseFileName(name string) (day time.Time, number int) {
	if parts := dayFile.FindStringSubmatch(name); parts != nil {
		day, _ = time.Parse("2006/Jan/ossec-alerts-02", parts[1])
		number, _ = strconv.Atoi(parts[2]) // the first file of a day has no number
	}
	return day, number
}

// listFiles returns the names of a source's day files in dir, the oldest first.
// Compressed files are listed without their ".gz".
func listFiles(dir string, source Source) []string {
	// The pattern is valid, and Glob returns no other errors.
	paths, _ := fs.Glob(os.DirFS(dir), "[0-9]*/???/ossec-alerts-*."+string(source)+"*")
	var names []string
	for _, path := range paths {
		if name := strings.TrimSuffix(path, ".gz"); dayFile.MatchString(name) && strings.HasSuffix(name, "."+string(source)) {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, compareFiles)
	return slices.Compact(names)
}

// findCurrent returns the day file that the analysis is writing, to which alerts.json or
// alerts.log is a hard link. Without such a link it returns the newest file, and "" if
// there is none.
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

func linkPath(dir string, source Source) string { return filepath.Join(dir, "alerts."+string(source)) }

// isMissing reports whether err says that a file doesn't exist.
func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
