package dailybackup

import (
	"slices"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

// Saved describes a backup in a store.
type Saved struct {
	URL        string    `json:"url"`
	Made       time.Time `json:"made"`
	Bytes      int64     `json:"bytes"`
	Unreadable []string  `json:"unreadable,omitempty"` // the first files of the home that it lacks
	Links      []string  `json:"links,omitempty"`      // the first linked directories that it lacks
	IsLocal    bool      `json:"local,omitempty"`      // it is on the same file system as the home
}

// record keeps a restart from making another backup. It isn't replicated: a new master makes one at
// once, and so shows that it can.
type record struct {
	Version  int       `json:"version"`
	Store    string    `json:"store,omitempty"` // to which Last and Restored apply
	Last     Saved     `json:"last,omitzero"`
	Restored time.Time `json:"restored,omitzero"`

	// Earlier holds the dates of the backups before Last. If the clock was ahead, one of them is in the
	// future. When that date comes, the old backup looks like the newest, so a new backup is due.
	Earlier []time.Time `json:"earlier,omitempty"`
}

// maxEarlier bounds record.Earlier, which keeps the latest dates.
const maxEarlier = 32

// followedBy returns the record after a further backup.
func (r record) followedBy(saved Saved, settings config.DailyBackup) record {
	next := record{Store: storeOf(settings), Last: saved}
	if r.Store == next.Store {
		dates := append(slices.Clone(r.Earlier), r.Last.Made)
		slices.SortFunc(dates, time.Time.Compare)
		next.Earlier = dates[max(len(dates)-maxEarlier, 0):]
	}
	return next
}

var recordFile = statefile.File[record]{Name: layout.DailyBackup, Mode: 0o640, Version: 1}

func (r record) save(dir confine.Dir) error {
	r.Version = recordFile.Version
	return statefile.Save(dir, recordFile, r)
}

func storeOf(settings config.DailyBackup) string {
	return settings.Store.URL + " " + settings.Store.Endpoint
}

// in returns the last backup if it is in the settings' store, and otherwise the zero value.
func (r record) in(settings config.DailyBackup) Saved {
	if r.Store != storeOf(settings) {
		return Saved{}
	}
	return r.Last
}

// isDue reports whether the master must make a backup now. It ignores times in the future, which
// come from a clock that was wrong.
func (r record) isDue(settings config.DailyBackup, now time.Time) bool {
	if r.Store != storeOf(settings) {
		return true
	}
	lastDue := settings.LastDue(now)
	isCurrent := func(t time.Time) bool { return !t.Before(lastDue) && t.Before(now.Add(time.Hour)) }
	hasCome := func(t time.Time) bool { return t.After(r.Last.Made) && !t.After(now) }
	hasCurrent := isCurrent(r.Last.Made) || isCurrent(r.Restored)
	return !hasCurrent || slices.ContainsFunc(r.Earlier, hasCome)
}

// NoteRestore makes the stopped node in dir wait for the time of the next backup. Otherwise an old
// state, or a trial on another machine, would become the newest backup at once.
func NoteRestore(dir string, settings config.DailyBackup) error {
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	r, _ := statefile.Load(root, recordFile) // a new disk has none
	r = record{Store: storeOf(settings), Last: r.in(settings), Restored: time.Now()}
	return r.save(home.ForNode(root))
}
