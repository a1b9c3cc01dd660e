// Package throttle shares the processors between the analysis and other work.
//
// Priorities of threads can't protect the analysis, because a waiting thread would keep one of Go's
// processors. So other work yields after each turn, and pauses by itself. Its share follows from its
// Priority, and from the time that the analysis's workers take.
package throttle

import (
	"context"
	"runtime"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Priority says how much of the processors some work leaves to the analysis.
type Priority int

// The priorities.
const (
	// Background work, such as a scan for vulnerabilities, slows the analysis by a tenth at most.
	Background Priority = iota
	// Upkeep, such as indexing and compression, grows with the alerts and must keep up with them.
	Upkeep
	// Interactive work, such as a search, has a person waiting. It pauses only while events wait.
	Interactive
)

// allowance is the limit of a priority.
type allowance struct {
	// spared is the factor by which the processor time kept free for the analysis exceeds its
	// current use. It covers the receiving of events, and lets their rate rise.
	spared float64
	// leastShare of the processors always goes to the paced work.
	leastShare float64
}

var allowances = [...]allowance{
	Background:  {spared: 5, leastShare: 0.02},
	Upkeep:      {spared: 2, leastShare: 0.125},
	Interactive: {spared: 2, leastShare: 0.25},
}

const (
	// maxDelay is how long events may wait before interactive work pauses for them. On any busy node
	// they gather for 30 ms.
	maxDelay = 50 * time.Millisecond

	// turn is how long a goroutine works between two pauses.
	turn = 2 * time.Millisecond
	// window is how long the analysis is watched for each estimate.
	window = 100 * time.Millisecond
)

// Pacer limits work to the processor time that the analysis can spare. It is safe for concurrent use.
type Pacer struct {
	Priority Priority
	Analysis func() time.Duration // returns the total time that its workers have worked; may be nil
	Delay    func() time.Duration // returns how long its current events have waited; only for Interactive

	mu        sync.Mutex
	watched   time.Time     // the start of the current window
	worked    time.Duration // working time of the analysis, at that time
	load      float64       // the analysis's share of the processors
	paidUntil time.Time     // the end of the pauses that the work so far has earned
}

// Rest is called between steps of work that began at *since. It pauses if the analysis needs the
// processors, and then updates *since. p may be nil.
func (p *Pacer) Rest(ctx context.Context, since *time.Time) {
	now := time.Now()
	if now.Sub(*since) < turn || p == nil || p.Analysis == nil {
		return
	}
	work := min(now.Sub(*since), 10*turn) // a longer step has mostly waited
	if pause := p.pay(now, work); pause > 0 {
		lifecycle.Sleep(ctx, pause)
	}
	runtime.Gosched() // the analysis never yields like this, so it gets the processors first
	*since = time.Now()
}

// IsBusy reports whether the analysis can spare half a processor at most. It needs a call every
// second. p may be nil.
func (p *Pacer) IsBusy() bool {
	if p == nil || p.Analysis == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	processors := float64(runtime.GOMAXPROCS(0))
	return p.shareLocked(time.Now(), processors)*processors <= 0.5
}

// pay returns how long a goroutine must pause for its work.
func (p *Pacer) pay(now time.Time, work time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	processors := float64(runtime.GOMAXPROCS(0))
	share := p.shareLocked(now, processors)
	if share > 0.9 {
		return 0
	}
	if start := now.Add(-work); p.paidUntil.Before(start) {
		p.paidUntil = start
	}
	p.paidUntil = p.paidUntil.Add(time.Duration(float64(work) / share / processors))
	return p.paidUntil.Sub(now)
}

// shareLocked returns the share of the processors that the analysis can spare.
func (p *Pacer) shareLocked(now time.Time, processors float64) float64 {
	switch age := now.Sub(p.watched); {
	case age > 20*window: // nothing has asked for a while, so the last figures are stale
		p.watched = now
		p.worked = p.Analysis()
		p.load = 0
	case age >= window, age >= window/20 && p.load == 0: // notice a busy analysis early
		worked := p.Analysis()
		current := float64(worked-p.worked) / float64(age) / processors
		p.load = max(p.load*0.8, current) // it rises at once, and falls slowly
		p.watched = now
		p.worked = worked
	}
	if p.Priority == Interactive && p.Delay() < maxDelay {
		return 1
	}
	a := allowances[p.Priority]
	return max(1-a.spared*p.load, a.leastShare)
}
