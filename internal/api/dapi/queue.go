package dapi

import (
	"cmp"
	"fmt"
	"runtime"

	"testudo/internal/installation/fault"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/status"
)

// QueueConfig limits the running and waiting requests of a node (docs/protocol/dapi.md#the-queue).
type QueueConfig struct {
	Running  int // functions that run at once; 0 means 4 per processor, at least 16
	Share    int // running functions per asker; 0 means three quarters of Running
	Function int // running calls per function; 0 means half of Running

	Open      int   // open (waiting, running or being answered) requests per asker; 0 means 2,048
	OpenAll   int   // open requests in total; 0 means 4 times Open
	OpenBytes int64 // total size of open requests, half of it per asker; 0 means 128 MiB
}

// minOpen is the number of open requests that each asker may have even if OpenAll is
// reached.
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
func busy(format string, args ...any) *fault.Error {
	return fault.New(fault.Busy, fmt.Sprintf(format, args...))
}

// gate limits the open requests, per asker and in total.
type gate struct {
	admit.Quota[string]
	cfg QueueConfig
}

// enter counts a request of size bytes until leave is called. It returns fault.Busy
// if the request would exceed a limit.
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

// newSlots returns the slots in which functions run. Their clients are the askers, and
// their kinds are the functions.
func newSlots(c QueueConfig, m *status.Registry) *admit.Slots[string] {
	return admit.NewSlots[string](admit.SlotsConfig{
		Total: c.Running, PerClient: c.Share, PerKind: c.Function,
		OnWaiting: func(n int) { m.Set(status.QueueDepth, float64(n), "dapi") },
	})
}

// admit counts a request as open until leave is called. It returns fault.Busy if the
// asker or the node has too many open requests.
func (e *engine) admit(asker string, size int) (leave func(), err error) {
	leave, err = e.gate.enter(asker, size)
	if err != nil {
		recordRequest(e.cfg.Metrics, "other", "busy", 0)
	}
	return leave, err
}

// answers limits the total size of the answers in memory. One asker may use half of the
// limit, or more for a single answer.
type answers struct {
	admit.Quota[string]
	limit int64
}

// hold counts an answer until release is called. It returns fault.Busy if the answer
// would exceed a limit.
func (a *answers) hold(asker string, size int) (release func(), err error) {
	n := int64(size)
	return a.Take(asker, n, func(own, total admit.Usage) error {
		switch {
		case n > a.limit:
			return busy("an answer of %d bytes, at most %d", n, a.limit)
		case total.Bytes+n > a.limit, own.Bytes > 0 && own.Bytes+n > a.limit/2:
			return busy("unsent answers already use %d bytes", total.Bytes)
		}
		return nil
	})
}
