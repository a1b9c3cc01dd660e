package bucketout

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
)

// storedFile is a day file with its saved state. state.Size is updated to the file's present size.
type storedFile struct {
	state
	changed      time.Time
	isCompressed bool
	isLinked     bool
	isSizeKnown  bool
}

// read returns alertindex.ErrNoRecord for an empty file.
func (c Catalogue) read(id dayfile.ID) (*storedFile, error) {
	f, err := c.dir.Open(id)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	key, err := c.keyOf(f)
	if err != nil {
		return nil, err
	}
	size, err := f.TextSize()
	if err != nil {
		return nil, err
	}
	found := &storedFile{changed: f.Changed, isCompressed: f.Compressed, isLinked: f.IsLinked, isSizeKnown: true}
	if found.state, err = c.load(id, key); err != nil {
		return nil, err
	}
	switch {
	case !f.Compressed:
		found.Size = size
	case found.hasPlanned(f, size):
		found.isSizeKnown = !slices.ContainsFunc(found.Spans, (*span).isOpenEnded)
	default:
		found.Size = max(size, found.Planned+1)
		found.isSizeKnown = false
	}
	return found, nil
}

func isEmpty(err error) bool {
	return errors.Is(err, alertindex.ErrNoRecord) || errors.Is(err, fs.ErrNotExist)
}

// Needs implements forward.Mirror. An unreadable file counts as not uploaded.
func (c Catalogue) Needs(id dayfile.ID) bool {
	f, err := c.read(id)
	if err != nil {
		return !isEmpty(err)
	}
	return f.waiting() > 0
}

// Inspect returns what isn't uploaded.
func (c Catalogue) Inspect() (w forward.Waiting, _ error) {
	listing, failure := c.dir.List()
	for _, id := range listing.Files {
		f, err := c.read(id)
		if err != nil && !isEmpty(err) {
			failure = err
		} else if err == nil && f.waiting() > 0 {
			since := cmp.Or(c.oldestUnsent(id, &f.state), f.changed)
			w.Add(since, f.waiting())
		}
	}
	return w, failure
}

// oldestUnsent returns the time of a file's first record that isn't uploaded, or zero if it can't be read.
func (c Catalogue) oldestUnsent(id dayfile.ID, saved *state) time.Time {
	source, err := c.dir.Open(id)
	if err != nil {
		return time.Time{}
	}
	defer source.Close()
	var record alertindex.Landmark
	switch from, _ := saved.unsentRange(); {
	case from == 0:
		record, err = source.First()
	case source.Compressed: // only the record before it is cheap to find
		record, err = source.LastBefore(from)
	default:
		record, err = source.RecordAt(from)
	}
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(record.Time)
}

var (
	errVanished = errors.New("a file was deleted during the search, so the bucket may repeat its alerts")
	errCut      = errors.New("a file has just been cut, so the bucket may have further alerts")
)

// isCut reports whether a plain file lacks planned records, and the uploader has yet to notice that. It
// opens the file again, because the state may be newer than the size that read has seen.
func (c Catalogue) isCut(id dayfile.ID, f *storedFile) bool {
	if f.isCompressed || len(f.Landmarks) == 0 {
		return false
	}
	source, err := c.dir.Open(id)
	if err != nil {
		return false
	}
	defer source.Close()
	last := f.Landmarks[len(f.Landmarks)-1]
	found, _ := source.LastBefore(last.End) // zero after an error
	return found != last && !source.Compressed
}

// maxLastRecords bounds the files for which Held looks up the last unsent record, which can cost a block each.
const maxLastRecords = 32

// unsent describes the records of a file that wait for their upload. It returns nil if it can't read them.
func (c Catalogue) unsent(id dayfile.ID, f *storedFile, wantsLast bool) *alertbucket.Unsent {
	source, err := c.dir.Open(id)
	if err != nil {
		return nil
	}
	defer source.Close()
	from, to := f.unsentRange()
	var u alertbucket.Unsent
	if from == 0 || source.Compressed { // a compressed file is cheap to read only from its start
		u.First, err = source.First()
	} else {
		u.First, err = source.RecordAt(from)
	}
	if err != nil {
		return nil
	}
	u.First.Sum = alertbucket.Token(c.folder.Node, u.First.Sum)
	if !wantsLast {
		return &u
	}
	if u.Last, err = source.LastBefore(to); err == nil {
		u.Last.Sum = alertbucket.Token(c.folder.Node, u.Last.Sum)
	}
	return &u
}

