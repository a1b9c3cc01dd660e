// Package bundle writes and reads bundles, the archives in which the master sends
// synchronised files to workers (docs/internals/integrity-exchange.md#bundles). Error
// messages call a bundle a "package". The files in a bundle are its members. A [Spool]
// caches compressed files so that several bundles can share them.
//
//	bundle = member ( "|@@//@@|" member )*
//	member = PATH "|//@@//|" ZLIB(content)
//
// Wazuh splits a bundle at every "|@@//@@|", even inside compressed data, and then
// can't read any of it. The compressed data written here never contains that separator;
// see packer.go. The reader here parses the structure, so it accepts the separator
// inside compressed data.
//
// Memory use doesn't grow with the size of a file or a bundle.
package bundle
