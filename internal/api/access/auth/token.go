package auth

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/api/client"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

// verdictTime is how long a node caches the master's verdict on a token, counted from when
// the node sent its request.
const verdictTime = 500 * time.Millisecond

// Size limits of the caches of token verdicts and of their permissions.
const (
	maxVerdicts    = 1 << 14
	maxPermissions = 1 << 8
)

// verdict is the authority's answer about a valid token.
type verdict struct {
	User        string          `json:"user"`
	RunAs       bool            `json:"run_as"`
	ContextHash string          `json:"context_hash"`
	Roles       []int           `json:"roles"`
	Permissions json.RawMessage `json:"permissions"`
	Remaining   time.Duration   `json:"remaining_ns"` // time until the token expires; relative, because the nodes' clocks may differ
	Revision    uint64          `json:"revision"`     // changes with the master's database, and when the master restarts
}

// newVerdict returns the verdict about a valid token with the given claims.
func newVerdict(c claims, permissions json.RawMessage) verdict {
	return verdict{
		User: c.User, RunAs: c.RunAs, ContextHash: c.ContextHash, Roles: c.Roles, Permissions: permissions,
		Remaining: time.Until(time.Unix(c.Expires, 0)),
	}
}

// question is one request to the authority to check a token, together with its result.
type question struct {
	asked   time.Time
	changes uint64        // Service.changes when the check started
	epoch   uint64        // verdicts.epoch at that time
	lasts   time.Duration // how long after asked a new caller may still reuse the result

	done      chan struct{} // closed when the fields below are set
	who       Identity
	revision  uint64
	err       error
	abandoned bool // the caller who asked has gone, so others must not use err
}

// answers reports whether q's result is fresh enough to reuse for a caller. "arrived" is
// the time of the caller's request, and "changes" is the value of Service.changes at that
// time.
func (q *question) answers(arrived time.Time, changes uint64) bool {
	return q.changes >= changes && arrived.Sub(q.asked) < q.lasts
}

// verdicts caches the results of successful token checks, and tracks the checks in
// progress.
type verdicts struct {
	forgotten atomic.Uint64 // incremented to invalidate all verdicts

	mu          sync.Mutex
	good        table[digest, *question]
	open        map[digest]*question
	permissions table[digest, rbac.Permissions] // keyed by the digest of their JSON, so that tokens share them
	revision    uint64                          // Revision of the most recent verdict
	epoch       uint64                          // counts the changes of the authority
}

func newVerdicts() *verdicts {
	return &verdicts{
		good: newTable[digest, *question](maxVerdicts), open: map[digest]*question{},
		permissions: newTable[digest, rbac.Permissions](maxPermissions),
	}
}

// CheckToken returns the identity that a token proves, or ErrToken. It asks the master, and
// caches a positive answer for half a second, except about an API token.
func (s *Service) CheckToken(ctx context.Context, token string, from netip.Addr) (Identity, error) {
	if len(token) > maxTokenBytes {
		return Identity{}, ErrToken
	}
	id, arrived, changes := digestOf(token), time.Now(), s.changes()
	lasts := verdictTime
	if client.IsAPIToken(token) {
		lasts = 0 // its removal holds at once
	}
	for {
		q, isNew := s.verdicts.find(id, arrived, changes, lasts)
		if isNew {
			q.who, q.revision, q.err = s.askAboutToken(ctx, token, q.asked, ClientOf(from))
			q.abandoned = q.err != nil && ctx.Err() != nil
			s.cfg.Metrics.Inc(tokenChecksTotal, resultOf(q.err))
			s.verdicts.settle(id, q)
		} else if err := q.wait(ctx); err != nil {
			return Identity{}, publicError(err)
		} else if q.abandoned || !q.answers(arrived, changes) {
			continue
		}
		if q.err != nil {
			return Identity{}, publicError(q.err)
		}
		who := q.who
		who.Address, who.Token = from, token
		return who, nil
	}
}

