package daily

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// series is a dayfile.Series whose methods use paths relative to the home.
type series dayfile.Series

var (
	analysisSeries = []series{
		series(dayfile.AlertsJSON), series(dayfile.AlertsLog), series(dayfile.ArchivesJSON), series(dayfile.ArchivesLog), series(dayfile.FirewallLog),
	}
	daemonSeries = []series{
		{"logs/wazuh", "ossec-", "log", layout.OssecLog},
		{"logs/wazuh", "ossec-", "json", layout.OssecJSON},
	}
)

// name returns the path of one of a day's files, uncompressed.
func (s series) name(date time.Time, number int) string {
	return s.Dir + "/" + dayfile.Series(s).Name(dayfile.ID{Day: dayfile.DayOf(date), Number: number})
}

func (s series) sumName(date time.Time) string { return s.name(date, 0) + ".sum" }

// day lists the files that a series has for one date.
type day struct {
	series
	date   time.Time
	parts  []part // ordered by number
	signed bool   // the checksum file exists
}

// part is one numbered file of a day. It can exist both plain and compressed, for example
// after a crash.
type part struct {
	number            int
	plain, compressed bool

	// Set by worker.measure.
	bytes   int64 // with the search index
	changed time.Time
}

func (d *day) hasPlain() bool {
	return slices.ContainsFunc(d.parts, func(p part) bool { return p.plain })
}

// suffixes returns the file name suffixes under which the part exists: "" for the plain
// file, ".gz" for the compressed one.
func (p part) suffixes() (list []string) {
	if p.plain {
		list = append(list, "")
	}
	if p.compressed {
		list = append(list, ".gz")
	}
	return list
}

// list returns the days that have files, oldest first. It also returns the temporary
// files in their directories.
func (s series) list(home string) (days []*day, temporary []string, err error) {
	byDate := map[time.Time]*day{}
	unreadable := dayfile.Walk(filepath.Join(home, s.Dir), func(name string, entry fs.DirEntry) {
		if atomicfile.IsTemporary(entry.Name()) {
			temporary = append(temporary, s.Dir+"/"+name)
		} else if id, suffix, ok := dayfile.Series(s).Parse(name); ok && entry.Type().IsRegular() {
			s.add(byDate, id.Date(), id.Number, suffix)
		}
	})
	for _, dir := range unreadable {
		if !errors.Is(dir.Err, fs.ErrNotExist) { // a broken link must not stop the retention of other months
			return nil, nil, dir.Err
		}
	}
	days = slices.SortedFunc(maps.Values(byDate), func(a, b *day) int { return a.date.Compare(b.date) })
	for _, d := range days {
		slices.SortFunc(d.parts, func(a, b part) int { return cmp.Compare(a.number, b.number) })
	}
	return days, temporary, nil
}

// add adds a file to its day in byDate.
func (s series) add(byDate map[time.Time]*day, date time.Time, number int, suffix string) {
	d := byDate[date]
	if d == nil {
		d = &day{series: s, date: date}
		byDate[date] = d
	}
	if suffix == ".sum" {
		d.signed = true
		return
	}
	if len(d.parts) == 0 || d.parts[len(d.parts)-1].number != number { // NAME and NAME.gz share a part; they are adjacent in the sorted directory
		d.parts = append(d.parts, part{number: number})
	}
	p := &d.parts[len(d.parts)-1]
	if suffix == ".gz" {
		p.compressed = true
	} else {
		p.plain = true
	}
}
