package sqlitedb

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
)

// TestOpen_SecondOpenKeepsTheLocks checks that opening and closing the database again
// doesn't drop our POSIX locks. Without them, another program would delete the log when
// it closes the database.
func TestOpen_SecondOpenKeepsTheLocks(t *testing.T) {
	db, _ := protected(t, nil)
	check.Must(t, mustOpen(t, db.o).Close())
	for _, suffix := range []string{"", "-shm"} {
		f, err := os.Open(db.Path() + suffix)
		check.Must(t, err)
		lock := unix.Flock_t{Type: unix.F_WRLCK}
		check.Must(t, unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &lock))
		check.Must(t, f.Close())
		if lock.Type == unix.F_UNLCK {
			t.Errorf("%s isn't locked", f.Name())
		}
	}
}
