package dapi

import (
	"cmp"
	"fmt"
	"runtime"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/status"
)

// QueueConfig limits the running and waiting requests of a node
// (docs/internals/dapi.md#the-queue). A request is "open" while it waits, runs or is
// being answered. A "sender" is another node, or all local programs together.
type QueueConfig struct {
	Running  int // maximum running functions; 0 means 4 per processor, at least 16
	Share    int // maximum running functions per sender and user; 0 means 3/4 of Running
	Function int // maximum running calls of one function; 0 means half of Running

	Open      int   // maximum open requests per sender; 0 means 2,048
	OpenAll   int   // maximum open requests in total; 0 means 4 times Open
	OpenBytes int64 // maximum bytes in open requests, of which one sender may use half; 0 means 128 MiB
}

// minOpen is the number of unfinished requests that each sender may always have, even
// if QueueConfig.OpenAll is reached.
const minOpen = 16

func (c QueueConfig) withDefaults() QueueConfig {
	c.Running = cmp.Or(c.Running, max(16, 4*runtime.GOMAXPROCS(0)))
	c.Share = cmp.Or(c.Share, max(1, c.Running*3/4))
	c.Function = cmp.Or(c.Function, max(1, c.Running/2))
	c.Open = cmp.Or(c.Open, 2048)
	c.OpenAll = cmp.Or(c.OpenAll, 4*c.Open)
	c.OpenBytes = cmp.Or(c.OpenBytes, 128<<20)
	return c
}

// busy returns error 3090 with a formatted reason.
func busy(format string, args ...any) *errcode.Error {
	return errcode.New(errcode.Busy, fmt.Sprintf(format, args...))
}

// gate limits the number and size of unfinished requests, per sender and in total.
type gate struct {
	admit.Quota[string]
	cfg QueueConfig
}

// enter counts a request of the given size in bytes against the limits, until leave is
// called. It returns errcode.Busy if the request would exceed a limit.
func (g *gate) enter(asker string, size int) (leave func(), err error) {
	n := int64(size)
	return g.Take(asker, n, func(own, total admit.Usage) error {
		switch {
		case own.Requests >= g.cfg.Open:
			return busy("%d requests from this node are open", own.Requests)
		case total.Requests >= g.cfg.OpenAll && own.Requests >= minOpen:
			return busy("%d requests are open", total.Requests)
		case total.Bytes+n > g.cfg.OpenBytes, own.Bytes+n > g.cfg.OpenBytes/2:
			return busy("open requests already use %d bytes", total.Bytes)
		}
		return nil
	})
}

// turn is the key for fair queueing: a sender and a user. It includes the user, so that one
// user's slow requests don't hold up the other users of the same worker.
type turn struct{ asker, user string }

// newSlots returns the limiter for running functions. It applies three limits: in
// total, per sender and user (PerClient) and per function (PerKind).
func newSlots(c QueueConfig, m *status.Registry) *admit.Slots[turn] {
	return admit.NewSlots[turn](admit.SlotsConfig{
		Total: c.Running, PerClient: c.Share, PerKind: c.Function,
		OnWaiting: func(n int) { m.Set(status.QueueDepth, float64(n), "dapi") },
	})
}

// admit counts a request as unfinished until leave is called. It returns errcode.Busy if
// there are too many unfinished requests, from this sender or in total.
func (e *engine) admit(asker string, size int) (leave func(), err error) {
	leave, err = e.gate.enter(asker, size)
	if err != nil {
		recordRequest(e.cfg.Metrics, "other", "busy", 0)
	}
	return leave, err
}

// answers limits the total size of the answers held in memory. The answers for one sender
// may together use half of the limit, with two exceptions. A sender with no other answer in
// memory may have a larger one. A few small answers may also exceed the half, so that one
// large answer for a worker doesn't fail its other users' requests.
type answers struct {
	admit.Quota[string]
	limit int64
}

// An answer counts as small if it takes at most 1/smallAnswer of the memory limit. With the
// default limit, a page of 500 agents is small.
const smallAnswer = 128

// hold reserves size bytes of the memory limit for an answer to asker, until release is
// called. It returns errcode.Busy if the answer doesn't fit.
func (a *answers) hold(asker string, size int) (release func(), err error) {
	n := int64(size)
	return a.Take(asker, n, func(own, total admit.Usage) error {
		exempt := own.Bytes == 0 || n <= a.limit/smallAnswer && own.Requests < minOpen
		switch {
		case n > a.limit:
			return busy("an answer of %d bytes, at most %d", n, a.limit)
		case total.Bytes+n > a.limit, !exempt && own.Bytes+n > a.limit/2:
			return busy("unsent answers already use %d bytes", total.Bytes)
		}
		return nil
	})
}
