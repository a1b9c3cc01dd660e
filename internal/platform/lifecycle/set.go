package lifecycle

import (
	"context"
	"errors"
	"sync"
)

// Set runs tasks that come and go. Unlike a Group, it has no order, and is safe for concurrent
// use. The zero value is empty.
type Set struct {
	mu      sync.Mutex
	members map[*Member]bool
	ctx     context.Context // nil before Run
	fail    context.CancelCauseFunc
	running sync.WaitGroup
}

// Member is one task of a Set.
type Member struct {
	run  func(context.Context) error
	stop context.CancelFunc // nil unless the task has started
	done chan struct{}
}

// Add adds a task, which starts at once if Run is running. After the end of Run it never starts.
func (s *Set) Add(run func(context.Context) error) *Member {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := &Member{run: run, done: make(chan struct{})}
	if s.members == nil {
		s.members = map[*Member]bool{}
	}
	s.members[m] = true
	s.startLocked(m)
	return m
}

func (s *Set) startLocked(m *Member) {
	if s.ctx == nil || s.ctx.Err() != nil {
		return
	}
	var ctx context.Context
	ctx, m.stop = context.WithCancel(s.ctx)
	s.running.Go(func() {
		defer close(m.done)
		if err := m.run(ctx); err != nil && ctx.Err() == nil {
			s.fail(&memberError{err})
		}
	})
}

type memberError struct{ error }

// Remove stops tasks, all at once, and waits until they have returned.
func (s *Set) Remove(members ...*Member) {
	var stopping []*Member
	s.mu.Lock()
	for _, m := range members {
		delete(s.members, m)
		if m.stop != nil {
			m.stop()
			stopping = append(stopping, m)
		}
	}
	s.mu.Unlock()
	for _, m := range stopping {
		<-m.done
	}
}

// Run runs the tasks until ctx ends, or until one of them fails without having been stopped.
// It then stops all, and returns that error. Call it once.
func (s *Set) Run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	s.mu.Lock()
	s.ctx, s.fail = ctx, fail
	for m := range s.members {
		s.startLocked(m)
	}
	s.mu.Unlock()
	<-ctx.Done()
	s.mu.Lock() // wait for an Add that has seen ctx alive
	s.members = nil
	s.mu.Unlock()
	s.running.Wait()
	if failure, ok := errors.AsType[*memberError](context.Cause(ctx)); ok {
		return failure.error
	}
	return nil
}
