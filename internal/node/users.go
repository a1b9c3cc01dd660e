package node

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
)

// newTokens builds the service that authenticates the API's callers. A node needs it even
// without the HTTP API: a master answers its workers' authentication requests, and any node
// may be told to replace its signing key.
func newTokens(b *base, audit *auditLog, roles *roleSwitch) *auth.Service {
	access := b.cfg.API.Access
	return auth.New(auth.Config{
		Home: b.home, Calls: roles, SSO: func() config.SSO { return b.current().SSO },
		NeedsPageSecret: func() bool { return b.identity.Has() || b.cfg.Cluster.Key == "" },
		MaxAttempts:     access.LoginAttempts, BlockTime: time.Duration(access.BlockTime) * time.Second,
		Audit: audit.trail, Log: b.taskLog("API"), Metrics: b.metrics, Health: b.health,
	})
}

// NewHasher returns the password hasher for a master's home. It uses Wazuh's hash format as
// long as Wazuh's own API may read the user database.
func NewHasher(cfg *config.Config) *password.Hasher {
	return password.New(password.Config{Parallel: cfg.API.LoginPool, Shared: func() bool {
		_, err := os.Stat(filepath.Join(cfg.Home, "bin/wazuh-apid"))
		return err == nil
	}})
}

// UsersConfig returns the configuration of the user database in a master's home.
func UsersConfig(cfg *config.Config, hasher *password.Hasher) userdb.Config {
	return userdb.Config{
		Home: cfg.Home, Release: cfg.HomeRelease(), AddsAnalyst: true,
		NewPassword: func(ctx context.Context, user string) (first, hash string, err error) {
			first = password.Random()
			if cfg.Testudo.Users.DefaultPasswords {
				first = user
			}
			hash, err = hasher.Hash(ctx, first)
			return first, hash, err
		},
	}
}

// workerUsers passes logins to the master. A worker has the functions for users only to route their calls.
func (s *roleRunner) workerUsers(context.Context, *role) (rolePart, error) {
	return rolePart{
		exchanges: []member.Exchange{s.tokens},
		functions: []functions.Part{securityapi.New(nil, nil)},
		lateTasks: []task{{"logouts", s.tokens.RepeatLogouts}},
	}, nil
}
