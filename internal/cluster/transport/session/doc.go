// Package session runs one connection between two nodes. It matches requests with
// replies and dispatches commands. It transfers packages of files, and long payloads in
// chunks (the protocol calls these "strings"). It also enforces limits against hostile
// or broken peers (docs/internals/wire.md).
//
// When a session ends, so do its transfers, tasks and pending requests. Run returns
// only after their temporary files are deleted and their goroutines have returned.
package session
