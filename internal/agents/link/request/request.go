// Package request sends requests such as "agent getconfig client" to agents and waits
// for their answers.
package request

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Errors of Ask. Their texts are Wazuh's, and are sent to clients of the local socket.
var (
	// ErrBusy is returned if Config.MaxOpen requests are in progress and no slot
	// becomes free within Config.WaitTime.
	ErrBusy = errors.New("err Internal error")
	// ErrCannotSend is returned for an agent without a live connection.
	ErrCannotSend = errors.New("err Cannot send request")
	// ErrAttempts is returned if an agent on UDP doesn't acknowledge the request after
	// Config.Attempts sends.
	ErrAttempts = errors.New("err Maximum attempts exceeded")
	// ErrTimeout is returned if the request was delivered but not answered in time.
	ErrTimeout = errors.New("err Response timeout")
)

// Sender sends messages to agents. listener.Listener implements it.
type Sender interface {
	// Peer returns the agent's current connection. The error is
	// listener.ErrUnknownAgent or listener.ErrNotConnected.
	Peer(id string) (listener.Peer, error)
	Reply(to listener.Peer, message []byte) error
}

// Config configures a Client. Zero values select the defaults.
type Config struct {
	MaxOpen      int           // maximum concurrent requests (remoted.request_pool); default 1024
	WaitTime     time.Duration // time to wait for a free slot (remoted.request_timeout); default 10 s
	ResponseTime time.Duration // time to wait for an answer (remoted.response_timeout); default 60 s
	RepeatTime   time.Duration // delay between attempts over UDP (remoted.request_rto_sec); default 1 s
	Attempts     int           // attempts over UDP (remoted.max_attempts); default 4
	Counts       *traffic.Counts
	Log          *slog.Logger
	Metrics      *status.Registry // may be nil
}

// Client sends requests to agents and pairs each answer with its request. It is safe
// for concurrent use.
type Client struct {
	c      Config
	sender Sender
	log    *slog.Logger
	slots  chan struct{}

	mu      sync.Mutex
	next    uint32
	open    map[string]*call // requests in progress, indexed by their counter in hex
	dropped *droppedinput.Log
}

// call is a request in progress.
type call struct {
	agent    string
	received chan struct{} // closed when the agent has acknowledged the request
	answer   chan []byte
	once     sync.Once
}

// New returns a Client. Call Attach before the first request.
func New(c Config) *Client {
	c.MaxOpen = cmp.Or(c.MaxOpen, 1024)
	c.WaitTime = cmp.Or(c.WaitTime, 10*time.Second)
	c.ResponseTime = cmp.Or(c.ResponseTime, time.Minute)
	c.RepeatTime = cmp.Or(c.RepeatTime, time.Second)
	c.Attempts = cmp.Or(c.Attempts, 4)
	c.Log = logging.OrDiscard(c.Log)
	if c.Counts == nil {
		c.Counts = new(traffic.Counts)
	}
	log := c.Log.With(logging.Task("Requests"))
	return &Client{
		c: c, log: log, dropped: droppedinput.New(log, c.Metrics), slots: make(chan struct{}, c.MaxOpen),
		next: rand.Uint32(), //nolint:gosec // agents that answer are authenticated
		open: make(map[string]*call),
	}
}

// Attach sets the [Sender] through which requests are sent to agents.
func (d *Client) Attach(sender Sender) { d.sender = sender }

// Ask sends a request to an agent and waits for the answer. The first word of text
// names the agent's component that is to answer, such as "com". The error is
// listener.ErrUnknownAgent, one of this package's errors, or the cause of ctx's
// cancellation.
func (d *Client) Ask(ctx context.Context, id string, text []byte) (answer []byte, err error) {
	return d.ask(ctx, d.log, id, text)
}

// AskQuietly is like Ask, but logs no failure. It is for the node's routine questions.
func (d *Client) AskQuietly(ctx context.Context, id string, text []byte) (answer []byte, err error) {
	return d.ask(ctx, slog.New(slog.DiscardHandler), id, text)
}

