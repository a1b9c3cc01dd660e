// Package push sends merged.mg, the files that agents share with their group, to
// agents that have an older one.
//
// The files are made elsewhere: by package groups on a master, by the cluster on a
// worker. Their MD5 sums are kept in memory and follow the files.
package push

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/listener"
	"testudo/internal/agents/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// Line carries messages to agents. listener.Listener is one.
type Line interface {
	// Reply sends a message over the connection that a control message came on. The
	// error is listener.ErrQueueFull if the agent has to read first.
	Reply(to listener.Peer, message []byte) error
}

// Config configures a Pusher. Zero values are replaced by those named.
type Config struct {
	Home     confine.Dir
	Interval time.Duration // from one look at the files to the next; 1 s
	Parallel int           // agents that are sent files at a time; 64
	Open     int           // agents that have a part of their files, those that have to read first included; 1024
	Waiting  int           // agents that wait for that; 65,536. Others are served after their next keep-alive
	Patience time.Duration // how long an agent may take nothing; 30 s
	Counts   *traffic.Counts
	Log      *slog.Logger
}

// Pusher knows the merged.mg of all groups and sends them to agents.
type Pusher struct {
	c    Config
	line Line
	log  *slog.Logger

	sums  sums
	jobs  chan *job
	turns chan struct{} // one for each agent that is sent files right now

	mu   sync.Mutex
	busy map[string]*job // by the agent's id

	sent, failed atomic.Uint64
}

// job is one push.
type job struct {
	to     listener.Peer
	groups string

	mu      sync.Mutex // held while a message is sent
	stopped bool
}

// New returns a Pusher. Attach gives it the line before the first Push.
func New(c Config) *Pusher {
	setDefault(&c.Interval, time.Second)
	setDefault(&c.Parallel, 64)
	setDefault(&c.Open, 1024)
	setDefault(&c.Waiting, 1<<16)
	setDefault(&c.Patience, 30*time.Second)
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Counts == nil {
		c.Counts = new(traffic.Counts)
	}
	p := &Pusher{c: c, log: c.Log.With(logging.Task("Shared files")), busy: make(map[string]*job)}
	p.jobs, p.turns = make(chan *job, c.Waiting), make(chan struct{}, c.Parallel)
	p.sums = sums{home: c.Home, log: p.log, files: make(map[string]merged)}
	return p
}

func setDefault[T comparable](value *T, to T) {
	var zero T
	if *value == zero {
		*value = to
	}
}

// Attach sets the line over which files are sent.
func (p *Pusher) Attach(line Line) { p.line = line }

// Sum returns the MD5 of the merged.mg of an agent's groups, given as names joined by
// commas. ok is false if this node doesn't have the file, or not yet.
func (p *Pusher) Sum(groups string) (sum string, ok bool) { return p.sums.get(groups) }

// Push sends the file of the groups to an agent and returns at once. An agent that is
// being sent a file already isn't sent another.
func (p *Pusher) Push(to listener.Peer, groups string) {
	j := &job{to: to, groups: groups}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.busy[to.ID] != nil {
		return
	}
	select {
	case p.jobs <- j:
		p.busy[to.ID] = j
	default:
	}
}

// Stop ends the push to an agent, if there is one. Nothing of it is sent after Stop
// returns.
func (p *Pusher) Stop(id string) {
	p.mu.Lock()
	j := p.busy[id]
	delete(p.busy, id)
	p.mu.Unlock()
	if j != nil {
		j.mu.Lock()
		j.stopped = true
		j.mu.Unlock()
	}
}

// Run follows the files and sends them until ctx ends.
func (p *Pusher) Run(ctx context.Context) error {
	var senders sync.WaitGroup
	defer senders.Wait()
	senders.Go(func() { p.begin(ctx, &senders) })
	ticks := time.NewTicker(p.c.Interval)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks.C:
			p.sums.refresh()
		}
	}
}

