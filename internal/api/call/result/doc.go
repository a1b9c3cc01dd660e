// Package result encodes, decodes and merges the answers of the distributed API. It defines
// the typed JSON objects in requests and answers: results, errors, timestamps and function
// names. One special key identifies each type (docs/internals/dapi.md).
//
// Decode treats a peer's payload as untrusted data. It looks class names up in a fixed
// table, bounds size, depth and counts, and executes nothing. Parts that it doesn't
// need to interpret, such as affected items, stay raw JSON.
package result
