// Package journal keeps the files that an analysis writes: alerts, archives and
// the firewall log. It dates, numbers and rotates them as a 4.7.5 manager does,
// and gives alerts their position in the file, which is a part of their id.
//
// Workers render records into batches of their own and hand them over. One
// goroutine writes what came together, a few milliseconds later.
//
// A folder that can't be written, on a full disk for instance, loses nothing at
// first: records wait in memory, then Append waits. Only when nothing could be
// written for Options.Patience does Append drop records for that folder. They are
// counted, and Options.Report hears of it.
package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Options configure a Journal.
type Options struct {
	Dir string // the directory logs of the home

	// Use is the files that get records. alerts.log, archives.log and
	// firewall.log are made in any case.
	Use Files

	RotateInterval    time.Duration // rotate_interval; 0 for none
	MaxSize           int64         // max_output_size; 0 for none
	MinRotateInterval time.Duration // analysisd.min_rotate_interval, for MaxSize

	UID, GID int            // owner of new files and directories; -1 leaves ours
	Zone     *time.Location // in which days begin; nil for the machine's

	Buffer   int           // bytes that wait for one folder before Append waits; 0 means 4 MiB
	Patience time.Duration // how long Append waits for a folder that can't be written; 0 means 30 s

	Log *slog.Logger // nil discards

	// Report is called with an error when writing to a folder begins to fail and
	// again when records begin to be lost, and with nil when it works. It may be nil.
	Report func(folder string, err error)

	Metrics *status.Registry  // may be nil
	Blocked *status.Stopwatch // runs while Append waits for room; may be nil
}

const (
	defaultBuffer   = 4 << 20
	defaultPatience = 30 * time.Second

	flushInterval = 10 * time.Millisecond // between two writes to a file
	flushSize     = 256 << 10             // of one folder: written at once
	retryInterval = time.Second           // after a failed one
)

// Journal writes the files. It is safe for concurrent use.
type Journal struct {
	o       Options
	folders []*folder
	files   []*file // in the order of Files

	io sync.Mutex // guards the open files; taken before mu

	mu       sync.Mutex       // guards what waits for the files, and position
	position int64            // of the last alert
	room     wakeup.Broadcast // notified when a full folder has room

	wake    chan struct{} // something waits
	hurry   chan struct{} // much waits
	stop    chan struct{}
	done    sync.WaitGroup
	closing sync.Once
}

// Stats counts records since the journal was opened.
type Stats struct {
	Alerts, Archives, Firewall                      uint64 // written
	DroppedAlerts, DroppedArchives, DroppedFirewall uint64 // dropped, for want of room
}

