package registrar

import (
	"context"
	"slices"
	"sort"
	"sync"
)

// namedLocks is a set of mutexes identified by name. A mutex exists only while it is
// held or waited for.
type namedLocks struct {
	mu    sync.Mutex
	named map[string]*lock
}

type lock struct {
	token chan struct{} // contains a token while the lock is free
	users int           // number of goroutines holding or waiting; guarded by namedLocks.mu
}

// acquire locks all names and returns a function that unlocks them. If ctx ends first,
// it returns the cause and holds no lock.
func (l *namedLocks) acquire(ctx context.Context, names ...string) (release func(), err error) {
	sort.Strings(names) // a fixed order prevents deadlocks
	names = slices.Compact(names)
	taken := make([]*lock, 0, len(names))
	release = func() {
		for i, lk := range taken {
			lk.token <- struct{}{}
			l.leave(names[i], lk)
		}
	}
	for _, name := range names {
		lk := l.enter(name)
		select {
		case <-lk.token:
			taken = append(taken, lk)
		case <-ctx.Done():
			l.leave(name, lk)
			release()
			return nil, context.Cause(ctx)
		}
	}
	return release, nil
}

func (l *namedLocks) enter(name string) *lock {
	l.mu.Lock()
	defer l.mu.Unlock()
	lk := l.named[name]
	if lk == nil {
		lk = &lock{token: make(chan struct{}, 1)}
		lk.token <- struct{}{}
		if l.named == nil {
			l.named = make(map[string]*lock)
		}
		l.named[name] = lk
	}
	lk.users++
	return lk
}

func (l *namedLocks) leave(name string, lk *lock) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lk.users--
	if lk.users == 0 {
		delete(l.named, name)
	}
}
