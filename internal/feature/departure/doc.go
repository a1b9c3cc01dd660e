// Package departure lets a worker with an ephemeral invitation leave its cluster when it stops
// (docs/cluster.md#let-workers-come-and-go).
//
// The worker first finishes its work (steps.go). It then marks its identity as spent, leaves a mark
// in the bucket, and tells the master (worker.go). The master checks that the bucket has the worker's
// alerts, and revokes it (master.go). The mark in the bucket serves a master that wasn't told: one
// that was down, or was restored from a backup. Whatever fails, the worker stays an absent node.
package departure
