package agentdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/groupcommit"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sqlitedb"
)

const (
	// queueLength is the capacity of the writer's queue. Further callers block.
	queueLength = 1024

	// batchTime bounds one transaction, and so how long a caller waits for earlier
	// operations.
	batchTime = 10 * time.Millisecond
)

// op is an operation queued for the writer.
type op struct {
	groupcommit.Ticket
	fn func(*tx) error
	// exclusive, if set, runs instead of fn and outside any transaction.
	exclusive func(ctx context.Context) error

	durable    bool // the commit must be synced to disk
	needsNewTx bool // must be the first operation of its transaction
	replicated bool // may change groups; see writeGroups

	err error // the result
}

// write queues fn for the writer and returns when its transaction is committed. Set
// durable for data that can't be recovered from elsewhere: it then survives a power
// cut, not just a crash of the process.
//
// fn runs on the writer's goroutine and must be quick. It shares the transaction with
// other operations, so its successful statements are committed even if it returns an
// error. That error is returned unchanged. fn may run a second time after a rollback.
// It must also update the in-memory records of the agents that it changes; see [tx].
//
// If ctx is done before fn starts, fn doesn't run and write returns the context's
// error. Once fn has started, write waits for it.
func (s *Store) write(ctx context.Context, durable bool, fn func(*tx) error) error {
	return s.submit(ctx, &op{fn: fn, durable: durable})
}

// writeInNewTx is like write, but commits all earlier operations first, so that their
// changes are in s.roster when fn runs.
func (s *Store) writeInNewTx(ctx context.Context, durable bool, fn func(*tx) error) error {
	return s.submit(ctx, &op{fn: fn, durable: durable, needsNewTx: true})
}

// runExclusive runs fn on the writer's goroutine, outside any transaction. fn may use
// s.db.Load().WriteWithoutTx and s.reopen.
func (s *Store) runExclusive(ctx context.Context, fn func(ctx context.Context) error) error {
	return s.submit(ctx, &op{exclusive: fn})
}

func (s *Store) submit(ctx context.Context, o *op) error {
	if err := s.ops.Submit(ctx, o); err != nil {
		return err
	}
	return o.err
}

// Run runs the writer until ctx is done or the store is closed, and commits the current
// batch before it returns. Queued and later operations then fail with ErrClosed. Call
// it only once.
func (s *Store) Run(ctx context.Context) error {
	return s.ops.Run(func() error { return s.writeLoop(ctx) })
}

func (s *Store) writeLoop(ctx context.Context) error {
	var batch []*op
	var timer flushTimer
	defer timer.stop()
	defer s.diskFull.stop()
	for {
		batch = batch[:0]
		var probe, flush *op
		select {
		case <-ctx.Done():
			return s.finalFlush()
		case <-s.ops.Closing():
			return s.finalFlush()
		case o := <-s.ops.Ops():
			batch = append(batch, o)
		case <-timer.due:
			flush = s.flushOp(&timer)
			batch = append(batch, flush)
		case <-s.diskFull.due:
			probe = s.probe()
			batch = append(batch, probe)
		}
		batch = s.ops.Fill(batch)
		s.groupsLast(batch)
		for rest := batch; len(rest) > 0; {
			rest = s.commit(ctx, rest)
		}
		if probe != nil {
			s.afterProbe(probe)
		}
		if flush != nil {
			s.afterFlush(&timer, flush)
		}
		clear(batch)
		timer.arm(s.hasUnflushed(), s.roster.dirtyCount.Load() > 0 || len(s.journal.queue) > 0, s.Size())
	}
}

// commit runs the first operations of the batch in one transaction and gives their
// callers the results. It returns the operations that it didn't run.
func (s *Store) commit(ctx context.Context, batch []*op) (rest []*op) {
	if o := batch[0]; o.exclusive != nil {
		if o.Start() {
			o.err = s.callExclusive(ctx, o)
			o.Finish()
		}
		return batch[1:]
	}
	level := sqlitedb.SyncNormal
	for _, o := range batch {
		if o.durable {
			level = sqlitedb.SyncFull
		}
	}
	t := s.tx
	t.reset()
	ran, began := 0, time.Now()
	defer func() { s.recordMetrics(batch[:len(batch)-len(rest)], len(rest), time.Since(began)) }()
	var proposed bool // the transaction's changes were passed to the ledger
	var ledgerErr error
	err := s.db.Load().WriteThen(context.WithoutCancel(ctx), level, func(c *sqlitedb.Conn) (err error) {
		t.c = c
		ran, err = t.runAll(batch)
		t.recordRemovals(ctx)
		if proposed = err == nil && t.lease != nil && batch[0].replicated; proposed {
			ledgerErr = t.replicate(ctx)
			return ledgerErr
		}
		return err
	}, func(*sqlitedb.Conn) {
		s.syncFirstConnections(t, level)
		s.journal.publish(&t.journal)
		s.publish(t)
	})
	t.c = nil
	s.endRemovals()
	s.checkDiskFull(batch[:ran], err)
	var panicked *panicError
	switch {
	case errors.As(err, &panicked):
		// The transaction was rolled back. Retry it without the operation that
		// panicked.
		s.log.Error("An operation on the agent database panicked and was rolled back.", slog.Any("panic", panicked.value), slog.String("stack", string(panicked.stack)))
		batch[ran].err = fmt.Errorf("operation panicked: %v", panicked.value)
		batch[ran].Finish()
		return append(batch[:ran:ran], batch[ran+1:]...)
	case err != nil && proposed:
		if ledgerErr == nil {
			ledgerErr = resign(t.lease, err)
		}
		for _, o := range batch[:ran] {
			o.err = ledgerErr
		}
	case err != nil:
		if ran == 0 {
			ran = len(batch) // the transaction couldn't begin, so fail every operation
		}
		for _, o := range batch[:ran] {
			o.err = asQueryError(err)
		}
	}
	finishAll(batch[:ran])
	return batch[ran:]
}

