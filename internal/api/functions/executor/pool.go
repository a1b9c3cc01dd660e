package executor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
)

// Pool runs requests in processes of the external program. It implements dapi.Fallback.
type Pool struct {
	cfg     Config
	slots   chan struct{} // semaphore that limits the number of busy processes
	repeats logging.Refusals

	life     context.Context // cancelled by Close
	end      context.CancelFunc
	watchers sync.WaitGroup // goroutines that watch the processes
	requests sync.WaitGroup // calls of Run in progress

	mu       sync.Mutex
	closed   bool
	idle     []*process // idle processes, with the most recently used at the end
	failures int        // consecutive failures
	resume   time.Time  // no process is started before this time
}

// New returns a Pool. The first request starts the first process.
func New(cfg Config) *Pool {
	cfg = cfg.withDefaults()
	p := &Pool{cfg: cfg, slots: make(chan struct{}, cfg.Processes)}
	p.life, p.end = context.WithCancel(context.Background())
	return p
}

// errClosed is returned by Run once the pool is closed.
var errClosed = errors.New("the executor is closed")

// Run sends a request to a process and returns its answer, both in the JSON wire
// format. If ctx ends first, Run kills the process and returns the context's cause.
// Other errors are:
//   - 1000: the request isn't allowed, or the answer is too large;
//   - 900: the program can't be started, or has failed a moment ago;
//   - 901: the process exited before it answered.
func (p *Pool) Run(ctx context.Context, request []byte) ([]byte, error) {
	if err := checkRequest(request); err != nil {
		return nil, err
	}
	if !p.enter() {
		return nil, errClosed
	}
	defer p.requests.Done()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(p.life, func() { cancel(errClosed) })()
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	proc, err := p.take()
	if err != nil {
		return nil, err
	}
	answer, err := proc.ask(ctx, request, p.cfg.AnswerBytes)
	if err == nil {
		p.putIdle(proc)
		return answer, nil
	}
	how := proc.kill()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	p.failed()
	p.log(slog.LevelError, fmt.Sprintf("The external program failed during a request: %s (%s)", logging.Quote(err.Error()), how))
	if _, ok := errors.AsType[*errcode.Error](err); ok {
		return nil, err
	}
	return nil, errcode.Wrap(errcode.PoolBroken, nil, err)
}

func (p *Pool) enter() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.requests.Add(1)
	}
	return !p.closed
}

// take returns an idle process or starts a new one. It fails instead of starting one
// during the delay that follows a failure.
func (p *Pool) take() (*process, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 0 {
		last := len(p.idle) - 1
		proc := p.idle[last]
		p.idle = p.idle[:last]
		if proc.alive() {
			return proc, nil
		}
	}
	if wait := time.Until(p.resume); wait > 0 {
		return nil, errcode.New(errcode.PoolUnusable, fmt.Sprintf("the external program failed; retrying in %.1f s", wait.Seconds()))
	}
	proc, err := start(p.cfg, &p.watchers, func(line string) { p.log(slog.LevelInfo, "Output of the external program: "+logging.Quote(line)) })
	if err != nil {
		p.failedLocked()
		p.log(slog.LevelError, "Can't start the external program: "+logging.Quote(err.Error()))
		return nil, errcode.Wrap(errcode.PoolUnusable, "the external program cannot be started", err)
	}
	p.cfg.Log.Debug("Started the external program", "pid", proc.cmd.Process.Pid)
	return proc, nil
}

// putIdle returns a process to the pool after a successful request and resets the
// restart delay.
func (p *Pool) putIdle(proc *process) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures, p.resume = 0, time.Time{}
	proc.lastUsed = time.Now()
	p.idle = append(p.idle, proc)
}

func (p *Pool) failed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failedLocked()
}

func (p *Pool) failedLocked() {
	p.failures++
	pause := retry.Policy{First: p.cfg.Pause, Max: p.cfg.PauseMax}.Pause(p.failures)
	p.resume = time.Now().Add(pause)
}

// Serve periodically stops the processes that have been idle for Config.IdleTime. When ctx
// ends, it closes the pool.
func (p *Pool) Serve(ctx context.Context) error {
	tick := time.NewTicker(max(p.cfg.IdleTime/4, 10*time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			p.Close()
			return nil
		case now := <-tick.C:
			p.endIdle(now.Add(-p.cfg.IdleTime))
		}
	}
}

// endIdle stops the processes that have not been used since the given time.
func (p *Pool) endIdle(since time.Time) {
	p.mu.Lock()
	var leave []*process
	for len(p.idle) > 0 && (p.idle[0].lastUsed.Before(since) || !p.idle[0].alive()) {
		leave, p.idle = append(leave, p.idle[0]), p.idle[1:]
	}
	p.mu.Unlock()
	for _, proc := range leave {
		proc.stop(p.cfg.Grace)
	}
}

// Close stops all processes and waits for them. Running requests fail.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.end()
	p.requests.Wait()
	p.mu.Lock()
	leave := p.idle
	p.idle = nil
	p.mu.Unlock()
	var ending sync.WaitGroup
	for _, proc := range leave {
		ending.Go(func() { proc.stop(p.cfg.Grace) })
	}
	ending.Wait()
	p.watchers.Wait()
}

// log writes a log line, rate-limited if it repeats.
func (p *Pool) log(level slog.Level, line string) { p.repeats.Log(p.cfg.Log, level, line) }
