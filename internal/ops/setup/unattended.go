package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/lastgood"
	"testudo/internal/ops/localnode"
)

// Ensure prepares dir before a service manager starts the node (docs/install.md). It returns the
// home if it had to create one, even together with an error, and otherwise nil. The result holds
// no password, because a service's output ends up in the system journal.
func (o *Init) Ensure(ctx context.Context, dir string) (made *Home, err error) {
	if localnode.IsWitness(dir) {
		return nil, nil
	}
	o.unattended = true
	_, err = os.Lstat(filepath.Join(dir, config.ConfPath))
	if errors.Is(err, fs.ErrNotExist) {
		if lastgood.Exists(dir) {
			return nil, nil // the node starts with its last good settings
		}
		made, err = o.createUnattended(ctx, dir)
	}
	if err != nil {
		return made, err
	}
	return made, prepareForAccount(dir)
}

// prepareForAccount makes the changes that a node without root can't make itself.
func prepareForAccount(dir string) error {
	if home.Owner(dir).IsRoot() || os.Geteuid() != 0 {
		return nil
	}
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // ignore problems here: the node reports them at start-up
	if cfg.Cluster.Disabled {
		return nil // no node will run here; the directory may belong to an agent
	}
	home.MakeWorkDirectories(dir)
	if cfg.ServesAPI() {
		home.MakeAPIDirectories(dir)
	}
	return home.ChownToNode(cfg)
}

// createUnattended creates the home directory. It fails if a node has used the
// directory before and only ossec.conf is missing. Otherwise a worker that lost the
// file would restart as the master of a new cluster.
func (o *Init) createUnattended(ctx context.Context, dir string) (*Home, error) {
	if err := home.CheckUnused(dir); err != nil {
		return nil, fmt.Errorf("%s has no %s, but the %w; "+
			"restore ossec.conf, or write a new one with 'testudo init --force' and the flags of this node",
			dir, config.ConfPath, err)
	}
	made, err := o.create(dir, true)
	if err != nil {
		return nil, err
	}
	made.EnrolPassword = ""
	made.PasswordsFile, err = createUsersUnattended(ctx, made.Config)
	return made, err
}
