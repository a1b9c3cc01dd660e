// Package inventory manages the per-agent databases queue/db/NNN.db. Each holds one
// agent's packages, processes, ports, network interfaces, operating system and hardware
// (docs/protocol/agentdb-socket.md#the-actor-agent). Agent 000 is the manager itself.
//
// As in Wazuh, the first request for a missing database creates it, so callers must
// check that the agent exists. The number of open files is limited: the least recently
// used one is closed to make room for the next.
package inventory
