package unixsock

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"syscall"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Each accepts connections and passes each one to the function each, on the calling
// goroutine. It returns nil if the listener is closed after ctx has ended, and
// otherwise the listener's error. It backs off and retries when file descriptors or
// memory run out.
func (l *Listener) Each(ctx context.Context, log *slog.Logger, each func(*net.UnixConn)) error {
	pause := time.Duration(0)
	for {
		nc, err := l.AcceptUnix()
		switch {
		case err == nil:
		case isTemporary(err):
			// Back off until descriptors or memory are free again.
			if pause == 0 {
				log.Warn("Can't accept a connection.", "socket", l.Path(), "err", err)
			}
			pause = min(max(2*pause, 10*time.Millisecond), time.Second)
			if !lifecycle.Sleep(ctx, pause) {
				return nil
			}
			continue
		default:
			if ctx.Err() != nil {
				return nil //nolint:nilerr // the listener was closed on purpose
			}
			return fmt.Errorf("accept connections on socket %s: %w", l.Path(), err)
		}
		pause = 0
		each(nc)
	}
}

func isTemporary(err error) bool {
	for _, e := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, syscall.ECONNABORTED} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}
