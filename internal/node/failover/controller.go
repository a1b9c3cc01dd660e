// Package failover switches a node between the master and worker roles as elections decide
// (docs/failover.md). A node that isn't master-eligible keeps the role in its
// configuration. An eligible node is a worker until the election gives it a lease, and the
// master until that lease ends.
package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/status"
)

// RunRole runs a role until ctx ends. It is called only after the previous role has ended.
type RunRole func(ctx context.Context, role Role) error

// Role describes a role of the node. The fields other than Master are set only for an
// elected master.
type Role struct {
	Master  bool
	Lease   ledger.Lease
	Epoch   uint64       // the ledger's epoch; see replica.Lease.Epoch
	Workers net.Listener // the workers' connections; nil if the role opens the port itself
	Adopted func()       // the role must call this once all its stores match the ledger
}

// Config configures a Controller.
type Config struct {
	Node *config.Config
	Home confine.Dir
	// Reload reads the node's configuration files again.
	Reload func() (*config.Config, error)
	// Workers returns the connected workers, or nil unless this node is the master.
	Workers  func() []member.Member
	Identity *identity.Holder // may be nil
	// Authority returns the register of identities, or nil unless this node is the master.
	Authority func() *authority.Master
	// NotReady returns why the node can't do its work, or "". It isn't called before
	// WatchFitness.
	NotReady func() string

	Log     *slog.Logger
	Metrics *status.Registry
	Health  *status.Board

	Disks       *diskwatch.Watch    // may be nil
	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

// Controller runs one role after the other, and answers the operator's commands.
type Controller struct {
	cfg        Config
	announcer  *findmaster.Announcer
	follower   *findmaster.Worker
	feed       ledger.Feed
	storeGuard diskwatch.Guard // for the checks of the stores

	election    atomic.Pointer[election]      // nil unless the node is master-eligible
	fixedMaster atomic.Bool                   // whether the node is the master while there is no election
	master      atomic.Bool                   // whether the running role is master
	isRevoked   atomic.Bool                   // see SetRevoked
	running     atomic.Bool                   // whether WatchFitness has begun
	adopted     atomic.Pointer[replica.Lease] // the last lease for which Role.Adopted was called

	command chan struct{}       // a semaphore that lets only one modifying command run at a time
	leases  chan *replica.Lease // carries new leases from the election to Run
	steps   chan step           // carries steps from commands to Run
	failed  chan error          // the error that has ended the election
}

// plan says which role Run starts next. The zero value means FirstRole.
type plan struct {
	lease *replica.Lease
	// founded is set if a command has just set up the election (see found). It receives the
	// result of importing the home into the ledger.
	founded chan<- error
}

// step is work that must happen while no role is running.
type step struct {
	do   func() (plan, error)
	done chan error
}

// New returns a Controller. On a master-eligible node it opens the cluster port and the
// ledger. The caller must call Close.
func New(ctx context.Context, cfg Config) (*Controller, error) {
	c := &Controller{
		cfg: cfg, announcer: findmaster.NewAnnouncer(),
		command: make(chan struct{}, 1), leases: make(chan *replica.Lease), steps: make(chan step), failed: make(chan error),
	}
	c.follower = findmaster.NewWorker(findmaster.WorkerConfig{
		Home: cfg.Home, Cluster: cfg.Node.Cluster.Name, Name: c.name(), Seeds: slices.Concat(listed(cfg.Node), c.joinSeeds()), Invited: c.accept, Log: cfg.Log,
	})
	c.fixedMaster.Store(cfg.Node.Cluster.Role != config.Worker)
	address, err := c.electionAddress()
	if err == nil && address != "" {
		err = c.startElection(ctx, address, c.follower.Masters())
	}
	if err != nil {
		return nil, fmt.Errorf("take part in the election of the master: %w", err)
	}
	c.master.Store(c.FirstRole().Master)
	return c, nil
}

func (c *Controller) name() string { return c.cfg.Node.Cluster.NodeName }

// Announcer returns the exchange that every master role must offer to its workers.
func (c *Controller) Announcer() *findmaster.Announcer { return c.announcer }

// Follower returns the exchange with which every worker role finds the master.
func (c *Controller) Follower() *findmaster.Worker { return c.follower }

// Replica returns the node's copy of the ledger, or nil if it isn't master-eligible.
func (c *Controller) Replica() *replica.Replica {
	if e := c.election.Load(); e != nil {
		return e.replica
	}
	return nil
}

// Feed returns the changes of the node's copy of the ledger. It lasts as long as the node,
// which may enter and leave the election meanwhile.
func (c *Controller) Feed() *ledger.Feed { return &c.feed }

// FirstRole returns the role with which Run begins.
func (c *Controller) FirstRole() Role {
	return Role{Master: c.election.Load() == nil && c.fixedMaster.Load()}
}

// Run runs one role after another until ctx ends. It returns an error if the election
// fails, or if a role that holds no lease fails. If an elected master's role fails, the
// node resigns instead, so that another node takes over.
func (c *Controller) Run(ctx context.Context, run RunRole) (err error) {
	defer c.Close() // don't wait for the caller's Close: a master hands over only when it is closed
	var next plan
	for ctx.Err() == nil && err == nil {
		next, err = c.runRole(ctx, run, next)
	}
	return err
}

// runRole runs a role until there is a reason to change it, and returns the next plan.
func (c *Controller) runRole(ctx context.Context, run RunRole, p plan) (next plan, err error) {
	role := c.prepareRole(p)
	var deposed <-chan struct{}
	if p.lease != nil {
		defer func() { _ = role.Workers.Close() }()
		deposed = p.lease.Done()
	}
	c.master.Store(role.Master)

	running, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- run(running, role) }()
	var between *step
	select {
	case err = <-ended:
		return plan{}, c.roleEnded(ctx, p, err)
	case <-ctx.Done():
	case <-deposed:
	case next.lease = <-c.leases:
	case err = <-c.failed:
	case s := <-c.steps:
		between = &s
	}
	stop()
	switch stopErr := <-ended; {
	case stopErr == nil || isInterruption(stopErr):
	case ctx.Err() != nil:
		err = errors.Join(err, stopErr)
	default:
		c.cfg.Log.Error("Stopping the node's role failed.", slog.Any("error", stopErr))
	}
	if c.isFounding(p) {
		c.undoFounding(p, cmp.Or(p.lease.Err(), errors.New("the node is stopping")))
		next = plan{}
	}
	if between != nil {
		var stepErr error
		next, stepErr = between.do()
		between.done <- stepErr
		if p.lease != nil {
			p.lease.Resign(errors.New("an operator's command has stopped the master"))
		}
	}
	return next, err
}

