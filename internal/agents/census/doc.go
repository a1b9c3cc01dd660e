// Package census tracks the status of agents (docs/agents.md#states). It marks agents that
// have been silent for too long as disconnected, and publishes the number of agents by
// status and node.
//
// Every node that runs its own agent database runs a census on it. A worker's results
// stay on the worker: the master decides from its own database, in which the workers
// update their agents' keep-alives. For the same reason nothing happens when a worker's
// session ends. Its agents may be moving to another node, and the rest time out.
package census
