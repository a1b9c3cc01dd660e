package dapi

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// Fallback runs functions that aren't in the registry, in another process.
type Fallback interface {
	// Run returns the answer to a request. Both are in the JSON wire format.
	Run(ctx context.Context, request []byte) ([]byte, error)
}

// run runs the function of a request on this node, once a slot is free
// (docs/internals/dapi.md#running-a-function).
func (e *engine) run(ctx context.Context, j *job) result.Outcome {
	dropStar(j.Request)
	f := e.registry.find(j.Function)
	if f == nil && e.cfg.Fallback == nil {
		return e.failed(j.Request, errcode.New(errcode.Unspecified, "the function "+j.Function.Key()+" is not there on this node"))
	}
	mayYield := f != nil && f.Yields != nil && e.cfg.Fallback != nil && !j.unreachable
	if mayYield && f.Yields() {
		f = nil
	}
	if f != nil && !f.fits(j.Request) {
		return e.failed(j.Request, &ArgumentError{f.Key(), "is_async or local_client_arg doesn't match"})
	}
	if err := e.ready.check(j.Request, e.origin(j.Request)); err != nil {
		return e.failed(j.Request, err)
	}
	key := "" // all fallback functions share one per-function limit
	if f != nil {
		key = f.Key()
	}
	release, err := e.slots.Acquire(ctx, turn{j.asker, j.User}, key)
	if err != nil {
		return e.failed(j.Request, err)
	}
	return e.runWithTimeout(ctx, j, f, release)
}

// dropStar removes the arguments agent_list and node_list if they are "*", because
// functions treat an absent list as "all". Routing removes node_list, so only unrouted
// requests still have it.
func dropStar(r *Request) {
	for _, name := range []string{argAgents, argNodes} {
		if string(r.Args.Get(name)) == `"*"` {
			removeMember(&r.Args, name)
		}
	}
}

func removeMember(o *result.Object, name string) {
	kept := make(result.Object, 0, len(*o))
	for _, m := range *o {
		if m.Name != name {
			kept = append(kept, m)
		}
	}
	*o = kept
}

// runWithTimeout starts the function and waits for its outcome or its deadline. A
// function that ignores the deadline still counts against the concurrency limits until
// it returns.
func (e *engine) runWithTimeout(ctx context.Context, j *job, f *Function, release func()) result.Outcome {
	var cancel context.CancelFunc
	if j.Wait {
		ctx, cancel = context.WithCancel(ctx)
	} else {
		ctx, cancel = context.WithTimeoutCause(ctx, j.Timeout, errcode.New(errcode.APITimeout, nil))
	}
	defer cancel()
	done := make(chan result.Outcome, 1)
	e.running.Go(func() {
		defer release()
		if f == nil {
			o := e.fallBack(ctx, j)
			if e.elected() && j.Type == LocalMaster { // wait for replication, in case the fallback function changed files
				if e.cfg.MayHaveWritten != nil {
					e.cfg.MayHaveWritten()
				}
				o = e.settle(ctx, j, o, nil)
			}
			done <- o
			return
		}
		c := e.callOf(j)
		o := e.callWriting(ctx, j, f, c)
		if e.mustSettle(f, o) {
			o = e.settle(ctx, j, o, c.written)
		}
		done <- o
	})
	var why error
	select {
	case o := <-done:
		return o
	case <-ctx.Done():
		why = context.Cause(ctx)
	case <-e.life.Done():
		why = e.life.Err()
	}
	select {
	case o := <-done:
		return o
	default:
		return e.failed(j.Request, why)
	}
}

func (e *engine) callOf(j *job) *Call {
	return &Call{
		Node:         e.cfg.Node,
		Master:       e.master,
		Permissions:  j.Permissions,
		User:         j.User,
		Nodes:        j.Nodes,
		Broadcasting: j.Broadcasting,
		Via:          j.via,
		Unreachable:  j.unreachable,
		Withheld:     j.isWithheld,
		Client:       j.Client,
		WhyAlone:     j.whyAlone,
	}
}

// call calls f and converts its result, error or panic into an outcome.
func (e *engine) call(ctx context.Context, j *job, f *Function, c *Call) (o result.Outcome) {
	defer func() {
		if p := recover(); p != nil {
			e.cfg.Log.Error("Error in distributed API: a function panicked: "+logging.Quote(fmt.Sprint(p)),
				"function", f.Key(), "stack", string(debug.Stack()))
			o = result.Outcome{Err: e.origin(j.Request).Blame(errPanic)}
		}
	}()
	r, err := f.run(ctx, c, j.Args)
	if err != nil {
		return e.failed(j.Request, causeOf(ctx, err))
	}
	if r == nil {
		return e.failed(j.Request, errcode.New(errcode.Unspecified, "the function returned no result"))
	}
	e.maskOwn(j.Request, r)
	return result.Outcome{Result: r}
}

// causeOf returns the context's cause if err is the context's error, and err otherwise.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return context.Cause(ctx)
	}
	return err
}

var errPanic = errors.New("panic")

// fallBack runs the function in the Fallback process and decodes its answer.
func (e *engine) fallBack(ctx context.Context, j *job) result.Outcome {
	data, err := e.cfg.Fallback.Run(ctx, j.JSON())
	if err != nil {
		return e.failed(j.Request, causeOf(ctx, err))
	}
	o, err := result.Decode(data, e.limits())
	if err != nil {
		e.logBadAnswer(j, "invalid answer from the external program", err)
		return e.failed(j.Request, err)
	}
	if o.Err != nil {
		o.Err = e.origin(j.Request).Blame(o.Err)
	}
	return o
}
