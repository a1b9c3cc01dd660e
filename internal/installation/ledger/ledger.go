// Package ledger defines the replicated state of a cluster: tables of records that only the
// elected master changes. Package replica implements it.
//
// Each table has one owner, such as the key store. The owner validates a change against its
// own copy, commits it to the ledger, and only then writes its files and answers. A new
// master first rewrites its files from the ledger (docs/internals/masters.md).
package ledger

import (
	"context"
	"errors"
	"io"
	"iter"

	"testudo/internal/files/manifest"
)

// Table names a set of records.
type Table string

// The tables. Their owners define the keys and values.
const (
	Keys      Table = "keys"       // agents' keys; owned by package keystore
	Groups    Table = "groups"     // the groups that exist; package agentdb
	Members   Table = "members"    // the groups of each agent; package agentdb
	Files     Table = "files"      // the synchronised files except client.keys; package filesync
	Security  Table = "security"   // users, roles, policies, revocations and signing keys; package userdb
	Cluster   Table = "cluster"    // the version that the master presents, and the installation's UUID; packages node and managerapi
	Identity  Table = "identity"   // the certificate authority, invitations and the nodes' certificates; package authority
	Settings  Table = "settings"   // the settings that follow the master, and ruleset/; package settings
	SharedKey Table = "shared-key" // the cluster's keys and the nodes that use them; package sharedkey
	Mounted   Table = "mounted"    // the synchronised files that came from a mounted directory; package mounted
	Holdings  Table = "holdings"   // which node has, or has lost, the alerts of which period; package alertcoverage
	Senders   Table = "senders"    // the hashed tokens of the HTTP input; package ingesttoken
	Sources   Table = "sources"    // which sources of logs are steady, silent or accepted; package sourcewatch
	Inbox     Table = "inbox"      // who has taken, closed or commented on which alerts; package inbox
	Alarms    Table = "alarms"     // the problems that the master has announced with an alert; package healthalert
	Silences  Table = "silences"   // the latest alerts about silent agents; package monitor
	OwnAlarms Table = "own-alarms" // the same for a node without a master; never replicated
	Drops     Table = "drops"      // agents' dropped log lines that an alert has announced; package drops
	OwnDrops  Table = "own-drops"  // the same for a worker whose master keeps no such table; never replicated
	imported  Table = "imported"   // the tables that Import has filled
)

// Record is one entry of a table. Nobody may modify Value after a commit or a lookup.
type Record struct {
	Key   string
	Value []byte
	// Content, if not zero, is the digest of a file that belongs to the record and is
	// replicated outside the log. See Contents.
	Content manifest.Digest
}

// Change stores a record, or deletes the record with its key.
type Change struct {
	Table Table
	Record
	Delete bool
}

// Put returns the change that stores value under key.
func Put(table Table, key string, value []byte) Change {
	return Change{Table: table, Record: Record{Key: key, Value: value}}
}

// Delete returns the change that deletes key. The key doesn't have to exist.
func Delete(table Table, key string) Change {
	return Change{Table: table, Record: Record{Key: key}, Delete: true}
}

// Size returns an upper bound of the bytes that the change takes in the log.
func (c Change) Size() int {
	const overhead = manifest.DigestSize + 16
	return len(c.Table) + len(c.Key) + len(c.Value) + overhead
}

// MaxCommit limits the sum of Change.Size in one commit.
const MaxCommit = 32 << 20

var (
	// ErrDeposed is returned when this node's term as master has ended. The change may
	// or may not have been committed; the caller's client should repeat its request.
	ErrDeposed = errors.New("the master has changed; repeat the request")
	// ErrTooLarge is returned when a commit exceeds MaxCommit. Nothing was committed.
	ErrTooLarge = errors.New("the change is too large to replicate")
	// ErrContents is returned when the file contents that a commit refers to couldn't be
	// stored on a majority of the masters. Nothing was committed, and the term continues.
	ErrContents = errors.New("too few masters could store the files")
)

// Lease is the master's access to the ledger during one term. It is safe for concurrent
// use.
type Lease interface {
	// Commit applies all changes or none. It returns nil once a majority has them on disk,
	// and Get and All show them. A commit without changes confirms that this node is still
	// the master. Use it before refusing a request on the basis of local state, which could
	// otherwise be stale.
	//
	// ctx can cancel a commit only before it is proposed. So every error except ErrDeposed
	// means that nothing was committed.
	Commit(ctx context.Context, changes ...Change) error
	// Get returns a committed record.
	Get(table Table, key string) (Record, bool)
	// All returns a snapshot of a table's committed records, in no particular order. It copies
	// no record, and holds no lock while the caller iterates.
	All(table Table) iter.Seq[Record]
	// Resign ends the term, without waiting. An owner calls it if it can't write a
	// committed change to its files, because it would then validate changes against stale
	// data.
	Resign(reason error)
	// Contents returns the store for the files that records refer to.
	Contents() Contents
}

// Contents stores files by digest. A file that no record refers to is deleted after a
// while.
type Contents interface {
	// Put stores a file on this node, for a later Lease.Commit to send to the others. It
	// fails with ErrMismatch if r doesn't have this digest.
	Put(digest manifest.Digest, r io.Reader) error
	// Open returns a file. It fetches a missing one from another master.
	Open(ctx context.Context, digest manifest.Digest) (io.ReadCloser, error)
}

// ErrMismatch is returned when a file doesn't have the expected digest.
var ErrMismatch = errors.New("the content doesn't match its digest")
