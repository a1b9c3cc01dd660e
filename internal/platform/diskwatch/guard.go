package diskwatch

import (
	"sync/atomic"
	"time"

	"testudo/internal/platform/wakeup"
)

const (
	// Moment is the patience argument for calls that don't usually wait.
	Moment = 100 * time.Millisecond

	// A Guard looks at the probes every pollInterval. It gives up if one system call outlasts
	// stallPolls polls. Counting polls rather than time ignores a pause of the process.
	pollInterval = 100 * time.Millisecond
	stallPolls   = 4
	// wakePolls is the number of polls between two probes that a Guard asks for.
	wakePolls = 10
)

// Guard runs one kind of call, which may wait for a disk or for a lock whose holder waits for a
// disk. The zero value is ready to use, and is safe for concurrent use.
type Guard struct {
	abandoned atomic.Int32 // calls that Call has given up, and that haven't returned
}

// Call returns the result of f. It gives up, and returns false, if f takes longer than patience
// while a file system of w doesn't answer. f then keeps running, and g refuses further calls until f has
// returned. A panic of f reaches the caller, unless Call has given up.
func Call[T any](w *Watch, g *Guard, patience time.Duration, f func() T) (result T, ok bool) {
	if w == nil {
		return f(), true
	}
	late := new(T) // not result, which an abandoned call would write while the caller reads it
	if !g.run(w, patience, func() { *late = f() }) {
		return result, false
	}
	return *late, true
}

// Do is like Call, for a function without a result.
func (g *Guard) Do(w *Watch, patience time.Duration, f func()) (ok bool) {
	if w == nil {
		f()
		return true
	}
	return g.run(w, patience, f)
}

func (g *Guard) run(w *Watch, patience time.Duration, f func()) bool {
	if g.abandoned.Load() > 0 {
		return false
	}
	var failure any
	var isSettled atomic.Bool // f has returned, or the caller has given up
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			failure = recover()
			if isSettled.Swap(true) {
				g.abandoned.Add(-1)
			}
		}()
		f()
	}()

	if w.stallsBefore(done, patience) && !isSettled.Swap(true) {
		g.abandoned.Add(1)
		return false
	}
	<-done
	if failure != nil {
		panic(failure)
	}
	return true
}

// stallsBefore reports whether a file system stalls before done is closed. It begins to check once
// patience has passed.
func (w *Watch) stallsBefore(done <-chan struct{}, patience time.Duration) bool {
	timer := time.NewTimer(patience)
	defer timer.Stop()
	polls := map[*pendingCall]int{}
	for n := 0; ; n++ {
		select {
		case <-done:
			return false
		case <-timer.C:
			timer.Reset(pollInterval)
		}
		for _, v := range w.volumes {
			call := v.call.Load()
			if call == nil {
				if n%wakePolls == 0 {
					wakeup.Notify(v.wake)
				}
				continue
			}
			polls[call]++
			if polls[call] >= stallPolls || call.isSlow.Load() {
				call.isSlow.Store(true)
				return true
			}
		}
	}
}
