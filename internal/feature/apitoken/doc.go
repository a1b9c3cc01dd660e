// Package apitoken keeps the API tokens: the long-lived tokens of scripts
// (docs/reference/access.md#api-tokens). The master stores their hashes
// (docs/internals/formats.md#the-table-of-api-tokens), and checks each request.
//
// # Checks
//
// A worker passes each token to the master, and never reuses the verdict, so a removal holds at
// once. An elected master confirms its term before it accepts a token.
//
// A token is suspended while it has more rights than its maker. rbac.Permissions.Covers compares
// the two once for each version of the users, and its result holds for any agents and groups.
// Policies that are too large to compare suspend the token too.
//
// # Endings
//
// A token ends with its maker, with one of its roles, or at its expiry. The review in review.go
// stores that within a second of a change of the users, so that a restore of the users revives no
// token. It stores an expiry once the master trusts its clock; until then, a wrong clock only
// refuses the token for as long as it is wrong.
//
// # Copies
//
// Workers get copies of the table (docs/internals/extensions.md#api-tokens), but check nothing
// with them. The copies let a standby become the fixed master, and let a worker repeat a removal
// to a master that has lost it.
package apitoken
