package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/lazyregexp"
)

// IndexerOptions configures Indexer.
type IndexerOptions struct {
	Time            time.Duration // duration of the steady load
	Alerts, Backlog int           // numbers of alerts in the plain and in the compressed backlog
	URL, CAFile     string        // a real indexer without alerts; "" for the stub
	Dir             string        // directory in which the node is installed; "" for a temporary one

	Progress func(text string) // may be nil
}

// IndexerReport is the result of Indexer.
type IndexerReport struct {
	Machine    Machine      `json:"machine"`
	AlertBytes int          `json:"alert_bytes"`     // mean size of an alert in the files
	MS         Figure       `json:"acknowledged_ms"` // time from an event until the node has its alert's answer
	Runs       []IndexerRun `json:"runs"`
}

// IndexerRun describes the delivery of one backlog, including the node's start.
type IndexerRun struct {
	Alerts     int     `json:"alerts"`
	Compressed bool    `json:"compressed"`
	PerSecond  float64 `json:"per_second"`
	CPU        float64 `json:"cpu_us"` // the node's CPU time per alert
	PeakRSS    int64   `json:"peak_rss"`
}

const (
	// indexerMix gives alerts of about 900 bytes.
	indexerMix = "sshd:50,sudo:15,web:33,windows:2"
	// steadyEvents are sent in each probeInterval of the steady load.
	steadyEvents = 20
	// indexerPatience is how long the node may go without delivering an alert.
	indexerPatience = 2 * time.Minute
)

// indexerBench is the state of one call of Indexer.
type indexerBench struct {
	node    *localcluster.Node
	indexer indexerTarget
	samples [][2][]byte // real alerts: the text before and after the value of "id"
	written int         // numbered alerts in all backlogs so far
}

