package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// signalError is the [context.Cause] of a context that a signal has cancelled.
type signalError struct{ signal syscall.Signal }

func (s *signalError) Error() string { return s.signal.String() }

// endingSignal returns the signal that cancelled ctx, or 0.
func endingSignal(ctx context.Context) syscall.Signal {
	if s, ok := errors.AsType[*signalError](context.Cause(ctx)); ok {
		return s.signal
	}
	return 0
}

// Signal returns the signal that interrupted the program, or 0.
func (e *Env) Signal() syscall.Signal { return endingSignal(e.Ctx) }

// repeatTime is how long further SIGTERMs are ignored after the first. In newer Wazuh
// releases, wazuh-control sends a SIGTERM for each daemon that the node replaces.
const repeatTime = 10 * time.Second

// WithSignals returns a context that is cancelled by the first SIGINT or SIGTERM. A second
// signal ends the program at once, except for a repeated SIGTERM within repeatTime.
func WithSignals(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	arrived := make(chan os.Signal, 1)
	signal.Notify(arrived, syscall.SIGINT, syscall.SIGTERM)
	stopped := make(chan struct{})
	var task sync.WaitGroup
	task.Go(func() {
		defer signal.Stop(arrived)
		select {
		case s := <-arrived:
			number, _ := s.(syscall.Signal)
			cancel(&signalError{number})
			if number == syscall.SIGTERM {
				ignoreRepeats(arrived, stopped)
			}
		case <-ctx.Done():
		}
	})
	return ctx, func() {
		cancel(context.Canceled)
		close(stopped)
		task.Wait()
	}
}

// ignoreRepeats drops SIGTERMs for repeatTime, or until stopped is closed.
func ignoreRepeats(arrived <-chan os.Signal, stopped <-chan struct{}) {
	for over := time.After(repeatTime); ; {
		select {
		case s := <-arrived:
			if s == syscall.SIGINT {
				_ = EndBySignal(syscall.SIGINT) // returns only if the signal is ignored
			}
		case <-over:
			return
		case <-stopped:
			return
		}
	}
}

// SignalText returns Wazuh's log line for a terminating signal.
func SignalText(s syscall.Signal) string {
	if s == syscall.SIGINT {
		return "SIGINT received. Bye!"
	}
	return fmt.Sprintf("SIGNAL [(%d)-(%s)] received. Exit...", int(s), unix.SignalName(s))
}

// EndBySignal kills this process with s. If s is ignored, it returns the exit code that
// a shell would report for it.
func EndBySignal(s syscall.Signal) error {
	signal.Reset(s)
	if !signal.Ignored(s) && syscall.Kill(os.Getpid(), s) == nil {
		<-time.After(time.Second) // wait for the signal to be delivered
	}
	return CodeError(128 + int(s))
}
