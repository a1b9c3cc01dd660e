package alertsearch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// The bucket is surveyed after surveyTime, or after retryTime if it can't be read.
	surveyTime = time.Hour
	retryTime  = 10 * time.Second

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
	noted   chan struct{}              // tells Watch to read or save the outlines
	current atomic.Pointer[openBucket] // nil if it is off
}

// openBucket is the bucket of one version of the settings.
type openBucket struct {
	*alertbucket.Bucket
	settings bucketout.Settings
	store    objectstore.Store
	opened   time.Time
	now      func() time.Time // tests replace it

	failure   atomic.Pointer[string] // why no check has succeeded yet; "" after a success, nil before the first check
	surveying chan struct{}          // see exclusively
	loading   sync.Once
	outlines  outlines
	snapshots snapshots
}

// NewBucket returns a Bucket that is off.
func NewBucket() *Bucket {
	return &Bucket{changed: make(chan struct{}, 1), noted: make(chan struct{}, 1)}
}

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
		next = &openBucket{
			Bucket:    alertbucket.New(store),
			settings:  set,
			store:     store,
			opened:    time.Now(),
			now:       time.Now,
			surveying: make(chan struct{}, 1),
		}
	}
	if old := b.current.Swap(next); old != nil {
		old.store.Close()
	}
	return nil
}

// Close closes the connections.
func (b *Bucket) Close() error { return b.Use(bucketout.Settings{}) }

// Recheck makes Watch check the bucket now, and the next search list its period again.
func (b *Bucket) Recheck() {
	if open := b.open(); open != nil {
		open.outlines.setSurveyed(time.Time{})
		open.snapshots.dropAll()
	}
	wakeup.Notify(b.changed)
}

func (b *Bucket) open() *openBucket {
	if b == nil {
		return nil
	}
	return b.current.Load()
}

// Reader returns the reader for the present settings, or nil if there is no bucket. It caches nothing.
func (b *Bucket) Reader() *alertbucket.Bucket {
	if open := b.open(); open != nil {
		return open.Bucket
	}
	return nil
}

// URL returns the setting bucket.url, or "" if there is no bucket.
func (b *Bucket) URL() string {
	if open := b.open(); open != nil {
		return strings.TrimSuffix(open.settings.Store.URL, "/")
	}
	return ""
}

// Watch keeps the outlines current until ctx ends, and saves them in home. It raises a problem if the bucket
// is unreadable. It does nothing unless mayLead reports that the node is the master or can become it.
func (b *Bucket) Watch(ctx context.Context, home confine.Dir, mayLead func() bool, health *status.Board, log *slog.Logger) {
	due := time.NewTimer(0)
	defer due.Stop()
	for {
		isDue := true
		select {
		case <-ctx.Done():
			return
		case <-b.noted:
			isDue = false
		case <-b.changed:
		case <-due.C:
			wakeup.Clear(b.changed)
		}

		open := b.open()
		if open == nil || !mayLead() {
			health.Clear(bucketUnreadable)
			if open != nil { // it may become a standby
				due.Reset(time.Minute)
			}
			continue
		}
		if !isDue {
			isDue = open.outlineStale(ctx) != nil // the check reports the error
		}
		if isDue {
			due.Reset(open.checkAndReport(ctx, health))
		}
		if err := open.saveOutlines(home); err != nil {
			log.Debug("Can't save the outlines of the bucket; the next start may have to read them again.", "error", err)
		}
	}
}

// checkAndReport is like check, but raises or clears bucketUnreadable.
func (b *openBucket) checkAndReport(ctx context.Context, health *status.Board) (pause time.Duration) {
	pause, err := b.check(ctx)
	if err == nil {
		health.Clear(bucketUnreadable)
	} else if ctx.Err() == nil {
		health.Raise(bucketUnreadable, "This node can't search the bucket, which a master needs to do: "+err.Error()+".",
			objectstore.Remedy(err)+" A master's keys need the rights to list and to read all objects; see docs/bucket.md.")
	}
	return pause
}

// check drops unused snapshots and cached answers, and surveys the bucket. It returns the pause until the next check.
func (b *openBucket) check(ctx context.Context) (pause time.Duration, _ error) {
	b.loadOutlines()
	b.snapshots.dropExpired(b.now())
	b.Trim(time.Now().Add(-surveyTime))

	isTried := false
	err := withinContactTime(ctx, b.CheckListing)
	if err == nil {
		isTried, err = b.CheckReading(ctx, alertbucket.Folder{Node: b.settings.Node})
	}
	if err == nil {
		err = b.exclusively(ctx, b.survey)
	}
	switch old := b.failure.Load(); {
	case err == nil:
		b.failure.Store(new(""))
	case old == nil || *old != "":
		b.failure.Store(new(cantReadBucket(err)))
	}

	switch {
	case err != nil:
		return min(retryTime, b.settings.Interval), err
	case !isTried: // this node is about to add its first object
		return min(time.Since(b.opened)+time.Second, surveyTime), nil
	}
	return surveyTime, nil
}

// withinContactTime calls ask, but gives up early if the bucket hangs.
func withinContactTime(ctx context.Context, ask func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, contactTime)
	defer cancel()
	err := ask(limited)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return errNoContact
	}
	return err
}

var errNoContact = fmt.Errorf("it doesn't answer within %s", contactTime)

// errHiddenCause replaces the bucket's errors for a user who may read only some agents. They name the
// store and its objects.
var errHiddenCause = errors.New("only users who may read all agents see the cause")

// bucketErrorFor returns an error of the bucket as a user with these visible agents may see it.
func bucketErrorFor(visible clearance, err error) error {
	if visible != nil {
		return errHiddenCause
	}
	return err
}

func cantReadBucket(err error) string { return "The bucket can’t be read: " + err.Error() + "." }
