// Package removedagents remembers the last groups of removed agents, so that their alerts stay with
// those groups (docs/internals/search.md#removed-agents).
//
// Each node has its own Table. The agent database records an agent there before it deletes the
// agent's row, so no way of removal is missed, and a search always finds one of the two. Package
// removedsync merges the tables of master and workers. A Resolver tells searches whose an alert is.
//
// Records don't expire, because no node knows how long a bucket, an indexer or a backup keeps
// alerts. Only the table's bound drops any.
package removedagents
