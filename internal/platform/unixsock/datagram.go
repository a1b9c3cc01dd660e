package unixsock

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"syscall"
	"time"
)

// maxUnread bounds the replaced sockets that wait for a stalled reader.
const maxUnread = 8

var errUnread = errors.New("too many replaced sockets still have unread datagrams")

// Datagrams is a datagram socket with a name in the file system. It implements Named.
type Datagrams struct {
	socketFile
	sockets []*net.UnixConn // the last one is bound to the path; the others were replaced but may hold unread datagrams
}

// ListenDatagrams makes a datagram socket at path, in the same way as Listen.
func ListenDatagrams(path string, mode fs.FileMode, uid, gid int) (*Datagrams, error) {
	d := &Datagrams{socketFile: socketFile{path: path, network: "unixgram", mode: mode, uid: uid, gid: gid}}
	if err := claim(d); err != nil {
		return nil, err
	}
	return d, nil
}

// Renew implements Named. Connected senders get an error and have to connect again.
// The datagrams that they have sent are still read.
func (d *Datagrams) Renew() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.sockets) > maxUnread {
		return errUnread
	}
	socket, err := bind(&d.socketFile, net.ListenUnixgram)
	if err != nil {
		return err
	}
	d.retire()
	d.sockets = append(d.sockets, socket)
	return nil
}

// retire makes sends to the newest socket fail and wakes its reader. d.mu is held.
func (d *Datagrams) retire() {
	if len(d.sockets) > 0 {
		// Both fail only on a closed socket.
		socket := d.sockets[len(d.sockets)-1]
		_ = socket.CloseRead()
		_ = socket.SetReadDeadline(time.Unix(1, 0))
	}
}

// Serve calls read with the socket, and again after each Renew, until ctx ends or read
// fails. Then it closes d.
//
// A read that fails with os.ErrDeadlineExceeded means that the socket accepts no more
// datagrams. The function should then read the remaining ones and return nil.
func (d *Datagrams) Serve(ctx context.Context, read func(*net.UnixConn) error) (err error) {
	defer func() { err = errors.Join(err, d.Close()) }()
	defer context.AfterFunc(ctx, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		_ = d.release() // if the file can't be removed, the next start replaces it
		d.retire()
	})()
	for socket := d.next(nil); socket != nil; socket = d.next(socket) {
		if err := read(socket); err != nil {
			return err
		}
	}
	return nil
}

// next closes the drained socket done and returns the next socket, or nil if there is
// none.
func (d *Datagrams) next(done *net.UnixConn) *net.UnixConn {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.sockets) > 0 && d.sockets[0] == done {
		done.Close()
		d.sockets = d.sockets[1:]
	}
	if len(d.sockets) == 0 {
		return nil
	}
	return d.sockets[0]
}

// Each calls take with every datagram, truncated to limit bytes, until ctx ends. Then
// it closes d. A datagram is valid only during the call.
func (d *Datagrams) Each(ctx context.Context, limit int, take func([]byte)) error {
	buffer := make([]byte, limit)
	return d.Serve(ctx, func(socket *net.UnixConn) error {
		for {
			n, err := socket.Read(buffer)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				n, err = readNow(socket, buffer)
			}
			switch {
			case ctx.Err() != nil, errors.Is(err, net.ErrClosed), errors.Is(err, syscall.EAGAIN):
				return nil //nolint:nilerr // the socket was closed or is drained
			case err != nil:
				return err
			}
			take(buffer[:n])
		}
	})
}

// readNow reads a datagram, ignoring the deadline. It returns EAGAIN if none is
// waiting.
func readNow(socket *net.UnixConn, buffer []byte) (n int, err error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	closed := raw.Control(func(fd uintptr) { n, err = syscall.Read(int(fd), buffer) })
	return n, errors.Join(closed, err)
}

// Close closes the socket and removes its file, unless another socket has replaced that
// file. Later calls do nothing.
func (d *Datagrams) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	err := d.release()
	for _, socket := range d.sockets {
		err = errors.Join(err, socket.Close())
	}
	d.sockets = nil
	return err
}
