package inventory

import (
	"context"
	"errors"
	"testing"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// holdLock runs statements on the file of agent 1 as another program would, and keeps
// their locks until release is called.
func holdLock(t *testing.T, s *Store, statements ...string) (release func()) {
	t.Helper()
	other, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: s.path(1), Existing: true, Setup: sqlitedb.AnySchema})
	check.Must(t, err)
	locked, done := make(chan error), make(chan struct{})
	go func() {
		locked <- other.WriteWithoutTx(context.Background(), func(c *sqlitedb.Conn) error {
			locked <- sqlitedb.ExecAll(c, statements...)
			<-done
			return nil
		})
	}()
	check.Must(t, <-locked)
	return func() {
		close(done)
		check.Must(t, errors.Join(<-locked, other.Close()))
	}
}

// Another program's lock makes a write fail instead of hang, and loses nothing.
func TestCommit_AnotherProgramsLock(t *testing.T) {
	t.Parallel()
	reading := []string{"BEGIN", "SELECT * FROM metadata"}
	tests := []struct {
		name    string
		prepare string // runs before the file is closed; "" leaves the file open
		lock    []string
	}{
		{"writer", "", []string{"BEGIN EXCLUSIVE"}},
		{"reader", "", reading},
		{"reader of a file with Wazuh's indexes", "DROP INDEX fim_file_sync", reading},
		{"reader of an old file", "UPDATE metadata SET value = '12'", reading},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel() // each case waits for busyTimeout
			s := openStore(t, Options{Writable: true})
			check.Must(t, addHotfix(t, s, 1, "0"))
			if test.prepare != "" {
				query(t, s, 1, test.prepare)
				check.Must(t, s.CloseFile(t.Context(), 1))
			}
			release := holdLock(t, s, test.lock...)
			postHotfixes(t, s, 1, 1, 3)
			if err := s.Commit(t.Context(), 1); !errors.Is(err, sqlitedb.ErrBusy) {
				t.Errorf("got %v, want ErrBusy", err)
			}
			release()
			check.Must(t, s.Commit(t.Context(), 1))
			wantCommitted(t, s, 1, 3)
		})
	}
}

func TestSQL_AnotherProgramsLock(t *testing.T) {
	t.Parallel()
	s := openStore(t, Options{})
	check.Must(t, addHotfix(t, s, 1, "0"))
	defer holdLock(t, s, "BEGIN EXCLUSIVE")()
	if _, err := s.SQL(t.Context(), 1, "SELECT * FROM sys_hotfixes"); !errors.Is(err, sqlitedb.ErrBusy) {
		t.Errorf("got %v, want ErrBusy", err)
	}
}
