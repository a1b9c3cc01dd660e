// Package auth checks the passwords of API users, and issues and checks their tokens
// (docs/tokens.md).
package auth

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"testudo/internal/api/dapi"
	"testudo/internal/api/rbac"
	"testudo/internal/installation/fault"
)

// Errors for a caller who isn't authenticated. Every other error of a Service is a
// *fault.Error.
var (
	ErrCredentials = errors.New("invalid credentials")
	ErrToken       = errors.New("invalid token")
)

// Identity is an authenticated caller. The zero value has no permissions.
type Identity struct {
	User        string
	Address     netip.Addr
	RunAs       bool   // the token comes from a run_as login
	ContextHash string // digest of the authorization context of a run_as login
	Roles       []int  // shared between callers: read only
	Permissions rbac.Permissions
	Expires     time.Time // by this node's clock
	Stale       bool      // from LastKnown: the master hasn't confirmed it
}

// Config holds the settings and dependencies of a Service.
type Config struct {
	Calls       dapi.Caller   // reaches the master from a worker
	MaxAttempts int           // access.max_login_attempts of api.yaml
	BlockTime   time.Duration // access.block_time of api.yaml; 0 turns the login limits off
	Log         *slog.Logger
}

// Service authenticates the callers of one node's API. It is safe for concurrent use.
type Service struct{ cfg Config }

// New returns the Service of a node.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// CheckPassword returns nil if the password is the user's. It counts failures, and
// audits the attempt.
func (s *Service) CheckPassword(context.Context, string, string, netip.Addr) error {
	return fault.New(fault.NotConnected, nil)
}

// NewToken returns a token for a user whose password has been checked. authContext is
// the JSON object of a run_as login, or nil.
func (s *Service) NewToken(context.Context, string, json.RawMessage) (string, error) {
	return "", fault.New(fault.NotConnected, nil)
}

// CheckToken returns the identity that a token proves.
func (s *Service) CheckToken(context.Context, string, netip.Addr) (Identity, error) {
	return Identity{}, ErrToken
}

// LastKnown returns the stale identity of an unexpired token that was good when the
// master last answered.
func (s *Service) LastKnown(string, netip.Addr) (Identity, bool) { return Identity{}, false }

// Blocked reports whether an address has used up its login attempts.
func (s *Service) Blocked(netip.Addr) bool { return false }
