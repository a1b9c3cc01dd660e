// Package inventory manages the per-agent databases of inventory, monitored files and
// policy results (docs/reference/databases.md). Each is a file queue/db/NNN.db. Agent 000 is the
// manager itself. The package agenttable executes the commands; this package decides when
// they run and when they are committed.
//
// Opening a file and committing cost a hundred times more than storing a row, so many
// commands share one transaction. [Store.Post] only queues a command, and
// [Store.Query] leaves its transaction open. A background writer commits a little
// later. A command stays in memory until it is committed, so it can run again after a
// rollback. All other methods commit before they return. During a policy scan, Query
// takes the previous results from a cache and needs no file. Neither does it for an unchanged checksum.
//
// The first request for a missing database creates it, and the first request for one
// that is older than Options.Release upgrades it. The number of open files is limited:
// one is closed to make room for the next.
package inventory
