// Package enrolport implements the server and the client of the TLS port at which
// agents request a key (docs/internals/enrolment-messages.md).
//
// The server reads one request per connection, lets a Registrar decide, and sends the
// answer. It then reports to the Registrar whether the key reached the agent. Clients
// are unauthenticated, so the server limits the number of connections, their duration,
// the connection rate per address, and the log lines that clients can cause.
package enrolport
