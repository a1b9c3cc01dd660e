// Package runners runs functions in reused goroutines. A new goroutine must first grow
// its stack, which is expensive when functions are short and many.
package runners

import (
	"context"
	"sync"
	"sync/atomic"
)

// Pool runs functions in reused goroutines. It does not limit how many run at once.
type Pool struct {
	life    context.Context
	next    chan func() // hands a function to an idle goroutine
	maxIdle int32
	idle    atomic.Int32
	all     sync.WaitGroup
}

// New returns a Pool. The parameter idle is the maximum number of idle goroutines that
// it keeps for reuse. They exit when the context life ends.
func New(life context.Context, idle int) *Pool {
	return &Pool{life: life, next: make(chan func()), maxIdle: int32(idle)}
}

// Go runs f in an idle goroutine, or in a new one. It never blocks.
func (r *Pool) Go(f func()) {
	select {
	case r.next <- f:
	default:
		r.all.Go(func() { r.work(f) })
	}
}

// work runs f and then waits for further functions. It exits if the pool already has
// its maximum of idle goroutines, or when the pool's context ends.
func (r *Pool) work(f func()) {
	for {
		f()
		if r.idle.Add(1) > r.maxIdle {
			r.idle.Add(-1)
			return
		}
		select {
		case f = <-r.next:
			r.idle.Add(-1)
		case <-r.life.Done():
			return
		}
	}
}

// Wait waits for all goroutines to exit. Idle ones exit only when the context given to
// New ends.
func (r *Pool) Wait() { r.all.Wait() }
