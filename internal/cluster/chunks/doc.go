// Package chunks implements the transfer that the agent-info and agent-groups exchanges
// share (docs/protocol/agent-sync.md). The sender uploads a "string", which is Wazuh's term for a
// large payload kept in memory. It holds a JSON list of chunks, and each chunk is
// itself JSON with agent data. The sender then announces the string's ID with a
// command, and the receiver stores the chunks and reports a Result.
//
// Outbox is the sending end and Inbox the receiving end. Each exchange decides how its
// chunks are stored.
package chunks
