// Package filesync synchronises files, such as rules and agent keys, from the master to the workers.
// Each worker regularly compares its files with the master's and receives the difference
// (docs/files.md, docs/internals/integrity-exchange.md).
//
// master.go and worker.go implement the two ends of the exchange. local.go scans the master's own
// files, gate.go holds back broken files and accidental deletions, and rescue.go archives the files
// that a worker is about to lose. Their state is described in
// docs/internals/formats.md#state-of-synchronised-files.
//
// # Generations
//
// An elected master commits the changes of one scan together, as a generation, before workers get
// them (commit.go). Files of up to 32 KiB travel in raft's log, up to 1 MiB a generation. Other files
// are sent before the commit (docs/internals/masters.md#commits), and later changes wait for them.
//
// # A new master
//
// A new master first makes its files equal to the committed ones (adopt.go), and saves any local
// edits (edits.go). It doesn't check committed files again, and neither it nor its workers take
// committed deletions for an accident. It gives up its term if it can't get or write a file. Only
// after a forced promotion or a restore does it keep its own version of a file whose content is lost.
//
// The last good version of a file from an earlier term is copied to testudo-released only once the
// master holds that file back.
//
// # Files that are held back or unreadable
//
// Without a last good version, an elected master sends the version that it has last committed, if any.
// If another program makes merged.mg, a group's loss holds back the merged.mg of all multigroups. A file
// that a worker can't read is missing from its manifest, so the master sends it again at each check.
package filesync
