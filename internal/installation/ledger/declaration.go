package ledger

import (
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

// Declaration describes one kind of the cluster's state, and decides what each accident does to
// it. Declare it once, as a package-level variable beside the code that owns the state, and list it
// in package statetables. Stores, both kinds of restore and docs/reference/state.md follow it.
type Declaration struct {
	Name  Table
	Holds string // completes "The table holds …", such as "the tokens of the HTTP input"

	Storage Storage
	// OnWorkers means that workers have a copy, so the state outlasts the promotion of a worker.
	OnWorkers bool

	OnRestore RestoreRule
	// IfLost tells the operator what it means to lose the changes since a backup, and what to do.
	// A command that it quotes must be whole, because the output adds --home to it.
	IfLost       string
	IfUnreadable Reaction

	// Check returns an error if a record is damaged. The error wraps statefile.ErrTooNew if the record
	// is from a later release. Each table with a file needs a Check.
	Check func(key string, value []byte) error

	// The other fields are optional.

	// Revoke returns the value that a record gets when it comes back from a backup, or nil to drop the
	// record. It ends the credentials that may have been revoked since.
	Revoke func(key string, value []byte) []byte
	// RevokedFiles lists the files of a home that hold such credentials. A restore deletes them.
	RevokedFiles []string
	// FollowsIdentity means that the records belong to the node's identity, not to its disk. A restore
	// takes the home's records for current only if it keeps that identity.
	FollowsIdentity bool

	// WhileUnreadable is a sentence for the condition: what users miss until the file is repaired.
	WhileUnreadable string
	// IsLarge makes the table keep its latest changes in a second file, so that most commits don't
	// rewrite it. Don't set it for a table whose file operators copy.
	IsLarge bool
	// Format replaces the usual format of the file.
	Format Format
	// Unreadable and Unsaved replace the general conditions about the file.
	Unreadable, Unsaved status.Declaration
}

// Storage says where a kind of state is kept.
type Storage int

// The kinds of storage. A Store serves the first four.
const (
	// MasterTable is in a file on a fixed master. An elected master commits each change to the ledger
	// first, and keeps the file as a copy, so that a cluster can begin and end its election.
	MasterTable Storage = iota + 1
	// MergedTable is like MasterTable, but every node has the file, and that may know more than the
	// ledger. So a new master merges both, by the table's Merge rule.
	MergedTable
	// NodeTable is in a file of each node, and is never replicated.
	NodeTable
	// LedgerOnly has no file, so only an elected master has it.
	LedgerOnly
	// OwnFiles is in files of its owner, such as Wazuh's. The owner commits them to the ledger, and
	// adopts the ledger's on a new master.
	OwnFiles
	// OutsideLedger is in files of its owner, which copies them to the other nodes itself.
	OutsideLedger
)

// Reaction says what a node does if it can't read the file of a table. In each case it keeps the
// file's content and tells the operator. State with OwnFiles or OutsideLedger describes its own
// reaction in a few words.
type Reaction string

// The reactions of a Store. An elected master needs none for its copy of a table that the ledger
// has: it sets the file aside and writes a new one.
const (
	// RefuseToStart is for a table that says who may connect.
	RefuseToStart Reaction = "the master doesn't start"
	// AwaitRepair is for a table that people have filled. Store.Load fails until the file is readable.
	AwaitRepair Reaction = "the feature waits for its repair"
	// SetAside is for a table that the nodes fill again. A damaged file is renamed, and the table goes
	// on with its sound records. Any other file is treated as with AwaitRepair.
	SetAside Reaction = "a damaged one is set aside"
)

// Format encodes the records of a table in its file.
type Format interface {
	Encode(Records) ([]byte, error)
	// Decode fails with an error that wraps statefile.ErrDamaged or statefile.ErrTooNew.
	Decode(text []byte) (Records, error)
}

// HasFile reports whether a Store keeps the table in the file Path.
func (d *Declaration) HasFile() bool {
	return d.Storage == MasterTable || d.Storage == MergedTable || d.Storage == NodeTable
}

// IsReplicated reports whether the ledger has the table.
func (d *Declaration) IsReplicated() bool {
	return d.Storage != NodeTable && d.Storage != OutsideLedger
}

// Path returns the table's file, relative to the home.
func (d *Declaration) Path() string { return layout.TableFile(string(d.Name)) }

// ChangesPath returns the second file of a table with IsLarge.
func (d *Declaration) ChangesPath() string { return d.Path() + ".changes" }

// Declarations is a list of declarations.
type Declarations []*Declaration

// Where returns the declarations that meet a condition.
func (all Declarations) Where(holds func(*Declaration) bool) (found Declarations) {
	for _, d := range all {
		if holds(d) {
			found = append(found, d)
		}
	}
	return found
}

// Find returns the declaration of a table, or nil.
func (all Declarations) Find(name Table) *Declaration {
	for _, d := range all {
		if d.Name == name {
			return d
		}
	}
	return nil
}
