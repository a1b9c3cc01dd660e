package keystore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/removal"
)

// maxTries limits the attempts to write a batch while other programs keep replacing the
// file.
const maxTries = 5

// Run executes queued operations until ctx ends or Close is called. Pending and later
// operations then fail with ErrClosed. Run must be called only once.
func (s *Store) Run(ctx context.Context) error {
	return s.ops.Run(func() error {
		s.writeLoop(ctx)
		return nil
	})
}

func (s *Store) writeLoop(ctx context.Context) {
	var checks <-chan time.Time
	if s.o.CheckInterval > 0 {
		ticker := time.NewTicker(s.o.CheckInterval)
		defer ticker.Stop()
		checks = ticker.C
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.ops.Closing():
			return
		case <-checks:
			s.refresh(ctx)
			s.commitDeliveries(ctx)
		case o := <-s.ops.Ops():
			s.commit(ctx, s.ops.Fill([]*op{o}))
		}
	}
}

// commit executes a batch of operations with one write and completes them.
func (s *Store) commit(ctx context.Context, batch []*op) {
	batch = begin(batch)
	release, err := s.o.lock(ctx, s.root)
	if err != nil {
		if ctx.Err() != nil {
			err = s.errClosed
		}
		answer(batch, err)
		return
	}
	defer release()
	if s.o.Ledger != nil {
		s.answerReplicated(ctx, batch)
		return
	}
	for tries := 1; len(batch) > 0; tries++ {
		var p *plan
		if p, err = s.try(ctx, batch); err == nil {
			answer(batch, nil)
			return
		}
		switch {
		case errors.Is(err, errMoved) && tries < maxTries:
		case p != nil && p.needsRewrite():
			// The disk may be too full for a second copy of the file, yet have room for
			// a few more lines. So retry only the operations that just append a line.
			var additions []*op
			if additions, batch = splitAdditions(batch); len(additions) == 0 {
				answer(batch, err)
				return
			}
			answer(batch, err)
			batch = additions
		default:
			answer(batch, err)
			return
		}
	}
}

// splitAdditions separates the operations that only append from the others.
func splitAdditions(batch []*op) (additions, others []*op) {
	for _, o := range batch {
		if o.add != nil && len(o.add.Replace) == 0 {
			additions = append(additions, o)
		} else {
			others = append(others, o)
		}
	}
	return additions, others
}

// planOf runs the operations of a batch on a new plan.
func (s *Store) planOf(batch []*op) *plan {
	if s.o.PurgeNow != nil {
		s.o.Purge = s.o.PurgeNow()
	}
	p := newPlan(s.t, s.highest, s.o.Now())
	for _, o := range batch {
		o.run(p, s.o.Purge)
	}
	return p
}

// try reloads the file, applies the batch to it and writes the result.
func (s *Store) try(ctx context.Context, batch []*op) (*plan, error) {
	if err := s.reload(ctx); err != nil {
		return nil, err
	}
	p := s.planOf(batch)
	if err := s.write(p); err != nil {
		return p, fmt.Errorf("write %s: %w", layout.Keys, err)
	}
	s.highest = p.highest
	return p, nil
}

// write applies a plan, first on disk and then in memory.
func (s *Store) write(p *plan) error {
	if len(p.fresh.lines) == 0 && !p.needsRewrite() {
		return nil
	}
	if err := s.markOpen(); err != nil {
		return err
	}
	undo, err := s.o.appendTimestamps(s.root, p.fresh.lines)
	s.noteTimes(err)
	if p.needsRewrite() || s.file.missing || s.file.seen == nil {
		err = s.rewrite(p)
	} else {
		err = s.append(p)
	}
	if err != nil && undo != nil {
		undo()
	}
	return err
}

// markOpen records in the state file that the store is open. It runs before the store's
// first write.
//
// It first adds a final newline to client.keys if another program has left that out.
// After a crash, an unterminated last line would be mistaken for our own partial write
// and removed.
func (s *Store) markOpen() error {
	if s.marked {
		return nil
	}
	if err := s.file.endLine(); err != nil {
		return err
	}
	return s.writeMark(s.highest)
}

// noteTimes logs when writing the agents' enrolment timestamps fails or works again.
// Such a failure doesn't fail the change to client.keys.
func (s *Store) noteTimes(err error) {
	if err != nil {
		s.timestampFailures.Fail(s.o.Log, slog.LevelWarn, "Can't write the agents' enrolment times.", slog.Any("error", err))
		return
	}
	s.timestampFailures.Recovered(s.o.Log, "Writing the agents' enrolment times works again.")
}

// textSize returns the number of bytes that lines take in the file.
func textSize(lines []line) (size int) {
	for i := range lines {
		size += len(lines[i].text) + 1
	}
	return size
}

// textOf returns lines as they are written to the file.
func textOf(lines []line) []byte {
	data := make([]byte, 0, textSize(lines))
	for i := range lines {
		data = append(append(data, lines[i].text...), '\n')
	}
	return data
}

func (s *Store) append(p *plan) error {
	s.emptied.Store(false)
	if err := s.file.append(textOf(p.fresh.lines)); err != nil {
		return err
	}
	s.addLines(p.fresh.lines)
	return nil
}

func (s *Store) addLines(lines []line) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range lines {
		s.t.add(l)
	}
}

func (s *Store) rewrite(p *plan) error {
	t := p.rewritten(s.o.Purge)
	if t.highest < p.highest {
		// The agent with the highest id is about to be purged. Save the id in the state
		// file first, so that it is never reused.
		if err := s.writeMark(p.highest); err != nil {
			return err
		}
	}
	s.emptied.Store(t.live == 0 && !s.emptiedByOthers) // set first, so that Emptied is right as soon as the new file is visible
	if s.o.ShortLived && s.Emptied() {                 // a tool removed the last agent: tell the master that it was deliberate
		removal.Announce(s.root, layout.Keys)
	}
	if err := s.file.rewrite(t); err != nil {
		s.emptied.Store(false)
		return err
	}
	s.noteTimes(s.o.rewriteTimestamps(s.root, t))
	s.mu.Lock()
	s.t = t
	s.mu.Unlock()
	return nil
}
