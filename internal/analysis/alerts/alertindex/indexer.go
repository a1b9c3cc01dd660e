package alertindex

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/reserve"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/owned"
	"testudo/internal/platform/pace"
	"testudo/internal/platform/status"
)

const (
	roundInterval = 2 * time.Second
	// recheckInterval is how long a file that is finished, or has failed, is left alone.
	recheckInterval = 10 * time.Minute
	// stepTime is how long a round goes on with older files, before it returns to the newest.
	stepTime = 10 * time.Second

	remedy = "Free disk space, or make the directory writable for the node's account."
)

// condition means that the index of the alerts can't be written; searches are complete, but slow
// (docs/reference/search.md#the-index).
var condition = status.Declaration{
	Name:     "search-index-not-written",
	Severity: status.Warning,
	Title:    "The search index can't be written",
}

// Indexer keeps the indexes of a home up to date. Only one may run on a home.
type Indexer struct {
	Home   string
	Pacer  *pace.Pacer
	Log    *slog.Logger
	Health *status.Board // may be nil

	reader  Reader
	record  []byte
	checked map[string]lastLook // by the file's name
	failing logging.Recurring

	listTime time.Duration // of the last round; long if the files are rotated often
}

// lastLook is the outcome of the last look at a file.
type lastLook struct {
	at    time.Time
	index string // the name of its index; empty if it has none
	err   error
}

// Run indexes new records until ctx ends.
func (x *Indexer) Run(ctx context.Context) error {
	for pause := roundInterval; lifecycle.Sleep(ctx, pause); {
		isDone, err := x.Round(ctx)
		pause = max(roundInterval, 100*x.listTime)
		if !isDone {
			pause = 0
		}
		if err != nil && ctx.Err() == nil {
			const detail = "Can't write the index of the alerts, so searches are slow"
			x.failing.Fail(x.Log, slog.LevelWarn, detail+". "+remedy, slog.Any("err", err))
			x.Health.Raise(condition, detail+": "+err.Error(), remedy)
		} else if isDone {
			x.failing.Recovered(x.Log, "The index of the alerts can be written again.")
			x.Health.Clear(condition)
		}
	}
	return nil
}

// Round indexes the files that need it, the newest first, and deletes the indexes of files that
// are gone. It reports whether it got to all files.
func (x *Indexer) Round(ctx context.Context) (isDone bool, err error) {
	last := x.checked
	x.checked, x.listTime = map[string]lastLook{}, 0
	alertsDone, alertsErr := x.update(ctx, Dir{Home: x.Home}, last)
	archivesDone, archivesErr := x.update(ctx, Dir{Home: x.Home, Archives: true}, last)
	x.reader, x.record = Reader{}, nil // an idle node needs no buffers
	return alertsDone && archivesDone, cmp.Or(alertsErr, archivesErr)
}

func (x *Indexer) update(ctx context.Context, d Dir, last map[string]lastLook) (isDone bool, failure error) {
	start := time.Now()
	listing, listErr := d.List() // searches report the failure
	x.listTime += min(time.Since(start), time.Second/10)
	dir := d.path(d.String() + "/" + indexDir)
	entries, _ := os.ReadDir(dir) // writing reports the failure
	unused := map[string]bool{}
	for _, entry := range entries {
		unused[entry.Name()] = true
	}
	isDone, end := true, start.Add(stepTime)
	for i, id := range slices.Backward(listing.Files) {
		name, isNewest := d.Name(id), i == len(listing.Files)-1
		c := last[name]
		isFinished := c.index == indexName(id, true) || id.Day < dayfile.DayOf(time.Now().AddDate(0, 0, -3)) // else it may grow, or be compressed
		switch isLost := c.index != "" && !unused[c.index]; {
		case time.Since(c.at) < recheckInterval && (c.err != nil || isFinished && !isNewest && !isLost):
		case ctx.Err() != nil || time.Now().After(end):
			isDone = false
		default:
			c = lastLook{at: time.Now()}
			c.index, c.err = x.index(ctx, d, id, isNewest)
		}
		x.checked[name] = c
		if !errors.Is(c.err, errUnreadable) { // searches report such a file
			failure = cmp.Or(failure, c.err)
		}
		delete(unused, c.index)
	}
	for name := range unused {
		if isDone && listErr == nil {
			_ = os.Remove(filepath.Join(dir, name)) // the next round tries again
		}
	}
	return isDone, failure
}

