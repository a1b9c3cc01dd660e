// Package unixsock exchanges messages over Unix domain sockets. Server limits the
// memory, time and connections that a client can use. Client sends one request at a
// time. A Framing splits the stream into messages; the agent database's socket uses
// LengthPrefix (docs/internals/agentdb-socket.md#messages).
package unixsock