// syncFirstConnections syncs a committed transaction in which an agent has first connected. After a power
// cut, a master would otherwise call the agent never connected until another node reports it. Workers
// sync too, because one may start again as the master.
func (s *Store) syncFirstConnections(t *tx, level sqlitedb.Synchronous) {
	if level == sqlitedb.SyncFull || !s.hasFirstConnection(t) {
		return
	}
	err := openfile.Sync(os.OpenFile, s.o.Path+"-wal")
	if err != nil { // the transaction is committed, so its callers get no error
		s.log.Warn("Can't sync an agent's first connection to disk; check the disk.", slog.Any("error", err))
	}
}

// hasFirstConnection reports whether an agent has first connected in a transaction that isn't published yet.
func (s *Store) hasFirstConnection(t *tx) bool {
	for id, i := range t.changed {
		before, _ := s.roster.get(id)
		if i >= 0 && before.status == agent.NeverConnected && t.records[i].status != agent.NeverConnected {
			return true
		}
	}
	return false
}

// recordMetrics records a transaction's duration and results, and the length of the
// queue.
func (s *Store) recordMetrics(ran []*op, waiting int, took time.Duration) {
	failed := 0
	for _, o := range ran {
		if o.err != nil {
			failed++
		}
	}
	s.o.Metrics.Observe(commitSeconds, took)
	s.o.Metrics.Add(writesTotal, int64(len(ran)-failed), "ok")
	s.o.Metrics.Add(writesTotal, int64(failed), "error")
	s.o.Metrics.Set(writesWaiting, float64(waiting+s.ops.Len()))
}

// finishAll wakes the caller of each operation, unless that caller has stopped waiting.
func finishAll(batch []*op) {
	for _, o := range batch {
		if o.Start() {
			o.Finish()
		}
	}
}

// runAll runs the operations of one transaction with runBatch, and then updates the tables
// of silences and of keep-alives.
func (t *tx) runAll(batch []*op) (ran int, err error) {
	if ran, err = t.runBatch(batch); err == nil {
		err = t.writeAlerts()
	}
	if err == nil {
		err = t.writeJournal()
	}
	return ran, err
}

// runBatch runs operations until batchTime has passed or the next one needs its own
// transaction. ran is the number of operations that belong to this transaction. If err
// is a panicError, ran is the index of the operation that panicked.
func (t *tx) runBatch(batch []*op) (ran int, err error) {
	started := time.Now()
	t.time = started.Unix()
	for i, o := range batch {
		if i > 0 && (o.needsNewTx || o.exclusive != nil || time.Since(started) > batchTime) {
			return i, nil
		}
		if t.lease != nil && o.replicated != batch[0].replicated {
			return i, nil
		}
		if !o.Start() {
			continue
		}
		var panicked bool
		if panicked, o.err = t.run(o.fn); panicked {
			return i, o.err
		}
		if t.c.AutocommitEnabled() {
			// SQLite has rolled the transaction back, as it does when the disk is full.
			err := o.err
			if err == nil {
				err = errors.New("transaction was rolled back")
			}
			return i + 1, err
		}
	}
	return len(batch), nil
}

// panicError describes a panic in an operation.
type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Error() string { return fmt.Sprint(e.value) }

func (t *tx) run(fn func(*tx) error) (panicked bool, err error) {
	defer func() {
		if v := recover(); v != nil {
			panicked, err = true, &panicError{value: v, stack: debug.Stack()}
		}
	}()
	return false, fn(t)
}

// callExclusive calls o.exclusive and turns a panic into an error.
func (s *Store) callExclusive(ctx context.Context, o *op) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("operation panicked: %v", v)
		}
	}()
	return o.exclusive(context.WithoutCancel(ctx))
}
