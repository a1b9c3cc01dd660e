// Package replica uses Raft to elect the master and to replicate the cluster's state, the
// ledger. It builds on github.com/hashicorp/raft. docs/internals/masters.md describes the
// protocol and the files.
//
// Four types have nested lifetimes. A Replica lasts as long as the node is eligible. An
// instance is one run of raft, a leadership one term as raft's leader, and a Lease the part
// of that term in which the node is the master.
package replica

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
)

// The protocols that a Replica passes to its Network.
const (
	ProtocolRaft     = "testudo-raft"     // votes, log entries and snapshots
	ProtocolControl  = "testudo-control"  // joining, operators' commands and health
	ProtocolContents = "testudo-contents" // fetches file contents by digest
)

// Network connects the master-eligible nodes. It must authenticate both ends.
type Network interface {
	// Listen returns a listener for the connections that other nodes open with the given
	// protocol. A Replica calls it once for each protocol, and closes the listener when it
	// stops.
	Listen(protocol string) net.Listener
	Dial(ctx context.Context, address, protocol string) (net.Conn, error)
	// PeerName returns the authenticated name of the node to which Dial has connected.
	PeerName(conn net.Conn) string
}

// Config configures a Replica.
type Config struct {
	Dir     string // holds the node's state; created if necessary
	Cluster string // the cluster's name
	Name    string // the node's name
	Address string // HOST:PORT at which the others reach this node
	Witness bool   // vote, but never become the master

	// Declared decides what a restore does to each table. Any other table goes back to the backup.
	Declared ledger.Declarations

	// Seeds are the addresses at which a node without state asks to join. They may
	// include Address.
	Seeds []string
	// MayFound lets a node without state create a new cluster. A majority of Seeds,
	// including this node, must first answer that they have no state either.
	MayFound bool

	// Readiness, if set, returns why the node can't do its work, or "". It may call Replica.Status.
	Readiness func() (notReady string)

	// Feed receives the changes of the tables; see ledger.Observer. It may be nil.
	Feed *ledger.Feed

	Net Network
	// Probe, if set, opens a new connection to a member's address, and fails unless a member answers.
	// isFollower is true if that member follows a master.
	Probe func(ctx context.Context, address string) (isFollower bool, err error)
	// Timeout is how long a follower waits for the leader, and the leader for a majority.
	// Raft stretches the followers' wait to up to three times as long. 0 means 500 ms.
	// The timeout grows while members stall or answer late.
	Timeout time.Duration

	NoSync bool                  // for tests: don't wait for the disk
	Disk   func(op string) error // for tests: called before each write or sync; may fail or block
	// CompactBytes is how much the log may grow before a snapshot is taken; 0 means 8 MiB.
	// It is for tests.
	CompactBytes int64

	Log     *slog.Logger     // may be nil
	Metrics *status.Registry // may be nil
	Health  *status.Board    // may be nil
}

var (
	// ErrNoMaster is returned when a command needs the master and none is elected.
	ErrNoMaster = errors.New("no master is elected")
	// ErrClosed is returned after the Replica has stopped.
	ErrClosed = errors.New("the election has stopped on this node")
)
