package failover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
)

// promote makes this node the master without a majority.
func (c *Controller) promote(ctx context.Context, own *replica.Replica, r Request) (string, error) {
	s := own.Status()
	switch {
	case c.isRevoked.Load():
		return "", errors.New("this node was revoked, so no other would follow it; to bring it back, " + identity.ComeBack)
	case s.Master != "" && s.Majority:
		return "", fmt.Errorf("%s is the master and has a majority; use 'testudo ctl masters transfer NODE'", s.Master)
	case !r.Force:
		return "", errors.New("a promotion can lose acknowledged changes, so it needs --force")
	case c.follower.MasterAnswers(ctx):
		return "", errors.New("this node is a worker of a master that answers, so a promotion would create a second master; " +
			"stop that master first, or see 'testudo ctl masters' for why this node can't follow it")
	}
	if err := own.Promote(ctx, r.Survivors...); err != nil {
		return "", err
	}
	_, err := waitMaster(ctx, own, s.Name)
	return s.Name + " is the master. The other nodes join as standbys when they return.", err
}

// locate tells the replica where members have moved to.
func (c *Controller) locate(ctx context.Context, own *replica.Replica, given []string) (err error) {
	list := make([]string, len(given))
	for i, text := range given {
		if list[i], err = config.MasterAddress(text, c.cfg.Node.Cluster.Port); err != nil {
			return err
		}
	}
	return own.Locate(ctx, list...)
}

// backup writes the ledger to a new file atomically.
func (c *Controller) backup(ctx context.Context, own *replica.Replica, path string) error {
	if !filepath.IsAbs(path) {
		return fmt.Errorf("%s isn't an absolute path", path)
	}
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s exists already; choose another name", path)
	}
	dir, err := confine.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	r, w := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		w.CloseWithError(own.Backup(ctx, w))
	}()
	policy := fileowner.ByCreator() // the owner of any other directory must not get the secrets
	if home.IsInUsersHome(c.cfg.Node.Home, path) {
		policy = fileowner.Inherit()
	}
	options := atomicfile.Options{Mode: 0o600, Sync: true}
	_, err = atomicfile.WriteFrom(confine.With(dir, policy), filepath.Base(path), r, options)
	r.CloseWithError(err)
	<-written
	if err != nil {
		return fmt.Errorf("write %s as the node's user: %w", path, err)
	}
	return nil
}

// restore replaces the ledger with a backup, and waits for the next master. It returns notes about
// the access that hasn't come back.
func (c *Controller) restore(ctx context.Context, own *replica.Replica, r Request) (withheld []string, _ error) {
	if c.follower.MasterAnswers(ctx) { // refuse if another master exists: on a node that can't join it, a restore would create a second cluster
		return nil, errors.New("this node isn't the master; restore the backup there")
	}
	f, err := os.Open(r.File)
	if err != nil {
		return nil, fmt.Errorf("read the backup as the node's user: %w", err)
	}
	defer func() { _ = f.Close() }()
	withheld, err = own.Restore(ctx, f, r.Access)
	if err != nil {
		return nil, fmt.Errorf("restore %s: %w", r.File, err)
	}
	_, err = waitMaster(ctx, own, "")
	return withheld, err
}