// Indexer measures the delivery of alerts to an indexer. First a node analyses a steady
// load, which shows how soon an alert is acknowledged. Then it restarts with backlogs of
// copies of these alerts, so that the analysis costs nothing. Indexer fails unless each copy
// arrives once.
func Indexer(ctx context.Context, o IndexerOptions) (r *IndexerReport, err error) {
	o.Progress = orDiscard(o.Progress)
	b := new(indexerBench)
	if b.indexer, err = newIndexerTarget(ctx, o); err != nil {
		return nil, err
	}
	defer b.indexer.close()
	o.Progress("starting a node")
	f, err := startEventNode(ctx, o.Dir, func(n *localcluster.Node) error {
		settings := fmt.Appendf(nil, "metrics: {address: %q}\nindexer:\n  alerts: true\n  hosts: [%q]\n", n.Metrics, b.indexer.url)
		if o.CAFile != "" {
			settings = fmt.Appendf(settings, "  ca_files: [%q]\n", o.CAFile)
		}
		return os.WriteFile(filepath.Join(n.Home, layout.Settings), settings, 0o640)
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b.node, r = f.Master(), &IndexerReport{Machine: thisMachine()}
	o.Progress("steady load")
	if r.MS, err = b.steady(ctx, o.Time); err != nil {
		return nil, err
	}
	if r.AlertBytes, err = b.readSamples(); err != nil {
		return nil, err
	}
	r.Runs = []IndexerRun{{Alerts: o.Alerts}, {Alerts: o.Backlog, Compressed: true}}
	for i := range r.Runs {
		o.Progress(fmt.Sprintf("a backlog of %d alerts", r.Runs[i].Alerts))
		if err := b.drain(ctx, &r.Runs[i]); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// steady sends a few events in each probeInterval, and returns the milliseconds until the
// indexer has acknowledged as many alerts as these and all earlier events have raised.
func (b *indexerBench) steady(ctx context.Context, d time.Duration) (Figure, error) {
	messages, err := eventMessages(indexerMix, 100)
	if err != nil {
		return Figure{}, err
	}
	t, err := newEventTarget(ctx, b.node.Home)
	if err != nil {
		return Figure{}, err
	}
	defer func() { _ = t.close() }() // a datagram socket has nothing to flush
	type mark struct {
		sent   time.Time
		alerts int
	}
	var (
		marks []mark
		ms    Samples
	)
	end := time.Now().Add(d)
	err = b.watch(ctx, probeInterval, func(delivered int) (bool, error) {
		for len(ms) < len(marks) && marks[len(ms)].alerts <= delivered {
			ms = append(ms, time.Since(marks[len(ms)].sent).Seconds()*1000)
		}
		now, first := time.Now(), len(marks)*steadyEvents
		if first > 0 && now.After(end) {
			return len(ms) == len(marks), nil
		}
		for i := range steadyEvents {
			if err := t.send(ctx, messages[(first+i)%len(messages)]); err != nil {
				return false, err
			}
		}
		counts, err := t.settle(ctx, first+steadyEvents)
		marks = append(marks, mark{now, counts.alerts})
		return false, err
	})
	return figure(ms), err
}

// watch calls step in each interval with the number of alerts that the node has delivered
// since its start, until step returns true.
func (b *indexerBench) watch(ctx context.Context, interval time.Duration, step func(delivered int) (bool, error)) error {
	last, since := forward.Status{}, time.Now()
	return poll.Until(ctx, interval, func() (bool, error) {
		var page struct{ Notifications forward.Statuses }
		text, err := b.node.Get(ctx, "/status") // a busy node may answer too late
		if err == nil && json.Unmarshal(text, &page) == nil && len(page.Notifications) > 0 {
			if page.Notifications[0].Delivered > last.Delivered {
				since = time.Now()
			}
			last = page.Notifications[0]
		}
		if time.Since(since) > indexerPatience || b.node.PID() == 0 {
			return false, errors.Join(fmt.Errorf("the delivery has stopped after %d alerts; its last error is %q", last.Delivered, last.Error), err)
		}
		return step(int(last.Delivered))
	})
}

var alertID = lazyregexp.New(`"id":"(\d{10,}\.\d+)"`)

// readSamples reads the alerts of the steady load, and returns their mean size.
func (b *indexerBench) readSamples() (size int, err error) {
	names, _ := filepath.Glob(filepath.Join(b.node.Home, layout.AlertsDir, "*/*/*.json")) // the pattern is valid
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return 0, err
		}
		for line := range bytes.Lines(text) {
			if at := alertID.FindSubmatchIndex(line); at != nil && line[len(line)-1] == '\n' {
				b.samples, size = append(b.samples, [2][]byte{line[:at[2]], line[at[3]:]}), size+len(line)
			}
		}
	}
	if len(b.samples) == 0 {
		return 0, errors.New("the events have raised no alert")
	}
	return size / len(b.samples), nil
}

// drain restarts the node with a backlog, and fills in the figures of r.
func (b *indexerBench) drain(ctx context.Context, r *IndexerRun) error {
	if err := b.node.Stop(ctx); err != nil {
		return err
	}
	if err := b.writeBacklog(ctx, r); err != nil {
		return err
	}
	began := time.Now()
	if err := b.node.Start(); err != nil {
		return err
	}
	if err := b.node.WaitReady(ctx); err != nil {
		return err
	}
	arrived := 0
	err := b.watch(ctx, 100*time.Millisecond, func(delivered int) (done bool, err error) {
		if delivered < r.Alerts {
			return false, nil
		}
		usage, err := b.node.Usage()
		r.PerSecond, r.CPU, r.PeakRSS = float64(r.Alerts)/time.Since(began).Seconds(), micros(usage.CPU)/float64(r.Alerts), usage.PeakRSS
		if err == nil {
			arrived, err = b.indexer.count(ctx)
		}
		return arrived >= b.written, err
	})
	if err == nil && arrived != b.written {
		err = fmt.Errorf("%d alerts arrived in place of %d", arrived, b.written)
	}
	return err
}

// writeBacklog writes numbered alerts into the next part of the latest day's file.
func (b *indexerBench) writeBacklog(ctx context.Context, r *IndexerRun) error {
	dir := filepath.Join(b.node.Home, layout.AlertsDir)
	link, err := os.Stat(filepath.Join(dir, "alerts.json"))
	if err != nil {
		return err
	}
	day := filepath.Join(dir, link.ModTime().Format("2006/Jan/ossec-alerts-02"))
	parts, _ := filepath.Glob(day + "-*.json*") // the pattern is valid
	name := fmt.Sprintf("%s-%03d.json", day, len(parts)+1)
	if r.Compressed {
		name += ".gz"
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	defer file.Close()
	var out io.WriteCloser = file
	if r.Compressed {
		out, _ = gzip.NewWriterLevel(file, gzip.BestSpeed) // the level is valid
	}
	w := bufio.NewWriterSize(out, 1<<20)
	for end := b.written + r.Alerts; b.written < end && ctx.Err() == nil; b.written++ {
		sample := b.samples[b.written%len(b.samples)]
		fmt.Fprintf(w, "%s%s%d%s", sample[0], numberedID, b.written, sample[1])
	}
	return errors.Join(w.Flush(), out.Close(), ctx.Err())
}
