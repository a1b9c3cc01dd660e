// Package keystore manages the agents' keys in etc/client.keys and their enrolment
// times in queue/agents-timestamp (docs/internals/client-keys.md).
//
// A Store is the master's copy. Its changes are on disk when they are acknowledged, and
// concurrent changes share one write. A Local is a worker's copy, to which a new key
// can be added before the master's file arrives.
//
// An elected master's Store has a ledger (Options.Ledger). It commits each batch, and each
// edit by hand, to the ledger first; client.keys is then only a copy. Package agentrecord
// describes the records.
//
// The package keeps two files of its own. The state file, queue/db/testudo-keys (type
// mark), records the highest agent id ever assigned. It also records whether a writer
// is active, so that a crash can be detected. The lock file, var/run/testudo-keys.lock,
// serialises all Testudo processes that change client.keys.
package keystore
