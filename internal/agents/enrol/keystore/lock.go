package keystore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
)

const (
	lockRetry   = 5 * time.Millisecond // time between attempts to get the lock
	lockTimeout = 10 * time.Second     // how long to keep trying to get the lock
)

// ErrLocked is returned when another program holds the keys lock for too long.
var ErrLocked = errors.New("another program holds the lock of client.keys")

// lockFile opens a lock file, creating it if necessary.
func lockFile(root confine.Dir, name string) (*os.File, error) {
	return root.OpenFile(name, os.O_RDONLY|os.O_CREATE, keytable.FileMode)
}

// flock acquires or converts a lock without blocking. It returns false if another
// process holds a conflicting lock.
func flock(f *os.File, how int) (bool, error) {
	for {
		switch err := unix.Flock(int(f.Fd()), how|unix.LOCK_NB); err {
		case nil:
			return true, nil
		case unix.EINTR:
		case unix.EWOULDBLOCK:
			return false, nil
		default:
			return false, os.NewSyscallError("flock", err)
		}
	}
}

// lockKeys acquires the lock on client.keys in the installation directory root.
func lockKeys(ctx context.Context, root confine.Dir) (release func(), err error) {
	f, err := lockFile(root, layout.KeysLock)
	if err != nil {
		return nil, fmt.Errorf("lock client.keys: %w", err)
	}
	for began := time.Now(); ; {
		held, err := flock(f, unix.LOCK_EX)
		if err == nil && !held && time.Since(began) > lockTimeout {
			err = ErrLocked
		}
		if err != nil {
			f.Close()
			return nil, fmt.Errorf("lock client.keys: %w", err)
		}
		if held {
			return func() { f.Close() }, nil
		}
		if !lifecycle.Sleep(ctx, lockRetry) {
			f.Close()
			return nil, context.Cause(ctx)
		}
	}
}

// presence is a shared lock on the file layout.KeysOpenLock, which shows other processes that this
// one has a Store open. [presence.alone] reports whether no other process has one open.
// Hold the lock on client.keys when calling it.
type presence struct{ f *os.File }

func openPresence(root confine.Dir) (p presence, alone bool, err error) {
	f, err := lockFile(root, layout.KeysOpenLock)
	if err != nil {
		return p, false, fmt.Errorf("open client.keys: %w", err)
	}
	p = presence{f}
	if alone, err = p.alone(); err != nil {
		f.Close()
		return p, false, fmt.Errorf("open client.keys: %w", err)
	}
	return p, alone, nil
}

func (p presence) alone() (bool, error) {
	alone, err := flock(p.f, unix.LOCK_EX)
	if err != nil {
		return false, err
	}
	_, err = flock(p.f, unix.LOCK_SH)
	return alone, err
}
