package failover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/lifecycle"
)

// election is a voter's cluster port and its copy of the ledger.
type election struct {
	listener net.Listener
	port     *masterport.Port
	replica  *replica.Replica
	tasks    *lifecycle.Group
	stop     func() // set by start
}

// portConfig configures an election's port.
type portConfig struct {
	bind, keyPath string
	identity      *identity.Holder
	helloTimeout  time.Duration // 0 for the default
	descriptors   *descriptors.Budget
}

// key returns the masters' key, or the zero key if the node's identity is enough.
func (p portConfig) key() (masterport.Key, error) {
	own, hasIdentity := p.identity.Identity()
	if self, _ := p.identity.Self(); hasIdentity && !self.Role.Votes() {
		return masterport.Key{}, errors.New("this node has joined as a plain worker; run 'testudo ctl masters add " + self.Name + "' on the master")
	}
	key, err := masterport.ReadKey(p.keyPath)
	switch {
	case hasIdentity && (err != nil || !own.Trust.MastersKey):
		return masterport.Key{}, nil //nolint:nilerr // the node votes with its certificate
	case errors.Is(err, fs.ErrNotExist):
		return key, fmt.Errorf("%s is missing; copy it from another master-eligible node, with the same owner and mode", p.keyPath)
	}
	return key, err
}

// openElection opens the port and the replica. It sets cfg.Net. If changed isn't nil, it
// receives the replica's status after each change.
func openElection(ctx context.Context, port portConfig, cfg replica.Config, changed func(replica.Status)) (*election, error) {
	key, err := port.key()
	if err != nil {
		return nil, err
	}
	listener, err := member.Listen(ctx, port.bind)
	if err != nil {
		return nil, err
	}
	e := &election{listener: listener, tasks: lifecycle.New(cfg.Log)}
	e.port, err = masterport.New(masterport.Config{
		Listener: listener, Key: key, Identity: port.identity, Cluster: cfg.Cluster, Name: cfg.Name, HelloTimeout: port.helloTimeout,
		Log: cfg.Log, Metrics: cfg.Metrics, Descriptors: port.descriptors,
	})
	if err == nil {
		cfg.Net = e.port
		cfg.Probe = prober(member.Dial, cfg.Cluster)
		e.replica, err = replica.Open(cfg)
	}
	if err != nil {
		_ = listener.Close()
		return nil, err
	}
	e.tasks.Add("cluster port", e.port.Serve)
	e.tasks.Add("election", e.replica.Run)
	e.tasks.Add("relay", func(ctx context.Context) error { return e.followMaster(ctx, changed) })
	return e, nil
}

var errNoMember = errors.New("the server at that address isn't a member of this cluster")

// prober returns a replica.Config.Probe for the named cluster.
func prober(dial masterport.DialFunc, cluster string) func(context.Context, string) (bool, error) {
	return func(ctx context.Context, address string) (isFollower bool, err error) {
		answer, err := masterport.Probe(ctx, dial, address, cluster)
		if answer.Role == masterport.Plain || answer.Role == masterport.Foreign {
			err = errNoMember
		}
		return answer.Role == masterport.Standby, err
	}
}

// run runs the election until ctx ends, and closes it.
func (e *election) run(ctx context.Context) error {
	err := e.tasks.Run(ctx)
	return errors.Join(err, e.close())
}

// close releases the port and the files of an election that isn't running.
func (e *election) close() error {
	_ = e.listener.Close() // ignore the error: the listener is already closed if the election has run
	return e.replica.Close()
}

// start runs the election in the background until e.stop is called. If the election ends
// earlier, it sends the error to failed.
func (e *election) start(log *slog.Logger, failed chan<- error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		switch err := e.run(ctx); {
		case err == nil:
		case ctx.Err() != nil:
			log.Error("Stopping the election failed.", slog.Any("error", err))
		default:
			select {
			case failed <- err:
			case <-ctx.Done():
			}
		}
	}()
	e.stop = func() {
		cancel()
		<-done
	}
}

// followMaster points the port's relay at the elected master.
func (e *election) followMaster(ctx context.Context, changed func(replica.Status)) error {
	for {
		next := e.replica.Changed()
		s := e.replica.Status()
		if s.Master == s.Name || s.Removed {
			s.MasterAddress = ""
		}
		e.port.Follow(s.Term, s.MasterAddress)
		if changed != nil {
			changed(s)
		}
		select {
		case <-next:
		case <-ctx.Done():
			return nil
		}
	}
}

// passLeases sends each lease that the replica wins to leases.
func (e *election) passLeases(ctx context.Context, leases chan<- *replica.Lease) error {
	for {
		lease, err := e.replica.WaitLease(ctx)
		if err != nil {
			<-ctx.Done() // the replica has stopped, and its own task reports why
			return ctx.Err()
		}
		select {
		case leases <- lease:
		case <-lease.Done():
		case <-ctx.Done():
		}
		select {
		case <-lease.Done():
		case <-ctx.Done():
			return nil
		}
	}
}

// membersOf returns the members in s, in the form that is announced to workers.
func membersOf(s replica.Status) []findmaster.Master {
	list := make([]findmaster.Master, len(s.Members))
	for i, m := range s.Members {
		list[i] = findmaster.Master{Name: m.Name, Address: m.Address, Witness: m.Witness}
	}
	return list
}

// bindAddress returns the address to listen on: host, combined with the port of the node's
// advertised address.
func bindAddress(host, address string) (string, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", fmt.Errorf("the node's own address: %w", err)
	}
	return net.JoinHostPort(host, port), nil
}