func (q *question) wait(ctx context.Context) error {
	select {
	case <-q.done: // fast path: the result is usually ready, so skip the context
		return nil
	default:
	}
	select {
	case <-q.done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// find returns the cached or running check of a token. If there is neither, it registers a
// new question; the caller must then ask the authority and call settle.
func (v *verdicts) find(token digest, arrived time.Time, changes uint64, lasts time.Duration) (q *question, isNew bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if q, ok := v.good.get(token); ok && q.epoch == v.epoch && q.answers(arrived, changes) && arrived.Before(q.who.Expires) {
		return q, false
	}
	if q := v.open[token]; q != nil {
		return q, false
	}
	q = &question{asked: time.Now(), changes: changes, epoch: v.epoch, lasts: lasts, done: make(chan struct{})}
	v.open[token] = q
	return q, true
}

// expire marks all cached verdicts as stale, so that each token is checked with the
// authority again. The verdicts remain available to LastKnown, so that an operator can
// still view a node that has lost its master.
func (v *verdicts) expire() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.epoch++
}

// forget drops the verdict on a token, also for LastKnown.
func (v *verdicts) forget(token string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.good.remove(digestOf(token))
}

// settle caches the master's answer to the token check q and wakes the callers that wait
// for it. If the master couldn't be asked, the previous verdict stays in the cache for
// LastKnown.
func (v *verdicts) settle(token digest, q *question) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if q.err == nil {
		v.good.put(token, q)
		v.revision = q.revision
	} else if errors.Is(q.err, ErrToken) {
		v.good.remove(token)
	}
	delete(v.open, token)
	close(q.done)
}

// askAboutToken has the master verify a token. It returns the token's identity, with the
// client address unset, and the revision of the master's database.
func (s *Service) askAboutToken(ctx context.Context, token string, asked time.Time, from netip.Addr) (Identity, uint64, error) {
	if _, ok := parseToken(token); !ok && !client.IsAPIToken(token) {
		return Identity{}, 0, ErrToken
	}
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	if _, _, known := s.verdicts.last(digestOf(token)); !known {
		leave, err := s.strangers.enter(ctx, from)
		if err != nil {
			return Identity{}, 0, err
		}
		defer leave()
	}
	a, err := s.currentAuthority()
	if err != nil {
		return Identity{}, 0, err
	}
	v, err := s.askAuthority(ctx, a, token, from)
	if err != nil {
		return Identity{}, 0, err
	}
	permissions, err := s.verdicts.parsePermissions(v.Permissions)
	if err != nil {
		return Identity{}, 0, err
	}
	s.limits.trust(login{digestOf(v.User), from})
	return Identity{
		User: v.User, RunAs: v.RunAs, ContextHash: v.ContextHash, Roles: v.Roles, Permissions: permissions,
		Expires: asked.Add(v.Remaining),
	}, v.Revision, nil
}

func (v *verdicts) parsePermissions(text json.RawMessage) (rbac.Permissions, error) {
	if len(text) == 0 || text[0] != '{' { // require an object: for empty or null input, rbac.Parse would allow everything
		return rbac.Permissions{}, errcode.New(errcode.Unspecified, "the master sent no permissions")
	}
	id := digestOf(string(text))
	v.mu.Lock()
	p, ok := v.permissions.get(id)
	v.mu.Unlock()
	if ok {
		return p, nil
	}
	p, err := rbac.Parse(text)
	if err != nil {
		return rbac.Permissions{}, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.permissions.put(id, p)
	return p, nil
}

// last returns the latest successful check of a token, and the revision of the most recent
// verdict about any token.
func (v *verdicts) last(token digest) (q *question, revision uint64, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	q, ok = v.good.get(token)
	return q, v.revision, ok
}

// LastKnown returns the last confirmed identity of an unexpired token, marked as stale. It
// returns none if this node has since heard of a change to users or roles. Use it to show a
// node's state while CheckToken can't reach the master.
func (s *Service) LastKnown(token string, from netip.Addr) (Identity, bool) {
	q, revision, ok := s.verdicts.last(digestOf(token))
	if !ok || q.revision != revision || q.changes != s.changes() || !time.Now().Before(q.who.Expires) {
		return Identity{}, false
	}
	who := q.who
	who.Address, who.Token, who.Stale = from, token, true
	return who, true
}

// changes returns a counter that increases whenever this node learns that its cached token
// verdicts may be stale.
func (s *Service) changes() uint64 {
	return s.verdicts.forgotten.Load() + s.role.Load().version()
}

// Watch wraps calls in a Caller that invalidates this node's cached verdicts after any
// request that may have revoked tokens. The revocation then takes effect here at once, not
// within half a second.
func (s *Service) Watch(calls dapi.Caller) dapi.Caller { return watcher{s.verdicts, calls} }

type watcher struct {
	verdicts *verdicts
	calls    dapi.Caller
}

// Call implements dapi.Caller.
func (w watcher) Call(ctx context.Context, r *dapi.Request) dapi.Answer {
	answer := w.calls.Call(ctx, r)
	isSecurity := r.Function.Module == moduleSecurity || r.Function.Module == moduleCore || r.Function.Module == modulePassword
	isDenied := answer.Err != nil && answer.Err.Code == errcode.PermissionDenied
	if isSecurity && !strings.HasPrefix(r.Function.Name, "get_") && !isDenied {
		w.verdicts.forgotten.Add(1)
	}
	return answer
}
