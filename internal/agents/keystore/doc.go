// Package keystore manages the agents' keys in etc/client.keys and their enrolment
// times in queue/agents-timestamp (docs/protocol/client-keys.md).
//
// A Store is the master's copy. Its changes are on disk when they are acknowledged, and
// concurrent changes share one write. A Local is a worker's copy, to which a new key
// can be added before the master's file arrives.
//
// Two more files help. The "mark", queue/db/testudo-keys, records the highest id ever
// given and whether a writer is active, which reveals a crash. The "keys lock"
// serialises all Testudo processes that change client.keys.
package keystore
