package filesync

import "time"

// sizeLimit is the maximum size of a package of files that the master sends to one
// worker (docs/internals/integrity-exchange.md#size-limit). It shrinks when the worker
// cancels a transfer and grows after fast transfers.
type sizeLimit struct {
	current, min, max int64
	tolerance         float64
	timeout           time.Duration // how long the worker waits for a package
}

// after adjusts the limit after a transfer and reports whether it changed.
func (l *sizeLimit) after(sent int64, took time.Duration, cancelled bool) bool {
	old := l.current
	switch {
	case cancelled:
		l.current = max(l.min, int64(float64(sent)*(1-l.tolerance)))
	case l.current < l.max && took < time.Duration(float64(l.timeout)*(1-l.tolerance)):
		l.current = min(l.max, int64(float64(l.current)/(1-l.tolerance)))
	}
	return l.current != old
}
