package unixsock

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"testudo/internal/platform/fileowner"
)

// maxPath is the maximum length of a socket path: 107 bytes on Linux.
const maxPath = len(syscall.RawSockaddrUnix{}.Path) - 1

// probeTimeout limits the dial that checks whether a process serves an existing socket
// file.
const probeTimeout = time.Second

// Named is a socket with a name in the file system. Other processes can delete or
// replace that file.
type Named interface {
	// Path returns the path of the socket file.
	Path() string
	// Check returns nil if the path still refers to this socket, or if the socket is
	// closed. It returns ErrVanished if no process listens there, and ErrInUse or
	// ErrForeign if another process has taken the path.
	Check() error
	// Renew binds a new socket to the path, even if another process has taken it.
	Renew() error
}

// socketFile tracks the file of a socket.
type socketFile struct {
	path    string
	network string
	mode    fs.FileMode

	mu       sync.Mutex // guards id, released and the fields of the struct that embeds socketFile
	id       fs.FileInfo
	released bool
}

// Path returns the path of the socket file.
func (f *socketFile) Path() string { return f.path }

// Check implements Named.
func (f *socketFile) Check() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.released || f.isOurs() {
		return nil
	}
	if err := checkFree(f.path, f.network); err != nil {
		return err
	}
	return ErrVanished
}

func (f *socketFile) isOurs() bool {
	now, err := os.Lstat(f.path)
	return err == nil && os.SameFile(now, f.id)
}

// release removes the file, unless another socket has replaced it.
func (f *socketFile) release() error {
	isOurs := !f.released && f.isOurs()
	f.released = true
	if !isOurs {
		return nil
	}
	return removeIfThere(f.path)
}

// claim binds a new socket, unless another process listens at its path.
func claim(socket Named) error {
	err := socket.Check()
	if errors.Is(err, ErrVanished) {
		err = socket.Renew()
	}
	if err != nil {
		return fmt.Errorf("listen on socket %s: %w", socket.Path(), err)
	}
	return nil
}

// bind creates a socket under a temporary name, sets its mode and owner, and then
// renames it to f.path. The caller must hold f.mu.
func bind[S io.Closer](f *socketFile, listen func(network string, at *net.UnixAddr) (S, error)) (none S, err error) {
	switch {
	case f.released:
		return none, net.ErrClosed
	case len(f.path) > maxPath:
		return none, fmt.Errorf("%w: %d bytes, limit %d", ErrPathTooLong, len(f.path), maxPath)
	}
	tmp := filepath.Join(filepath.Dir(f.path), ".s"+rand.Text()[:8])
	tmp = tmp[:min(len(tmp), maxPath)]
	socket, err := listen(f.network, &net.UnixAddr{Name: tmp, Net: f.network})
	if err != nil {
		return none, bindError(err, f.path)
	}
	id, err := install(tmp, f.path, f.mode)
	if err != nil {
		socket.Close()
		return none, err
	}
	f.id = id
	return socket, nil
}

func bindError(err error, path string) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("this account can't create files in %s: make it the directory's owner (chown): %w", filepath.Dir(path), syscall.EACCES)
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err // unwrap it: the OpError's text would show the temporary path
	}
	return err
}

// install sets the mode and owner of the socket file tmp and renames it to path. If
// that fails, it removes tmp.
func install(tmp, path string, mode fs.FileMode) (id fs.FileInfo, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, removeIfThere(tmp))
		}
	}()
	if err := os.Chmod(tmp, mode); err != nil {
		return nil, err
	}
	if err := fileowner.AdoptSocket(tmp); err != nil {
		return nil, err
	}
	if id, err = os.Lstat(tmp); err != nil {
		return nil, err
	}
	return id, os.Rename(tmp, path)
}

// CheckPath checks whether a socket could be created at path. It returns the error that
// Listen would return if the path is too long or already taken. network is "unix" or
// "unixgram".
func CheckPath(path, network string) error {
	if len(path) > maxPath {
		return fmt.Errorf("%w: %d bytes, limit %d", ErrPathTooLong, len(path), maxPath)
	}
	return checkFree(path, network)
}

// checkFree returns nil if path doesn't exist or is a socket on which no process
// listens.
func checkFree(path, network string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info.Mode().Type() != fs.ModeSocket {
		return ErrNotSocket
	}
	conn, err := net.DialTimeout(network, path, probeTimeout)
	if err == nil {
		conn.Close()
		return ErrInUse
	}
	if errors.Is(err, syscall.EPROTOTYPE) { // a live socket of another type
		return ErrInUse
	}
	// If the connection is refused, the file is stale and the path is free. A full backlog
	// or a timeout means that a process is listening.
	if errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, os.ErrDeadlineExceeded) {
		return ErrInUse
	}
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w%s, which this account may not use: stop any program that serves it, then remove the file as root (rm %s)",
			ErrForeign, ownerOf(info), path)
	}
	return fmt.Errorf("check whether a process listens there: %w", err)
}

// ownerOf returns the name of the file's owner, prefixed with ", " for use in an error
// message. It returns "" if the owner is unknown.
func ownerOf(info fs.FileInfo) string {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return ""
	}
	id := strconv.Itoa(int(stat.Uid))
	if u, err := user.LookupId(id); err == nil {
		return ", " + u.Username
	}
	return ", number " + id
}

func removeIfThere(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
