// Package badinput tests how the HTTP API of a running cluster handles invalid requests. It
// has only tests.
//
// The tests derive their requests from contract.All, so they cover a new operation without
// a change. If the operation has a required value of a new kind, add it to the examples.
package badinput
