package registrar

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// maxConfirms limits the number of queued confirmations. If the queue is full, the
	// oldest are dropped. The agents concerned still keep their keys.
	maxConfirms = 10_000
	// confirmBatch is the maximum number of agent ids in one message.
	confirmBatch = 1000
	// confirmDelay is how long agent ids are collected, so that one message confirms
	// many. It must be much shorter than settleTime, the time allowed for delivering
	// and confirming a key.
	confirmDelay = 100 * time.Millisecond
	// confirmTimeout limits one request. confirmPause is the delay before a retry.
	confirmTimeout = 10 * time.Second
	confirmPause   = 2 * time.Second
)

// Confirmations queues the ids of agents that have received their keys, until a master has
// recorded the delivery (docs/internals/enrolment-messages.md#held-registrations). The queue
// survives a change of the node's role: the next Master or Worker sends the remaining ids.
// It is safe for concurrent use.
type Confirmations struct {
	wake chan struct{}

	mu      sync.Mutex
	waiting []string
}

// NewConfirmations returns an empty queue.
func NewConfirmations() *Confirmations { return &Confirmations{wake: make(chan struct{}, 1)} }

// enqueue queues the confirmation for one agent.
func (c *Confirmations) enqueue(id string) {
	c.mu.Lock()
	c.waiting = append(c.waiting, id)
	c.trimLocked()
	c.mu.Unlock()
	wakeup.Notify(c.wake)
}

func (c *Confirmations) trimLocked() {
	if over := len(c.waiting) - maxConfirms; over > 0 {
		c.waiting = append(c.waiting[:0:0], c.waiting[over:]...)
	}
}

// renew asks the master for more time to deliver an agent's key. If it returns an
// error, the key must not be delivered: the agent may have been replaced.
func (w *Worker) renew(ctx context.Context, id string) error {
	m := confirmation(id)
	m.Arguments.Held = true
	data, err := w.askTestudo(ctx, m)
	if err != nil {
		return err
	}
	answer, err := enrolment.ParseAnswer(data)
	switch {
	case err != nil:
		return err
	case answer.Refusal != nil:
		return errors.New("the answer came too late and the agent has been replaced: " + answer.Refusal.Text)
	}
	return nil
}

func confirmation(ids ...string) enrolment.Message {
	return enrolment.Message{Function: enrolment.FunctionConfirm, Arguments: enrolment.Arguments{ID: strings.Join(ids, ",")}}
}

// sendConfirmation tells the master that the given agents have their keys.
func (w *Worker) sendConfirmation(ctx context.Context, ids []string) error {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	data, err := w.askTestudo(ctx, confirmation(ids...))
	if err != nil {
		return err
	}
	if answer, _ := enrolment.ParseAnswer(data); answer.Refusal != nil && answer.Refusal.Code == enrolment.CodeInternal {
		return answer.Refusal
	}
	return nil
}

// noNextMaster is the default for WorkerConfig.NextMaster. Its nil channel never signals a
// new master.
func noNextMaster() <-chan struct{} { return nil }

// run passes queued confirmations to send until ctx ends. After a failure it tries again
// when the channel from nextMaster is closed, or after confirmPause.
func (c *Confirmations) run(ctx context.Context, send func(context.Context, []string) error, nextMaster func() <-chan struct{}) {
	defer wakeup.Notify(c.wake) // wake the node's next Master or Worker, which sends the remaining ids
	for wakeup.Wait(ctx, c.wake) {
		if !lifecycle.Sleep(ctx, confirmDelay) {
			return
		}
		for ids := c.take(); len(ids) > 0; ids = c.take() {
			connected := nextMaster()
			if send(ctx, ids) == nil {
				continue
			}
			c.putBack(ids)
			if !wakeup.WaitUntil(ctx, connected, time.After(confirmPause)) {
				return
			}
		}
	}
}

// list returns the queued ids without removing them.
func (c *Confirmations) list() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.waiting)
}

func (c *Confirmations) take() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := min(len(c.waiting), confirmBatch)
	ids := c.waiting[:n:n]
	c.waiting = c.waiting[n:]
	return ids
}

func (c *Confirmations) putBack(ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = append(ids, c.waiting...)
	c.trimLocked()
}
