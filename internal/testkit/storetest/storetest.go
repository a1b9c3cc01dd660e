// Package storetest starts S3 servers for tests: the mock, or a real SeaweedFS. Each has the bucket
// mocks3.Bucket, and stops when the test ends.
package storetest

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
)

// Server is what both kinds of server have in common.
type Server interface {
	// Config returns the store below a prefix, with keys that may do everything.
	Config(prefix string) objectstore.Config
	// AddOnly returns the path of a file with keys that may only add objects below a prefix, such
	// as "prod/worker1/".
	AddOnly(prefix string) string
}

// MockServer is a mock that belongs to a test.
type MockServer struct {
	*mocks3.Server
	t testing.TB
}

// Mock starts a mock.
func Mock(t testing.TB) *MockServer {
	t.Helper()
	server, err := mocks3.Start()
	check.Must(t, err)
	t.Cleanup(server.Close)
	return &MockServer{server, t}
}

// Config implements Server.
func (m *MockServer) Config(prefix string) objectstore.Config {
	return configOf(m.t, m.Endpoint(), prefix, m.Grant(mocks3.Policy{}))
}

// AddOnly implements Server.
func (m *MockServer) AddOnly(prefix string) string {
	return KeysFile(m.t, m.Grant(mocks3.Policy{AddOnly: true, Prefix: prefix}).File())
}

// Open opens a store until the test ends.
func Open(t testing.TB, c objectstore.Config) objectstore.Store {
	t.Helper()
	store, err := objectstore.Open(c)
	check.Must(t, err)
	t.Cleanup(store.Close)
	return store
}

// KeysFile writes a credentials file, and returns its path.
func KeysFile(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "store.keys")
	check.Must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func configOf(t testing.TB, endpoint, prefix string, keys mocks3.Keys) objectstore.Config {
	return objectstore.Config{
		URL:             "s3://" + mocks3.Bucket + "/" + prefix,
		Endpoint:        endpoint,
		CredentialsFile: KeysFile(t, keys.File()),
	}
}
