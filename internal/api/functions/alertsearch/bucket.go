package alertsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// The overview is renewed after overviewTime, or after retryTime if the bucket can't be read.
	overviewTime = time.Hour
	retryTime    = 10 * time.Second

	// contactTime is how long the bucket gets for the first request of a search.
	contactTime = 5 * time.Second
)

// bucketUnreadable means that a master or a standby can't list or read the bucket, so searches would
// lack the alerts that only the bucket has (docs/bucket.md#check-it).
var bucketUnreadable = status.Declaration{
	Name:      "bucket-unreadable",
	Severity:  status.Warning,
	Title:     "The bucket can't be searched",
	CoveredBy: []string{"alerts-undelivered:" + bucketout.AlertsName},
}

// Bucket is a node's access to the alerts in the cluster's bucket. It is safe for concurrent use.
// A nil Bucket is off.
type Bucket struct {
	changed chan struct{}
	current atomic.Pointer[openBucket] // nil if it is off
}

// openBucket is the bucket of one version of the settings.
type openBucket struct {
	*alertbucket.Bucket
	settings bucketout.Settings
	store    objectstore.Store
	opened   time.Time
	overview atomic.Pointer[overview] // nil before the first check
}

// NewBucket returns a Bucket that is off.
func NewBucket() *Bucket { return &Bucket{changed: make(chan struct{}, 1)} }

// Use switches to other settings. Calls must not overlap.
func (b *Bucket) Use(set bucketout.Settings) error {
	defer b.Recheck()
	if old := b.open(); old != nil && old.settings == set {
		return nil
	}
	var next *openBucket
	if set.IsOn() {
		store, err := set.OpenStore()
		if err != nil {
			return err
		}
		next = &openBucket{Bucket: alertbucket.New(store), settings: set, store: store, opened: time.Now()}
	}
	if old := b.current.Swap(next); old != nil {
		old.store.Close()
	}
	return nil
}

// Close closes the connections.
func (b *Bucket) Close() error { return b.Use(bucketout.Settings{}) }

// Recheck makes Watch check the bucket now.
func (b *Bucket) Recheck() { wakeup.Notify(b.changed) }

func (b *Bucket) open() *openBucket {
	if b == nil {
		return nil
	}
	return b.current.Load()
}

// Reader returns the reader for the present settings, or nil if there is no bucket.
func (b *Bucket) Reader() *alertbucket.Bucket {
	if open := b.open(); open != nil {
		return open.Bucket
	}
	return nil
}

// Watch keeps the overview current until ctx ends, and reports keys that can't read. It does nothing
// unless mayLead reports that the node is the master or can become it.
func (b *Bucket) Watch(ctx context.Context, mayLead func() bool, health *status.Board) {
	var pause time.Duration
	for wakeup.WaitUntil(ctx, b.changed, time.After(pause)) {
		wakeup.Clear(b.changed)
		var err error
		pause = overviewTime
		if open := b.open(); open != nil && mayLead() {
			pause, err = open.check(ctx)
		} else if open != nil {
			pause = time.Minute
		}
		if err == nil {
			health.Clear(bucketUnreadable)
		} else if ctx.Err() == nil {
			health.Raise(bucketUnreadable, "This node can't search the bucket, which a master needs to do: "+err.Error()+".",
				objectstore.Remedy(err)+" A master's keys need the rights to list and to read all objects; see docs/bucket.md.")
		}
	}
}

// overview tells a search whether the bucket may have alerts of which the cluster knows nothing, such
// as those of an earlier cluster.
type overview struct {
	Folders []folderOutline `json:"folders,omitempty"`
	Failure string          `json:"failure,omitempty"` // set only if the bucket has never been read
}

// folderOutline is the period that one folder covers, in milliseconds.
type folderOutline struct {
	Node     string           `json:"node"`
	Archives bool             `json:"archives,omitempty"`
	Oldest   int64            `json:"oldest"`
	Newest   map[uint64]int64 `json:"newest"` // for the node's last two disks
}

