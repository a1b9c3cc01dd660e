package setup

import (
	"context"
	"fmt"
	"path/filepath"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node"
	"testudo/internal/ops/ctl"
)

// needsUsers reports whether init should create the API's users. A node that has joined an
// election gets them from the ledger.
func needsUsers(cfg *config.Config) bool {
	return cfg.Cluster.Role == config.Master && cfg.ServesAPI() && !ctl.HasJoined(cfg)
}

// createUsers creates the API's users if the node is a master that serves the API and has
// no users yet. It lists the user database in the report, and returns the passwords.
func createUsers(ctx context.Context, cfg *config.Config, report *home.Report) ([]userdb.Credential, error) {
	if !needsUsers(cfg) {
		return nil, nil
	}
	credentials, err := userdb.Create(ctx, node.UsersConfig(cfg, node.NewHasher(cfg)))
	switch {
	case err != nil:
		return nil, fmt.Errorf("create the API's users: %w; 'testudo init --force' tries again", err)
	case credentials == nil:
		report.Kept = append(report.Kept, userdb.File)
	default:
		report.Created = append(report.Created, userdb.File)
	}
	return credentials, nil
}

// createUsersUnattended is like createUsers, but writes the passwords to a file and returns
// its path, or "" if it has created no users.
func createUsersUnattended(ctx context.Context, cfg *config.Config) (string, error) {
	if !needsUsers(cfg) {
		return "", nil
	}
	created, err := userdb.CreateWithFile(ctx, node.UsersConfig(cfg, node.NewHasher(cfg)))
	if err != nil {
		return "", fmt.Errorf("create the API's users: %w", err)
	}
	if !created {
		return "", nil
	}
	return filepath.Join(cfg.Home, userdb.PasswordsFile), nil
}
