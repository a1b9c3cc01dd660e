// Package feedsync supplies all nodes with the compiled feeds of vulnerabilities, and turns scanning on
// and off (docs/reference/vulnerabilities.md#feeds). The [Store] holds a node's files, the [Supplier]
// downloads feeds and takes imports, and [Master] and [Worker] copy the files between nodes.
//
// # Downloads
//
// The Supplier downloads one feed at a time, and only those that agents need. Each origin succeeds or
// fails on its own: a publisher's whole feed, or one release of Amazon, Oracle or SUSE. A receipt keeps
// the server's validators, so that a restart repeats no download. A master that has no receipt for a
// needed feed downloads it at once.
//
// Of Microsoft's months since 2020, the Supplier fetches those that the index lists as changed, a
// second apart. It also asks for the last four months and for gaps if the index lacks them or fails. It
// asks only the server of the index. After five timeouts or requests for a pause in a row, an attempt
// skips its remaining files.
//
// A download with a bad part installs the good parts, counts as failed and is retried. A download in
// which the publisher has dropped a release counts as successful. To hold back a whole release, the
// Store writes a copy of its file with a [feed.Hold] in the description, so that every node and every
// later master knows of it.
//
// # Copies
//
// Each file has an [Edition]. The master runs a round with each worker after each change, and every
// five seconds while scanning is on (docs/internals/extensions.md#copies-of-feeds). In a round it
// gives the worker its own later editions, and takes the worker's later ones. From a plain worker it
// takes no tombstone, and only a file that it has lost and whose digest it knows.
//
// A worker takes any file that its master gives, even a removed one, because a master of 0.4 knows no
// removals and would send the file again and again.
package feedsync
