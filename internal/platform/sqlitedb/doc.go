// Package sqlitedb opens SQLite databases with a write-ahead log, one write connection
// and a pool of read connections. It migrates the schema and maps SQLite's result codes
// to descriptive errors.
//
// Each [DB.Write] is one atomic transaction, and only one runs at a time. Each
// [DB.Read] sees a snapshot that concurrent writes don't affect. Both stop when their
// context ends, even in the middle of a statement or while waiting for another
// process's lock. [DB.Begin] starts a transaction that stays open between calls.
//
// [DB.Protect] rebuilds files that another program deletes or replaces. [Reshape]
// upgrades a schema that has no numbered migrations.
//
// Other packages use [Conn] and [Stmt] and needn't import the SQLite library.
package sqlitedb
