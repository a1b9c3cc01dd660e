// Package departure lets a worker with an ephemeral invitation leave its cluster when it stops
// (docs/cluster.md#let-workers-come-and-go).
//
// The worker first finishes its work (steps.go). It then marks its identity as spent, writes a mark
// to the bucket, and tells the master (worker.go). The master checks that the bucket has the worker's
// alerts, and revokes the worker's key (master.go). A master that was down, or was restored from a
// backup, learns of the departure from the mark in the bucket. If a step fails, the worker stays in the
// cluster as an absent node.
//
// Little outlasts a worker that has left, and all of it is bounded: its revoked certificate and its
// invitation (package authority), the record of its alerts (alertcoverage), its own logs as sources for
// ten minutes (sourcewatch), and its ended problems for an hour (healthalert). The master keeps its
// agents' facts and dropped log lines by agent, not by node.
package departure
