// Package enrolment defines the protocol with which an agent asks a node for a key
// (docs/enrolment.md). It covers the request line and its replies, the messages of the
// local socket, addresses, group lists, the replacement rules and the settings. It does no
// I/O.
package enrolment