// begin begins pushes, each in a goroutine of its own, until ctx ends.
func (p *Pusher) begin(ctx context.Context, senders *sync.WaitGroup) {
	open := make(chan struct{}, p.c.Open)
	for {
		select {
		case <-ctx.Done():
			return
		case open <- struct{}{}:
		}
		select {
		case <-ctx.Done():
			return
		case j := <-p.jobs:
			senders.Go(func() {
				p.turns <- struct{}{}
				p.serve(ctx, j)
				<-p.turns
				<-open
			})
		}
	}
}

// rest waits and lets another agent have the turn meanwhile. It returns false if ctx
// ended.
func (p *Pusher) rest(ctx context.Context, d time.Duration) bool {
	<-p.turns
	defer func() { p.turns <- struct{}{} }()
	return pause(ctx, d)
}

func (p *Pusher) serve(ctx context.Context, j *job) {
	err := p.send(ctx, j)
	p.mu.Lock()
	if p.busy[j.to.ID] == j {
		delete(p.busy, j.to.ID)
	}
	p.mu.Unlock()
	if err == nil {
		p.sent.Add(1)
	} else {
		p.failed.Add(1)
	}
	if err != nil && !errors.Is(err, errStopped) && !errors.Is(err, listener.ErrNotConnected) && ctx.Err() == nil {
		p.log.Warn(fmt.Sprintf("(1246): Unable to send file 'merged.mg' to agent ID '%s'.", j.to.ID), slog.Any("err", err))
	}
}

// Pushes returns how many files were sent whole, and how many were broken off: the
// agents get these after their next keep-alive.
func (p *Pusher) Pushes() (sent, failed uint64) { return p.sent.Load(), p.failed.Load() }

const (
	// pieceSize is how much of the file one message has.
	pieceSize = 900
	// An agent on UDP gets udpPieces at a time: what its system has no room for is
	// lost, and then the whole file is.
	udpPieces = 30
	udpPause  = 100 * time.Millisecond
)

var (
	errStopped = errors.New("the push was stopped")
	errSlow    = errors.New("the agent doesn't read")
)

// send sends the file: a header with its sum, the pieces, an end mark. The agent
// compares the sum, and its next keep-alive shows whether it has the file.
func (p *Pusher) send(ctx context.Context, j *job) error {
	file, sum, err := p.sums.open(j.groups)
	if err != nil {
		return err
	}
	defer file.Close()
	p.log.Debug(fmt.Sprintf("Sending file '%s/merged.mg' to agent '%s'.", j.groups, j.to.ID))
	if err := p.message(ctx, j, fmt.Appendf(nil, "#!-up file %s merged.mg\n", sum)); err != nil {
		return err
	}
	piece := make([]byte, pieceSize)
	for count := 1; ; count++ {
		n, err := io.ReadFull(file, piece)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}
		if err := p.message(ctx, j, piece[:n]); err != nil {
			return err
		}
		if j.to.UDP && count%udpPieces == 0 {
			p.rest(ctx, udpPause)
		}
	}
	return p.message(ctx, j, []byte("#!-close file "))
}

const (
	firstWait = 5 * time.Millisecond
	longWait  = 200 * time.Millisecond
)

// message sends one message. While the agent's queue is full it waits for the agent to
// read.
func (p *Pusher) message(ctx context.Context, j *job, text []byte) error {
	id, err := agent.ParseID(j.to.ID)
	if err != nil {
		return err
	}
	began := time.Time{}
	for wait := firstWait; ; wait = min(2*wait, longWait) {
		err := p.try(j, text)
		if !errors.Is(err, listener.ErrQueueFull) {
			if err == nil {
				p.c.Counts.Add(id, traffic.File)
			}
			return err
		}
		if began.IsZero() {
			began = time.Now()
		}
		if time.Since(began) > p.c.Patience {
			return errSlow
		}
		if !p.rest(ctx, wait) {
			return context.Cause(ctx)
		}
	}
}

func (p *Pusher) try(j *job, text []byte) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.stopped {
		return errStopped
	}
	return p.line.Reply(j.to, text)
}

// pause waits; false means that ctx ended.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}
