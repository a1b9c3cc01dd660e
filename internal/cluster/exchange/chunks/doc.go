// Package chunks transfers agent data between nodes in JSON chunks, for packages agentinfo
// and agentgroups (docs/internals/agent-sync.md). The sender uploads a JSON list of chunks,
// each of which is itself JSON with agent data. Wazuh, and many names in this package, call
// such an upload a "string". The sender then announces the upload's ID with a command, and
// the receiver stores the chunks and replies with a Result.
//
// Outbox is the sending end and Inbox the receiving end. Each exchange decides how its
// chunks are stored.
package chunks
