// Package alertindex reads the JSON files of alerts and archives in blocks, and keeps an index of these
// blocks (docs/internals/formats.md#the-search-index).
//
// The index only makes reading faster. File.Rest reads whatever it doesn't cover, and Indexer.Run builds
// it again if it is deleted or damaged.
//
// # Why blocks and Bloom filters
//
// For each block of about 1 MiB, the index has a few columns and a Bloom filter of its words. A search
// thus skips most blocks, and answers many queries without reading any text. SQLite's FTS5 would take
// roughly four times the time and space to index an alert. zstd would scan almost twice as fast as gzip,
// but would need a second copy of each file.
//
// # Checks instead of syncs
//
// A search verifies each part of the index that it uses, so the index needs no sync. It ignores an index
// of another version or of another file, and never uses a body or a text with a wrong checksum. A plain
// file must still have the end of its last indexed block, which a power cut may have changed. Before a
// search returns a row, it checks that the line has the indexed agent and time.
//
// # Indexing new alerts
//
// The node indexes new alerts without reading the file. Each worker of the analysis adds a record's row,
// words and values to a Draft while it renders the record. Notes collects the drafts of a file. Every two
// seconds the Indexer joins these notes into blocks, and compares each block's last line with the file.
//
// The Indexer reads and parses only the blocks without notes: the first block after a start, and those
// that another program has written. Compressing a file keeps its index; see Packing.
//
// # Outdated indexes
//
// Once every file has an index, the Indexer rebuilds those that lack the values (rebuild.go). It writes
// the new index beside the old one, which answers and grows meanwhile. After a stop or a crash, it begins
// that file again.
package alertindex
