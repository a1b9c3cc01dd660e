package auth

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
)

// This file holds the master's rules for logins that a restricted worker passes on
// (docs/internals/functions.md#with-joined-workers).

const (
	// redeemTime is how long after a login the worker may ask for its token.
	redeemTime = 3 * answerTime
	// maxRelays bounds the workers with login limits, and maxUnredeemed the open logins.
	maxRelays     = 1 << 12
	maxUnredeemed = 1 << 14
)

// relayed holds the state of the logins at restricted workers.
type relayed struct {
	mu sync.Mutex
	// limits has separate limits for each worker. A worker states its clients' addresses, so
	// shared limits would let it lock users out of the other nodes.
	limits     table[string, *loginLimits]
	unredeemed table[digest, openLogins] // keyed by worker and receipt
}

// openLogins counts a user's successful logins that haven't got their tokens yet.
type openLogins struct {
	count  int
	until  time.Time
	client netip.Addr // zero if they come from several
}

func newRelayed() *relayed {
	return &relayed{limits: newTable[string, *loginLimits](maxRelays), unredeemed: newTable[digest, openLogins](maxUnredeemed)}
}

func (r *relayed) limitsOf(worker string, cfg *Config) *loginLimits {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, ok := r.limits.get(worker)
	if !ok {
		l = newLoginLimits(cfg.MaxAttempts, cfg.BlockTime)
		r.limits.put(worker, l)
	}
	return l
}

// open lets a worker exchange a receipt for one token.
func (r *relayed) open(worker, receipt string, client netip.Addr) {
	id, now := digestOf(worker+" "+receipt), time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	logins, _ := r.unredeemed.get(id)
	if now.After(logins.until) {
		logins.count = 0
	}
	if logins.count > 0 && logins.client != client {
		client = netip.Addr{}
	}
	r.unredeemed.put(id, openLogins{count: logins.count + 1, until: now.Add(redeemTime), client: client})
}

// redeem uses up one login that open has recorded. It returns false if there is none.
func (r *relayed) redeem(worker, receipt string) (client netip.Addr, ok bool) {
	id := digestOf(worker + " " + receipt)
	r.mu.Lock()
	defer r.mu.Unlock()
	logins, _ := r.unredeemed.get(id)
	if logins.count == 0 || time.Now().After(logins.until) {
		return netip.Addr{}, false
	}
	logins.count--
	r.unredeemed.put(id, logins)
	return logins.client, true
}

// checkRelayed is like CheckPassword, for a login at a restricted worker.
func (s *Service) checkRelayed(ctx context.Context, via dapi.Via, args passwordArgs) (string, error) {
	limits := s.relayed.limitsOf(via.Node, &s.cfg)
	receipt, err := s.checkWithinLimits(ctx, limits, via.Address, args.User, args.Password, args.Client)
	if entry, ok := loginEntry(args.User, args.Client, publicError(err)); ok {
		s.AuditRelayed(via, entry)
	}
	if err == nil {
		s.relayed.open(via.Node, receipt, args.Client)
	}
	return receipt, err
}

// relayedToken issues a token for a restricted worker. That needs a login that has just succeeded
// there, or a valid token of the same user to renew.
func (s *Service) relayedToken(ctx context.Context, m *master, c *dapi.Call, args newTokenArgs) (string, error) {
	if c.User == args.User && args.Context == nil {
		return m.newToken(ctx, args)
	}
	client, ok := s.relayed.redeem(c.Via.Node, args.Receipt)
	if !ok {
		return "", ErrCredentials
	}
	token, err := m.newToken(ctx, args)
	if entry, ok := loginEntry(args.User, client, err); ok && args.Context != nil {
		entry.Object = audit.RunAs
		s.AuditRelayed(c.Via, entry)
	}
	return token, err
}

// AuditRelayed records what a restricted worker has asked for, because that worker's own
// audit log can't be trusted.
func (s *Service) AuditRelayed(via dapi.Via, e audit.Entry) {
	e.Via = via.Node
	s.cfg.Audit.Record(e)
}

// guardedMaster implements authority on a restricted worker.
type guardedMaster struct{ testudoMaster }

func (m guardedMaster) checkPassword(ctx context.Context, user, password string, client netip.Addr) (string, error) {
	return m.askPassword(ctx, passwordArgs{user, password, client})
}

type secretAnswer struct {
	Secret string `json:"secret,omitempty"`
}

// PageSecret returns the secret with which all nodes encrypt the cookies of the web
// UI, or "" if the master has no identity. It changes when all tokens are revoked.
func (s *Service) PageSecret(ctx context.Context) (string, error) {
	a, err := s.currentAuthority()
	var answer secretAnswer
	switch a := a.(type) {
	case *master:
		answer, err = s.pageSecret(a)
	case testudoMaster, guardedMaster:
		answer, err = call[secretAnswer](ctx, s.cfg.Calls, moduleOwn, "get_page_secret", noArgs{})
	}
	return answer.Secret, err
}

// pageSecret derives the secret from the signing key, which every later master has too.
func (s *Service) pageSecret(m *master) (secretAnswer, error) {
	if s.cfg.NeedsPageSecret == nil || !s.cfg.NeedsPageSecret() {
		return secretAnswer{}, nil
	}
	key, err := m.keys.current()
	if err != nil {
		return secretAnswer{}, err
	}
	secret, err := key.derive("testudo page secret")
	return secretAnswer{secret}, err
}
