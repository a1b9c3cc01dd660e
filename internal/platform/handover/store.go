package handover

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/rawsock"
)

// Scope says which sockets a stopping server leaves to its successor.
type Scope int

// The scopes. Each includes the previous one.
const (
	Nothing     Scope = iota
	Ports             // a successor may come
	Connections       // a successor will come, and read what peers send meanwhile
)

// Port identifies a listening socket by its protocol and address.
type Port string

// PortOf returns the Port for the arguments of net.Listen. network begins with "tcp" or "udp".
func PortOf(network, address string) Port {
	a, err := net.ResolveTCPAddr("tcp", address)
	switch {
	case err != nil:
		return Port(network + " " + address)
	case a.IP == nil || a.IP.IsUnspecified():
		return Port(fmt.Sprintf("%s :%d", network, a.Port))
	}
	return Port(network[:len("tcp")] + " " + a.String())
}

// socket is a kept socket, which no server uses yet.
type socket struct {
	fd    int
	Port  Port            `json:"port"`
	Drops uint64          `json:"drops,omitempty"` // see UDPConn
	State json.RawMessage `json:"state,omitempty"` // only a connection has one
}

func (k socket) isConnection() bool { return k.State != nil }

func (k socket) hasUnread() bool {
	bytes, err := unix.IoctlGetInt(k.fd, unix.TIOCINQ)
	return err != nil || bytes > 0
}

// Store opens ports, and holds their sockets between two servers. The zero value is empty. With a
// nil Store, servers open their ports and keep nothing. It is safe for concurrent use.
type Store struct {
	mu    sync.Mutex
	open  map[Port]syscall.Conn // the present servers' sockets, which they may have closed
	kept  []socket
	scope Scope
	lost  int       // see TakeLost
	freed time.Time // when Retain last closed a socket

	isDataLost bool // see TakeLost
}

// freeTime is how long a closed port may stay in use. A child process that is just starting has
// copies of all descriptors.
const freeTime = time.Second

// ListenTCP returns the kept socket of a port, or else opens the port with config. Connections to a
// kept socket ignore config's keep-alive settings.
func (s *Store) ListenTCP(ctx context.Context, config net.ListenConfig, network, address string) (*net.TCPListener, error) {
	bind := func() (net.Listener, error) { return config.Listen(ctx, network, address) }
	l, _, err := listen(s, PortOf(network, address), net.FileListener, bind)
	if err != nil {
		return nil, err
	}
	return l.(*net.TCPListener), nil
}

// UDPConn is a UDP socket that may have had earlier servers.
type UDPConn struct {
	*net.UDPConn
	reported uint64 // drops that earlier servers have counted
}

// Drops is like rawsock.Drops, but counts from the end of the previous server.
func (c *UDPConn) Drops() uint64 { return max(rawsock.Drops(c.UDPConn), c.reported) - c.reported }

// ListenUDP is like ListenTCP.
func (s *Store) ListenUDP(network, address string) (*UDPConn, error) {
	bind := func() (net.PacketConn, error) { return net.ListenPacket(network, address) }
	c, drops, err := listen(s, PortOf(network, address), net.FilePacketConn, bind)
	if err != nil {
		return nil, err
	}
	return &UDPConn{c.(*net.UDPConn), drops}, nil
}

// listen returns a copy of the port's kept socket, or else calls bind. A kept socket stays in the
// Store, so that it also outlives a server that fails to start.
func listen[T any](s *Store, port Port, fromFile func(*os.File) (T, error), bind func() (T, error)) (opened T, drops uint64, err error) {
	s = cmp.Or(s, new(Store))
	s.mu.Lock()
	defer s.mu.Unlock()

	isListener := func(k socket) bool { return k.Port == port && !k.isConnection() }
	if i := slices.IndexFunc(s.kept, isListener); i >= 0 {
		drops = s.kept[i].Drops
		opened, err = reopen(s.kept[i], fromFile)
	} else {
		opened, err = bind()
	}

	for errors.Is(err, syscall.EADDRINUSE) && time.Since(s.freed) < freeTime {
		time.Sleep(freeTime / 100)
		opened, err = bind()
	}
	if err != nil {
		return opened, 0, err
	}

	if s.open == nil {
		s.open = map[Port]syscall.Conn{}
	}
	s.open[port] = any(opened).(syscall.Conn)
	return opened, drops, nil
}

