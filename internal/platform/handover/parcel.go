package handover

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// This file packs all kept sockets into one descriptor
// (docs/internals/formats.md#the-parcel-of-sockets).

const (
	// MaxConns is how many connections a server may keep. With Linux's default buffer size, a parcel
	// has room for these and for thousands of further sockets.
	MaxConns = 50_000

	parcelVersion = 1
	perMessage    = 253 // Linux's limit of descriptors
	parcelBuffer  = 1 << 20
	maxListBytes  = 1 << 30
)

// packingList describes the sockets of a parcel, in their order.
type packingList struct {
	Version int      `json:"version"`
	Sockets []socket `json:"sockets"`
}

// Export packs the kept sockets, if there are any, and passes the parcel to deliver. It empties the
// Store if that succeeds.
func (s *Store) Export(deliver func(parcel *os.File) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.kept) == 0 {
		return nil
	}

	// Unlike a stream, a datagram socket reports no hang-up, at which systemd would discard it.
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socketpair", err)
	}
	defer unix.Close(ends[0])
	parcel := os.NewFile(uintptr(ends[1]), "parcel")
	defer parcel.Close()

	if err := pack(ends[0], s.kept); err != nil {
		return fmt.Errorf("pack %d sockets: %w", len(s.kept), err)
	}
	if err := deliver(parcel); err != nil {
		return err
	}

	for _, k := range s.kept {
		_ = unix.Close(k.fd)
	}
	s.kept = nil
	return nil
}

func pack(to int, sockets []socket) error {
	fd, err := unix.MemfdCreate("sockets", unix.MFD_CLOEXEC)
	if err != nil {
		return err
	}
	list := os.NewFile(uintptr(fd), "packing list")
	defer list.Close()
	if err := json.NewEncoder(list).Encode(packingList{parcelVersion, sockets}); err != nil {
		return err
	}

	fds := make([]int, 0, 1+len(sockets))
	fds = append(fds, fd)
	for _, k := range sockets {
		fds = append(fds, k.fd)
	}

	_ = unix.SetsockoptInt(to, unix.SOL_SOCKET, unix.SO_SNDBUF, parcelBuffer) // the kernel may grant less
	for some := range slices.Chunk(fds, perMessage) {
		if err := unix.Sendmsg(to, []byte{0}, unix.UnixRights(some...), nil, unix.MSG_DONTWAIT); err != nil {
			return err
		}
	}
	return nil
}

// Import moves the sockets of a parcel into the Store, and closes the parcel. Other copies of the
// parcel are empty afterwards, also after an error.
func (s *Store) Import(parcel *os.File) error {
	defer parcel.Close()
	fds := unpack(int(parcel.Fd()))
	if len(fds) == 0 {
		return nil
	}

	list := os.NewFile(uintptr(fds[0]), "packing list")
	defer list.Close()
	fds = fds[1:]
	sockets, err := readList(io.NewSectionReader(list, 0, maxListBytes), len(fds))
	if err != nil {
		for _, fd := range fds {
			_ = unix.Close(fd)
		}
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for i, k := range sockets {
		k.fd = fds[i]
		s.kept = append(s.kept, k)
	}
	return nil
}

func unpack(from int) (fds []int) {
	control := make([]byte, unix.CmsgSpace(4*perMessage))
	for {
		_, size, _, _, err := unix.Recvmsg(from, make([]byte, 1), control, unix.MSG_DONTWAIT|unix.MSG_CMSG_CLOEXEC)
		if err != nil {
			return fds
		}
		fds = append(fds, descriptorsIn(control[:size])...)
	}
}

// descriptorsIn returns the descriptors of a control message that the kernel has written.
func descriptorsIn(control []byte) (fds []int) {
	if messages, _ := unix.ParseSocketControlMessage(control); len(messages) > 0 {
		fds, _ = unix.ParseUnixRights(&messages[0])
	}
	return fds
}

func readList(r io.Reader, count int) ([]socket, error) {
	var list packingList
	switch err := json.NewDecoder(r).Decode(&list); {
	case err != nil:
		return nil, fmt.Errorf("read the list of sockets: %w", err)
	case list.Version != parcelVersion:
		return nil, fmt.Errorf("the list of sockets has the unknown format %d", list.Version)
	case len(list.Sockets) != count:
		return nil, errors.New("sockets are missing; the limit of open files may be too low")
	}
	return list.Sockets, nil
}
