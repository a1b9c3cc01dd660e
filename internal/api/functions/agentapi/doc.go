// Package agentapi implements the distributed API functions for agents and groups
// (docs/internals/functions.md). [API] has the functions that only read; [Changes] has those that
// modify agents and groups or send commands to agents. They work on the node's agent
// database, the group directories and client.keys.
package agentapi
