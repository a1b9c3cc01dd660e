package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"
)

var (
	// ErrEnded is returned when a task returns nil before it was asked to stop.
	ErrEnded = errors.New("ended before it was asked to")
	// ErrUsed is returned when a group is run a second time.
	ErrUsed = errors.New("the group has already been run")
)

// slowStop is how long a task may take to stop before a warning is logged.
const slowStop = 5 * time.Second

// Option changes how a task is treated.
type Option int

// OptionalEnd allows a task to return nil early without stopping the other tasks.
const OptionalEnd Option = 1

// Group is an ordered set of tasks. Add all tasks first, then call Run once. A Group is
// not safe for concurrent use.
type Group struct {
	log   *slog.Logger
	tasks []*task
	used  bool
}

type task struct {
	name     string
	run      func(ctx context.Context) error
	optional bool

	stop context.CancelFunc
	done chan struct{} // closed when run has returned
	err  error         // the result of run, valid once done is closed
}

// New returns an empty group. It logs tasks that end early or stop slowly, unless log
// is nil.
func New(log *slog.Logger) *Group {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &Group{log: log}
}

// Add appends a task. run must return soon after its context ends. A task added after
// Run has begun never runs.
func (g *Group) Add(name string, run func(ctx context.Context) error, options ...Option) {
	g.tasks = append(g.tasks, &task{name: name, run: run, optional: slices.Contains(options, OptionalEnd)})
}

// Run starts all tasks in the order they were added, and returns when all have ended.
// It stops them when ctx ends or a task returns early, unless that task is OptionalEnd
// and returns nil. Tasks stop one at a time, in reverse order.
//
// The result joins the tasks' errors, each with its task's name. context.Canceled from
// a task that was asked to stop is not an error.
func (g *Group) Run(ctx context.Context) error {
	if g.used {
		return ErrUsed
	}
	g.used = true
	tasks := slices.Clone(g.tasks)
	early := make(chan *task, len(tasks))
	var started []*task
	for _, t := range tasks {
		if ctx.Err() != nil {
			break
		}
		t.start(ctx, early)
		started = append(started, t)
	}
	cause, failure := g.wait(ctx, early, len(started))
	return errors.Join(failure, g.stopAll(started, cause))
}

// start runs the task with a context that has the values of ctx but ends only
// when the task is stopped.
func (t *task) start(ctx context.Context, early chan<- *task) {
	own, cancel := context.WithCancel(context.WithoutCancel(ctx))
	t.stop, t.done = cancel, make(chan struct{})
	go func() {
		defer close(t.done)
		t.err = t.run(own)
		if own.Err() == nil {
			early <- t
		}
	}()
}

// wait blocks until the group must stop. If a task caused that, it returns the task and
// its error.
func (g *Group) wait(ctx context.Context, early <-chan *task, running int) (cause *task, failure error) {
	for running > 0 {
		select {
		case <-ctx.Done():
			return nil, nil
		case t := <-early:
			<-t.done
			running--
			if t.err == nil && t.optional {
				continue
			}
			err := t.err
			if err == nil {
				err = ErrEnded
			}
			g.log.Error("A task ended unexpectedly; stopping the others.", slog.String("name", t.name), slog.Any("err", err))
			return t, &TaskError{Name: t.name, Err: err}
		}
	}
	return nil, nil
}

// stopAll stops the tasks in reverse order and joins their errors. It omits the error
// of cause, the task that ended early, which the caller already has.
func (g *Group) stopAll(started []*task, cause *task) error {
	var errs []error
	for _, t := range slices.Backward(started) {
		t.stop()
		g.await(t)
		if t != cause && t.err != nil && !errors.Is(t.err, context.Canceled) {
			errs = append(errs, &TaskError{Name: t.name, Err: t.err})
		}
	}
	return errors.Join(errs...)
}

// await waits for the task to stop, however long that takes, and logs a warning every
// slowStop.
func (g *Group) await(t *task) {
	start := time.Now()
	ticker := time.NewTicker(slowStop)
	defer ticker.Stop()
	for {
		select {
		case <-t.done:
			return
		case <-ticker.C:
			g.log.Warn("Still waiting for a task to stop.", slog.String("name", t.name),
				slog.Duration("waiting", time.Since(start).Round(time.Second)))
		}
	}
}

// TaskError is the error of one task of a group.
type TaskError struct {
	Name string // the name that was passed to Group.Add
	Err  error
}

// Error implements error.
func (e *TaskError) Error() string { return fmt.Sprintf("%s: %v", e.Name, e.Err) }

// Unwrap returns the task's own error.
func (e *TaskError) Unwrap() error { return e.Err }
