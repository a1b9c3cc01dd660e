// Package agentinfo reports the state of agents from the workers to the master: which
// agent is connected where, since when, and with which version
// (docs/internals/agent-sync.md#agent-info).
//
// worker.go and master.go are the two ends of the exchange. The worker sends the
// changed rows of its database, and the master stores them in its own. A change counts
// as sent only after the master has confirmed it.
package agentinfo
