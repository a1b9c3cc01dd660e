// Package inbox remembers who has taken, closed or commented on which alerts (docs/reference/inbox.md).
// Package alertsearch applies these states to searches.
//
// The master's Store is a log of acts, which it keeps in a table of the ledger
// (docs/internals/formats.md#the-table-of-the-inbox). Acts are only added and dropped, so two
// requests can't overwrite each other.
//
// # What a user has seen
//
// A time can't say which alerts a user has seen, because a node writes a late alert after newer ones. So a
// search notes a Span for each group, node and file: the offset of the last match, and the times of the
// first and the last match. An alert is in a span if both its place and its time are.
//
// A Selection describes the alerts of one group that a user has seen: the spans, the levels and the query.
// It leaves out a query that tests only columns of the index, because later searches must read the alerts'
// lines if a selection has a query.
//
// A ticket is a selection that the master has signed, so that no user can close alerts in advance. A
// search gives each group a ticket, and an act names its groups by these tickets.
//
// # States on the nodes
//
// Every node has the GroupStates with which its searches tell closed alerts from open ones. A StateChange
// closes or reopens a selection, and the latest change that covers an alert gives its state. A worker
// keeps its Copy only in memory, and updates it when a search needs that
// (docs/internals/extensions.md#states-of-the-inbox).
//
// # Reused ids and restores
//
// If a removed agent's id is given again, the new agent inherits no owner and no note, but the
// state "taken" lists its group until somebody closes it. For a user who may read all agents, one
// group counts the alerts of both agents.
//
// If "restore --cluster" gets a backup without an inbox, the inbox is the one in the next master's
// file.
package inbox
