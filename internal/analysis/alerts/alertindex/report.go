package alertindex

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var lagBytes = Metrics.Gauge("search_index_lag_bytes",
	"Text of alerts and archives that waits for the search index, without the last MiB of each open file.")

// notWritten means that the index of the alerts can't be written; searches are complete, but slow
// (docs/reference/search.md#the-index).
var notWritten = status.Declaration{
	Name:     "search-index-not-written",
	Severity: status.Warning,
	Title:    "The search index can't be written",
}

// behind means that over 256 MiB of alerts and archives have lacked an index for five minutes;
// searches are complete, but slow (docs/reference/search.md#the-index).
var behind = status.Declaration{
	Name:     "search-index-behind",
	Severity: status.Warning,
	Title:    "The search index is behind",
}

const (
	maxLag     = 256 << 20 // a search reads that much in about a second
	maxLagTime = 5 * time.Minute
)

// report tells operators about the files whose index is incomplete.
type report struct {
	mu          sync.Mutex
	files       map[fileKey]lag
	failing     logging.Recurring
	published   time.Time
	behindSince time.Time // zero while the lag is small
}

type lag struct {
	bytes int64
	err   error
}

func (r *report) setLag(file fileKey, bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.files == nil {
		r.files = map[fileKey]lag{}
	}
	r.files[file] = lag{max(bytes, 0), r.files[file].err}
}

// finish notes the outcome of a look at a file. Searches report an unreadable file.
func (r *report) finish(file fileKey, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil || errors.Is(err, errUnreadable) {
		delete(r.files, file)
		return
	}
	r.files[file] = lag{r.files[file].bytes, err}
}

func (r *report) isEmpty() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.files) == 0
}

// publish updates the metric and the conditions, at most once a second.
func (r *report) publish(x *Indexer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.published) < time.Second {
		return
	}
	r.published = time.Now()
	var all lag
	for _, l := range r.files {
		all.bytes += l.bytes
		if l.err != nil && (all.err == nil || l.err.Error() < all.err.Error()) { // always the same one
			all.err = l.err
		}
	}
	x.Metrics.Set(lagBytes, float64(all.bytes))
	r.publishFailure(x, all.err)
	r.publishLag(x.Health, all)
}

func (r *report) publishFailure(x *Indexer, err error) {
	const (
		detail = "Can't write the index of the alerts, so searches are slow"
		remedy = "Free disk space, or make the directory writable for the node's account."
	)
	if err == nil {
		r.failing.Recovered(x.Log, "The index of the alerts can be written again.")
		x.Health.Clear(notWritten)
		return
	}
	r.failing.Fail(x.Log, slog.LevelWarn, detail+". "+remedy, slog.Any("err", err))
	x.Health.Raise(notWritten, detail+": "+err.Error(), remedy)
}

func (r *report) publishLag(health *status.Board, all lag) {
	switch {
	case all.bytes <= maxLag || all.err != nil:
		r.behindSince = time.Time{}
		health.Clear(behind)
	case r.behindSince.IsZero():
		r.behindSince = time.Now()
	case time.Since(r.behindSince) >= maxLagTime:
		const remedy = "After an upgrade or a restore, wait. If the amount doesn't fall, free disk space or give the node more processors."
		gibibytes := float64(all.bytes) / (1 << 30)
		detail := fmt.Sprintf("%.1f GiB of alerts and archives have no index yet, so searches of them are slow.", gibibytes)
		health.Raise(behind, detail, remedy)
	}
}
