package objectstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"testudo/internal/platform/certdate"
)

var errStalled = errors.New("the store hasn't answered")

// watchdog cancels a request that makes no progress. A deadline for the whole request would also
// end large transfers on slow links.
type watchdog struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	limit  time.Duration
}

func newWatchdog(ctx context.Context, limit time.Duration) *watchdog {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() { cancel(errStalled) })
	return &watchdog{ctx: ctx, cancel: cancel, timer: timer, limit: limit}
}

func (w *watchdog) restart() { w.timer.Reset(w.limit) }
func (w *watchdog) pause()   { w.timer.Stop() }

func (w *watchdog) end() {
	w.pause()
	w.cancel(nil)
}

// explain classifies the failure of a connection.
func (w *watchdog) explain(err error) error {
	if errors.Is(context.Cause(w.ctx), errStalled) {
		return failure(Unreachable, "%w for %s", errStalled, w.limit)
	}
	if certdate.IsAtFault(err) {
		return &Error{Cause: Untrusted, err: fmt.Errorf("the store's certificate isn't valid now: %w", err), remedy: certdate.Remedy}
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return failure(Untrusted, "the store's certificate isn't trusted: %w", err)
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return &Error{
			Cause:  Unreachable,
			err:    errors.New("the store doesn't speak TLS"),
			remedy: "Check the endpoint's port, or write http:// before it.",
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return failure(Unreachable, "the store has closed the connection")
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = &net.OpError{Op: op.Op, Net: op.Net, Addr: op.Addr, Err: op.Err} // the local port would make each failure look new
	}
	return failure(Unreachable, "the store is unreachable: %w", err)
}

// requestBody reports an upload's progress. After Close it leaves its source alone, although the
// transport may go on reading.
type requestBody struct {
	watch  *watchdog
	mu     sync.Mutex
	source io.Reader
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.source == nil {
		return 0, io.EOF
	}
	b.watch.restart()
	return b.source.Read(p)
}

func (b *requestBody) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.source = nil
	return nil
}

// responseBody runs the watchdog only during Read, because the caller may take its time.
type responseBody struct {
	watch *watchdog
	body  io.ReadCloser
}

func (b *responseBody) Read(p []byte) (int, error) {
	b.watch.restart()
	defer b.watch.pause()
	n, err := b.body.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // only this very value ends a body
		err = b.watch.explain(err)
	}
	return n, err
}

func (b *responseBody) Close() error {
	defer b.watch.end()
	return b.body.Close()
}