// reopen returns a copy of a kept socket for package net.
func reopen[T any](k socket, fromFile func(*os.File) (T, error)) (none T, _ error) {
	fd, err := unix.FcntlInt(uintptr(k.fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return none, os.NewSyscallError("fcntl", err)
	}
	file := os.NewFile(uintptr(fd), string(k.Port))
	defer file.Close()
	return fromFile(file)
}

func (s *Store) keepLocked(c syscall.Conn, k socket) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) {
		k.fd, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
	})
	if err := cmp.Or(closed, err); err != nil {
		return err
	}
	s.kept = append(s.kept, k)
	return nil
}

// Keep makes the open ports outlive their servers, which must stop next.
func (s *Store) Keep(scope Scope) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scope = scope
	for port, c := range s.open {
		k := socket{Port: port}
		if udp, ok := c.(*net.UDPConn); ok {
			k.Drops = rawsock.Drops(udp)
		}
		_ = s.keepLocked(c, k) // it fails for a port that its server has closed
	}
	clear(s.open)
}

// Scope returns which sockets a stopping server leaves to its successor.
func (s *Store) Scope() Scope {
	if s == nil {
		return Nothing
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.scope
}

// KeepConn keeps a connection to a port, with the state that the successor needs. The caller then
// closes conn.
func (s *Store) KeepConn(port Port, conn *net.TCPConn, state json.RawMessage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keepLocked(conn, socket{Port: port, State: state}) != nil {
		s.lost++
		s.isDataLost = true
	}
}

// TakeConns passes the kept connections of a port to adopt, which then owns them.
func (s *Store) TakeConns(port Port, adopt func(conn *net.TCPConn, state json.RawMessage)) (err error) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	taken := s.removeLocked(func(k socket) bool { return k.Port == port && k.isConnection() })
	s.mu.Unlock()
	for _, k := range taken {
		conn, failure := reopen(k, net.FileConn)
		_ = unix.Close(k.fd)
		if tcp, ok := conn.(*net.TCPConn); ok {
			adopt(tcp, k.State)
		}
		err = cmp.Or(err, failure)
	}
	return err
}

func (s *Store) removeLocked(matches func(socket) bool) (removed []socket) {
	var rest []socket
	for _, k := range s.kept {
		if matches(k) {
			removed = append(removed, k)
		} else {
			rest = append(rest, k)
		}
	}
	s.kept = rest
	return removed
}

// closeLocked closes the kept sockets that match, and reports whether there were any.
func (s *Store) closeLocked(matches func(socket) bool) bool {
	removed := s.removeLocked(matches)
	for _, k := range removed {
		if k.isConnection() {
			s.lost++
			s.isDataLost = s.isDataLost || k.hasUnread()
		}
		_ = unix.Close(k.fd)
	}
	return removed != nil
}

// Retain closes the kept sockets of all other ports.
func (s *Store) Retain(ports []Port) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closeLocked(func(k socket) bool { return !slices.Contains(ports, k.Port) }) {
		s.freed = time.Now()
	}
}

// Settle ends a restart, once the new servers have opened their ports. From now on a port closes
// with its server. Connections to these ports stay for TakeConns.
func (s *Store) Settle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scope = Nothing
	s.closeLocked(func(k socket) bool { return !k.isConnection() || s.open[k.Port] == nil })
}

// Close closes all kept sockets.
func (s *Store) Close() { s.Retain(nil) }

// HasConns reports whether the Store holds connections.
func (s *Store) HasConns() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.kept, socket.isConnection)
}

// TakeLost returns how many connections were closed since its last call, and whether any had unread data.
func (s *Store) TakeLost() (lost int, isDataLost bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	lost, s.lost = s.lost, 0
	isDataLost, s.isDataLost = s.isDataLost, false
	return lost, isDataLost
}
