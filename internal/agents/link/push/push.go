// Package push sends the archive of a group's shared files (merged.mg) to agents whose copy
// is outdated.
//
// Package groups builds these files on a master, and the cluster copies them to
// workers. This package caches their MD5 sums and updates them when the files change.
package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
)

// stallTimeout ends a push if the agent accepts nothing for this long.
const stallTimeout = 30 * time.Second

// Sender sends messages to agents. listener.Listener implements it.
type Sender interface {
	// Reply sends a message to an agent, over the connection described by the Peer. It
	// returns listener.ErrQueueFull if the agent's send queue is full.
	Reply(to listener.Peer, message []byte) error
	// Send is like Reply, over the agent's latest connection.
	Send(id string, message []byte) error
}

// Config configures a Pusher. Zero values select the defaults.
type Config struct {
	Home      confine.Dir
	Interval  time.Duration    // how often the files are checked for changes; default 1 s
	Changes   filetree.Changes // names the changed paths, so that only those files are checked; may be nil
	Parallel  int              // maximum number of pushes actively sending at a time; default 64
	MaxOpen   int              // limit on started pushes, including those stalled by slow agents; default 1024
	MaxQueued int              // maximum queued pushes; default 65,536. Beyond that, a push waits for the agent's next keep-alive
	Counts    *traffic.Counts
	Log       *slog.Logger
	// Delivered is called when an agent has been sent a file that is new to it. It may be nil.
	Delivered func(id agent.ID)
}

// Pusher tracks the merged.mg files of groups and sends them to agents.
type Pusher struct {
	c      Config
	sender Sender
	log    *slog.Logger

	sums  sumCache
	jobs  chan *job
	slots chan struct{} // semaphore for Config.Parallel

	mu   sync.Mutex
	busy map[string]*job // queued and running pushes, by agent id
	// delivered has the sum of the last file that was sent whole since an agent's start, by agent id.
	delivered map[string]string

	sent, failed atomic.Uint64
}

// job is one push: the transfer of a merged.mg to one agent.
type job struct {
	to     listener.Peer
	groups string
	sum    string // of the file, once it is open

	mu      sync.Mutex // held while a message is sent
	stopped bool
}

// New returns a Pusher. Call Attach before the first Push.
func New(c Config) *Pusher {
	c.Interval = cmp.Or(c.Interval, time.Second)
	c.Parallel = cmp.Or(c.Parallel, 64)
	c.MaxOpen = cmp.Or(c.MaxOpen, 1024)
	c.MaxQueued = cmp.Or(c.MaxQueued, 1<<16)
	c.Log = logging.OrDiscard(c.Log)
	if c.Counts == nil {
		c.Counts = new(traffic.Counts)
	}
	p := &Pusher{c: c, log: c.Log.With(logging.Task("Shared files")), busy: make(map[string]*job), delivered: make(map[string]string)}
	p.jobs, p.slots = make(chan *job, c.MaxQueued), make(chan struct{}, c.Parallel)
	p.sums = sumCache{home: c.Home, changes: c.Changes, log: p.log, files: make(map[string]cachedSum)}
	return p
}

// Attach sets the [Sender] through which files are sent to agents.
func (p *Pusher) Attach(sender Sender) { p.sender = sender }

// Sum returns the MD5 of the merged.mg for a comma-separated list of groups. ok is
// false if this node doesn't have the file yet.
func (p *Pusher) Sum(groups string) (sum string, ok bool) { return p.sums.get(groups) }

// Push queues the groups' merged.mg for sending to an agent. It doesn't block, and does
// nothing if the agent already has a push queued or running.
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

// IsBehind reports whether an agent lacks its groups' present merged.mg: it has reported another sum,
// and hasn't been sent the file since.
func (p *Pusher) IsBehind(id, groups, reportedSum string) bool {
	wanted, ok := p.Sum(groups)
	p.mu.Lock()
	defer p.mu.Unlock()
	return ok && wanted != reportedSum && wanted != p.delivered[id]
}

// Stop cancels the push to an agent, if any. No more of the file is sent after Stop
// returns.
func (p *Pusher) Stop(id string) {
	p.mu.Lock()
	j := p.busy[id]
	delete(p.busy, id)
	delete(p.delivered, id)
	p.mu.Unlock()
	if j != nil {
		j.mu.Lock()
		j.stopped = true
		j.mu.Unlock()
	}
}

