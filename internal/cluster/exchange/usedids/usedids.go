// Package usedids tells the master the highest agent id that a worker has ever seen, so that a
// restored master doesn't give it again (docs/internals/client-keys.md#ids-are-never-reused).
package usedids

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/keytable"
	"testudo/internal/platform/logging"
)

const (
	feature = "used-ids"
	command = "t_used_ids" // from a worker, once for each connection: the id in decimal

	maxDigits = 8
	saveDelay = 2 * time.Second // a burst of enrolments shares one write
)

// Master is the master's end of the exchange.
type Master struct {
	// Reserve keeps the ids up to highest from new agents. It must not trust highest.
	Reserve func(ctx context.Context, highest int) error
}

// Offer implements member.Exchange.
func (m Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.HandleLate(command, session.InBackground(1, maxDigits, func(ctx context.Context, payload []byte) ([]byte, error) {
		highest, err := strconv.Atoi(string(payload))
		if err != nil {
			return nil, fmt.Errorf("%q isn't an agent id", payload)
		}
		return nil, m.Reserve(ctx, highest)
	}))
	return func(context.Context) {}
}

// Worker is a worker's end of the exchange.
type Worker struct {
	Keys *keytable.Table
	Load func() int                       // returns the saved id
	Save func(context.Context, int) error // raises the saved id
	Log  *slog.Logger

	mu      sync.Mutex
	highest int
	failing logging.Recurring
}

// observe returns the highest id that the keys have had at any call.
func (w *Worker) observe() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.highest = max(w.highest, w.Keys.Text().Summary().Highest)
	return w.highest
}

// Run saves the highest id until ctx ends, because a purged agent leaves no trace in the keys.
func (w *Worker) Run(ctx context.Context) error {
	saved := w.Load()
	var due <-chan time.Time
	for {
		_, changed := w.Keys.State()
		if w.observe() > saved && due == nil {
			due = time.After(saveDelay)
		}
		select {
		case <-changed:
		case <-due:
			due = nil
			saved = w.save(ctx, saved)
		case <-ctx.Done():
			w.save(context.WithoutCancel(ctx), saved)
			return nil
		}
	}
}

// save returns the id that is saved afterwards.
func (w *Worker) save(ctx context.Context, saved int) int {
	highest := w.observe()
	if highest <= saved {
		return saved
	}
	if err := w.Save(ctx, highest); err != nil {
		w.failing.Fail(w.Log, slog.LevelWarn, "Can't save the highest agent id; a restored master may give it again.",
			slog.Any("error", err))
		return saved
	}
	w.failing.Recovered(w.Log, "Saving the highest agent id works again.")
	return highest
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	highest := max(w.observe(), w.Load()) // before the master's keys replace this node's
	return func(ctx context.Context) {
		if !s.PeerHas(feature) || highest == 0 {
			return
		}
		// The master logs its failure, and the next connection repeats the request.
		_, _ = s.Request(ctx, command, []byte(strconv.Itoa(highest)))
	}
}
