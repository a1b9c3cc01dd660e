// Package authority decides which nodes belong to a cluster: it makes invitations, and issues,
// renews and revokes the nodes' certificates (docs/internals/identities.md).
package authority
