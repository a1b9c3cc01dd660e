package authority

import (
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/identity"
)

// Command manages invitations and identities. A client waits longer than the master, whose timeout
// gives the better error.
var Command = operator.Command[Request, Report]{
	Name:     "t_identity",
	Timeout:  commandTime + time.Minute,
	OnWorker: operator.Relayed,
}

// commandTime is the timeout for a command. The slowest is a migration.
const commandTime = 2 * time.Minute

// The values of Request.Op.
const (
	OpList    = "list"
	OpInvite  = "invite"  // make an invitation for Uses nodes in Role, which expires after Valid
	OpRevoke  = "revoke"  // end the invitation ID
	OpRotate  = "rotate"  // replace the certificate authority
	OpMigrate = "migrate" // give an identity to each Testudo node that uses the shared key

	// OpInviteEphemeral is like OpInvite, for ephemeral workers. It is a separate operation, because a
	// Testudo 0.4 master would ignore a new field.
	OpInviteEphemeral = "invite-ephemeral"
)

// Unlimited is the number of uses of an invitation that admits any number of ephemeral workers.
const Unlimited = 1_000_000_000

// Request is an operator's command.
type Request struct {
	Op        string        `json:"op"`
	Role      identity.Role `json:"role,omitempty"`
	Valid     time.Duration `json:"valid,omitempty"`
	Uses      int           `json:"uses,omitempty"`
	Addresses []string      `json:"addresses,omitempty"` // HOST or HOST:PORT for the token; default: the master's and the standbys' addresses
	ID        string        `json:"id,omitempty"`
	// ReplaceSettings lets a migrated node follow the master although its settings differ.
	ReplaceSettings bool `json:"replace_settings,omitempty"`
}

// Report is the answer to a Request.
type Report struct {
	Master      string               `json:"master"`
	Authority   identity.Fingerprint `json:"authority,omitempty"` // empty before the first invitation or migration
	Invitations []Invitation         `json:"invitations"`         // the open invitations, the oldest first
	Nodes       []Node               `json:"nodes"`               // the nodes with identities, by name

	Token     string     `json:"token,omitempty"`     // only after OpInvite; a secret
	Addresses []string   `json:"addresses,omitempty"` // the addresses in Token
	ID        string     `json:"id,omitempty"`        // the invitation of Token
	Warning   string     `json:"warning,omitempty"`   // about the invitation
	Migrated  []Migrated `json:"migrated,omitempty"`  // only after OpMigrate
}

// Invitation describes a token, without its secret.
type Invitation struct {
	ID      string        `json:"id"`
	Role    identity.Role `json:"role"`
	Created time.Time     `json:"created"`
	Expires time.Time     `json:"expires"`
	Uses    int           `json:"uses"`
	UsedBy  []string      `json:"used_by,omitempty"`
	// Earlier counts the ephemeral workers whose names have been dropped from UsedBy.
	Earlier   int  `json:"earlier,omitempty"`
	Ephemeral bool `json:"ephemeral,omitempty"`
}

// Left returns how many more nodes can join with the invitation.
func (i Invitation) Left() int { return i.Uses - len(i.UsedBy) - i.Earlier }

// Node describes a node with an identity.
type Node struct {
	identity.Peer
	Connected bool `json:"connected"` // a witness has no session, so this says whether the master reaches it
	// Current is false while the node hasn't stored its newest certificate, such as after a
	// rotation. The master sends the certificate when the node connects.
	Current bool `json:"current"`
	// Unfinished is set if the node was issued a certificate, but hasn't confirmed storing it.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Migrated is the outcome of a migration for one node.
type Migrated struct {
	Name string `json:"name"`
	// Problem says why the node still uses the shared key; it is empty on success.
	Problem string `json:"problem,omitempty"`
	// Wazuh is set for a node that can never get an identity, so Problem is no failure.
	Wazuh bool `json:"wazuh,omitempty"`
	// Differs lists the settings that keep the node from following the master.
	Differs []string `json:"differs,omitempty"`
}
