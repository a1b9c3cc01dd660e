package alertindex

import (
	"context"
	"runtime"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
)

const (
	// busyShare is the share of all processors that searches and indexing get together while
	// the analysis is behind.
	busyShare = 0.04
	// busyTime is how long the limit outlasts a backlog, which the limit itself tends to remove.
	busyTime = time.Second
	// turn is how long a goroutine works between two looks at the backlog.
	turn = 2 * time.Millisecond
)

// Pacer gives the analysis priority over searches and indexing. It is safe for concurrent use.
type Pacer struct {
	IsBehind func() bool // reports whether events are waiting for the analysis; may be nil

	mu        sync.Mutex
	busyUntil time.Time
	paidUntil time.Time // when the work done so far is within busyShare
}

// Rest is called between steps of work that began at *since. It pauses if the analysis needs the
// processors, and then updates *since.
func (p *Pacer) Rest(ctx context.Context, since *time.Time) {
	now := time.Now()
	worked := now.Sub(*since)
	if worked < turn || p.IsBehind == nil {
		return
	}
	isBehind := p.IsBehind()
	p.mu.Lock()
	if isBehind {
		p.busyUntil = now.Add(busyTime)
	}
	var pause time.Duration
	if now.Before(p.busyUntil) {
		worked = min(worked, 10*turn) // a longer step has mostly waited for a disk or a processor
		pause = max(p.paidUntil.Sub(now), 0) + time.Duration(float64(worked)/busyShare/float64(runtime.GOMAXPROCS(0)))
		p.paidUntil = now.Add(pause)
	}
	p.mu.Unlock()
	if pause > 0 {
		lifecycle.Sleep(ctx, pause)
	}
	runtime.Gosched()
	*since = time.Now()
}
