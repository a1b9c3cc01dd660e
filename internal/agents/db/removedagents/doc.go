// Package removedagents remembers the last groups of removed agents, so that their alerts stay with
// those groups (docs/internals/formats.md#the-table-of-removed-agents).
//
// Each node has its own Table. The agent database records an agent there before it deletes the agent's row. So the
// table misses no removal, and a search always finds the row or the record. Package removedsync merges the tables
// of master and workers. A Resolver tells searches which agent an alert belongs to.
//
// Records don't expire, because no node knows how long a bucket, an indexer or a backup keeps
// alerts. The table drops records only when it exceeds MaxBytes.
package removedagents
