// Package session runs one connection between two nodes. It matches requests with
// replies, dispatches commands, transfers long strings and packages of files, and
// enforces limits against hostile or broken peers (docs/protocol/wire.md).
//
// A session owns its uploads, strings, tasks and pending requests. When the session
// ends, they end too. Run returns only after their temporary files are deleted and
// their goroutines have returned.
package session
