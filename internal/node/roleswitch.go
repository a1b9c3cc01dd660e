package node

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/wakeup"
)

// roleWait is how long a call waits for the new role to start while the node is switching
// roles.
const roleWait = 2 * time.Second

// errRoleChanged returns the error for a call that timed out waiting for a role, or whose
// role ended during the call.
func errRoleChanged() *errcode.Error { return errcode.From(ledger.ErrDeposed) }

// roleSwitch routes calls from the node's long-lived services to the current role. The zero
// value has no role. It is safe for concurrent use.
type roleSwitch struct {
	last atomic.Pointer[role]

	mu        sync.Mutex
	serving   *role // nil while the role is changing
	published wakeup.Broadcast
}

// latest returns the role that was published last, for reading its state. It may have
// ended. It is nil only before New has built the first role.
func (s *roleSwitch) latest() *role { return s.last.Load() }

// master returns the parts of the current role if that is the master and hasn't ended, or else nil.
func (s *roleSwitch) master() *masterRole {
	if r := s.latest(); r != nil && !r.hasEnded() {
		return r.master
	}
	return nil
}

// publish makes r the current role, which gets all new and waiting calls.
func (s *roleSwitch) publish(r *role) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serving = r
	s.last.Store(r)
	s.published.Notify()
}

// withdraw stops routing calls to r, and cancels its running calls.
func (s *roleSwitch) withdraw(r *role) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.serving == r {
		s.serving = nil
	}
	r.end()
}

// roleCall is one running call into a role. It keeps the role from being closed until leave
// or done is called.
type roleCall struct {
	*role
	cancel func()
	left   bool
}

// enter starts a call to the current role. During a role change it waits up to roleWait for
// the next role. The returned context is also cancelled when the role ends. The caller must
// call done.
func (s *roleSwitch) enter(ctx context.Context) (context.Context, *roleCall, error) {
	var timeout <-chan time.Time
	for {
		r, published := s.count(nil)
		if r != nil {
			ctx, call := r.begin(ctx)
			return ctx, call, nil
		}
		if timeout == nil {
			timeout = time.After(roleWait)
		}
		select {
		case <-published:
		case <-timeout:
			return ctx, nil, errRoleChanged()
		case <-ctx.Done():
			return ctx, nil, context.Cause(ctx)
		}
	}
}

// reenter begins another call of r, like enter. The call is nil if r has been withdrawn.
func (s *roleSwitch) reenter(ctx context.Context, r *role) (context.Context, *roleCall) {
	if r, _ = s.count(r); r == nil {
		return ctx, nil
	}
	return r.begin(ctx)
}

// count registers a running call with the current role and returns that role. If the
// argument only isn't nil, no other role is accepted. Without a suitable role, count
// returns nil and a channel that is closed by the next publish.
func (s *roleSwitch) count(only *role) (*role, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.serving == nil || only != nil && s.serving != only {
		return nil, s.published.Next()
	}
	s.serving.calls.Add(1)
	return s.serving, nil
}

// begin returns the context and the handle for a call that roleSwitch.count has registered.
func (r *role) begin(ctx context.Context) (context.Context, *roleCall) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(r.life, func() { cancel(errRoleChanged()) })
	return ctx, &roleCall{role: r, cancel: func() { stop(); cancel(nil) }}
}

// leave releases the call's hold on the role, so that the role can close before the call
// ends. The call must not use the role afterwards.
func (c *roleCall) leave() {
	if !c.left {
		c.left = true
		c.calls.Done()
	}
}

// done ends the call.
func (c *roleCall) done() {
	c.leave()
	c.cancel()
}

// hasEnded reports whether the role has been withdrawn. If so, any error from a call may
// just be a result of the role's shutdown.
func (r *role) hasEnded() bool { return r.life.Err() != nil }

// withRole calls f with the current role; see enter. If the role ends meanwhile, it
// replaces f's error with one that tells the client to repeat its request.
func withRole[T any](ctx context.Context, s *roleSwitch, f func(context.Context, *role) (T, error)) (result T, err error) {
	ctx, call, err := s.enter(ctx)
	if err != nil {
		return result, err
	}
	defer call.done()
	if result, err = f(ctx, call.role); err != nil && call.hasEnded() {
		err = errRoleChanged()
	}
	return result, err
}
