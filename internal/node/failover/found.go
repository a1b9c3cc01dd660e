package failover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"strconv"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
)

const (
	reconnectPoll = 20 * time.Millisecond // how often foundFor checks whether the workers have reconnected
	reconnectTime = 15 * time.Second      // how long it waits for the workers other than the named one
)

// foundFor sets up the election (see found). That disconnects the workers, so it then waits
// until the named worker has reconnected.
func (c *Controller) foundFor(ctx context.Context, name, address string) (*replica.Replica, error) {
	if created, err := c.ensureKey(); err != nil {
		return nil, err
	} else if created {
		return nil, fmt.Errorf("%s didn't exist and was created; copy it to %s, with the same owner and mode, and repeat the command",
			c.path(layout.MastersKey), name)
	}
	before := c.cfg.Workers()
	if err := c.found(ctx, address); err != nil {
		return nil, err
	}
	c.awaitWorkers(ctx, before)
	if !c.awaitWorker(ctx, name) {
		return nil, fmt.Errorf("%s hasn't connected again; repeat the command when it has: %w", name, ctx.Err())
	}
	return c.Replica(), nil
}

// awaitWorkers gives the Testudo workers reconnectTime to connect again, so that the
// operator's next command finds them.
func (c *Controller) awaitWorkers(ctx context.Context, workers []member.Member) {
	ctx, cancel := context.WithTimeout(ctx, reconnectTime)
	defer cancel()
	for _, w := range workers {
		if w.Testudo && !c.awaitWorker(ctx, w.Name) {
			return
		}
	}
}

// awaitWorker waits until the named worker is connected. It returns false if ctx ends first.
func (c *Controller) awaitWorker(ctx context.Context, name string) bool {
	for _, back := c.worker(name); !back; _, back = c.worker(name) {
		if !lifecycle.Sleep(ctx, reconnectPoll) {
			return false
		}
	}
	return true
}

// ensureKey creates the masters' key if the node has neither it nor an identity.
func (c *Controller) ensureKey() (created bool, err error) {
	if c.cfg.Identity.Has() {
		return false, nil
	}
	_, err = masterport.CreateKey(c.path(layout.MastersKey))
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	return err == nil, err
}

// found sets up a new election with this fixed master as its only member, and waits until
// the node has imported its home into the ledger. If that fails, the node is a fixed master
// again. Even if ctx ends, Run completes the set-up or undoes it.
func (c *Controller) found(ctx context.Context, address string) error {
	address, err := c.founderAddress(address)
	if err != nil {
		return err
	}
	founded := make(chan error, 1)
	err = c.betweenRoles(ctx, func() (plan, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), electionTime)
		defer cancel()
		if err := c.startElection(ctx, address, nil); err != nil {
			return plan{}, err
		}
		e := c.election.Load()
		err := e.replica.Bootstrap(ctx)
		if err == nil {
			select {
			case lease := <-c.leases:
				return plan{lease: lease, founded: founded}, nil
			case <-ctx.Done():
				err = errors.New("this node wasn't elected in time; its log says why")
			}
		}
		return plan{}, errors.Join(err, c.leaveElection(e))
	})
	if err != nil {
		return fmt.Errorf("begin the election: %w", err)
	}
	select {
	case err := <-founded:
		return err
	case <-ctx.Done():
		return fmt.Errorf("this node is still importing its files; see 'testudo ctl masters': %w", ctx.Err())
	}
}

// founderAddress returns where the other masters will reach this node: at the given
// address, or else at the one in ossec.conf.
func (c *Controller) founderAddress(given string) (string, error) {
	port := c.cfg.Node.Cluster.Port
	if given != "" {
		if _, givenPort, _ := net.SplitHostPort(given); givenPort != strconv.Itoa(port) {
			return "", fmt.Errorf("the workers connect to port %d, so the master's address must have that port", port)
		}
		return given, nil
	}
	cfg, err := c.cfg.Reload() // reread ossec.conf: when this node started, <node> may still have named another master
	if err != nil {
		return "", err
	}
	address, err := config.MasterAddress(cfg.Cluster.MasterAddress(), port)
	if err != nil {
		return "", fmt.Errorf("<node> in %s isn't this node's address; run 'testudo ctl masters add --address ADDRESS' first: %w", config.ConfPath, err)
	}
	return address, nil
}

// isFounding reports whether p is the plan of a master that has just set up the election
// and hasn't finished importing its home into the ledger.
func (c *Controller) isFounding(p plan) bool { return p.founded != nil && c.adopted.Load() != p.lease }

// undoFounding undoes the set-up of the election (see found), so that the node is a fixed
// master again. No data is lost, because no node can join and no change is acknowledged
// before the import is complete.
func (c *Controller) undoFounding(p plan, cause error) {
	// Use only the text of the error. If it wrapped ledger.ErrDeposed, the client would get
	// a generic message instead.
	failure := fmt.Sprint("the election wasn't begun, and this node stays the master by configuration: ", cause)
	if err := c.leaveElection(c.election.Load()); err != nil {
		failure = fmt.Sprint("the election can't begin: ", cause, "; ending it failed too: ", err)
		p.lease.Resign(cause)
	}
	c.cfg.Log.Error("Can't make this node master-eligible.", slog.String("error", failure))
	p.founded <- errors.New(failure)
}
