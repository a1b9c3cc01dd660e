// Package rulesetapi implements the distributed API functions for rules, decoders and
// CDB lists (docs/internals/functions.md#rules-decoders-and-lists). They list the contents of a node's ruleset, and
// upload and delete the user files that the cluster synchronises.
//
// Files are read only from inside the installation directory. Parsed files are cached
// until their size, times, inode or device change (cache.go). Writes are atomic and
// confined to etc/rules, etc/decoders and etc/lists (write.go).
package rulesetapi
