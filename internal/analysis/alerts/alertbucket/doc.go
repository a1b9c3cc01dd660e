// Package alertbucket defines the objects in which a bucket keeps alerts and archives, and reads them
// (docs/internals/bucket.md). Package bucketout uploads them.
//
// A piece holds a range of a node's day file, and ends with its index (index.go). Consecutive pieces
// form a batch, whose summary repeats their indexes (name.go). Marks say when a node has started and
// stopped (life.go). Workers write all of these, so the readers trust nothing. Stores charge for
// each request, so searches read through snapshots, which cache the answers (cache.go).
package alertbucket
