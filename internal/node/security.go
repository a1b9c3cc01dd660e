package node

import (
	"context"
	"os"
	"path/filepath"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/config"
)

// NewHasher returns the password hasher for a master's home. It writes Wazuh's form of
// hash while Wazuh's own API may read the database.
func NewHasher(cfg *config.Config) *password.Hasher { return newHasher(cfg, password.Default) }

func newHasher(cfg *config.Config, cost password.Cost) *password.Hasher {
	return password.New(password.Config{Cost: cost, Parallel: cfg.API.LoginPool, Shared: func() bool {
		_, err := os.Stat(filepath.Join(cfg.Home, "bin/wazuh-apid"))
		return err == nil
	}})
}

// UsersConfig returns the configuration of the user database in a master's home. uid and
// gid are the owner of new files; -1 keeps the process's user.
func UsersConfig(cfg *config.Config, hasher *password.Hasher, uid, gid int) userdb.Config {
	return userdb.Config{
		Home: cfg.Home, UID: uid, GID: gid, Release: cfg.HomeRelease(),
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
