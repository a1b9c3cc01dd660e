package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/mocks3"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/terminal"
)

// BucketOptions configures Bucket.
type BucketOptions struct {
	Alerts, Days int           // to search; 0 alerts leaves the searches out
	Latency      time.Duration // latency of each request of a search
	Mix          string        // mix of the events whose alerts are uploaded
	Time         time.Duration // duration of each load, and between two uploads; 0 leaves the loads out
	Dir          string        // directory in which the nodes are installed; "" for a temporary one

	Progress func(text string) // may be nil
}

// BucketReport is the result of Bucket.
type BucketReport struct {
	Machine  Machine        `json:"machine"`
	Uploads  []BucketUpload `json:"uploads"`
	Searches []BucketSearch `json:"searches"`
}

// BucketUpload compares two nodes under the same load.
type BucketUpload struct {
	Rate    float64 `json:"rate"`       // events a second; 0 for full load
	Without float64 `json:"without_us"` // CPU time for an event
	With    float64 `json:"with_us"`
}

// Bucket measures what uploading costs a node, and searches among alerts that only a mock of S3 has.
func Bucket(ctx context.Context, o BucketOptions) (r *BucketReport, err error) {
	o.Progress = orDiscard(o.Progress)
	r = &BucketReport{Machine: thisMachine()}
	if o.Time > 0 {
		if r.Uploads, err = measureUploads(ctx, o); err != nil {
			return nil, err
		}
	}
	if o.Alerts == 0 {
		return r, nil
	}
	for _, isBacklog := range []bool{true, false} {
		s := BucketSearch{IsBacklog: isBacklog}
		if err := s.measure(ctx, o); err != nil {
			return nil, err
		}
		r.Searches = append(r.Searches, s)
	}
	return r, nil
}

// useBucket adds a mock to a node's settings, and returns them.
func useBucket(n *localcluster.Node, server *mocks3.Server, interval time.Duration) (bucketout.Settings, error) {
	store := objectstore.Config{
		URL:             "s3://" + mocks3.Bucket + "/bench",
		Endpoint:        server.Endpoint(),
		CredentialsFile: filepath.Join(n.Home, "etc/bucket.keys"),
	}
	set := bucketout.Settings{Store: store, Dir: n.Home, Node: n.Name, Interval: interval}
	keys := server.Grant(mocks3.Policy{})
	if err := appendTo(store.CredentialsFile, []byte(keys.File())); err != nil {
		return set, err
	}
	section := fmt.Appendf(nil, "\nbucket: {url: %q, endpoint: %q, credentials_file: etc/bucket.keys, interval: %s}\n",
		store.URL, store.Endpoint, interval)
	return set, appendTo(filepath.Join(n.Home, layout.Settings), section)
}

func appendTo(path string, text []byte) error {
	f, err := fileowner.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

// uploadBench has two nodes, which run side by side so that they meet the same noise.
type uploadBench struct {
	nodes    [2]*localcluster.Node // without and with the bucket
	settings bucketout.Settings
	messages [][]byte
}

func measureUploads(ctx context.Context, o BucketOptions) (uploads []BucketUpload, err error) {
	var b uploadBench
	if b.messages, err = eventMessages(o.Mix, searchAgents); err != nil {
		return nil, err
	}
	server, err := mocks3.Start()
	if err != nil {
		return nil, err
	}
	defer server.Close()
	addBucket := func(n *localcluster.Node) (err error) {
		b.settings, err = useBucket(n, server, o.Time)
		return err
	}
	for i, prepare := range []func(*localcluster.Node) error{nil, addBucket} {
		dir, dirErr := os.MkdirTemp(cmp.Or(o.Dir, localcluster.TempDir()), "")
		if dirErr != nil {
			return nil, dirErr
		}
		defer os.RemoveAll(dir)
		f, startErr := startEventNode(ctx, dir, prepare)
		if startErr != nil {
			return nil, startErr
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		b.nodes[i] = f.Master()
	}
	uploads = []BucketUpload{{Rate: 200}, {Rate: 2000}, {}}
	for i := range uploads {
		o.Progress("uploading at " + uploads[i].load())
		if err := b.measure(ctx, &uploads[i], o.Time); err != nil {
			return nil, err
		}
	}
	return uploads, nil
}

func (b *uploadBench) measure(ctx context.Context, u *BucketUpload, d time.Duration) error {
	before, err := b.settle(ctx)
	if err != nil {
		return err
	}
	var sent [2]EventRun
	var loads errgroup.Group
	for i, n := range b.nodes {
		loads.Go(func() error {
			target, err := newEventTarget(ctx, n.Home)
			if err != nil {
				return err
			}
			load := eventBench{target: target, messages: b.messages, time: d}
			sent[i], err = load.run(ctx, u.Rate, nil)
			return errors.Join(err, target.close())
		})
	}
	if err := loads.Wait(); err != nil {
		return err
	}
	after, err := b.settle(ctx)
	u.Without = micros(after[0]-before[0]) / float64(max(sent[0].Sent, 1))
	u.With = micros(after[1]-before[1]) / float64(max(sent[1].Sent, 1))
	return err
}

// settle waits until all alerts are uploaded and indexed, and returns the nodes' CPU times.
func (b *uploadBench) settle(ctx context.Context) (cpu [2]time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, b.settings.Interval+5*time.Minute)
	defer cancel()
	err = poll.Until(ctx, 100*time.Millisecond, func() (bool, error) {
		waiting, err := bucketout.CatalogueOf(b.settings, false).Inspect()
		return waiting.Bytes == 0, err
	})
	if err != nil {
		return cpu, fmt.Errorf("wait for the upload: %w", err)
	}
	for i, n := range b.nodes {
		if err := waitUntilIdle(ctx, n); err != nil {
			return cpu, err
		}
		usage, err := n.Usage()
		if err != nil {
			return cpu, err
		}
		cpu[i] = usage.CPU
	}
	return cpu, nil
}

func (u *BucketUpload) load() string {
	if u.Rate == 0 {
		return "full load"
	}
	return fmt.Sprintf("%.0f events a second", u.Rate)
}

// Table renders the report for a terminal of the given width.
func (r *BucketReport) Table(width int) (text string) {
	uploads := make([][]string, len(r.Uploads))
	searches := make([][]string, len(r.Searches))
	for i, u := range r.Uploads {
		uploads[i] = []string{
			u.load(),
			fmt.Sprintf("%.1fus", u.Without),
			fmt.Sprintf("%.1fus", u.With),
			fmt.Sprintf("%+.0f%%", 100*(u.With/u.Without-1)),
		}
	}
	for i, s := range r.Searches {
		fetched := fmt.Sprintf("%s (%.1f%%)", terminal.Size(s.Fetched), 100*float64(s.Fetched)/float64(s.Stored))
		searches[i] = []string{
			s.form(),
			fmt.Sprint(s.Pieces),
			terminal.Size(s.Stored),
			fmt.Sprintf("%.0fms", s.MS.Median),
			fmt.Sprint(s.Requests),
			fetched,
		}
	}
	if len(uploads) > 0 {
		text += terminal.Table(tableColumns(1, "CPU time for an event", "without", "with a bucket", "added"), uploads, width)
	}
	if len(searches) > 0 {
		text += terminal.Table(tableColumns(1, "a rare word", "objects", "size", "time", "requests", "fetched"), searches, width)
	}
	return text
}
