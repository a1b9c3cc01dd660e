package alertcoverage

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/filewatch"
)

const (
	feature   = "holdings"
	cmdReport = "t_holdings" // from the master to a worker
	cmdAskMe  = "t_ask_me"   // from a worker that is about to stop; the reply follows its report

	maxFiles   = 2000 // of one node; the oldest one stands for all earlier files
	maxMessage = 1 << 20

	// A report looks into the newest files each time, and into the others after recheckTime if they may have changed.
	newestFiles = 4
	recheckTime = time.Minute
)

// file describes a file of alerts. Its times are in milliseconds, like all in this package's formats.
type file struct {
	Key   uint64              `json:"key"` // the sum of its first record; only a node that has the file can know it
	Day   int                 `json:"day"` // as in dayfile.ID
	First int64               `json:"first"`
	Last  alertindex.Landmark `json:"last"`
}

// isEndKnown is false for a large compressed file without an index. Last.Time is then the end of its day.
func (f file) isEndKnown() bool { return f.Last.End > 0 }

// question is the request of cmdReport.
type question struct {
	Known  string `json:"known,omitempty"`  // the digest of the older files that the master knows
	Verify []file `json:"verify,omitempty"` // earlier states of files that the node has reported

	Snapshot *snapshot `json:"outline,omitempty"` // if set, a worker only stores it
}

// report answers a question. If that has files to verify, only Kept is set.
type report struct {
	Started  int64    `json:"started"`
	Now      int64    `json:"now"`
	KeepDays int      `json:"keep_days"`
	Horizon  int      `json:"horizon"` // the retention may have deleted the days before this one
	Restore  *Restore `json:"restore,omitempty"`
	Files    []file   `json:"files"`              // the oldest first
	IsKnown  bool     `json:"is_known,omitempty"` // Files leaves out the older files

	Spool  spoolState `json:"spool,omitzero"`
	Spells []spell    `json:"spells,omitempty"`

	// IsFinal says that the node will write no further alert.
	IsFinal bool `json:"final,omitempty"`

	// Pruned is the day of the last file that was deleted on purpose. Later files of that day may be left.
	Pruned int `json:"pruned,omitempty"`

	// Kept has an element for each of question.Verify: allKept, or the time of the last of its
	// records that is left.
	Kept []int64 `json:"kept,omitempty"`

	Snapshot string    `json:"outline,omitempty"`  // the digest of the snapshot that a worker has stored
	Replaced *snapshot `json:"replaced,omitempty"` // its previous snapshot, if that is from before the master's restore
	Failure  string    `json:"failure,omitempty"`  // why a worker can't answer
}

const allKept = math.MaxInt64

// split separates the newest file, which changes all the time, from the others.
func split(files []file) (older, newest []file) {
	at := max(len(files)-1, 0)
	return files[:at], files[at:]
}

