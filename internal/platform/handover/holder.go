package handover

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/unixsock"
)

// swapTime limits one exchange with a holder.
const swapTime = 10 * time.Second

// Hold holds a parcel between two processes, which call Swap with the same path. release discards
// the parcel and removes the socket.
func Hold(path string) (release func(), err error) {
	listener, err := unixsock.Listen(path, 0o600)
	if err != nil {
		return nil, err
	}
	var serving sync.WaitGroup
	var held *os.File
	serving.Go(func() {
		for {
			conn, err := listener.AcceptUnix()
			if err != nil {
				return
			}
			held = answerSwap(conn, held)
		}
	})
	return func() {
		_ = listener.Close()
		serving.Wait()
		held.Close()
	}, nil
}

// answerSwap returns the parcel to hold from now on.
func answerSwap(conn *net.UnixConn, held *os.File) *os.File {
	defer conn.Close()
	given, err := receive(conn)
	if err != nil { // a probe sends nothing
		return held
	}
	_ = send(conn, held) // the client reports the failure
	held.Close()
	return given
}

// Swap gives a parcel to the holder at path, and returns the holder's previous parcel. Either may
// be nil. The caller closes both.
func Swap(path string, parcel *os.File) (*os.File, error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: path})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := send(conn, parcel); err != nil {
		return nil, err
	}
	return receive(conn)
}

func send(conn *net.UnixConn, parcel *os.File) error {
	var control []byte
	if parcel != nil {
		control = unix.UnixRights(int(parcel.Fd()))
	}
	_, _, err := conn.WriteMsgUnix([]byte{0}, control, nil)
	return err
}

func receive(conn *net.UnixConn) (parcel *os.File, _ error) {
	_ = conn.SetReadDeadline(time.Now().Add(swapTime))
	control := make([]byte, unix.CmsgLen(4)) // the kernel discards further descriptors
	n, size, _, _, err := conn.ReadMsgUnix(make([]byte, 1), control)
	if n <= 0 {
		return nil, errors.Join(io.ErrUnexpectedEOF, err)
	}
	if fds := descriptorsIn(control[:size]); len(fds) > 0 {
		parcel = os.NewFile(uintptr(fds[0]), "parcel")
	}
	return parcel, nil
}