// Open opens the files of the day of now. It continues files that are there; a
// line that a crash left unfinished is cut from alerts.json and archives.json,
// and ended in the others.
func Open(o Options, now time.Time) (*Journal, error) {
	if o.Zone == nil {
		o.Zone = time.Local
	}
	if o.Buffer == 0 {
		o.Buffer = defaultBuffer
	}
	if o.Patience == 0 {
		o.Patience = defaultPatience
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Report == nil {
		o.Report = func(string, error) {}
	}
	j := &Journal{
		o:     o,
		wake:  make(chan struct{}, 1),
		hurry: make(chan struct{}, 1),
		stop:  make(chan struct{}),
	}
	j.folders, j.files = layout(o.Use)
	for _, f := range j.files {
		if err := j.openDay(f, now); err != nil {
			return nil, errors.Join(err, j.closeFiles())
		}
	}
	j.done.Go(j.run)
	return j, nil
}

// Append takes over the records of b and empties it. It returns at once, unless
// so much waits to be written that it has to wait, too.
func (j *Journal) Append(b *Batch) {
	if len(b.records) == 0 {
		return
	}
	j.mu.Lock()
	var files Files
	for _, r := range b.records {
		files |= r.files
	}
	full := j.waitForRoom(files)
	start := 0
	for _, r := range b.records {
		j.take(b.Text, start, r, full)
		start = r.end
	}
	much := false
	var lossy []*folder
	for _, f := range j.files {
		folder := f.folder
		much = much || folder.waiting >= flushSize && folder.failing == nil
		if f.givesPosition && full&f.is == 0 {
			f.queued.since(b.OldestAlert)
		}
		if full&f.is != 0 && !folder.dropping {
			folder.dropping, lossy = true, append(lossy, folder)
		}
	}
	j.mu.Unlock()
	for _, folder := range lossy {
		j.reportLoss(folder)
	}
	b.reset()
	wakeup.Notify(j.wake)
	if much {
		wakeup.Notify(j.hurry)
	}
}

// reportLoss says that records for a folder are dropped from this one on.
func (j *Journal) reportLoss(f *folder) {
	j.mu.Lock()
	cause := f.err
	j.mu.Unlock()
	if cause == nil {
		cause = errStuck
	}
	j.o.Log.Error("Log files can't be written for too long; further records are lost until there is room.",
		"folder", f.name, "err", cause)
	j.o.Report(f.name, fmt.Errorf("records are lost: %w", cause))
}

// errStuck is the cause if a write neither succeeds nor fails.
var errStuck = errors.New("the disk doesn't answer")

// take appends a record to what waits for its files, apart from the full ones.
func (j *Journal) take(text []byte, start int, r record, full Files) {
	for _, f := range j.files {
		if r.files&f.is == 0 {
			continue
		}
		if full&f.is != 0 {
			if f.counts {
				f.folder.dropped++
			}
			continue
		}
		f.queued.count++
		if f.givesPosition {
			j.position = f.size
		}
		before := len(f.waiting)
		if r.gap < 0 {
			f.waiting = append(f.waiting, text[start:r.end]...)
		} else {
			f.waiting = append(f.waiting, text[start:r.gap]...)
			f.waiting = strconv.AppendInt(f.waiting, j.position, 10)
			f.waiting = append(f.waiting, text[r.gap:r.end]...)
		}
		f.added(len(f.waiting) - before)
	}
}

// waitForRoom returns when the folders of files have room, or can't be expected
// to have it soon. It returns the files that have none.
func (j *Journal) waitForRoom(files Files) (full Files) {
	for {
		full = 0
		wait := time.Duration(0)
		for _, f := range j.files {
			if files&f.is != 0 && f.folder.full(j.o.Buffer) {
				full |= f.is
				wait = max(wait, time.Until(f.folder.progress.Add(j.o.Patience)))
			}
		}
		if wait <= 0 {
			return full
		}
		room := j.room.Next()
		j.mu.Unlock()
		j.sleep(wait, room)
		j.mu.Lock()
	}
}

// sleep waits for room, at most for the time limit.
func (j *Journal) sleep(limit time.Duration, room <-chan struct{}) {
	if j.o.Blocked != nil {
		j.o.Blocked.Start()
		defer j.o.Blocked.Stop()
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-room:
	case <-timer.C:
	}
}

// Stats returns the counters.
func (j *Journal) Stats() Stats {
	j.mu.Lock()
	defer j.mu.Unlock()
	alerts, archives, firewall := j.folders[0], j.folders[1], j.folders[2]
	return Stats{
		Alerts: alerts.written, Archives: archives.written, Firewall: firewall.written,
		DroppedAlerts: alerts.dropped, DroppedArchives: archives.dropped, DroppedFirewall: firewall.dropped,
	}
}

// Position returns the position of the last alert, which the ids of archived
// events and of the test socket's output end with.
func (j *Journal) Position() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.position
}

// Close writes what waits and closes the files. If a file can't be written it
// tries until ctx ends, and then returns an error that says how much is lost. No
// Append may follow.
func (j *Journal) Close(ctx context.Context) error {
	var err error
	j.closing.Do(func() {
		close(j.stop)
		j.done.Wait()
		err = errors.Join(j.writeRest(ctx), j.closeFiles())
	})
	return err
}
