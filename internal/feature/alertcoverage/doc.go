// Package alertcoverage remembers which node holds the alerts of which period, so that a search can
// say when some of them are gone (docs/internals/search.md#lost-alerts).
//
// Each node describes its files of alerts by their first and last records (catalogue.go). The master
// asks for that in rounds (master.go), compares it with its record of the node (record.go), and
// keeps the records in a table of the ledger (table.go). A file is known by its content, so a
// loss ends when the file turns up again, on whichever node.
package alertcoverage
