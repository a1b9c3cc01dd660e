package healthalert

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// Config holds what every watcher needs.
type Config struct {
	Tables *ledger.Tables
	Submit func(ctx context.Context, message []byte) error // passes an event to the analysis
	Log    *slog.Logger
}

// WatchCluster raises the alerts of a master until ctx ends.
func WatchCluster(ctx context.Context, cfg Config, takeover Takeover, round func(context.Context) health.Assessment) error {
	w := watcher{Config: cfg, store: cfg.Tables.Store(Table), news: takeover.events()}
	return w.run(ctx, func() view { return takeover.view(round(ctx)) })
}

// WatchNode raises a node's own alerts until ctx ends. It runs on a master too, which may
// have to end the alerts that it raised as a worker.
func WatchNode(ctx context.Context, cfg Config, round func(context.Context) (health.Assessment, health.Duty)) error {
	w := watcher{Config: cfg, store: cfg.Tables.Store(OwnTable)}
	return w.run(ctx, func() view { return ownView(round(ctx)) })
}

// watcher compares the problems with the announced ones, in rounds. It stores the announced ones, so
// that neither a restart nor a new master repeats an alert or misses an end.
type watcher struct {
	Config
	store *ledger.Store
	news  []event.Health // events without an end that aren't submitted yet

	failures logging.Recurring
}

func (w *watcher) run(ctx context.Context, assess func() view) error {
	if !lifecycle.WaitTick(ctx, health.RoundInterval) { // leave the disk to a master that has just taken over
		return nil
	}
	views := make(chan view, 1)
	var rounds sync.WaitGroup
	defer rounds.Wait()
	rounds.Go(func() { keepAssessing(ctx, assess, views) })

	announced := newTracker()
	commit := func(changes ledger.Records) error { return w.store.Commit(ctx, changes) }
	isLoaded := false
	for v := range views {
		if !isLoaded { // while the table is unreadable, the tracker works from memory
			stored, err := w.store.Load(ctx)
			isLoaded = err == nil
			announced.add(stored)
		}
		err := w.announce(ctx, announced, v)
		w.warn(ctx, err)
		_ = announced.save(commit) // the store raises a condition, and the next round tries again
	}
	return nil
}

// keepAssessing sends each round's view to views, and replaces an unread view. So the rounds go on
// while the alerts wait for the disk, and a master can tell its workers to report its hanging disk.
// It closes views when ctx ends.
func keepAssessing(ctx context.Context, assess func() view, views chan view) {
	defer close(views)
	for {
		v := assess()
		select {
		case <-views:
		default:
		}
		views <- v
		if !lifecycle.WaitTick(ctx, health.RoundInterval) {
			return
		}
	}
}

// announce submits the events of one round. After an error, the next round submits the rest.
func (w *watcher) announce(ctx context.Context, announced *tracker, v view) error {
	if ctx.Err() != nil { // the view may be cut short
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, health.RoundInterval)
	defer cancel()
	submit := func(e event.Health) error { return w.Submit(ctx, e.Message()) }
	for len(w.news) > 0 {
		if err := submit(w.news[0]); err != nil {
			return err
		}
		w.news = w.news[1:]
	}
	return announced.update(time.Now(), v, submit)
}

func (w *watcher) warn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) {
		w.failures.Fail(w.Log, slog.LevelWarn,
			"Alerts about the cluster's health may come late or twice; 'testudo status' shows all problems.",
			slog.Any("error", err))
	}
}
