// Package health explains the state of each node in plain words, and gives the one verdict on the
// cluster. For a node that is out of sync or disconnected, a report has the cause, when the problem
// began, what happens next and what an operator can do
// (docs/troubleshooting.md#ask-a-node-what-is-wrong).
//
// # From a condition to the verdict
//
//	components ─────┐                                     ┌─► status, doctor, web UI
//	node/selfcheck ─┴─► status.Board ─► Report ─► Assess ─┴─► feature/healthalert ─► alert
//
// Each node judges itself. A component raises a declared condition on the node's status.Board.
// Package selfcheck adds disks, certificates, files of settings and readiness.
//
// The master asks its workers for their conditions (docs/internals/extensions.md#health). From its
// memory it adds what only it can see: lost and refused nodes, files that lag, and members of the
// election. A worker reports on itself, and asks its master about all other nodes.
//
// [Assess] turns the reports into the verdict, without I/O. Its callers only filter by permission
// and render. Only "testudo doctor" keeps its own, longer text where one of its checks finds the
// same fault.
//
// # Which problems are shown
//
// The fields of status.Declaration say how a condition enters the verdict. Severity, CoveredBy,
// Shared and Planned travel with the condition, so a master needs no list of its workers' conditions.
//
// A condition covers another only if it is at least as severe. The loss of a node hides all its
// other problems. A critical condition also makes a member of the election unready.
package health
