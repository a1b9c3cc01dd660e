// Package unixsock exchanges messages over Unix domain sockets. Server limits the
// memory, time and connections that a client can use. Client sends one request at a
// time, and OneWayClient sends datagrams and other messages that get no reply. A Framing
// splits the stream into messages; the agent database's socket uses LengthPrefix
// (docs/internals/agentdb.md#messages).
package unixsock