// prepareRole returns the role for a plan. The caller must close its listener, if it has one.
func (c *Controller) prepareRole(p plan) Role {
	if p.lease == nil {
		role := c.FirstRole()
		if role.Master {
			c.forgetMasters()
		}
		return role
	}
	e := c.election.Load()
	adopted := func() {
		c.adopted.Store(p.lease)
		p.lease.Ready()
		if p.founded != nil {
			p.founded <- nil
		}
	}
	return Role{Master: true, Lease: p.lease, Epoch: p.lease.Epoch(), Workers: e.port.Lead(p.lease.Term()), Adopted: adopted}
}

// forgetMasters clears the list of masters, both on this fixed master and on its workers.
// It warns if the list named other nodes, whose election may still be running.
func (c *Controller) forgetMasters() {
	if slices.ContainsFunc(c.follower.Masters(), func(m findmaster.Master) bool { return m.Name != c.name() }) {
		c.cfg.Log.Warn("This node starts as a fixed master, although it last followed an elected one. " +
			"If that election goes on, there are two masters: set <node_type> to worker in " + config.ConfPath + ", and restart this node.")
	}
	c.announcer.Set(nil)
	c.follower.Set(nil)
}

// roleEnded handles a role that has ended by itself, and returns the error for Run.
func (c *Controller) roleEnded(ctx context.Context, p plan, err error) error {
	if err == nil && ctx.Err() == nil {
		err = errors.New("the node's role ended before it was asked to")
	}
	switch {
	case c.isFounding(p):
		c.undoFounding(p, err)
	case ctx.Err() != nil && isInterruption(err):
	case ctx.Err() != nil, p.lease == nil:
		return err
	default:
		p.lease.Resign(err) // the replica logs the reason
	}
	return nil
}

func isInterruption(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, ledger.ErrDeposed)
}

// betweenRoles stops the running role and calls do. Run then follows the plan that do
// returns.
func (c *Controller) betweenRoles(ctx context.Context, do func() (plan, error)) error {
	s := step{do: do, done: make(chan error, 1)}
	select {
	case c.steps <- s:
		return <-s.done
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close leaves the election. It may be called more than once.
func (c *Controller) Close() {
	if e := c.election.Load(); e != nil {
		e.stop()
	}
}
