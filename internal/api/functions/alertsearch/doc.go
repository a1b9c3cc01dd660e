// Package alertsearch searches the alerts of all nodes, for the web UI, the commands and the API
// (docs/internals/search.md).
//
// Alerts stay in the files of the node that raised them. Every node has a Store, which
// searches these files, and offers it to other nodes as functions of the distributed API
// (functions.go). A Cluster asks all nodes and merges their answers. Its Indexer adds the alerts
// of missing nodes and deleted files from OpenSearch (fallback.go). Before that, it has the master
// search the Bucket for them (bucketround.go).
//
// A search is a job on each node. A request starts it or joins it, and returns after a second
// with what the job has found so far. The job pauses when nobody asks any more, so the asking
// node keeps no state, and a search is cancelled by not repeating it.
package alertsearch
