// Package bundle writes and reads the package in which synchronised files are
// transferred (docs/protocol/integrity-exchange.md#bundles). It also caches compressed
// files for several receivers.
//
//	package = member ( "|@@//@@|" member )*
//	member  = PATH "|//@@//|" ZLIB(content)
//
// Wazuh splits a package at every "|@@//@@|", even inside compressed data, and then
// can't read any of it. The compressed data written here never contains that separator;
// see packer.go. The reader here parses the structure, so it accepts the separator
// inside compressed data.
//
// Memory use doesn't grow with the size of a file or a package.
package bundle
