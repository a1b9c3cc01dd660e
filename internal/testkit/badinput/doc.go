// Package badinput holds the tests that send bad requests to the HTTP API of a running
// cluster. It has no code of its own.
//
// The tests derive their requests from contract.All, so they cover a new operation without
// a change. If the operation has a required value of a new kind, add it to the examples.
package badinput