// Run sends queued files and keeps the cached sums up to date until ctx ends.
func (p *Pusher) Run(ctx context.Context) error {
	var senders sync.WaitGroup
	defer senders.Wait()
	senders.Go(func() { p.dispatch(ctx, &senders) })
	for lifecycle.WaitTick(ctx, p.c.Interval) {
		p.sums.refresh()
	}
	return nil
}

// dispatch starts a goroutine for each queued push until ctx ends.
func (p *Pusher) dispatch(ctx context.Context, senders *sync.WaitGroup) {
	open := make(chan struct{}, p.c.MaxOpen)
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
				p.slots <- struct{}{}
				p.serve(ctx, j)
				<-p.slots
				<-open
			})
		}
	}
}

// yield sleeps for d. Meanwhile it releases the caller's slot in p.slots, so that
// another push can run. It returns false if ctx ends.
func (p *Pusher) yield(ctx context.Context, d time.Duration) bool {
	<-p.slots
	defer func() { p.slots <- struct{}{} }()
	return lifecycle.Sleep(ctx, d)
}

func (p *Pusher) serve(ctx context.Context, j *job) {
	err := p.send(ctx, j)
	if p.finish(j, err == nil) && p.c.Delivered != nil {
		id, _ := agent.ParseID(j.to.ID) // the listener has taken it from a key
		p.c.Delivered(id)
	}
	if err == nil {
		p.sent.Add(1)
	} else {
		p.failed.Add(1)
	}
	if err != nil && !errors.Is(err, errStopped) && !errors.Is(err, listener.ErrNotConnected) && ctx.Err() == nil {
		p.log.Warn(fmt.Sprintf("(1246): Unable to send file 'merged.mg' to agent ID '%s'.", j.to.ID), slog.Any("err", err))
	}
}

// finish ends a job, and reports whether it has delivered another file than the agent's last push.
func (p *Pusher) finish(j *job, isSent bool) (isNew bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.busy[j.to.ID] != j {
		return false
	}
	delete(p.busy, j.to.ID)
	isNew = isSent && p.delivered[j.to.ID] != j.sum
	if isNew {
		p.delivered[j.to.ID] = j.sum
	}
	return isNew
}

// Pushes returns the numbers of completed and aborted pushes. An aborted push is
// retried after the agent's next keep-alive.
func (p *Pusher) Pushes() (sent, failed uint64) { return p.sent.Load(), p.failed.Load() }

const (
	// pieceSize is the number of file bytes per message.
	pieceSize = 900
	// Over UDP, pause after every udpPieces messages. If the agent's receive buffer
	// overflows and drops one piece, the whole file is lost.
	udpPieces = 30
	udpPause  = 100 * time.Millisecond
)

var (
	errStopped = errors.New("the push was stopped")
	errSlow    = errors.New("the agent stopped reading")
)

// send sends a header with the file's sum, the content in pieces, and an end mark. The
// agent verifies the sum, and its next keep-alive shows whether the push succeeded.
func (p *Pusher) send(ctx context.Context, j *job) error {
	file, sum, err := p.sums.open(j.groups)
	if err != nil {
		return err
	}
	defer file.Close()
	j.sum = sum
	p.log.Debug(fmt.Sprintf("Sending file '%s/merged.mg' to agent '%s'.", j.groups, j.to.ID))
	if err := p.sendMessage(ctx, j, fileHeader(sum, layout.MergedName)); err != nil {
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
		if err := p.sendMessage(ctx, j, piece[:n]); err != nil {
			return err
		}
		if j.to.UDP && count%udpPieces == 0 {
			p.yield(ctx, udpPause)
		}
	}
	return p.sendMessage(ctx, j, []byte(fileEnd))
}

// sendMessage sends one message, retrying with backoff while the agent's queue is full.
func (p *Pusher) sendMessage(ctx context.Context, j *job, text []byte) error {
	id, err := agent.ParseID(j.to.ID)
	if err != nil {
		return err
	}
	began := time.Time{}
	backoff := retry.Policy{First: 5 * time.Millisecond, Max: 200 * time.Millisecond}.Start()
	for {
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
		if time.Since(began) > stallTimeout {
			return errSlow
		}
		if !p.yield(ctx, backoff.Next()) {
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
	return p.sender.Reply(j.to, text)
}
