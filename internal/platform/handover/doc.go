// Package handover keeps ports and connections open while their server restarts, in the same process or in a new
// one. docs/reference/agents.md#restarts describes the effect on agents.
//
// Servers open their ports through a [Store]. Before they stop, the caller finds out whether a successor follows, and
// calls [Store.Keep] with the [Scope] of the sockets to duplicate. Nobody else has a copy of a socket while the server
// runs. So a drain or a crash closes the port, and clients go elsewhere.
//
// Within a process, the next server takes the sockets from the same Store. Between processes they travel as one
// descriptor, the parcel (docs/internals/formats.md#the-parcel-of-sockets).
package handover