func (d *Client) ask(ctx context.Context, log *slog.Logger, id string, text []byte) (answer []byte, err error) {
	number, err := agent.ParseID(id)
	if err != nil {
		return nil, listener.ErrUnknownAgent
	}
	peer, err := d.sender.Peer(id)
	if errors.Is(err, listener.ErrUnknownAgent) {
		return nil, err
	}
	if err != nil {
		log.Error(fmt.Sprintf("Cannot send request to agent '%s'", id))
		return nil, ErrCannotSend
	}
	timer := time.NewTimer(d.c.WaitTime)
	defer timer.Stop()
	select {
	case d.slots <- struct{}{}:
		defer func() { <-d.slots }()
	case <-timer.C:
		return nil, ErrBusy
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	q := &call{agent: id, received: make(chan struct{}), answer: make(chan []byte, 1)}
	counter := d.register(q)
	defer d.remove(counter)
	message := append([]byte("#!-req "+counter+" "), text...)
	if answer, err = d.deliver(ctx, log, peer, number, message, q); answer != nil || err != nil {
		return answer, err
	}
	answer, err = q.wait(ctx, d.c.ResponseTime, ErrTimeout)
	if errors.Is(err, ErrTimeout) {
		log.Error(fmt.Sprintf("Response timeout for request counter '%s'", counter), slog.String("agent", id))
	}
	return answer, err
}

func (d *Client) register(q *call) (counter string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for {
		d.next++
		counter = strconv.FormatUint(uint64(d.next), 16)
		if d.open[counter] == nil {
			d.open[counter] = q
			return counter
		}
	}
}

func (d *Client) remove(counter string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.open, counter)
}

// deliver sends the request to the agent. Over TCP it sends the request once. Over UDP it
// resends the request until the agent acknowledges or answers. If the answer arrives before
// an acknowledgement, deliver returns the answer.
func (d *Client) deliver(ctx context.Context, log *slog.Logger, to listener.Peer, id agent.ID, message []byte, q *call) ([]byte, error) {
	for range d.c.Attempts {
		if err := d.send(ctx, to, message); err != nil {
			log.Error(fmt.Sprintf("Cannot send request to agent '%s'", to.ID), slog.Any("err", err))
			return nil, ErrCannotSend
		}
		d.c.Counts.Add(id, traffic.Request)
		if !to.UDP {
			return nil, nil
		}
		timer := time.NewTimer(d.c.RepeatTime)
		select {
		case answer := <-q.answer:
			timer.Stop()
			return answer, nil
		case <-q.received:
			timer.Stop()
			return nil, nil
		case <-ctx.Done():
			timer.Stop()
			return nil, context.Cause(ctx)
		case <-timer.C:
		}
	}
	return nil, ErrAttempts
}

// fullPause is the time between two attempts to send to an agent whose queue is full.
const fullPause = 50 * time.Millisecond

// send sends a message, retrying for up to Config.WaitTime while the agent's send queue
// is full. That can happen while a large file is being sent to the agent.
func (d *Client) send(ctx context.Context, to listener.Peer, message []byte) error {
	for began := time.Now(); ; {
		err := d.sender.Reply(to, message)
		if !errors.Is(err, listener.ErrQueueFull) || time.Since(began) > d.c.WaitTime {
			return err
		}
		if !lifecycle.Sleep(ctx, fullPause) {
			return context.Cause(ctx)
		}
	}
}

func (q *call) wait(ctx context.Context, d time.Duration, late error) ([]byte, error) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case answer := <-q.answer:
		return answer, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-timer.C:
		return nil, late
	}
}

// Answer handles an agent's "COUNTER TEXT" or "COUNTER ack" message. It doesn't retain
// text. It ignores answers that match no open request.
func (d *Client) Answer(from listener.Peer, text []byte) {
	counter, rest, ok := bytes.Cut(text, []byte(" "))
	if !ok {
		d.dropped.NoteEach(slog.LevelError, listener.DropMalformedControl, "agent "+from.ID, "Request control format error.", slog.String("agent", from.ID))
		return
	}
	d.mu.Lock()
	q := d.open[string(counter)]
	d.mu.Unlock()
	if string(rest) == "ack" {
		if q != nil && q.agent == from.ID {
			q.once.Do(func() { close(q.received) })
		}
		return
	}
	if from.UDP { // acknowledge, or the agent will repeat its answer
		if err := d.sender.Reply(from, []byte("#!-req "+string(counter)+" ack")); err != nil {
			d.log.Debug("Can't acknowledge an answer; the agent will repeat it", slog.String("agent", from.ID), slog.Any("err", err))
		}
	}
	if q == nil || q.agent != from.ID {
		d.dropped.Note(slog.LevelInfo, dropLateAnswer, "agent "+from.ID, "Ignored an answer of an agent, because no request waits for it any more.")
		return
	}
	select {
	case q.answer <- bytes.Clone(rest):
	default: // duplicate answer
	}
}
