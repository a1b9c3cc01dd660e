// Package ingesttoken keeps the tokens of the HTTP input on all nodes (docs/reference/inputs.md#tokens-of-senders).
//
// # Merging
//
// A token is added once and removed once, and a removed token stays on record. So any two copies of the table can be
// merged: the result has all records, and a removal wins. No restore or change of master undoes a removal that one
// copy knows. A new master merges the ledger with its file, and a restore merges the archive's file with the home's.
//
// # What a worker can do
//
// A worker keeps the master's records, and the removals that it knows itself. The master takes no new token from a
// worker. It takes a removal from a joined worker only with the token's receipt, a secret that a joined worker gets
// only once the token is removed. So a compromised worker can neither add nor remove a sender. It does see the tokens
// that senders present to it.
//
// docs/internals/formats.md#senders-tokens has the file, and
// docs/internals/extensions.md#the-exchange-of-senders-tokens the messages.
package ingesttoken
