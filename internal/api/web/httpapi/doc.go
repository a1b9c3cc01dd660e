// Package httpapi serves the HTTP API and the web UI on one port (docs/api.md). It
// authenticates the caller and reads the body; package operation does the rest.
//
//   - server.go opens the port, and stops it gracefully.
//   - conns.go and tls.go admit and secure a connection.
//   - handler.go takes a request through the limits, the route and the credentials.
//   - body.go and writer.go bound the memory and time that a client can take.
//   - accesslog.go writes logs/api.log.
package httpapi