func digest(files []file) string {
	hash := sha256.New()
	for _, f := range files {
		fmt.Fprint(hash, f)
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// lastDigest remembers the digest of a node's older files, which change once a day. It is safe for
// concurrent use.
type lastDigest struct {
	mu    sync.Mutex
	files []file
	sum   string
}

func (d *lastDigest) of(files []file) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.sum == "" || !slices.Equal(files, d.files) {
		d.files = slices.Clone(files)
		d.sum = digest(files)
	}
	return d.sum
}

// horizon returns the first day that a retention keeps, or 0 if it keeps all.
func (c *Catalogue) horizon(keepDays int) int {
	if keepDays <= 0 {
		return 0
	}
	return dayfile.DayOf(c.Clock.Cutoff(time.Duration(keepDays) * 24 * time.Hour).Local())
}

// Catalogue describes the files of alerts of this node. It is safe for concurrent use.
type Catalogue struct {
	Spool SpoolProbe         // set it before the first use; may be nil
	Clock *trustedtime.Clock // set it before the first use; may be nil

	node       string
	dir        alertindex.Dir
	keepDays   func() int
	started    time.Time
	restoredAt int64 // 0 if restore is nil

	mu      sync.Mutex
	watch   *filewatch.Watch // watch of the directories and the older files
	listed  time.Time        // when relist last read the directories
	ids     []dayfile.ID     // the keys of files, the oldest first
	older   lastDigest
	files   map[dayfile.ID]cachedFile
	restore *Restore // may be nil
	isFinal bool     // see Seal
}

// cachedFile is the result of reading a file. Key is 0 if it has no readable record.
type cachedFile struct {
	file
	size             int64
	changed, checked time.Time
}

// NewCatalogue returns the Catalogue of a node that hasn't written any alert since its start. keepDays
// returns the retention, or 0 if there is none.
func NewCatalogue(home, node string, keepDays func() int) *Catalogue {
	c := &Catalogue{
		node:     node,
		dir:      alertindex.Dir{Home: home},
		keepDays: keepDays,
		started:  time.Now(),
		restore:  lastRestore(home, node),
	}
	if c.restore != nil {
		c.restoredAt = c.restore.Restored.UnixMilli()
	}
	return c
}

func decode[T question | report](text []byte) (message T, err error) {
	if len(text) > maxMessage {
		return message, fmt.Errorf("a message of %d bytes about files of alerts is too long", len(text))
	}
	err = json.Unmarshal(text, &message)
	return message, err
}

func (c *Catalogue) answer(ctx context.Context, q question) (r report, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(q.Verify) > 0 {
		r.Kept = make([]int64, len(q.Verify))
		for i, earlier := range q.Verify {
			if r.Kept[i], err = c.verify(earlier); err != nil {
				return r, err
			}
		}
		return r, nil
	}

	if r.Files, err = c.list(ctx); err != nil {
		return r, err
	}
	c.measureRestore(r.Files)
	r.Spells = c.spells(r.Files)
	if older, newest := split(r.Files); c.older.of(older) == q.Known {
		r.Files = newest
		r.IsKnown = true
	}
	r.Started = c.started.UnixMilli()
	r.Now = time.Now().UnixMilli()
	r.KeepDays = c.keepDays()
	r.Horizon = c.horizon(r.KeepDays)
	r.Pruned = c.dir.Pruned().File.Day // after the listing, because it is written before a file goes
	r.Restore = c.restore
	r.Spool = c.Spool.state()
	r.IsFinal = c.isFinal
	return r, nil
}

// list returns the files that have alerts. If ctx ends, the next call needn't read the same files again.
func (c *Catalogue) list(ctx context.Context) (files []file, err error) {
	if err := c.relist(); err != nil {
		return nil, err
	}
	files = slices.Grow(files, len(c.ids))
	outdated := time.Now().Add(-recheckTime)
	for i, id := range c.ids {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		f := c.files[id]
		mayDiffer := f.checked.Before(c.listed) || !f.isEndKnown()
		isAmongNewest := i >= len(c.ids)-newestFiles
		if isAmongNewest || mayDiffer && f.checked.Before(outdated) {
			f = c.read(id, f)
			c.files[id] = f
		}
		if f.Key != 0 {
			files = append(files, f.file)
		}
	}
	if surplus := len(files) - maxFiles; surplus > 0 {
		files[surplus].First = files[0].First
		files = files[surplus:]
	}
	return files, nil
}

// read describes a file. An unreadable file keeps its last description, because searches report it.
func (c *Catalogue) read(id dayfile.ID, last cachedFile) cachedFile {
	last.checked = time.Now()
	f, err := c.dir.Open(id)
	if errors.Is(err, fs.ErrNotExist) {
		return cachedFile{}
	} else if err != nil {
		return last
	}
	defer f.Close()
	if last.isEndKnown() && f.Stored == last.size && f.Changed.Equal(last.changed) {
		return last
	}

	first, err := f.First()
	if errors.Is(err, alertindex.ErrNoRecord) {
		return cachedFile{checked: last.checked}
	} else if err != nil {
		return last
	}
	end, err := f.LastBefore(math.MaxInt64)
	if err != nil {
		year, month, day := id.Date().Date()
		end.Time = time.Date(year, month, day+1, 0, 0, 0, 0, time.Local).UnixMilli() - 1
	}
	return cachedFile{
		file:    file{Key: first.Sum, Day: id.Day, First: first.Time, Last: end},
		size:    f.Stored,
		changed: f.Changed,
		checked: last.checked,
	}
}

// verify returns the element of report.Kept for an earlier state of a file.
func (c *Catalogue) verify(earlier file) (kept int64, err error) {
	for id, present := range c.files {
		if present.mayContinue(earlier) && c.continues(id, earlier) {
			return allKept, nil
		}
		if present.Key != earlier.Key {
			continue
		}
		f, err := c.dir.Open(id)
		if err != nil {
			return 0, err
		}
		kept = max(kept, keptUntil(f, earlier))
		f.Close()
	}
	return kept, nil
}

// keptUntil finds the place where a file was cut. The records after it are newer than any that were lost.
func keptUntil(f *alertindex.File, earlier file) int64 {
	end := max(earlier.Last.End, 0)
	if found, _ := f.LastBefore(end); found == earlier.Last { // after an error, they differ
		return allKept
	}
	kept := earlier.First
	_ = sort.Search(int(end), func(offset int) bool {
		found, _ := f.LastBefore(int64(offset)) // after an error, its time is 0
		if found.Time > earlier.Last.Time {
			return true
		}
		kept = max(kept, found.Time)
		return false
	})
	return kept
}

// HasAlertsBefore reports whether a home has an alert from before t.
func HasAlertsBefore(home string, t time.Time) bool {
	c := Catalogue{dir: alertindex.Dir{Home: home}}
	listing, _ := c.dir.List() // it has the files that could be listed
	return slices.ContainsFunc(listing.Files, func(id dayfile.ID) bool {
		f := c.read(id, cachedFile{})
		return f.Key != 0 && f.First < t.UnixMilli()
	})
}

// NewestAlert returns the latest time within a period at which a file of a home's alerts begins or
// ends, or the zero time.
func NewestAlert(home string, from, until time.Time) time.Time {
	c := Catalogue{dir: alertindex.Dir{Home: home}}
	listing, _ := c.dir.List() // it has the files that could be listed
	var newest int64
	for _, id := range listing.Files {
		if id.Day < dayfile.DayOf(from.Local()) || id.Day > dayfile.DayOf(until.Local()) {
			continue
		}
		f := c.read(id, cachedFile{})
		times := []int64{f.First}
		if f.isEndKnown() {
			times = append(times, f.Last.Time)
		}
		for _, t := range times {
			if from.UnixMilli() < t && t <= until.UnixMilli() {
				newest = max(newest, t)
			}
		}
	}
	return timeOf(newest)
}
