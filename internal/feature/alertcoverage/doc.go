// Package alertcoverage remembers which node holds the alerts of which period, so that a search can say
// when some of them are gone (docs/reference/search.md#gaps).
//
// Each node describes its files of alerts by their first and last records (catalogue.go). The master asks
// for that in rounds (master.go; docs/internals/extensions.md#reports-of-files-of-alerts), compares
// it with its record of the node (record.go), and keeps the records in a table of the ledger (table.go;
// docs/internals/formats.md#the-table-of-holdings). A round makes at most one commit, and none if
// no file has changed.
//
// # Recognising a file
//
// The checksum of its first record identifies a file, whatever its name, node or compression. So a loss
// ends when the file turns up again, on whichever node. A worker can't close another node's gap unless it
// knows that checksum.
//
// If a file's last record has changed, the master asks whether the earlier one is still at its offset.
// That finds a file that was cut and has grown again. Such a loss ends when a restore adds a file with
// that record to the day.
//
// # A master without the ledger
//
// An elected master knows which nodes to expect from the tables "identity" and "shared-key", and from the
// members of the election. A worker that an operator promotes by hand has no ledger. So the master sends
// each worker a snapshot of the nodes and their losses, which a promoted worker takes over (snapshot.go).
//
// A restored master doesn't know the nodes that joined after its backup. Each worker therefore sends it
// the snapshot that it last received.
//
// # The period of a loss
//
//   - A node has left: from its first alert, or from its last report if it had no alerts, until it
//     stopped as a worker. After a crash or a partition the loss lasts until the node was
//     forgotten. It has no beginning if the node never reported its files, as a Wazuh node doesn't.
//   - A file has vanished: the period of its alerts. A node's newest file may have grown unseen, so
//     its loss lasts until the node stopped, started again or began a new file.
//   - A node was restored, and the master knows nothing newer than the backup: from the backup, or
//     from the first file that the backup lacks, to the restore.
//   - The node has lost events (package eventloss): from the oldest waiting event until the node
//     noticed the loss.
package alertcoverage
