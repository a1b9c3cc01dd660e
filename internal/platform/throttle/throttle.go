// Package throttle limits work in the background to the processor time that the analysis can spare.
package throttle

import (
	"context"
	"runtime"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
)

const (
	// spared is the factor by which the processor time kept free for the analysis exceeds its
	// current use. It covers the receiving of events, and lets their rate rise. A backlog would be
	// too late a sign: a search also slows the stages before it.
	spared = 5
	// leastShare of the processors always goes to the paced work.
	leastShare = 0.02
	// Indexing and compression grow with the alerts, so they need larger shares; see Pacer.IsUpkeep.
	sparedByUpkeep, leastUpkeepShare = 2, 0.125

	// turn is how long a goroutine works between two pauses.
	turn = 2 * time.Millisecond
	// window is how long the analysis is watched for each estimate.
	window = 100 * time.Millisecond
)

// Pacer limits work such as searches and scans to the processor time that the analysis can spare. It is
// safe for concurrent use.
type Pacer struct {
	Analysis   func() time.Duration // returns the total time that its workers have worked; may be nil
	MustKeepUp bool                 // the work must keep up with the alerts, as their compression does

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
	runtime.Gosched()
	*since = time.Now()
}

// IsBusy reports whether the analysis can spare less than half a processor. It needs a call every second.
func (p *Pacer) IsBusy() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	processors := float64(runtime.GOMAXPROCS(0))
	return p.Analysis != nil && p.shareLocked(time.Now(), processors)*processors < 0.5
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
	if p.MustKeepUp {
		return max(1-sparedByUpkeep*p.load, leastUpkeepShare)
	}
	return max(1-spared*p.load, leastShare)
}
