package filestate

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/platform/sorted"
)

// write is the main loop of the writer goroutine.
func (s *Store) write(ctx context.Context) {
	defer close(s.ended)
	failing := false // the last attempt failed
	for {
		hurried, more := s.waitForWork(ctx, failing)
		if !more {
			break
		}
		err := s.attempt(ctx, hurried)
		switch {
		case err != nil && !failing && ctx.Err() == nil:
			s.log.Error("Can't write file states; retrying in 5 s.", slog.String("file", s.path), slog.Any("error", err))
		case err == nil && failing:
			s.log.Info("Writing file states works again.", slog.String("file", s.path))
		}
		failing = err != nil
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeGrace)
	defer cancel()
	s.disconnectAll()
	if err := s.attempt(grace, true); err != nil {
		s.log.Warn("Can't write the final file states.", slog.String("file", s.path), slog.Any("error", err))
	}
}

// waitForWork blocks until there is something to write. hurried is true if a call to
// Flush is waiting, so that even delayed updates must be written immediately. more is
// false if the store is closing.
func (s *Store) waitForWork(ctx context.Context, failing bool) (hurried, more bool) {
	pause := batchDelay
	if failing {
		pause = retryAfter
	} else {
		due, stop := s.heldDue()
		defer stop()
		select {
		case <-s.kick:
		case <-due:
			return false, true
		case <-s.hurry:
			return true, true
		case <-ctx.Done():
			return false, false
		}
	}
	t := time.NewTimer(pause)
	defer t.Stop()
	select {
	case <-t.C:
		return false, true
	case <-s.hurry:
		return true, true
	case <-ctx.Done():
		return false, false
	}
}

// heldDue returns a channel that fires when it is time to write the oldest delayed
// snapshot. A snapshot is the full set of one node's file states; large ones are
// delayed by s.holdBack. The channel is nil if no snapshot is delayed.
func (s *Store) heldDue() (due <-chan time.Time, stop func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var first time.Time
	for _, o := range s.waiting {
		if o.held && (first.IsZero() || o.since.Before(first)) {
			first = o.since
		}
	}
	if first.IsZero() {
		return nil, func() {}
	}
	t := time.NewTimer(time.Until(first.Add(s.holdBack)))
	return t.C, func() { t.Stop() }
}

// disconnectAll queues updates that mark every node as disconnected.
func (s *Store) disconnectAll() {
	for _, k := range s.nodes {
		if k.state.Connected {
			n := k.state
			n.Connected = false
			s.submit(n.Node, func(o *update) {
				if o.node == nil && !o.forget {
					o.node = &n
				}
			})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.waiting {
		if o.node != nil && o.node.Connected {
			n := *o.node
			n.Connected = false
			o.node = &n
		}
	}
}

// attempt writes the pending updates. Unless all is true, it skips large snapshots
// whose delay has not expired. Updates that weren't written go back into the queue. It
// returns only errors that are worth a retry.
func (s *Store) attempt(ctx context.Context, all bool) error {
	s.mu.Lock()
	batch, upTo, refused := s.waiting, s.submitted, s.dropped
	s.waiting, s.dropped = make(map[string]*update), 0
	s.mu.Unlock()
	if refused > 0 {
		s.log.Warn("Too many nodes: file states dropped.", slog.Int("limit", s.limit), slog.Int("dropped", refused))
	}

	bad, err := s.writeBatch(ctx, batch, all)
	if needsReopening(err) {
		if err = s.reopen(ctx, err); err == nil {
			bad, err = s.writeBatch(ctx, batch, all)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	held := false
	for node, o := range batch {
		if !o.empty() {
			s.putBackLocked(node, o)
			held = held || o.held
		}
	}
	if !held {
		s.attempted = upTo
	}
	s.lastErr = errors.Join(bad, err)
	s.turn.Notify()
	return err
}

func (o *update) empty() bool { return !o.forget && o.node == nil && o.rows == nil }

// putBackLocked queues an update again after it wasn't written. If a newer update for
// the same node is already queued, the two are merged, and the newer one's fields win.
func (s *Store) putBackLocked(node string, old *update) {
	newer := s.waiting[node]
	if newer == nil {
		s.waiting[node] = old
		return
	}
	if newer.forget {
		return
	}
	newer.forget = old.forget
	if newer.node == nil {
		newer.node = old.node
	}
	if newer.rows == nil {
		newer.rows, newer.held = old.rows, old.held
	}
	if old.rows != nil {
		newer.since = old.since
	}
}

// writeBatch writes the updates in batch, and clears each field of an update once it is
// handled. bad reports invalid snapshots, which are not retried. err is the failure
// that stopped the batch.
func (s *Store) writeBatch(ctx context.Context, batch map[string]*update, all bool) (bad, err error) {
	if err := s.rewriteNodes(ctx); err != nil {
		return nil, err
	}
	names := sorted.Keys(batch)
	if err := s.writeNodes(ctx, names, batch); err != nil {
		return nil, err
	}
	// Write the master's rows first. To save space, a worker's file states can refer to
	// the master's rows (see inherit.go), which must therefore already be stored.
	if i := slices.Index(names, s.nodes.master()); i > 0 {
		names[0], names[i] = names[i], names[0]
	}
	for _, name := range names {
		o := batch[name]
		if o.rows == nil {
			continue
		}
		young := !all && time.Since(o.since) < s.holdBack
		if young && o.held {
			continue
		}
		o.held = false
		err := s.mergeSnapshot(ctx, name, o.rows, young)
		if errors.Is(err, errDeferred) {
			o.held = true
			continue
		}
		if errors.Is(err, ErrSnapshot) {
			s.log.Error("Ignoring invalid file states.", slog.String("node", name), slog.Any("error", err))
			bad = errors.Join(bad, err)
		} else if err != nil {
			return bad, err
		}
		o.rows = nil
	}
	return bad, nil
}
