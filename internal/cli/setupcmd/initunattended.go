package setupcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/ops/localnode"
)

// runUnattended prepares the home directory before a service manager starts the node
// (docs/install.md). The output ends up in the system journal, so it never includes the
// cluster key or a password.
func (c *Init) runUnattended(e *command.Env, dir string) error {
	if localnode.IsWitness(dir) {
		return nil
	}
	_, err := os.Lstat(filepath.Join(dir, config.ConfPath))
	if errors.Is(err, fs.ErrNotExist) {
		err = c.createUnattended(e, dir)
	}
	if err != nil {
		return err
	}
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
	return home.HandOver(cfg)
}

// createUnattended creates the home directory. It fails if a node has used the
// directory before and only ossec.conf is missing. Otherwise a worker that lost the
// file would restart as the master of a new cluster.
func (c *Init) createUnattended(e *command.Env, dir string) error {
	if err := home.CheckUnused(dir); err != nil {
		return fmt.Errorf("%s has no %s, but the %w; restore ossec.conf, or write a new one with 'testudo init --force' and the flags of this node",
			dir, config.ConfPath, err)
	}
	made, err := c.create(dir, true)
	if err != nil {
		return err
	}
	made.password = "" // keep it out of the journal
	cluster := &made.cfg.Cluster
	text := fmt.Sprintf("Created %s for %s %s. The cluster's key is in its %s.\n", dir, cluster.Role, cluster.NodeName, config.ConfPath)
	if err := e.Print(text + lines(made.enrolment(), made.localLogs())); err != nil {
		return err
	}
	return createUsersUnattended(e, made.cfg)
}
