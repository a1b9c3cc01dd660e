package auth

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/errcode"
)

// This file checks API tokens: the long-lived tokens of scripts (docs/reference/access.md#api-tokens).

// featureAPITokens means that the master checks API tokens.
const featureAPITokens = "api-tokens"

// APITokenUser begins the name under which an API token acts. The API refuses a colon in users' names.
const APITokenUser = "token:"

// IsAPITokenUser reports whether a caller's name is that of an API token.
func IsAPITokenUser(name string) bool { return strings.HasPrefix(name, APITokenUser) }

// Grant is what a valid API token gives its holder.
type Grant struct {
	User      string // begins with APITokenUser
	Roles     []int
	Remaining time.Duration // until the token expires
}

// APITokens holds the master's API tokens.
type APITokens interface {
	// Check returns the grant of a token, and notes its use. The error for a token that doesn't work is
	// a *TokenRefusal.
	Check(ctx context.Context, db *userdb.Snapshot, token string) (Grant, error)
}

// TokenRefusal says why an API token doesn't work. It matches ErrToken.
type TokenRefusal struct {
	User   string `json:"user,omitempty"` // as in Grant; empty if the cluster doesn't know the token
	Reason string `json:"reason"`
}

func (r *TokenRefusal) Error() string { return r.Reason }

// Unwrap returns ErrToken, and the error for the API's client.
func (r *TokenRefusal) Unwrap() []error {
	return []error{ErrToken, errcode.New(errcode.APITokenRefused, r.Reason)}
}

// SetAPITokens gives the master's role its API tokens. Call it after SetUsers.
func (s *Service) SetAPITokens(tokens APITokens) { s.master().apiTokens.Store(&tokens) }

func (m *master) checkAPIToken(ctx context.Context, token string) (verdict, error) {
	tokens := m.apiTokens.Load()
	if tokens == nil { // the role is being built
		return verdict{}, errcode.New(errcode.NotConnected, nil)
	}
	db, err := m.users.Read(ctx)
	if err != nil {
		return verdict{}, err
	}
	grant, err := (*tokens).Check(ctx, db, token)
	if err != nil {
		return verdict{}, err
	}
	permissions, err := m.permissionsOf(db, grant.Roles)
	if err != nil {
		return verdict{}, err
	}
	return verdict{
		User:        grant.User,
		Roles:       grant.Roles,
		Permissions: permissions,
		Remaining:   grant.Remaining,
		Revision:    m.started + db.Version,
	}, nil
}

// askAuthority has the master verify a token of either kind. An unknown API token counts as a
// failed login of the address. An ended token doesn't, so that a forgotten script locks nobody out.
func (s *Service) askAuthority(ctx context.Context, a authority, token string, from netip.Addr) (verdict, error) {
	_, isMaster := a.(*master)
	if client.IsAPIToken(token) && !isMaster && !s.masterHasAPITokens.Load() {
		return verdict{}, &TokenRefusal{Reason: "this node's master runs Wazuh or a Testudo before 0.5; upgrade it"}
	}
	v, err := a.checkToken(ctx, token, from)
	refusal, isRefused := errors.AsType[*TokenRefusal](err)
	if isRefused && refusal.User == "" && s.limits.countFailure(from) {
		s.logBlocked(from)
	}
	return v, err
}
