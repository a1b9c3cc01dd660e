// Package localsock serves and dials queue/cluster/c-internal.sock, through which local
// programs talk to a node (docs/internals/local-socket.md).
//
// The socket carries the frames of the cluster protocol, unencrypted. A connection
// usually serves one request, and there can be thousands per second. A connection is
// therefore lighter than a session.Session: it has one goroutine and pooled buffers,
// and allocates other state only when a request needs it.
package localsock
