package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/lifecycle"
)

// scanStatus is the part of /status about feeds and scans.
type scanStatus struct {
	Supply struct {
		Feeds []struct{ Digest string }
	} `json:"vulnerability_feeds"`
	Scans struct {
		Scanned, Waiting int
		Applying         bool
	} `json:"vulnerability_scans"`
}

func readScanStatus(ctx context.Context, n *localcluster.Node) (s scanStatus, err error) {
	text, err := n.Get(ctx, "/status")
	if err != nil {
		return s, err
	}
	err = json.Unmarshal(text, &s)
	return s, err
}

// awaitScans waits until the nodes have applied the master's feeds.
func (b *scanBench) awaitScans(ctx context.Context, nodes ...*localcluster.Node) error {
	master, err := readScanStatus(ctx, b.cluster.Master())
	if err != nil {
		return err
	}
	for _, n := range nodes {
		err := poll.Until(ctx, 100*time.Millisecond, func() (bool, error) {
			s, err := readScanStatus(ctx, n)
			isDone := !s.Scans.Applying && s.Scans.Waiting == 0 && s.Scans.Scanned >= b.o.Agents/2
			return isDone && slices.Equal(s.Supply.Feeds, master.Supply.Feeds), err
		})
		if err != nil {
			return fmt.Errorf("wait for the scans of %s: %w", n.Name, err)
		}
	}
	return nil
}

func importFeed(ctx context.Context, n *localcluster.Node, path string) (FeedImport, error) {
	size, err := unpackedSize(path)
	if err != nil {
		return FeedImport{}, err
	}
	began := time.Now()
	usage, err := n.Measure(ctx, "vulnerabilities", "import", path)
	return FeedImport{
		Unpacked: size,
		Seconds:  time.Since(began).Seconds(),
		CPU:      micros(usage.CPU),
		PeakRSS:  usage.PeakRSS,
	}, err
}

// writeEdition writes a feed with one more CVE, and returns its path.
func (b *scanBench) writeEdition(ctx context.Context) (string, error) {
	b.feed.advisories = append(b.feed.advisories, advisoryOfEdition(len(b.feed.advisories)))
	b.feed.modified = b.feed.modified.Add(time.Second)
	path := b.scratch("edition.zip")
	return path, b.feed.write(ctx, path)
}

func (b *scanBench) apply(ctx context.Context, path string) (err error) {
	if b.report.Import, err = importFeed(ctx, b.cluster.Master(), path); err != nil {
		return err
	}
	return b.awaitScans(ctx, b.cluster.Nodes()...)
}

func (b *scanBench) measureFirstFeed(ctx context.Context) (err error) {
	b.report.FirstFeed, err = b.measure(func() error { return b.apply(ctx, b.feed.base) })
	b.firstScan = time.Now()
	return err
}

func (b *scanBench) measureLargeImport(ctx context.Context) error {
	path := b.scratch("large.zip")
	large := scanFeed{advisories: madeUpAdvisories(10 * b.o.Records), modified: b.feed.modified}
	if err := large.write(ctx, path); err != nil {
		return err
	}
	return withFleet(ctx, localcluster.Options{}, func(ctx context.Context, other *localcluster.Cluster) (err error) {
		if err := other.Start(ctx, nil); err != nil {
			return err
		}
		b.report.LargeImport, err = importFeed(ctx, other.Master(), path)
		return err
	})
}

func (b *scanBench) measureNewFeed(ctx context.Context) error {
	path, err := b.writeEdition(ctx)
	if err != nil {
		return err
	}
	if !b.o.SkipsAlerts {
		lifecycle.Sleep(ctx, alertsAfter-time.Since(b.firstScan))
	}
	alerts := map[string]*poll.Tail{} // by node
	for _, n := range b.cluster.Nodes() {
		tail, err := poll.OpenTail(filepath.Join(n.Home, layout.AlertsJSON))
		if err != nil {
			return err
		}
		defer tail.Close()
		alerts[n.Name] = tail
	}
	b.report.NewFeed, err = b.measure(func() error {
		if err := b.apply(ctx, path); err != nil || b.o.SkipsAlerts {
			return err
		}
		return awaitAlerts(ctx, alerts, advisoryOfEdition(0).cve())
	})
	return err
}

// awaitAlerts waits until each node has written an alert about a CVE.
func awaitAlerts(ctx context.Context, alerts map[string]*poll.Tail, cve string) error {
	ctx, cancel := context.WithTimeout(ctx, eventSettle)
	defer cancel()
	for node, tail := range alerts {
		found := false
		err := poll.Until(ctx, 20*time.Millisecond, func() (bool, error) {
			err := tail.Drain(func(line []byte) { found = found || bytes.Contains(line, []byte(cve)) })
			return found, err
		})
		if err != nil {
			return fmt.Errorf("%s has no alert about %s: %w", node, cve, err)
		}
	}
	return nil
}

// disturb measures the master's analysis at full load, alone and while a feed is imported and applied. It
// stops the worker, which would otherwise scan at full speed on the same processors.
func (b *scanBench) disturb(ctx context.Context) error {
	master := b.cluster.Master()
	messages, err := eventMessages(indexerMix, min(b.o.Agents, searchAgents))
	if err != nil {
		return err
	}
	if err := b.cluster.Workers()[0].Stop(ctx); err != nil {
		return err
	}
	target, err := newEventTarget(ctx, master.Home)
	if err != nil {
		return err
	}
	defer func() { _ = target.close() }() // a datagram socket has nothing to flush
	load := &eventBench{target: target, messages: messages, time: b.o.Time}
	var rates scanRates
	for range b.o.Turns {
		if err := waitUntilIdle(ctx, master); err != nil {
			return err
		}
		if err := sampleRate(ctx, load, &rates.alone); err != nil {
			return err
		}
		if err := b.loadDuringFeed(ctx, load, &rates); err != nil {
			return err
		}
	}
	b.report.Alone = figure(rates.alone)
	b.report.WithImport = figure(rates.withImport)
	b.report.WithFeed = figure(rates.withFeed)
	return nil
}

// scanRates holds the events a second of each load.
type scanRates struct{ alone, withImport, withFeed Samples }

func sampleRate(ctx context.Context, load *eventBench, rates *Samples) error {
	run, err := load.run(ctx, 0, nil)
	*rates = append(*rates, run.PerSecond)
	return err
}

// loadDuringFeed imports a new edition. One load begins with the import, and another as soon as the master
// has installed the edition.
func (b *scanBench) loadDuringFeed(ctx context.Context, load *eventBench, rates *scanRates) error {
	master := b.cluster.Master()
	path, err := b.writeEdition(ctx)
	if err != nil {
		return err
	}
	before, err := readScanStatus(ctx, master)
	if err != nil {
		return err
	}
	if err := waitUntilIdle(ctx, master); err != nil {
		return err
	}

	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		_, err := master.Run(ctx, "", "vulnerabilities", "import", path)
		return err
	})
	g.Go(func() error {
		if err := sampleRate(ctx, load, &rates.withImport); err != nil {
			return err
		}
		err := poll.Until(ctx, 10*time.Millisecond, func() (bool, error) {
			s, err := readScanStatus(ctx, master)
			return !slices.Equal(s.Supply.Feeds, before.Supply.Feeds), err
		})
		if err != nil {
			return err
		}
		if err := sampleRate(ctx, load, &rates.withFeed); err != nil {
			return err
		}
		if after, err := readScanStatus(ctx, master); err != nil || !after.Scans.Applying {
			return err
		}
		b.report.Outlasted++
		return b.awaitScans(ctx, master)
	})
	return g.Wait()
}
