// Package daymerge joins a backup's alerts, archives and firewall logs with a home's
// (docs/reference/backup.md#merged-days).
//
// The records of the home keep their files and offsets, because positions of destinations, the
// spool's last commit and references to alerts point there. So records that the home lacks either
// complete its copy of their file, or become a further numbered file of their day.
// The home keeps its own order of the files (dayfile.Order); if it has none, it gets the backup's.
//
// A record is in one of two states:
//   - intact: it looks as the analysis has written it.
//   - damaged: it holds zeros, is invalid JSON, or is truncated, which means that it lacks its end.
//
// A file is in one of three:
//   - damaged: it has a damaged record, or a bad gzip stream, which can't be decompressed to its end.
//   - altered: it has other intact records than those that the checksum of its day covers.
//   - intact: it is neither damaged nor altered.
package daymerge

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
)

// asideSuffix ends the files that Testudo before 0.4 has restored beside the home's own.
const asideSuffix = ".restored"

var allSeries = []dayfile.Series{
	dayfile.AlertsJSON,
	dayfile.AlertsLog,
	dayfile.ArchivesJSON,
	dayfile.ArchivesLog,
	dayfile.FirewallLog,
}

// File describes a file in a backup.
type File struct {
	Size int64
	Sum  [sha256.Size]byte
	Text []byte // only if NeedsText is true
}

// IsOfDay reports whether a path in the home is a day's file or checksum file.
func IsOfDay(name string) bool {
	_, ok := parse(name)
	return ok
}

// NeedsText reports whether Plan needs the content of a backup's file.
func NeedsText(name string) bool {
	p, ok := parse(name)
	return ok && p.suffix == ".sum" || forward.IsPosition(name) || forward.IsOrder(name)
}

// Backup describes the source of a restore. With the zero value, a Merge takes in only the files
// that Testudo before 0.4 has set aside.
type Backup struct {
	Files      map[string]File // by path in the home
	Made       time.Time
	IsSameDisk bool // the home has run on since the backup
}

// Outcome lists paths in the home.
type Outcome struct {
	Merged   []string `json:"merged,omitempty"`   // files that get records for a day that both sides have
	Repaired []string `json:"repaired,omitempty"` // damaged or altered files that are replaced
	Damaged  []string `json:"damaged,omitempty"`  // files that are still damaged, because neither side has an intact copy
	Ignored  []string `json:"ignored,omitempty"`  // the backup's files of days whose checksum fits only the home's copy
}

// Merge changes the days of a home in three steps: Receive for each file in Needed, Prepare and
// Commit. Only Commit changes a file that a node reads.
type Merge struct {
	Outcome
	Needed   map[string]int64 // the sizes of the backup's files that Receive must get
	Replaced []string         // after Prepare: the files whose content Commit discards

	home      confine.Dir
	backup    Backup
	days      map[dayKey]*day
	taken     map[string]bool
	aside     []string
	positions map[string][]byte
	orders    map[string][]byte
	arrivals  []forward.Arrival
	hasStaged bool
}

// Plan compares a home with a backup. It changes nothing.
func Plan(home confine.Dir, b Backup) (*Merge, error) {
	m := &Merge{
		Needed: map[string]int64{}, home: home, backup: b,
		days: map[dayKey]*day{}, taken: map[string]bool{}, positions: map[string][]byte{}, orders: map[string][]byte{},
	}
	if err := m.listHome(); err != nil {
		return nil, err
	}
	for _, name := range sorted.Keys(b.Files) {
		m.addArchived(name)
	}
	for _, d := range m.days {
		m.planDay(d)
	}
	return m, nil
}

// HasSetAside reports whether Testudo before 0.4 has restored files into a home that no search reads.
func HasSetAside(home confine.Dir) bool {
	return slices.ContainsFunc(list(home), func(name string) bool { return strings.HasSuffix(name, asideSuffix) })
}

// list returns the paths of the files in the months' directories. Searches report unreadable directories.
func list(home confine.Dir) (names []string) {
	for _, dir := range []string{layout.AlertsDir, layout.ArchivesDir, layout.FirewallDir} {
		dayfile.Walk(filepath.Join(home.Name(), dir), func(name string, _ fs.DirEntry) {
			names = append(names, path.Join(dir, name))
		})
	}
	return names
}

func (m *Merge) listHome() error {
	outputs := spool.LastOutputs(m.home)
	for _, name := range list(m.home) {
		p, ok := parse(name)
		if !ok {
			continue
		}
		d := m.dayOf(p)
		if p.isAside {
			m.aside = append(m.aside, name)
		}
		switch {
		case p.suffix == ".sum":
			text, err := m.home.ReadFile(name)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			if p.isAside {
				d.asideSeal = daily.Seal(text)
			} else {
				d.ownSeal = daily.Seal(text)
			}
		case p.isAside:
			d.sources = append(d.sources, p)
		default:
			p.findUnwritten(m.home, outputs)
			d.parts = append(d.parts, p)
		}
	}
	return nil
}

