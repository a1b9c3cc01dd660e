package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// admissionTime is how long an invited node may take to become a member.
const admissionTime = 15 * time.Second

// add makes a node master-eligible. An empty name means this node.
func (c *Controller) add(ctx context.Context, name, address string) (message string, err error) {
	if c.cfg.Node.Cluster.Disabled {
		return "", errors.New("the cluster is disabled in " + config.ConfPath)
	}
	if err := c.cfg.Node.CheckEligible(); err != nil && c.fixedMaster.Load() { // fail early, before the operator copies a key for nothing
		return "", err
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

// addOther invites a connected worker to become master-eligible. If this node is a fixed
// master, it first sets up the election (see found).
func (c *Controller) addOther(ctx context.Context, name, address string) (string, error) {
	if !c.master.Load() {
		return "", errors.New("only the master can add another node; 'testudo ctl masters' shows which node that is")
	}
	worker, connected := c.worker(name)
	own := c.Replica()
	switch {
	case !connected && (own == nil || !own.WasRemoved(name)):
		return "", fmt.Errorf("no worker named %s is connected; 'testudo ctl nodes' lists the workers", name)
	case !connected:
		return name + " was removed earlier, and may join again. Start it with the list of masters, or as a witness.", own.Allow(ctx, name)
	}
	if err := c.announcer.CheckWorker(ctx, name); err != nil {
		return "", fmt.Errorf("%s can't become master-eligible: %w", name, err)
	}
	if register := c.cfg.Authority(); register != nil && register.HasAuthority() {
		return c.addJoined(ctx, register, worker, address)
	}
	address, err := c.addressOf(worker, address)
	if err != nil {
		return "", err
	}
	return c.invite(ctx, name, address, "")
}

// addJoined is the end of addOther in a cluster with identities. It checks the addresses first,
// because a voter's certificate can't be taken back without revoking the node.
func (c *Controller) addJoined(ctx context.Context, register *authority.Master, worker member.Member, address string) (message string, _ error) {
	name := worker.Name
	joined, err := register.AsCandidate(name)
	if err == nil {
		address, err = c.addressOf(worker, cmp.Or(address, joined.Address))
	}
	if err == nil && c.Replica() == nil {
		_, err = c.founderAddress(joined.Via)
	}
	if err != nil {
		return "", fmt.Errorf("%s can't become master-eligible: %w", name, err)
	}
	if err = register.MakeEligible(ctx, name); err == nil {
		message, err = c.invite(ctx, name, address, joined.Via)
	}
	if err != nil {
		return "", fmt.Errorf("%w; %s may already be trusted like the master, so repeat the command, or run 'testudo ctl forget %[2]s'", err, name)
	}
	return message, nil
}

// invite makes a connected worker a member at address. A fixed master begins the election at
// via, or else at its <node>.
func (c *Controller) invite(ctx context.Context, name, address, via string) (_ string, err error) {
	own := c.Replica()
	if own == nil {
		if own, err = c.foundFor(ctx, name, via); err != nil {
			return "", err
		}
	}
	if err := own.Allow(ctx, name); err != nil {
		return "", err
	}
	if err := c.announcer.Invite(ctx, name, address); err != nil {
		return "", fmt.Errorf("%s can't become master-eligible: %w", name, err)
	}
	if err := waitJoined(ctx, own, name, address); err != nil {
		return "", err
	}
	if m, ok := own.Status().Member(name); ok {
		address = m.Address // report the actual address: an existing member, or a node listed in its testudo.yaml, keeps its own
	}
	return name + " is master-eligible at " + address + ".", nil
}

// waitJoined waits until an invited node has caught up with the ledger, which may take
// long. It fails early if the node isn't admitted within admissionTime, because that
// indicates a wrong address or key.
func waitJoined(ctx context.Context, own *replica.Replica, name, address string) error {
	admission, cancel := context.WithTimeout(ctx, admissionTime)
	defer cancel()
	err := own.WaitMember(admission, name)
	if err == nil {
		return nil
	}
	if _, admitted := own.Status().Member(name); !admitted {
		return fmt.Errorf("%s hasn't joined at %s; check its log and, unless it has an identity, its %s, or give another --address: %w",
			name, address, layout.MastersKey, err)
	}
	return own.WaitMember(ctx, name)
}

// addressOf returns the address at which the other masters will reach a worker. It prefers
// the given address, then the address in testudo.yaml, then the source address of the
// worker's connection.
func (c *Controller) addressOf(worker member.Member, given string) (string, error) {
	list := listed(c.cfg.Node)
	if i := slices.IndexFunc(list, func(m findmaster.Master) bool { return m.Name == worker.Name }); i >= 0 {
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

// accept makes this worker master-eligible after an invitation from the master. The worker
// must already have the masters' key or a voter's certificate, so an invitation alone can't promote it.
func (c *Controller) accept(ctx context.Context, invitation findmaster.Invitation) error {
	release, err := c.beginCommand()
	if err != nil {
		return err
	}
	defer release()
	address, err := config.MasterAddress(invitation.Address, c.cfg.Node.Cluster.Port)
	if err != nil {
		return err
	}
	if own, ok := c.cfg.Node.OwnMasterEntry(); ok {
		address = own.Address
	}
	if e := c.election.Load(); e != nil {
		if e.replica.Status().Lineage != 0 {
			return nil // this node is already a member
		}
		e.stop() // restart the election: this node was removed or couldn't join, and its address may have changed
	}
	if err := c.startElection(ctx, address, invitation.Masters); err != nil {
		return err
	}
	c.cfg.Log.Info("The master has invited this node to become master-eligible at " + logging.Quote(address) + ".")
	return c.Replica().Rejoin(ctx, addresses(invitation.Masters)...)
}
