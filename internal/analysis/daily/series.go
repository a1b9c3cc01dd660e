package daily

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// series is a sequence of day files, such as logs/alerts/2026/Dec/ossec-alerts-18.json.
// All paths are relative to the home.
type series struct {
	dir, prefix, ext string
	current          string // the file that is being written, or a hard link to it
}

var (
	journalSeries = []series{
		{layout.AlertsDir, "ossec-alerts-", "json", layout.AlertsJSON},
		{layout.AlertsDir, "ossec-alerts-", "log", layout.AlertsLog},
		{layout.ArchivesDir, "ossec-archive-", "json", layout.ArchivesJSON},
		{layout.ArchivesDir, "ossec-archive-", "log", "logs/archives/archives.log"},
		{layout.FirewallDir, "ossec-firewall-", "log", "logs/firewall/firewall.log"},
	}
	daemonSeries = []series{
		{"logs/wazuh", "ossec-", "log", layout.OssecLog},
		{"logs/wazuh", "ossec-", "json", layout.OssecJSON},
	}
)

// stem returns the path of a day's first file without the extension.
func (s series) stem(date time.Time) string {
	return s.dir + date.Format("/2006/Jan/") + s.prefix + date.Format("02")
}

// name returns the path of one of a day's files, uncompressed.
func (s series) name(date time.Time, number int) string {
	if number == 0 {
		return s.stem(date) + "." + s.ext
	}
	return fmt.Sprintf("%s-%03d.%s", s.stem(date), number, s.ext)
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

var fileName = regexp.MustCompile(`^(ossec-(?:[a-z]+-)?)(\d\d)(?:-(\d{3,6}))?\.(log|json)(\.gz|\.sum)?$`)

// list returns the days that have files, oldest first. It also returns the temporary
// files in their directories.
func (s series) list(home string) (days []*day, temporary []string, err error) {
	months, err := s.months(home)
	if err != nil {
		return nil, nil, err
	}
	byDate := map[time.Time]*day{}
	for _, month := range months {
		dir := s.dir + month.Format("/2006/Jan")
		entries, err := readDir(home, dir)
		if err != nil {
			return nil, nil, err
		}
		for _, entry := range entries {
			name := path.Join(dir, entry.Name())
			if atomicfile.IsTemporary(entry.Name()) {
				temporary = append(temporary, name)
			} else if entry.Type().IsRegular() {
				s.add(byDate, month, name)
			}
		}
	}
	days = slices.SortedFunc(maps.Values(byDate), func(a, b *day) int { return a.date.Compare(b.date) })
	for _, d := range days {
		slices.SortFunc(d.parts, func(a, b part) int { return cmp.Compare(a.number, b.number) })
	}
	return days, temporary, nil
}

// add adds the named file to its day in byDate. It ignores files that don't belong to the
// series s.
func (s series) add(byDate map[time.Time]*day, month time.Time, name string) {
	match := fileName.FindStringSubmatch(path.Base(name))
	if match == nil || match[1] != s.prefix || match[4] != s.ext {
		return
	}
	dayOfMonth, _ := strconv.Atoi(match[2])
	number, _ := strconv.Atoi(match[3]) // the first file of a day has no number
	date, suffix := month.AddDate(0, 0, dayOfMonth-1), match[5]
	if name != s.name(date, number)+suffix || suffix == ".sum" && number > 0 { // ignore invalid names, such as one for 31 February
		return
	}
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
	if p := &d.parts[len(d.parts)-1]; suffix == ".gz" {
		p.compressed = true
	} else {
		p.plain = true
	}
}

// months returns the first day of each month that has a directory.
func (s series) months(home string) (months []time.Time, err error) {
	years, err := readDir(home, s.dir)
	if err != nil {
		return nil, err
	}
	for _, year := range years {
		if _, err := time.Parse("2006", year.Name()); err != nil {
			continue
		}
		entries, err := readDir(home, path.Join(s.dir, year.Name()))
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if month, err := time.Parse("2006Jan", year.Name()+entry.Name()); err == nil {
				months = append(months, month)
			}
		}
	}
	return months, nil
}

// readDir lists a directory. A path that isn't a directory counts as an empty directory.
func readDir(home, dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(filepath.Join(home, dir))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	return entries, err
}
