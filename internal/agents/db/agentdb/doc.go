// Package agentdb stores a node's agents, labels and groups in queue/db/global.db. It
// uses version 6 or 7 of Wazuh's schema, so Wazuh and Testudo can open each other's
// file (docs/internals/agentdb.md#globaldb).
//
// One goroutine, the writer ([Store.Run]), makes all changes. It batches concurrent
// operations into transactions and answers each caller after the commit. Readers run
// concurrently and see only committed data.
//
// The store also keeps a small record of each agent in memory. This cache is called the
// roster, and the writer updates it after each commit. The roster answers lists and
// counts, and lets the writer skip updates that would change nothing.
//
// In a cluster, a worker sends its changed agents to the master in a "report"; the
// column sync_status is "syncreq" until then. The master sends changed groups to the
// workers; the column group_sync_status is "syncreq" until then.
//
// The master also copies all agents' states to the workers (copyread.go, copywrite.go), with a
// note on whether a silent agent has raised its alert (silence.go).
//
// An elected master commits changes of groups and memberships to the ledger before it
// stores them (replicate.go), and begins its term by loading the groups from the ledger
// (adopt.go).
//
// Two frequent changes are written to an agent's row with a delay, in a "flush":
// keep-alives, which go to a journal table first (journal.go), and some changes of
// sync_status (flush.go).
package agentdb
