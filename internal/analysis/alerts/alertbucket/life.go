package alertbucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/objectstore"
)

const (
	maxMarks = 2000 // the newest of a folder

	startedForm = "%015d-%x-started-%d.gz"
	stoppedForm = "%015d-%x-stopped-%d-%d-%d-%x-%d.gz"
)

// Life is the period in which one process uploaded to a folder. Its times are in milliseconds.
type Life struct {
	Started int64
	Disk    uint64 // differs after the node's home was lost
	Renewal uint64 // gives each mark of its start another name
	Stopped int64  // 0 unless the node has stopped with everything uploaded
	Last    Link   // its newest file at that stop
}

func (f Folder) marksPath() string { return f.Below("marks/" + f.Kind() + "/") }

// Mark returns the name of the empty object that records a life. The newest sorts first.
func (f Folder) Mark(l Life) string {
	if l.Stopped == 0 {
		return f.marksPath() + fmt.Sprintf(startedForm, maxTime-l.Started, l.Disk, l.Renewal)
	}
	return f.marksPath() + fmt.Sprintf(stoppedForm, maxTime-l.Started, l.Disk, l.Stopped,
		l.Last.Day, l.Last.Number, l.Last.Token, l.Last.Size)
}

func (f Folder) parseMark(name string) (l Life, ok bool) {
	var left int64
	base := strings.TrimPrefix(name, f.marksPath())
	// The form that doesn't apply stops after the two common fields. Comparing the names shows a failure.
	_, _ = fmt.Sscanf(base, stoppedForm, &left, &l.Disk, &l.Stopped, &l.Last.Day, &l.Last.Number, &l.Last.Token, &l.Last.Size)
	_, _ = fmt.Sscanf(base, startedForm, &left, &l.Disk, &l.Renewal)
	l.Started = maxTime - left
	hasValidTimes := 0 <= left && left <= maxTime && 0 <= l.Stopped && l.Stopped <= maxTime
	return l, hasValidTimes && f.Mark(l) == name
}

// Ending is the last life of one of a node's disks.
type Ending struct {
	Life
	Until int64 // just before the next disk's first life; maxTime for the last disk
}

// IsLast reports whether the node has had no later disk.
func (e Ending) IsLast() bool { return e.Until == maxTime }

// Lives holds the lives of a folder, the oldest first.
type Lives []Life

// Lives returns the recent lives of a folder.
func (b *Bucket) Lives(ctx context.Context, f Folder) (lives Lives, _ error) {
	names, err := b.list(ctx, f.marksPath(), maxMarks)
	if err != nil && !errors.Is(err, objectstore.ErrTooMany) {
		return nil, err
	}
	for _, name := range slices.Backward(names) { // a stop comes before its start
		if l, ok := f.parseMark(name); ok {
			lives = append(lives, l)
		}
	}
	return slices.CompactFunc(lives, func(a, b Life) bool { return a.Started == b.Started }), nil
}

// Endings returns the last life of each disk, the oldest first.
func (lives Lives) Endings() (endings []Ending) {
	for i, l := range lives {
		if i == len(lives)-1 {
			endings = append(endings, Ending{l, maxTime})
		} else if next := lives[i+1]; next.Disk != l.Disk {
			endings = append(endings, Ending{l, next.Started - 1})
		}
	}
	return endings
}

// CheckReading returns an error if the keys can't read a folder's objects. It reports whether the
// folder has an object to try.
func (b *Bucket) CheckReading(ctx context.Context, f Folder) (isTried bool, _ error) {
	lives, err := b.Lives(ctx, f)
	if len(lives) == 0 {
		return false, err
	}
	_, _, err = b.read(ctx, f.Mark(lives[len(lives)-1]), objectstore.Range{Length: 1})
	if err != nil && objectstore.CauseOf(err) == objectstore.Archived {
		return true, nil
	}
	return true, err
}
