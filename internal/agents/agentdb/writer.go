package agentdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"testudo/internal/platform/commit"
	"testudo/internal/platform/sqlitedb"
)

const (
	// queueLength is how many operations may wait for the writer; callers of more
	// wait themselves.
	queueLength = 1024

	// batchTime is how long operations are added to a transaction: what a caller
	// waits for those before it.
	batchTime = 10 * time.Millisecond
)

// op is one operation on its way through the writer.
type op struct {
	commit.Ticket
	fn func(*tx) error
	// instead of fn: runs between transactions, on nothing but the store.
	exclusive func(ctx context.Context) error

	durable    bool // the commit waits for the disk
	needsNewTx bool // nothing uncommitted may precede it

	err error // the result
}

// write hands fn to the writer and returns when the transaction in which it ran
// is committed. durable says that what fn writes cannot be had again from
// elsewhere: it then survives a power cut, not only the death of the process.
//
// fn runs in the writer's goroutine and must be quick. It shares the transaction
// with others: the statements that succeeded stay even when fn returns an error,
// which is handed to the caller as it is. fn may be run a second time from the
// start, after its first effects were rolled back. What fn changes of the agents
// must be told to the tx, see there.
//
// When ctx ends before fn has begun, fn will not run and the context's error is
// returned. Once begun it is waited for.
func (s *Store) write(ctx context.Context, durable bool, fn func(*tx) error) error {
	return s.submit(ctx, &op{fn: fn, durable: durable})
}

// writeInNewTx is write for an fn that must see all earlier changes committed, and
// so in the roster.
func (s *Store) writeInNewTx(ctx context.Context, durable bool, fn func(*tx) error) error {
	return s.submit(ctx, &op{fn: fn, durable: durable, needsNewTx: true})
}

// runExclusive runs fn in the writer's goroutine outside of any transaction. fn may
// use s.db.Load().Alone, and s.reopen.
func (s *Store) runExclusive(ctx context.Context, fn func(ctx context.Context) error) error {
	return s.submit(ctx, &op{exclusive: fn})
}

func (s *Store) submit(ctx context.Context, o *op) error {
	if err := s.ops.Submit(ctx, o); err != nil {
		return err
	}
	return o.err
}

// Run is the writer. It ends with ctx, when what it has begun is committed;
// operations that still wait then get ErrClosed, as do all later ones. It is
// called once.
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
		timer.arm(s.hasUnflushed(), s.roster.dirtyCount.Load() > 0 || len(s.journal.queue) > 0)
	}
}

// commit runs the first operations of the batch in one transaction, answers
// them, and returns the others.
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
	err := s.db.Load().WriteThen(context.WithoutCancel(ctx), level, func(c *sqlitedb.Conn) (err error) {
		t.c = c
		ran, err = t.runAll(batch)
		return err
	}, func(*sqlitedb.Conn) {
		s.journal.publish(&t.journal)
		s.publish(t)
	})
	t.c = nil
	s.checkDiskFull(batch[:ran], err)
	var panicked *panicError
	switch {
	case errors.As(err, &panicked):
		// The transaction is rolled back. Without the culprit it may be repeated.
		s.log.Error("An operation on the agent database broke off.", slog.Any("panic", panicked.value), slog.String("stack", string(panicked.stack)))
		batch[ran].err = fmt.Errorf("operation broke off: %v", panicked.value)
		batch[ran].Finish()
		return append(batch[:ran:ran], batch[ran+1:]...)
	case err != nil:
		if ran == 0 {
			ran = len(batch) // the transaction could not even begin
		}
		for _, o := range batch[:ran] {
			o.err = asQueryError(err)
		}
	}
	finishAll(batch[:ran])
	return batch[ran:]
}

// recordMetrics tells the metrics of a transaction and of what waits.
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

// finishAll tells those callers that still wait.
func finishAll(batch []*op) {
	for _, o := range batch {
		if o.Start() {
			o.Finish()
		}
	}
}

// runAll runs the first operations of the batch (see runBatch) and writes the journal.
func (t *tx) runAll(batch []*op) (ran int, err error) {
	if ran, err = t.runBatch(batch); err == nil {
		err = t.writeJournal()
	}
	return ran, err
}

// runBatch runs operations until the transaction is long enough. ran counts
// those that the transaction's fate concerns; with a panicError it is the place
// of the one that broke.
func (t *tx) runBatch(batch []*op) (ran int, err error) {
	started := time.Now()
	t.time = started.Unix()
	for i, o := range batch {
		if i > 0 && (o.needsNewTx || o.exclusive != nil || time.Since(started) > batchTime) {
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

// panicError is an operation that panicked.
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

// callExclusive runs an operation outside of a transaction.
func (s *Store) callExclusive(ctx context.Context, o *op) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("operation broke off: %v", v)
		}
	}()
	return o.exclusive(context.WithoutCancel(ctx))
}
