package registrar

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/enrolment"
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

// confirmer tells a Testudo master which agents have received their keys
// (docs/protocol/extensions.md).
type confirmer struct {
	ask  func(context.Context, enrolment.Message) ([]byte, error)
	wake chan struct{}

	mu      sync.Mutex
	waiting []string
}

func newConfirmer(ask func(context.Context, enrolment.Message) ([]byte, error)) *confirmer {
	return &confirmer{ask: ask, wake: make(chan struct{}, 1)}
}

// enqueue queues the confirmation for one agent.
func (c *confirmer) enqueue(id string) {
	c.mu.Lock()
	c.waiting = append(c.waiting, id)
	c.trimLocked()
	c.mu.Unlock()
	wakeup.Notify(c.wake)
}

func (c *confirmer) trimLocked() {
	if over := len(c.waiting) - maxConfirms; over > 0 {
		c.waiting = append(c.waiting[:0:0], c.waiting[over:]...)
	}
}

// renew asks the master for more time to deliver an agent's key. If it returns an
// error, the key must not be delivered: the agent may have been replaced.
func (c *confirmer) renew(ctx context.Context, id string) error {
	m := confirmation(id)
	m.Arguments.Held = true
	data, err := c.ask(ctx, m)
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

// run sends queued confirmations until ctx ends.
func (c *confirmer) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		}
		if !lifecycle.Sleep(ctx, confirmDelay) {
			return
		}
		for ids := c.take(); len(ids) > 0; ids = c.take() {
			if c.send(ctx, ids) {
				continue
			}
			c.putBack(ids)
			if !lifecycle.Sleep(ctx, confirmPause) {
				return
			}
		}
	}
}

func (c *confirmer) send(ctx context.Context, ids []string) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	_, err := c.ask(ctx, confirmation(ids...))
	return err == nil
}

func (c *confirmer) take() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := min(len(c.waiting), confirmBatch)
	ids := c.waiting[:n:n]
	c.waiting = c.waiting[n:]
	return ids
}

func (c *confirmer) putBack(ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = append(ids, c.waiting...)
	c.trimLocked()
}
