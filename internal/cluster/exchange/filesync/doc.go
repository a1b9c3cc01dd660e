// Package filesync synchronises files, such as rules and agent keys, from the master to
// the workers. Each worker regularly compares its files with the master's and receives the
// difference (docs/files.md).
//
// master.go and worker.go implement the two ends of the exchange. local.go scans the
// master's own files, gate.go holds back broken files and accidental deletions, and
// rescue.go archives the files that a worker is about to lose.
//
// With an elected master, adopt.go begins the term, commit.go puts each generation into
// the ledger before workers get it, and edits.go saves a standby's local edits.
package filesync