func (m *Merge) addArchived(name string) {
	text := m.backup.Files[name].Text
	p, ok := parse(name)
	switch {
	case forward.IsPosition(name):
		m.positions[name] = text
	case forward.IsOrder(name): // the caller restores it
		m.orders[name] = text
		return
	case !ok:
		return
	case p.suffix == ".sum" && p.isAside:
		m.dayOf(p).asideSeal = daily.Seal(text)
	case p.suffix == ".sum":
		m.dayOf(p).archivedSeal = daily.Seal(text)
	default:
		p.path = withPrefix(sourcePrefix, name)
		d := m.dayOf(p)
		d.sources = append(d.sources, p)
	}
	m.taken[name] = true
}

func (m *Merge) dayOf(p *part) *day {
	key := dayKey{p.series, p.id.Day}
	if m.days[key] == nil {
		m.days[key] = &day{dayKey: key}
	}
	return m.days[key]
}

// planDay decides whether the records of a day must be compared. That is rare: usually the home
// lacks the day, or its files begin with the backup's.
func (m *Merge) planDay(d *day) {
	slices.SortStableFunc(d.sources, compareParts)
	isNew := len(d.parts) == 0 && d.ownSeal == ""
	hasOtherSeal := d.archivedSeal != "" && d.archivedSeal != d.ownSeal
	isLacking := func(source *part) bool { return !m.hasCopy(d, source) }
	d.differs = d.hasAside() || !isNew && (hasOtherSeal || slices.ContainsFunc(d.sources, isLacking))
	for _, source := range d.sources {
		if d.differs {
			if source.isStaged() {
				m.Needed[source.name] = m.backup.Files[source.name].Size
			}
			continue
		}
		arrival := m.asPresent(source)
		if isNew {
			arrival.Kind = forward.Added
			delete(m.taken, source.name)
		}
		m.arrivals = append(m.arrivals, arrival)
	}
}

// asPresent returns the arrival of a backup's file that the home has under the same name.
func (m *Merge) asPresent(source *part) forward.Arrival {
	size := m.backup.Files[source.name].Size
	if source.isCompressed() {
		size = forward.UnknownSize
	}
	return forward.Arrival{Kind: forward.Present, File: source.dayName(), From: source.dayName(), Size: size}
}

// hasCopy reports whether the home's file with the number of a backup's file begins with its content.
func (m *Merge) hasCopy(d *day, source *part) bool {
	return slices.ContainsFunc(d.parts, func(p *part) bool {
		return p.id == source.id && p.beginsWith(m.home, m.backup.Files[source.name], source.isCompressed())
	})
}

// Takes reports whether m is in charge of a backup's file. The caller restores the others.
func (m *Merge) Takes(name string) bool { return m.taken[name] }

// Paths returns a path in each directory in which m may write.
func (m *Merge) Paths() []string {
	return slices.Concat(slices.Collect(maps.Keys(m.taken)), m.aside)
}

// Receive stores a copy of a file in Needed.
func (m *Merge) Receive(name string, data io.Reader) error {
	hash := sha256.New()
	if err := m.write(withPrefix(sourcePrefix, name), io.TeeReader(data, hash)); err != nil {
		return err
	}
	if [sha256.Size]byte(hash.Sum(nil)) != m.backup.Files[name].Sum {
		return fmt.Errorf("%s differs from the verified archive; check the disk and the archive", name)
	}
	return nil
}

// Prepare writes the merged files, their checksums and the destinations' positions under temporary
// names. The home's node must have been stopped since Plan. Without a Commit, Finish deletes them.
func (m *Merge) Prepare(ctx context.Context) error {
	oldestFirst := func(a, b *day) int {
		return cmp.Or(cmp.Compare(a.date, b.date), cmp.Compare(a.series.Current, b.series.Current))
	}
	for _, d := range slices.SortedFunc(maps.Values(m.days), oldestFirst) {
		if err := m.prepareDay(ctx, d); err != nil {
			return fmt.Errorf("merge %s: %w", d.path(0), err)
		}
	}
	restore := forward.Restore{Home: m.home, IsSameDisk: m.backup.IsSameDisk, Archived: m.positions, Orders: m.orders, Arrivals: m.arrivals}
	positions, err := restore.Positions()
	if err != nil {
		return err
	}
	for name, text := range positions {
		if err := m.stage(name, bytes.NewReader(text)); err != nil {
			return err
		}
	}
	return nil
}