// check renews the overview, and returns when to do so again.
func (b *openBucket) check(ctx context.Context) (pause time.Duration, _ error) {
	nodes, err := b.nodes(ctx)
	isTried := false
	if err == nil {
		isTried, err = b.CheckReading(ctx, alertbucket.Folder{Node: b.settings.Node})
	}
	if err == nil {
		err = b.renewOverview(ctx, nodes)
	}
	if old := b.overview.Load(); err != nil && (old == nil || old.Failure != "") {
		b.overview.Store(&overview{Failure: cantReadBucket(err)})
	}
	switch {
	case err != nil:
		return min(retryTime, b.settings.Interval), err
	case !isTried: // this node is about to add its first object
		return min(time.Since(b.opened)+time.Second, overviewTime), nil
	}
	return overviewTime, nil
}

// nodes is like Nodes, but gives up early if the bucket hangs.
func (b *openBucket) nodes(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, contactTime)
	defer cancel()
	nodes, err := b.Nodes(ctx)
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("it doesn't answer within %s", contactTime)
	}
	return nodes, err
}

// errHiddenCause replaces the bucket's errors for a user who may read only some agents. They name the
// store and its objects.
var errHiddenCause = errors.New("only users who may read all agents see the cause")

// bucketErrorFor returns an error of the bucket as a user with these visible agents may see it.
func bucketErrorFor(visible func(agent.ID) bool, err error) error {
	if visible != nil {
		return errHiddenCause
	}
	return err
}

func cantReadBucket(err error) string { return "The bucket can’t be read: " + err.Error() + "." }

func (b *openBucket) renewOverview(ctx context.Context, nodes []string) error {
	folders := make([]folderOutline, 2*len(nodes))
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(foldersAtOnce)
	for i := range folders {
		reading.Go(func() error {
			o := &folders[i]
			o.Node = nodes[i/2]
			o.Archives = i%2 == 1
			err := b.outline(ctx, o)
			if alertbucket.IsOutage(err) {
				return err
			} else if err != nil { // so that searches report it
				o.Newest = map[uint64]int64{unknownDisk: math.MaxInt64}
			}
			return ctx.Err()
		})
	}
	if err := reading.Wait(); err != nil {
		return err
	}
	used := slices.DeleteFunc(folders, func(o folderOutline) bool { return o.Newest == nil })
	b.overview.Store(&overview{Folders: used})
	return nil
}

// unknownDisk differs from the disk of every node.
const unknownDisk = math.MaxUint64

// outline fills in the times of a folder. o.Newest stays nil if the folder is empty.
func (b *openBucket) outline(ctx context.Context, o *folderOutline) error {
	f := alertbucket.Folder{Node: o.Node, Archives: o.Archives}
	days, err := b.Days(ctx, f)
	if err != nil || len(days) == 0 {
		return err
	}
	lives, err := b.Lives(ctx, f)
	if err != nil {
		return err
	}
	o.Oldest, _ = b.Oldest(ctx, f, days[0]) // 0 if that day is archived
	o.Newest = map[uint64]int64{}
	endings := lives.Endings()
	if len(endings) == 0 {
		o.Newest[unknownDisk] = endOfDays(days)
	}
	for _, e := range endings[max(len(endings)-2, 0):] {
		o.Newest[e.Disk] = cmp.Or(e.Stopped, b.latestOf(e, days))
	}
	return nil
}

// endOfDays returns a time after the last of some days, in any time zone.
func endOfDays(days []int) int64 { return midnightOf(days[len(days)-1]).Add(2 * day).UnixMilli() }

// latestOf returns the time up to which a disk without a clean stop can matter to a search.
func (b *openBucket) latestOf(e alertbucket.Ending, days []int) int64 {
	if e.IsLast() {
		return max(endOfDays(days), bucketout.FirstUse(b.settings.Dir).UnixMilli())
	}
	return e.Until
}
