package agentdb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
)

// ErrInUse is returned by Open if another process uses the file. SQLite's locks don't
// make sharing it safe, because Wazuh's database daemon leaves changes uncommitted for
// up to a minute.
var ErrInUse = errors.New("agent database is in use by another process: stop that process, or set \"services.agentdb: external\" to be its client")

const (
	// socketName is the name of the Unix socket on which the process that has the
	// database open serves requests. It is in the database's directory.
	socketName = "wdb"

	lockMode = 0o640

	// probeTime bounds the search for another process that uses the file.
	probeTime = 2 * time.Second
)

// claim reserves the file at path for this process until release is called. It returns
// ErrInUse if another Testudo process holds the lock, if a server listens on the socket
// beside the file, or, on Linux, if a visible process has the file open.
func claim(ctx context.Context, path string) (release func() error, err error) {
	lock, err := lockFile(path)
	if err != nil {
		return nil, err
	}
	if err := inUse(ctx, path); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock.Close, nil
}

// lockFile takes the lock that keeps other Testudo processes from opening the database
// at path. The lock file is never removed, because two processes could then lock
// different files of the same name.
func lockFile(path string) (*os.File, error) {
	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".lock")
	f, err := fileowner.OpenFile(name, os.O_RDWR|os.O_CREATE, lockMode)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		if errors.Is(err, unix.EWOULDBLOCK) {
			err = fmt.Errorf("%s: %w", path, ErrInUse)
		}
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// inUse returns ErrInUse if another process serves the database at path or has it open.
func inUse(ctx context.Context, path string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	socket := filepath.Join(filepath.Dir(path), socketName)
	if conn, err := (&net.Dialer{}).DialContext(ctx, "unix", socket); err == nil {
		conn.Close()
		return fmt.Errorf("%s, served on %s: %w", path, socket, ErrInUse)
	}
	who := openedBy(ctx, path)
	for who != "" && lifecycle.Sleep(ctx, probeTime/20) { // commands such as status read the file for a moment
		again := openedBy(ctx, path)
		if ctx.Err() == nil { // otherwise the search was cut short
			who = again
		}
	}
	if who != "" {
		return fmt.Errorf("%s, open in %s: %w", path, who, ErrInUse)
	}
	return nil
}
