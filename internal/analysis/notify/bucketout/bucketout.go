// Package bucketout uploads a node's alerts and archives to a bucket (docs/internals/bucket.md#uploading).
//
// A worker may neither list nor read the bucket. So the uploader saves each range of a file before it
// uploads it (state.go, plan.go). The range alone decides the names and the content of its objects
// (upload.go), and repeating it adds nothing.
//
// After a failure, the uploader repeats the same range after 1 to 15 s. Of a damaged compressed
// file it uploads the part before the damage, and reports the rest; drains and stops don't wait for
// that rest.
//
// A node uploads records twice only if it can't know that the bucket has them:
//
//   - the last minute of a snapshot or copy of a running node, unless "testudo backup" made it;
//   - the files of a backup that was made before there was a bucket, or during an outage or a
//     backlog;
//   - the rest of a file that a restore has split off, or that a full disk has shortened.
package bucketout

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/objectstore"
)

// The names of the destinations.
const (
	AlertsName   = "bucket"
	ArchivesName = "bucket archives"
)

// Settings says what a node uploads, and where.
type Settings struct {
	Store    objectstore.Config // the zero value means no bucket
	Dir      string             // the home
	Node     string
	Archives bool
	Interval time.Duration // between two uploads of new records
}

// SettingsOf returns the Settings of a node.
func SettingsOf(cfg *config.Config) Settings {
	set := &cfg.Bucket
	return Settings{Store: set.Store, Dir: cfg.Home, Node: cfg.Cluster.NodeName, Archives: set.Archives, Interval: set.Interval}
}

// IsOn reports whether there is a bucket.
func (s Settings) IsOn() bool { return s.Store.URL != "" }

// OpenStore opens the bucket. If the node has uploaded to it before, an empty directory counts as unmounted.
func (s Settings) OpenStore() (objectstore.Store, error) {
	store, err := objectstore.Open(s.Store)
	if err == nil && CatalogueOf(s, false).hasUploaded() {
		objectstore.ExpectFiles(store)
	}
	return store, err
}

// Options configures an Uploader.
type Options struct {
	Settings
	Home    confine.Dir          // a forward.Inspector needs none
	IsBusy  func() bool          // reports whether the analysis needs the processors; may be nil
	Backlog func() time.Duration // returns how far the analysis is behind; may be nil
}

// Destinations returns the bucket's destinations. It changes nothing.
func Destinations(o Options) (all []forward.Destination) {
	if !o.IsOn() {
		return nil
	}
	all = append(all, forward.Destination{Name: AlertsName, Source: forward.JSON, Config: o.Settings, Mirror: New(o, false)})
	if o.Archives {
		all = append(all, forward.Destination{
			Name:   ArchivesName,
			Source: forward.Archives,
			Config: o.Settings,
			Mirror: New(o, true),
		})
	}
	return all
}

// Try implements forward.Mirror. It adds an empty object, because a sample would stay among the alerts
// for years.
func (u *Uploader) Try(ctx context.Context) (answer string, err error) {
	defer u.closeStore()
	if err := u.openStore(); err != nil {
		return "", err
	}
	name := u.testName()
	if err := u.add(ctx, name, alertbucket.Empty()); err != nil {
		return "", err
	}
	listErr := alertbucket.New(u.store).CheckListing(ctx)
	_, _, readErr := objectstore.ReadRange(ctx, u.store, name, objectstore.Range{Length: 1})
	answer = "stored " + name + "; the keys can add but can't search, which is enough for a plain worker, but not for a master or standby"
	if listErr == nil && readErr == nil {
		answer = "stored " + name + "; the keys can search too"
	}
	if objectstore.IsOnDiskOf(ctx, u.store, u.o.Dir) {
		answer += "; the directory is on the node's own disk, not on a share"
	}
	return answer, nil
}

func (u *Uploader) testName() string {
	return u.folder.Below(fmt.Sprintf("tests/%s-%d.gz", u.folder.Kind(), time.Now().UnixNano()))
}

func (u *Uploader) openStore() (err error) {
	if u.store == nil {
		u.store, err = u.o.OpenStore()
	}
	return err
}

func (u *Uploader) closeStore() {
	if u.store != nil {
		u.store.Close()
		u.store = nil
	}
}

// add stores an object, unless an earlier attempt has.
func (u *Uploader) add(ctx context.Context, name string, content []byte) error {
	err := u.store.Add(ctx, name, bytes.NewReader(content), int64(len(content)))
	if err == nil || errors.Is(err, objectstore.ErrExists) {
		return nil
	}
	if cause, ok := errors.AsType[*objectstore.Error](err); ok { // each retry has another name, and would look like a new failure
		err = fmt.Errorf("add to %s/%s: %w", strings.TrimRight(u.o.Store.URL, "/"), u.folder.Below(""), cause)
	}
	return forward.WithRemedy(err, objectstore.Remedy(err))
}
