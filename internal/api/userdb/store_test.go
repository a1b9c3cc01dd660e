package userdb

import (
	"context"
	"testing"
)

func testConfig(t testing.TB) Config {
	return Config{Home: t.TempDir(), UID: -1, GID: -1, NewPassword: func(_ context.Context, user string) (string, string, error) {
		return "password of " + user, "hash of " + user, nil
	}}
}

func TestStore_FirstUse(t *testing.T) {
	s := New(testConfig(t))
	defer s.Close()
	after, err := s.Update(t.Context(), func(tx *Tx) error {
		id, err := tx.AddUser("alice", "hash")
		if err != nil {
			return err
		}
		return tx.Link(UserRoles, id, 2, -1)
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := s.Read(t.Context()); err != nil || got != after || got.User("alice").ID != FirstID {
		t.Fatalf("Read = %v, %v", got, err)
	}
}