// index completes the index of a file, and returns its name.
func (x *Indexer) index(ctx context.Context, d Dir, id dayfile.ID, isNewest bool) (name string, err error) {
	f, err := d.Open(id)
	if err != nil {
		return "", errUnreadable
	}
	defer f.Close()
	if f.Compressed && blockgzip.NeedsBlocks(f.data, f.Stored) {
		return "", nil // the daily work will compress it again
	}
	f.ReadIndex()
	if len(f.Blocks) > 0 {
		name = indexName(id, f.Compressed)
	}
	isGrowing := f.IsLinked || isNewest && !f.Compressed
	if f.IsIndexed() || isGrowing && f.Stored-f.Indexed() < blockgzip.BlockSize {
		return name, nil
	}
	if !reserve.At(d.path(d.String())).AllowsUpkeep() {
		return name, nil // the node reports its full disk
	}
	out, err := f.openIndex()
	if err != nil {
		return name, err
	}
	err = errors.Join(x.write(ctx, f, out, isGrowing), out.Close())
	if errors.Is(err, errUnreadable) {
		f.dropIndex()
		return "", err
	}
	return indexName(id, f.Compressed), err
}

// openIndex opens the index for appending. It replaces one that doesn't fit the file, so that
// searches that have it open keep its old content.
func (f *File) openIndex() (*os.File, error) {
	path := f.dir.indexPath(f.ID, f.Compressed)
	if len(f.Blocks) > 0 {
		if err := os.Truncate(path, f.indexEnd); err != nil { // a crash may have left a part of a record
			return nil, err
		}
		return os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	}
	if err := owned.Mkdir(filepath.Dir(path), 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	f.dropIndex()
	out, err := owned.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return nil, err
	}
	if _, err := out.Write(f.head()); err != nil {
		return nil, errors.Join(err, out.Close())
	}
	return out, nil
}

var errUnreadable = errors.New("the file can't be read in blocks")

// write appends the records that f's index lacks. A compressed file takes them from the index
// of its plain form where it can.
func (x *Indexer) write(ctx context.Context, f *File, out *os.File, isGrowing bool) error {
	r, plain := &x.reader, &File{}
	if f.Compressed {
		plain.readIndex(f.dir.indexPath(f.ID, false))
		defer plain.Close()
	}
	since := time.Now()
	for i, stream := 0, f.Rest(isGrowing); ctx.Err() == nil && reserve.Of(out).AllowsUpkeep(); i++ {
		e, err := stream.Next(r)
		switch {
		case errors.Is(err, io.EOF) && f.Compressed:
			_, err = out.WriteString(endMark)
			return err
		case errors.Is(err, io.EOF), err == nil && isGrowing && e.Size < blockgzip.BlockSize:
			return nil
		case err != nil, f.Compressed && e.packed.Size == 0 && i > 2:
			return errUnreadable
		}
		if old := plain.Blocks[min(i, len(plain.Blocks)):]; len(old) > 0 && old[0].Size == e.Size && old[0].textSum == e.textSum && r.readBody(plain, &old[0]) {
			e.Oldest, e.Newest = old[0].Oldest, old[0].Newest
		} else {
			r.buildWhole(&e)
		}
		x.record = appendRecord(x.record[:0], &e, r.body)
		if _, err := out.Write(x.record); err != nil {
			return fmt.Errorf("index %s: %w", f.dir.Name(f.ID), err)
		}
		x.Pacer.Rest(ctx, &since)
	}
	return ctx.Err()
}
