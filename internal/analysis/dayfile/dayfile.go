// Package dayfile names and finds a home's dated log files, such as
// logs/alerts/2026/Dec/ossec-alerts-18-001.json.gz.
//
// A file's name is its path below the directory of its Series: "2026/Dec/ossec-alerts-18.json".
package dayfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
)

// Series is one kind of dated file. Dir and Current are relative to the home.
type Series struct {
	Dir, Prefix, Ext string
	Current          string // the file that is being written, or a hard link to it
}

// The files that the analysis writes.
var (
	AlertsJSON   = Series{layout.AlertsDir, "ossec-alerts-", "json", layout.AlertsJSON}
	AlertsLog    = Series{layout.AlertsDir, "ossec-alerts-", "log", layout.AlertsLog}
	ArchivesJSON = Series{layout.ArchivesDir, "ossec-archive-", "json", layout.ArchivesJSON}
	ArchivesLog  = Series{layout.ArchivesDir, "ossec-archive-", "log", layout.ArchivesDir + "/archives.log"}
	FirewallLog  = Series{layout.FirewallDir, "ossec-firewall-", "log", layout.FirewallDir + "/firewall.log"}
)

// ID identifies a file of a Series, whether it is compressed or not.
type ID struct {
	Day    int `json:"day"`    // such as 20260514, in the node's time zone
	Number int `json:"number"` // the file's sequence number within its day, from 0
}

// DayOf returns the date of t as a number such as 20260514.
func DayOf(t time.Time) int { return t.Year()*10000 + int(t.Month())*100 + t.Day() }

// Date returns the file's day, as midnight in UTC.
func (id ID) Date() time.Time {
	return time.Date(id.Day/10000, time.Month(id.Day/100%100), id.Day%100, 0, 0, 0, 0, time.UTC)
}

// Compare orders files from the oldest to the newest.
func (id ID) Compare(other ID) int {
	return cmp.Or(cmp.Compare(id.Day, other.Day), cmp.Compare(id.Number, other.Number))
}

// IDOf returns the day and the number in the name of a file of any Series. It returns the zero
// ID for other names.
func IDOf(name string) ID {
	month, base := path.Split(name)
	stem, _, _ := strings.Cut(base, ".")
	day, digits, _ := strings.Cut(strings.TrimLeft(stem, "abcdefghijklmnopqrstuvwxyz-"), "-")
	date, err := time.Parse("2006/Jan/02", month+day)
	number, numberErr := strconv.ParseUint(cmp.Or(digits, "0"), 10, 31)
	if err != nil || numberErr != nil {
		return ID{}
	}
	return ID{DayOf(date), int(number)}
}

// Name returns the name of an uncompressed file.
func (s Series) Name(id ID) string {
	date, number := id.Date().Format("2006/Jan/02"), ""
	if id.Number > 0 {
		number = fmt.Sprintf("-%03d", id.Number)
	}
	month, day := path.Split(date)
	return month + s.Prefix + day + number + "." + s.Ext
}

// Parse is the inverse of Name. It also accepts the suffixes ".gz" and, for a day's checksum
// file, ".sum". It returns false if the file doesn't belong to s.
func (s Series) Parse(name string) (id ID, suffix string, ok bool) {
	if id = IDOf(name); id.Day > 0 {
		suffix, ok = strings.CutPrefix(name, s.Name(id))
	}
	return id, suffix, ok && (suffix == "" || suffix == ".gz" || suffix == ".sum" && id.Number == 0)
}

// Unreadable is a directory that may hold dated files, but can't be listed.
type Unreadable struct {
	Err         error // matches fs.ErrNotExist for a broken link, whose volume may not be mounted
	first, last int   // the days that the directory covers
}

// AllUnreadable returns an Unreadable that covers every day.
func AllUnreadable(err error) Unreadable { return Unreadable{err, 0, math.MaxInt} }

// Overlaps reports whether the directory covers one of the days from first to last.
func (u Unreadable) Overlaps(first, last int) bool { return u.first <= last && first <= u.last }

// Walk calls visit for each entry of the months' directories below dir. The entries of one month
// are sorted by name. A missing directory counts as empty.
func Walk(dir string, visit func(name string, entry fs.DirEntry)) (unreadable []Unreadable) {
	list := func(below string, first, last int) []fs.DirEntry {
		full := filepath.Join(dir, below)
		entries, err := os.ReadDir(full)
		if errors.Is(err, fs.ErrNotExist) {
			if _, notLink := os.Readlink(full); notLink != nil {
				return nil
			}
		}
		if err != nil && !errors.Is(err, syscall.ENOTDIR) {
			unreadable = append(unreadable, Unreadable{err, first, last})
		}
		return entries
	}
	for _, year := range list(".", 0, math.MaxInt) {
		start, err := time.Parse("2006", year.Name())
		if err != nil {
			continue
		}
		for _, month := range list(year.Name(), DayOf(start), DayOf(start.AddDate(1, 0, -1))) {
			parent := year.Name() + "/" + month.Name()
			if start, err := time.Parse("2006/Jan", parent); err == nil {
				for _, entry := range list(parent, DayOf(start), DayOf(start.AddDate(0, 1, -1))) {
					visit(parent+"/"+entry.Name(), entry)
				}
			}
		}
	}
	return unreadable
}
