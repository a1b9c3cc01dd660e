// Package result defines the typed JSON objects in requests and answers of the
// distributed API: results, errors, timestamps and function names. One special key
// identifies each type. The package also merges the answers of several nodes
// (docs/internals/dapi.md).
//
// Decode treats a peer's payload as untrusted data. It looks class names up in a fixed
// table, bounds size, depth and counts, and executes nothing. Parts that it doesn't
// need to interpret, such as affected items, stay raw JSON.
package result