// unsentRange returns the offsets of the oldest records that wait. The range ends where the next run has
// begun, so it doesn't mix restored records with new ones.
func (s *state) unsentRange() (from, to int64) {
	from = s.Planned
	for _, span := range s.Spans {
		from = min(from, span.From)
	}
	for _, run := range s.Runs {
		if run.Size > from {
			return from, run.Size
		}
	}
	return from, alertbucket.Unlimited
}

// Held describes the listed files. After an error the result is usable, but not exact.
func (c Catalogue) Held(listing *alertindex.Listing) (held alertbucket.Held, failure error) {
	held.Disk = DiskOf(c.dir.Home)
	tokens := map[uint64]bool{}
	stateNames := map[string]bool{}
	links := []alertbucket.Link{c.linkBefore(afterAll, 0)}
	waitingFiles := 0
	for i, id := range listing.Files {
		f, err := c.read(id)
		isNewest := i == len(listing.Files)-1
		if errors.Is(err, fs.ErrNotExist) && !isNewest {
			failure = errVanished
		}
		if err != nil { // the search reports an unreadable file
			continue
		}
		if c.isCut(id, f) {
			failure = errCut
		}
		var unsent *alertbucket.Unsent
		if f.waiting() > 0 {
			waitingFiles++
			unsent = c.unsent(id, f, waitingFiles <= maxLastRecords)
		}
		mayGrow := f.isLinked || isNewest && !f.isCompressed
		if !f.isSizeKnown || mayGrow {
			f.Size = alertbucket.Unlimited
		}
		token := alertbucket.Token(c.folder.Node, f.Key)
		tokens[token] = true
		stateNames[fmt.Sprintf(stateForm, id.Day, f.Key)] = true
		held.Files = append(held.Files, alertbucket.HeldFile{Day: id.Day, Token: token, Size: f.Size, Runs: f.Runs, Unsent: unsent})
		if f.Previous != nil {
			links = append(links, *f.Previous)
		}
	}
	links = append(links, c.linksToDeleted(listing)...)
	held.Links = slices.DeleteFunc(links, func(l alertbucket.Link) bool { return l.Day == 0 || tokens[l.Token] })
	held.Others = c.digestOthers(held.Files, stateNames)
	return held, failure
}

// digestOthers returns alertbucket.Held.Others. stateNames names the state files of the held files.
// A state file outlives its day file, so the digest also reveals a day file that was added, uploaded and
// deleted between two searches.
func (c Catalogue) digestOthers(files []alertbucket.HeldFile, stateNames map[string]bool) uint64 {
	digest := fnv.New64a()
	for _, f := range files {
		if f.HasBacklog() {
			fmt.Fprintln(digest, f.Token)
		}
	}
	for _, entry := range c.listStates() {
		isState := strings.HasSuffix(entry.Name(), ".json") // excludes temporary files
		if !isState || stateNames[entry.Name()] {
			continue
		}
		if info, err := entry.Info(); err == nil {
			fmt.Fprintln(digest, entry.Name(), info.ModTime().UnixNano())
		}
	}
	return digest.Sum64()
}

// linksToDeleted returns links to the days that are gone from a listing.
func (c Catalogue) linksToDeleted(listing *alertindex.Listing) (links []alertbucket.Link) {
	for _, date := range listing.Deleted(time.Time{}, time.Time{}) {
		links = append(links, alertbucket.LinkTo(dayfile.ID{Day: dayfile.DayOf(date)}))
	}
	for _, b := range listing.Breaks(c.dir.Pruned().File.Day) {
		links = append(links, c.linkInto(b))
	}
	if len(listing.Files) > 0 && listing.IsPruned() {
		links = append(links, c.linkInto(alertindex.Break{Before: listing.Files[0]}))
	}
	return links
}

// linkInto returns a link to the last of some deleted days.
func (c Catalogue) linkInto(b alertindex.Break) alertbucket.Link {
	last := dayfile.DayOf(b.Before.Date().AddDate(0, 0, -1))
	if link := c.linkBefore(dayfile.ID{Day: last, Number: math.MaxInt32}, 0); int(link.Day) > b.After.Day {
		return link
	}
	return alertbucket.LinkTo(dayfile.ID{Day: last})
}
