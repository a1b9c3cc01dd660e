// Package peertest helps to test the protocol between nodes. It provides a fake peer
// that speaks raw frames.
package peertest

import (
	"testing"

	"testudo/internal/cluster/transport/wire"
)

// Key is the cluster key that a Peer uses by default.
const Key = "0123456789abcdef0123456789ABCDEF"

// NewKey returns the cluster key for text, or fails the test.
func NewKey(t testing.TB, text string) *wire.Key {
	t.Helper()
	key, err := wire.NewKey(text)
	if err != nil {
		t.Fatal(err)
	}
	return key
}
