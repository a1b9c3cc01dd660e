package auth

import (
	"context"
	"maps"
	"net/netip"
	"sync"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/home"
	"testudo/internal/platform/lifecycle"
)

// This file ends single sessions of the web UI; see "Logging out" in the package comment.

// featureSessions means that the master signs and ends tokens with the claim "sid".
const featureSessions = "sessions"

const (
	maxSessionBytes = 64
	// maxPendingLogouts bounds the logouts that wait for a master.
	maxPendingLogouts = 1 << 10
	logoutRetryTime   = 500 * time.Millisecond
)

// pendingLogouts holds the logouts that the master hasn't confirmed yet.
type pendingLogouts struct {
	mu     sync.Mutex
	tokens map[string]netip.Addr // with the address of each client
}

func (p *pendingLogouts) add(token string, from netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.tokens) < maxPendingLogouts {
		p.tokens[token] = from
	}
}

func (p *pendingLogouts) remove(token string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.tokens, token)
}

func (p *pendingLogouts) all() map[string]netip.Addr {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.tokens)
}

// sessionOf returns the claim "sid" of a token, without verifying it.
func sessionOf(token string) string {
	parsed, _ := parseToken(token)
	return parsed.Session
}

// EndSession revokes a token, and all others of its session. For a token without a session it
// revokes all login tokens of the user. After an error, RepeatLogouts keeps trying.
func (s *Service) EndSession(ctx context.Context, token string, from netip.Addr) error {
	if _, ok := parseToken(token); !ok {
		return nil
	}
	err := s.askToEndSession(context.WithoutCancel(ctx), token, from)
	if err != nil {
		s.logouts.add(token, from)
		s.verdicts.forget(token)
	}
	return publicError(err)
}

// RepeatLogouts passes on the logouts that have failed, as soon as there is a master. It returns
// nil when ctx ends.
func (s *Service) RepeatLogouts(ctx context.Context) error {
	for lifecycle.Sleep(ctx, logoutRetryTime) {
		for token, from := range s.logouts.all() {
			if s.askToEndSession(ctx, token, from) != nil {
				break
			}
			s.logouts.remove(token)
		}
	}
	return nil
}

func (s *Service) askToEndSession(ctx context.Context, token string, from netip.Addr) error {
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	a, err := s.currentAuthority()
	if err != nil {
		return err
	}
	switch m, isMaster := a.(*master); {
	case isMaster:
		err = m.endSession(ctx, token, ClientOf(from))
	case s.masterHasSessions.Load():
		_, err = call[noArgs](ctx, s.cfg.Calls, moduleOwn, "end_session", tokenArgs{token, ClientOf(from)})
	default:
		err = s.logOutUser(ctx, a, token, ClientOf(from))
	}
	if err == nil {
		s.verdicts.forgotten.Add(1)
	}
	return ignore(ErrToken, err)
}

// logOutUser has a master that can't end one session revoke all login tokens of a token's user.
func (s *Service) logOutUser(ctx context.Context, a authority, token string, client netip.Addr) error {
	v, err := a.checkToken(ctx, token, client)
	if err != nil {
		return err
	}
	answer := s.cfg.Calls.Call(dapi.WithToken(ctx, token), &dapi.Request{
		Function: dapi.Callable(moduleSecurity, "revoke_current_user_tokens"),
		Type:     dapi.LocalMaster,
		Services: []string{home.Daemon},
		User:     v.User,
	})
	defer answer.Done()
	if answer.Err != nil {
		return answer.Err
	}
	return nil
}

// endSession accepts an expired token too, because a copy of its cookie may have been renewed.
func (m *master) endSession(ctx context.Context, token string, client netip.Addr) error {
	key, err := m.keys.current()
	if err != nil {
		return err
	}
	parsed, ok := parseToken(token)
	if !ok {
		return ErrToken
	}
	c, err := key.verifySignature(token, parsed, client)
	if err != nil {
		return err
	}
	db, err := m.users.Read(ctx)
	if err != nil || isRevoked(db, c) {
		return err
	}
	if c.Session == "" {
		return m.logOut(ctx, c.User)
	}
	// A renewal may be under way, and an earlier master's clock may have been ahead by a lifetime.
	expires := time.Now().Add(2*time.Duration(db.Settings.TokenSeconds)*time.Second + answerTime)
	_, err = m.users.Update(ctx, func(tx *userdb.Tx) error { return tx.EndSession(c.Session, db.User(c.User).ID, expires) })
	return err
}

func serveEndSession(ctx context.Context, m *master, _ *dapi.Call, args tokenArgs) (noArgs, error) {
	return noArgs{}, ignore(ErrToken, m.endSession(ctx, args.Token, args.Client))
}
