package execd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"strings"
	"time"

	"testudo/internal/platform/logging"
)

const (
	// maxPendingBytes limits the total size of the undo messages kept for one program.
	maxPendingBytes = 32 << 20
	// maxOffenders is the number of offenders that are remembered for one program.
	maxOffenders = 100_000
	// retryTime is the delay before retrying an undo whose program couldn't be run.
	retryTime = time.Minute
)

var (
	errQueueFull = fmt.Errorf("%d commands are waiting for the program already", maxQueued)
	errTooMany   = errors.New("too many responses are in force; shorten their timeout")
	errStopping  = errors.New("the service is stopping")
)

// pending is an active response that is still in force and must be undone later.
type pending struct {
	message string    // the input that makes the program undo the response
	due     time.Time // when to undo the response
}

// runner runs one program. Its goroutine owns the maps.
type runner struct {
	s        *Service
	program  string
	queue    chan command
	failures logging.Recurring
	refusals logging.Refusals

	pending      map[string]*pending // by the offender's key
	pendingBytes int
	offences     map[string]int // number of responses so far, by key; only with repeated_offenders
}

func (s *Service) newRunner(program string) *runner {
	return &runner{
		s: s, program: program, queue: make(chan command, maxQueued),
		pending: map[string]*pending{}, offences: map[string]int{},
	}
}

// enqueue adds a command, or drops it if the queue is full. Waiting would hold up the
// other programs and, through the socket, the analysis.
func (r *runner) enqueue(c command) {
	select {
	case r.queue <- c:
	default:
		r.fail("Dropped an active response.", errQueueFull)
	}
}

func (r *runner) fail(text string, err error) {
	r.s.failed.Add(1)
	r.failures.Fail(r.s.c.Log, slog.LevelError, text, slog.String("program", r.program), slog.Any("err", err))
}

// run runs commands and undoes them when they are due, until the context "serving" ends. It
// then undoes all responses, except for the firewall's blocks. The program is killed when the context
// "running" ends.
func (r *runner) run(serving, running context.Context) {
	for serving.Err() == nil {
		var due <-chan time.Time
		if key, p := r.earliest(); p != nil {
			wait := time.Until(p.due)
			if wait <= 0 {
				r.undo(running, key, p)
				continue
			}
			due = time.After(wait)
		}
		select {
		case c := <-r.queue:
			r.respond(running, c)
		case <-due:
		case <-serving.Done():
		}
	}
	for range len(r.queue) {
		r.fail("Dropped an active response.", errStopping)
	}
	for key, p := range r.pending {
		if r.program == builtinFirewall { // the firewall service ends each block at its time
			r.forget(key, p)
		} else if running.Err() == nil {
			r.undo(running, key, p)
		}
	}
}

// earliest returns the response that is due first, or nil.
func (r *runner) earliest() (key string, first *pending) {
	for k, p := range r.pending {
		if first == nil || p.due.Before(first.due) {
			key, first = k, p
		}
	}
	return key, first
}

// respond runs the program for a command. If the program prints the keys that identify the
// offender, respond answers "continue". It answers "abort" instead if the same response is
// already in force, or if its undoing can't be scheduled.
func (r *runner) respond(ctx context.Context, c command) {
	if r.program == builtinFirewall {
		r.block(ctx, c)
		return
	}
	var (
		repeated bool
		refused  error
	)
	err := r.s.execute(ctx, r.program, c.input("add"), func(line string) string {
		if c.timeout > 0 {
			repeated, refused = r.schedule(c, r.keyOf(keysOf(line)))
		}
		if repeated || refused != nil {
			return c.input("abort")
		}
		return c.input("continue")
	})
	switch {
	case refused != nil:
		r.fail("Aborted an active response, because it might never be undone.", refused)
	case err != nil:
		r.fail("The program of an active response failed.", err)
	case repeated:
		r.s.repeated.Add(1)
	default:
		r.s.done.Add(1)
	}
}

// keyOf combines the keys that identify an offender into a file name.
func (r *runner) keyOf(keys []string) string {
	sum := sha256.Sum256([]byte(r.program + "\x00" + strings.Join(keys, "\x00")))
	return hex.EncodeToString(sum[:16])
}

// schedule arranges for a response to be undone. If one with the same key is in force,
// schedule prolongs it and returns true.
func (r *runner) schedule(c command, key string) (repeated bool, err error) {
	p, repeated := r.pending[key]
	if !repeated {
		p = &pending{message: c.input("delete")}
		if r.pendingBytes+len(p.message) > maxPendingBytes {
			return false, errTooMany
		}
		if r.program != builtinFirewall { // the firewall service keeps its own records
			if err := r.s.store.save(key, record{r.program, p.message}); err != nil {
				return false, err
			}
		}
		r.remember(key, p)
	}
	// Only ever extend a response. Otherwise the offender could end it early by triggering
	// a rule with a shorter timeout.
	if due := time.Now().Add(r.timeoutFor(key, c.timeout)); due.After(p.due) {
		p.due = due
	}
	return repeated, nil
}

// timeoutFor counts an offence and returns its timeout. first is the timeout for an
// offender's first response.
func (r *runner) timeoutFor(key string, first time.Duration) time.Duration {
	longer := r.s.c.Settings().RepeatedOffenders
	if len(longer) == 0 {
		return first
	}
	earlier := r.offences[key]
	if earlier == 0 && len(r.offences) >= maxOffenders {
		for arbitrary := range r.offences {
			delete(r.offences, arbitrary)
			break
		}
	}
	r.offences[key] = min(earlier+1, len(longer))
	if earlier == 0 {
		return first
	}
	return longer[earlier-1]
}

func (r *runner) remember(key string, p *pending) {
	r.pending[key] = p
	r.pendingBytes += len(p.message)
	r.s.inForce.Add(1)
}

// undo runs the program to undo a response. If the program can't start or is killed, undo
// tries again later. If it exits with an error, undo doesn't retry.
func (r *runner) undo(ctx context.Context, key string, p *pending) {
	var err error
	if r.program == builtinFirewall {
		err = r.unblock(ctx, p.message)
	} else {
		err = r.s.execute(ctx, r.program, p.message, nil)
	}
	switch exit, ok := errors.AsType[*exec.ExitError](err); {
	case err == nil:
		r.s.undone.Add(1)
	case ok && exit.Exited():
		r.fail("A program failed to undo an active response; check whether the response is still in force.", err)
	default:
		r.fail("Can't undo an active response; retrying every minute.", err)
		p.due = time.Now().Add(retryTime)
		return
	}
	r.forget(key, p)
}

// forget deletes the record of a response that isn't in force.
func (r *runner) forget(key string, p *pending) {
	if err := r.s.store.remove(key); err != nil {
		r.fail("Can't delete the file of an active response; the next start undoes it again.", err)
	}
	delete(r.pending, key)
	r.pendingBytes -= len(p.message)
	r.s.inForce.Add(-1)
}
