// Package alertapi searches the alerts of all nodes for the operators' web page
// (docs/page.md#search-alerts).
//
// Alerts stay in the files of the node that raised them. Every node has a Store, which
// searches these files, and offers it to other nodes as functions of the distributed API
// (functions.go). A Cluster asks all nodes and merges their answers.
//
// Nothing runs in the background. A search reads the alerts that were written since the
// previous search, and adds them to an index in memory that all searches share
// (block.go). The index is freed when nobody has searched for a while.
package alertapi
