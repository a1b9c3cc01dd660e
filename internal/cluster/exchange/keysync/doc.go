// Package keysync keeps the workers' client.keys equal to the master's, at a cost that doesn't
// depend on the number of agents (docs/internals/client-keys.md#between-nodes).
//
// A worker names the checksum of its file, and gets the edits that the master has made since.
// If the master's journal doesn't have that checksum, the worker repairs its file: it fetches the
// chunks that it lacks. master.go and worker.go are the two ends of the exchange, and message.go
// has its formats. Nodes without this exchange get client.keys from package filesync.
package keysync
