// Package filestate records the state of each synchronised file on each node in the
// SQLite database queue/db/cluster.db. Queries return one row per node and file, but
// only the rows in which a worker differs from the master are stored (inherit.go).
//
// The database is a cache. Package filesync repeatedly passes a snapshot of all files
// of a node to the [Store], which writes the differences. A damaged database is moved
// aside, and the next snapshots fill a new one. Callers never wait for the disk: one
// goroutine writes, and a node's newer snapshot replaces an unwritten older one.
//
// Other processes may read concurrently with [Walk], [Counts] and [Nodes].
// Their only write is [AcceptShrink].
package filestate
