package keystore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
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
		checks = lifecycle.Tick(s.o.CheckInterval)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.ops.Closing():
			return
		case <-checks:
			checks = lifecycle.Tick(s.o.CheckInterval)
			s.refresh(ctx)
			s.commitDeliveries(ctx)
			s.continueTimes()
		case <-s.recheck:
			s.noteCheck(ctx, s.withLock(ctx, s.reload))
		case o := <-s.ops.Ops():
			s.commit(ctx, s.ops.Fill([]*op{o}))
		}
	}
}

// commit executes a batch of operations with one write and completes them.
func (s *Store) commit(ctx context.Context, batch []*op) {
	batch = begin(batch)
	release, err := lockKeys(ctx, s.root)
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
	err = keytable.ErrMoved
	for tries := 0; errors.Is(err, keytable.ErrMoved) && tries < maxTries; tries++ {
		err = s.try(ctx, batch)
	}
	s.publish()
	answer(batch, err)
}

// planOf runs the operations of a batch on a new plan.
func (s *Store) planOf(batch []*op) *plan {
	if s.o.PurgeNow != nil {
		s.o.Purge = s.o.PurgeNow()
	}
	p := s.newPlan()
	for _, o := range batch {
		o.run(p, s.o.Purge)
	}
	return p
}

// try reloads the file, applies the batch to it and writes the result.
func (s *Store) try(ctx context.Context, batch []*op) error {
	if err := s.reload(ctx); err != nil {
		return err
	}
	p := s.planOf(batch)
	if p.isEmpty() {
		return nil
	}
	if err := s.write(p); err != nil {
		return fmt.Errorf("write %s: %w", layout.Keys, err)
	}
	s.highest = p.highest
	return nil
}

// write applies a plan, first on disk and then in memory.
func (s *Store) write(p *plan) error {
	c := p.change(s.o.Purge)
	if err := s.text().Check(c.Edit); err != nil {
		return err
	}
	if err := s.markOpen(); err != nil {
		return err
	}
	// If the line with the highest id may go, save that id first, so that it is never reused.
	if p.highest > s.markedHighest && slices.ContainsFunc(p.removed, func(l *line) bool { return numericID(l.ID) == p.highest }) {
		if err := s.writeMark(p.highest); err != nil {
			return err
		}
	}
	if !s.file.IsKnown() || s.file.Untidy && len(c.Wipe) > 0 {
		if err := s.file.Save(s.text()); err != nil {
			return err
		}
	}
	undo := s.appendTimes(c.added)
	s.emptied.Store(c.live == 0 && !s.emptiedByOthers) // set first, so that Emptied is right as soon as the file has changed
	if s.o.ShortLived && s.Emptied() {                 // a tool removes the last agent: tell the master that it is deliberate
		deletemark.Announce(s.root, layout.Keys)
	}
	err := s.apply(c.Edit)
	if err != nil {
		s.emptied.Store(false)
		undo()
	}
	return err
}

// apply makes an edit in the file and then in memory.
func (s *Store) apply(e keytable.Edit) error {
	if err := s.file.Write(e); err != nil {
		return err
	}
	s.text().Apply(e)
	s.compactAfter(e)
	return nil
}

// smallFile is the size below which client.keys is compacted after every removal. That is cheap,
// and operators who read a short file then see no wiped lines.
const smallFile = 16 << 10

// compactAfter drops the wiped lines if e has wiped one, and they fill a quarter of the file.
func (s *Store) compactAfter(e keytable.Edit) {
	if now := s.text().Summary(); len(e.Wipe) == 0 || now.DeadBytes < now.Size/4 && now.Size >= cmp.Or(s.o.SmallFile, smallFile) {
		return
	}
	switch err := s.file.Compact(s.text()); {
	case err == nil:
		s.rewriteTimes()
		s.compactFailures.Recovered(s.o.Log, "Compacting client.keys works again.")
	case !errors.Is(err, keytable.ErrMoved):
		s.compactFailures.Fail(s.o.Log, slog.LevelWarn, "Can't compact client.keys; the next removal tries again.", slog.Any("error", err))
	}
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
	if s.text().Summary().Unterminated && s.file.IsKnown() && s.rejected == nil {
		if err := s.apply(keytable.Edit{}); err != nil {
			return err
		}
	}
	return s.writeMark(s.highest)
}
