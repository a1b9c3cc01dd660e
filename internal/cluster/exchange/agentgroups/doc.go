// Package agentgroups copies the group assignments of all agents from the master to the
// workers (docs/internals/agent-sync.md#agent-groups).
//
// master.go and worker.go are the two ends of the exchange. Two Testudo nodes with embedded
// databases send only changes, and repair differences by sums (streammaster.go, streamworker.go).
//
// With any other peer, they use Wazuh's messages. send.go sends changes to one worker. full.go
// sends all assignments, a "full sync", to a worker whose checksum differs. waiting.go keeps
// assignments that arrive before their agent or group.
package agentgroups
