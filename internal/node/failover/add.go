package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"testudo/internal/cluster/follow"
	"testudo/internal/cluster/masterport"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// reconnectPoll is how often a founder looks whether a worker has connected again.
const reconnectPoll = 20 * time.Millisecond

// add makes a node master-eligible. An empty name means this node.
func (c *Controller) add(ctx context.Context, name, address string) (message string, err error) {
	if c.cfg.Node.Cluster.Disabled {
		return "", errors.New("the cluster is disabled in " + config.ConfPath)
	}
	if address != "" {
		if address, err = config.MasterAddress(address, c.cfg.Node.Cluster.Port); err != nil {
			return "", err
		}
	}
	if name == "" || name == c.name() {
		return c.name() + " is master-eligible.", c.addSelf(ctx, address)
	}
	if err := config.CheckWorkerName(name); err != nil {
		return "", err
	}
	return c.addOther(ctx, name, address)
}

func (c *Controller) addSelf(ctx context.Context, address string) error {
	own := c.Replica()
	switch {
	case own == nil && c.fixedMaster.Load():
		if _, err := c.ensureKey(); err != nil {
			return err
		}
		return c.found(ctx, address)
	case own == nil:
		return errors.New("this node is a worker; run 'testudo ctl masters add " + c.name() + "' on the master")
	case own.Status().Removed:
		return errors.New("this node was removed; run 'testudo ctl masters add " + c.name() + "' on the master")
	}
	return own.WaitMember(ctx, c.name())
}

// addOther invites a connected worker. A master by configuration first founds the election.
func (c *Controller) addOther(ctx context.Context, name, address string) (string, error) {
	if !c.master.Load() {
		return "", errors.New("only the master can add another node; 'testudo ctl masters' shows which node that is")
	}
	worker, connected := c.worker(name)
	own := c.Replica()
	switch {
	case !connected && own == nil:
		return "", fmt.Errorf("no worker named %s is connected; 'testudo ctl nodes' lists the workers", name)
	case !connected:
		return name + " isn't connected as a worker, but may join. Start it with the list of masters, or with 'testudo witness'.", own.Allow(ctx, name)
	case !worker.Testudo:
		return "", fmt.Errorf("%s is a Wazuh node; only a Testudo node can be master-eligible", name)
	}
	address, err := c.addressOf(worker, address)
	if err != nil {
		return "", err
	}
	if own == nil {
		if own, err = c.foundFor(ctx, name); err != nil {
			return "", err
		}
	}
	if err := own.Allow(ctx, name); err != nil {
		return "", err
	}
	if err := c.announcer.Invite(ctx, name, address); err != nil {
		return "", fmt.Errorf("%s can't become master-eligible: %w", name, err)
	}
	if err := own.WaitMember(ctx, name); err != nil {
		return "", fmt.Errorf("%s hasn't joined at %s; its log says why: %w", name, address, err)
	}
	return name + " is master-eligible at " + address + ".", nil
}

// addressOf returns where the other masters will reach a worker: at the given address,
// at the one in testudo.yaml, or at the one from which it has connected.
func (c *Controller) addressOf(worker member.Member, given string) (string, error) {
	list := listed(c.cfg.Node)
	if i := slices.IndexFunc(list, func(m follow.Master) bool { return m.Name == worker.Name }); i >= 0 {
		given = cmp.Or(given, list[i].Address)
	}
	return config.MasterAddress(cmp.Or(given, worker.Address), c.cfg.Node.Cluster.Port)
}

func (c *Controller) worker(name string) (member.Member, bool) {
	for _, w := range c.cfg.Workers() {
		if w.Name == name {
			return w, true
		}
	}
	return member.Member{}, false
}

// foundFor founds the election, and waits until the named worker is back.
func (c *Controller) foundFor(ctx context.Context, name string) (*replica.Replica, error) {
	if created, err := c.ensureKey(); err != nil {
		return nil, err
	} else if created {
		return nil, fmt.Errorf("%s didn't exist and was created; copy it to %s, with the same owner and mode, and repeat the command", c.path(home.MastersKeyPath), name)
	}
	if err := c.found(ctx, ""); err != nil {
		return nil, err
	}
	for _, back := c.worker(name); !back; _, back = c.worker(name) {
		if !lifecycle.Sleep(ctx, reconnectPoll) {
			return nil, fmt.Errorf("%s hasn't connected again; repeat the command when it has: %w", name, ctx.Err())
		}
	}
	return c.Replica(), nil
}

// ensureKey creates the masters' key if there is none.
func (c *Controller) ensureKey() (created bool, err error) {
	_, err = masterport.CreateKey(c.path(home.MastersKeyPath))
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	return err == nil, err
}

// found turns a master by configuration into the only member of an election. Its next
// role imports the home into the ledger.
func (c *Controller) found(ctx context.Context, address string) (err error) {
	cluster := c.cfg.Node.Cluster
	if address == "" {
		if address, err = config.MasterAddress(cluster.MasterAddress(), cluster.Port); err != nil {
			return fmt.Errorf("<node> in %s isn't this node's address; run 'testudo ctl masters add --address ADDRESS' first: %w", config.ConfPath, err)
		}
	}
	if err := c.cfg.Node.CheckEligible(); err != nil {
		return err
	}
	err = c.betweenRoles(ctx, func() error {
		if err := c.startElection(ctx, address, nil); err != nil {
			return err
		}
		e := c.election.Load()
		// The client may go away, but half a founding must not remain.
		founding, cancel := context.WithTimeout(context.WithoutCancel(ctx), electionTime)
		defer cancel()
		if err := e.replica.Found(founding); err != nil {
			err = errors.Join(err, c.leaveElection(e))
			c.follower.Set(nil)
			return err
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("begin the election: %w", err)
	}
	_, err = waitMaster(ctx, c.Replica(), c.name())
	return err
}

// accept makes this worker master-eligible, because the master has invited it. Without
// the masters' key it can't, so a master can't promote a worker by itself.
func (c *Controller) accept(ctx context.Context, invitation follow.Invitation) error {
	release, err := c.beginCommand()
	if err != nil {
		return err
	}
	defer release()
	if own := c.Replica(); own != nil {
		if !own.Status().Removed {
			return nil
		}
		return own.Rejoin(ctx, addresses(invitation.Masters)...)
	}
	address, err := config.MasterAddress(invitation.Address, c.cfg.Node.Cluster.Port)
	if err != nil {
		return err
	}
	if err := c.startElection(ctx, address, invitation.Masters); err != nil {
		return err
	}
	c.cfg.Log.Info("The master has invited this node to become master-eligible at " + logging.Quote(address) + ".")
	return nil
}
