// Package agentdb stores a node's agents, labels and groups in queue/db/global.db. It
// uses version 6 of Wazuh's schema, so Wazuh 4.7.5 and Testudo can open each other's
// file (docs/protocol/agentdb-schema.md#globaldb).
//
// One goroutine, the writer ([Store.Run]), makes all changes. It batches concurrent
// operations into transactions and answers each caller after the commit. Readers run
// concurrently and see only committed data.
//
// The store also keeps the roster, a small record of each agent in memory, which the
// writer updates after each commit. The roster answers lists and counts, and lets the
// writer skip updates that would change nothing.
//
// In a cluster, workers report changed agents to the master, and the master sends
// changed groups to the workers. The columns sync_status and group_sync_status are
// "syncreq" while an agent waits for the one or the other.
//
// Two frequent changes reach an agent's row only later, in a flush: keep-alives, which
// go to a journal table first (journal.go), and some changes of sync_status (flush.go).
package agentdb
