package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/confine"
)

// BucketSearch describes the search for a rare word among alerts that only the bucket has. A reload
// before each search empties the node's cache of the bucket.
type BucketSearch struct {
	IsBacklog bool   `json:"backlog"` // whole days were uploaded, instead of an object a minute
	Pieces    int    `json:"objects"` // with alerts
	Stored    int64  `json:"stored_bytes"`
	MS        Figure `json:"ms"`
	Requests  int64  `json:"requests"`
	Fetched   int64  `json:"fetched_bytes"` // including the listings
}

func (s *BucketSearch) form() string {
	if s.IsBacklog {
		return "whole days"
	}
	return "an object a minute"
}

func (s *BucketSearch) measure(ctx context.Context, o BucketOptions) (err error) {
	o.Progress(fmt.Sprintf("uploading %d alerts as %s", o.Alerts, s.form()))
	server, err := mocks3.Start()
	if err != nil {
		return err
	}
	defer server.Close()
	f, err := startEventNode(ctx, o.Dir, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b := &searchBench{node: f.Master()}
	messages, err := eventMessages(indexerMix, searchAgents)
	if err != nil {
		return err
	}
	messages = messages[:min(len(messages), o.Alerts+searchAgents)]
	if _, err := b.history.sample(ctx, b.node.Home, messages); err != nil {
		return err
	}
	if err := b.node.Stop(ctx); err != nil {
		return err
	}

	set, err := useBucket(b.node, server, time.Minute)
	if err != nil {
		return err
	}
	if err := s.fill(ctx, o, &b.history, set); err != nil {
		return err
	}
	for name, data := range server.Objects() {
		if strings.HasSuffix(name, ".json.gz") {
			s.Pieces++
			s.Stored += int64(len(data))
		}
	}

	if err := f.Start(ctx, nil); err != nil {
		return err
	}
	if err := waitUntilIdle(ctx, b.node); err != nil {
		return err
	}
	server.Set(mocks3.Faults{Latency: o.Latency})
	return s.search(ctx, b, server)
}

// fill uploads the history as a node that has since left the cluster.
func (s *BucketSearch) fill(ctx context.Context, o BucketOptions, h *searchHistory, set bucketout.Settings) error {
	set.Node = "former"
	set.Dir = filepath.Join(set.Dir, "tmp/former")
	if err := os.MkdirAll(set.Dir, 0o750); err != nil {
		return err
	}
	home, err := confine.Open(set.Dir)
	if err != nil {
		return err
	}
	defer home.Close()
	u := bucketout.New(bucketout.Options{Settings: set, Home: home}, false)
	u.Open(forward.Reporter{})
	h.days = o.Days
	err = s.uploadDays(ctx, u, h, set.Dir, o.Alerts/o.Days)
	return errors.Join(err, u.Close(ctx, forward.Finished))
}

// uploadDays writes and uploads one day after another. It keeps only the last day's file in dir.
func (s *BucketSearch) uploadDays(ctx context.Context, u *bucketout.Uploader, h *searchHistory, dir string, perDay int) error {
	const minutes = 24 * 60
	parts := min(minutes, perDay)
	if s.IsBacklog {
		parts = 1
	}
	var previous string
	for day := h.start(); day.Before(h.end); day = day.AddDate(0, 0, 1) {
		var text bytes.Buffer
		if err := h.writeAlerts(ctx, &text, day, perDay); err != nil {
			return err
		}
		path := filepath.Join(dir, h.dir.Name(h.file(day)))
		if err := uploadInParts(ctx, u, path, text.Bytes(), parts); err != nil {
			return err
		}
		if previous != "" {
			if err := os.Remove(previous); err != nil {
				return err
			}
		}
		previous = path
	}
	return nil
}

func uploadInParts(ctx context.Context, u *bucketout.Uploader, path string, text []byte, parts int) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	for i := range parts { // the uploader leaves an unfinished line for the next part
		from := len(text) * i / parts
		to := len(text) * (i + 1) / parts
		if err := appendTo(path, text[from:to]); err != nil {
			return err
		}
		if err := u.Flush(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *BucketSearch) search(ctx context.Context, b *searchBench, server *mocks3.Server) error {
	const runs = 5
	ms := make(Samples, runs)
	for i := range ms {
		if _, err := b.node.Run(ctx, "", "reload"); err != nil {
			return err
		}
		if err := waitUntilIdle(ctx, b.node); err != nil {
			return err
		}
		before := server.Counts()
		began := time.Now()
		n, err := b.count(ctx, alertsearch.Query{Text: rareWord, Rows: 50, Count: true})
		if err != nil {
			return err
		}
		if n != b.history.days {
			return fmt.Errorf("the search counts %d alerts instead of %d", n, b.history.days)
		}
		ms[i] = time.Since(began).Seconds() * 1000
		after := server.Counts()
		s.Requests += after.Requests - before.Requests
		s.Fetched += after.BytesOut - before.BytesOut
	}
	s.MS = figure(ms)
	s.Requests /= runs
	s.Fetched /= runs
	return nil
}
