package dapi

import (
	"cmp"
	"fmt"
	"runtime"

	"testudo/internal/installation/fault"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/status"
)

// QueueConfig bounds what runs and waits on a node (docs/dapi.md §8).
type QueueConfig struct {
	Running  int // functions at once; 0 means 4 for each processor, at least 16
	Share    int // of these for one asker; 0 means three quarters
	Function int // of these for one function; 0 means half

	Open      int   // requests of one asker that run, wait or are answered; 0 means 2,048
	OpenAll   int   // of all askers; 0 means 4 times as many
	OpenBytes int64 // of all their JSON; one asker gets half. 0 means 128 MiB
}

// least is how many open requests an asker may have whatever others do.
const least = 16

func (c QueueConfig) withDefaults() QueueConfig {
	c.Running = cmp.Or(c.Running, max(16, 4*runtime.GOMAXPROCS(0)))
	c.Share = cmp.Or(c.Share, max(1, c.Running*3/4))
	c.Function = cmp.Or(c.Function, max(1, c.Running/2))
	c.Open = cmp.Or(c.Open, 2048)
	c.OpenAll = cmp.Or(c.OpenAll, 4*c.Open)
	c.OpenBytes = cmp.Or(c.OpenBytes, 128<<20)
	return c
}

// busy is the answer to what does not fit in.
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
			return busy("%d requests of this node's are open", own.Requests)
		case total.Requests >= g.cfg.OpenAll && own.Requests >= least:
			return busy("%d requests are open", total.Requests)
		case total.Bytes+n > g.cfg.OpenBytes, own.Bytes+n > g.cfg.OpenBytes/2:
			return busy("the requests that are open have %d bytes", total.Bytes)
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

// answers bounds the bytes of all answers that this node holds. One asker may
// hold half of them, or a single one that is larger.
type answers struct {
	admit.Quota[string]
	most int64
}

// hold counts an answer until release is called, or says that there is no room.
func (a *answers) hold(asker string, size int) (release func(), err error) {
	n := int64(size)
	return a.Take(asker, n, func(own, total admit.Usage) error {
		switch {
		case n > a.most:
			return busy("an answer of %d bytes, at most %d", n, a.most)
		case total.Bytes+n > a.most, own.Bytes > 0 && own.Bytes+n > a.most/2:
			return busy("answers of %d bytes are on their way", total.Bytes)
		}
		return nil
	})
}
