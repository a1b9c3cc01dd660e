package replica

import (
	"context"
	"errors"
	"io"
	"iter"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of the election.
var Metrics = new(status.MetricSet)

// Replica is one node's copy of the ledger and its part in the election.
type Replica struct{}

// Lease is the master's access to the ledger during one term.
type Lease struct{ ledger.Lease }

// Open reads the node's state.
func Open(Config) (*Replica, error) { return nil, errors.ErrUnsupported }

// HasState reports whether the node is, or was until its removal, a member.
func HasState(dir string) bool { return false }

// Run takes part in the election until ctx ends. A master hands over before Run returns.
func (r *Replica) Run(ctx context.Context) error { return errors.ErrUnsupported }

// Close releases the files. Call it after Run has returned.
func (r *Replica) Close() error { return nil }

// Found founds a cluster with this node as its only member. Run must be running.
func (r *Replica) Found(ctx context.Context) error { return errors.ErrUnsupported }

// WaitLease waits until this node is the master.
func (r *Replica) WaitLease(ctx context.Context) (*Lease, error) { return nil, errors.ErrUnsupported }

// Status never blocks.
func (r *Replica) Status() Status { return Status{} }

// Survey is Status, completed by asking the members.
func (r *Replica) Survey(ctx context.Context) Status { return Status{} }

// Changed returns a channel that is closed at the next change of state, term, master or
// members. Call it before Status.
func (r *Replica) Changed() <-chan struct{} { return nil }

// Get returns an applied record.
func (r *Replica) Get(table ledger.Table, key string) (ledger.Record, bool) {
	return ledger.Record{}, false
}

// All returns a table's applied records.
func (r *Replica) All(table ledger.Table) iter.Seq[ledger.Record] { return nil }

// Allow lifts the removal of a node.
func (r *Replica) Allow(ctx context.Context, name string) error { return errors.ErrUnsupported }

// Remove removes a member.
func (r *Replica) Remove(ctx context.Context, name string) error { return errors.ErrUnsupported }

// Transfer makes a member the master; with an empty name, the most suitable one.
func (r *Replica) Transfer(ctx context.Context, name string) error { return errors.ErrUnsupported }

// WaitMember waits until a node has joined and caught up.
func (r *Replica) WaitMember(ctx context.Context, name string) error { return errors.ErrUnsupported }

// Rejoin makes a removed node ask to join again, also at the given addresses.
func (r *Replica) Rejoin(ctx context.Context, seeds ...string) error { return errors.ErrUnsupported }

// Promote makes this node the only member of a new lineage.
func (r *Replica) Promote(ctx context.Context) error { return errors.ErrUnsupported }

// Disband deletes the state of the only member. Run then waits for its context.
func (r *Replica) Disband() error { return errors.ErrUnsupported }

// Backup writes the tables and contents.
func (r *Replica) Backup(ctx context.Context, w io.Writer) error { return errors.ErrUnsupported }

// Restore replaces the ledger on the master, or founds a cluster on a node without state.
func (r *Replica) Restore(ctx context.Context, from io.Reader) error { return errors.ErrUnsupported }

// Term returns the lease's term.
func (l *Lease) Term() uint64 { return 0 }

// Done returns a channel that is closed when the term ends.
func (l *Lease) Done() <-chan struct{} { return nil }

// Err returns why the term has ended, or nil.
func (l *Lease) Err() error { return nil }

// Ready reports that the caller has adopted all tables.
func (l *Lease) Ready() {}
