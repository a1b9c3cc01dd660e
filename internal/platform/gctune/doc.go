// Package gctune adapts the pace of the garbage collector to the size of the live heap, and the
// process to its memory limit.
//
// # The memory of an idle node
//
// Most of the live heap is the ruleset, and most of its patterns never run, because no event has
// their fixed text. So the steps of an OS_Regex, a pattern's scanner and the DFA of a PCRE2 pattern
// are built at their first use, and an XML rule keeps only what getconfig shows of its draft.
//
// Go's heap doesn't move objects, so garbage between a ruleset's objects leaves gaps that stay
// resident. That is why PCRE2 programs grow in a reused slice, and are kept as exact copies.
//
// # The program's pages
//
// Five seconds after its start, a node calls [ReleaseStart]. That returns the start's garbage to the
// system, and unmaps the program's code and constants.
//
// Unmapping frees no memory. The pages only move from the resident set to the reclaimable page cache,
// and a cgroup's usage stays the same. The kernel maps a page again when the node touches it, together
// with the surrounding 64 KiB. The functions in use are scattered over the whole file, so the
// program's share of the resident set exceeds what the node uses. When you measure, compare RssAnon in
// /proc/PID/status as well as VmRSS.
package gctune
