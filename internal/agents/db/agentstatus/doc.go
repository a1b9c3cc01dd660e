// Package agentstatus marks silent agents as disconnected, and counts agents by status and node
// (docs/agents.md#notice-silent-agents).
//
// Every node that runs its own agent database runs a Tracker on it. A worker doesn't
// send its results to the master. The master decides from its own database, in which
// the workers keep their agents' keep-alives up to date. For the same reason, the
// master doesn't disconnect a worker's agents when it loses the worker: they either
// move to another node or time out.
package agentstatus
