package handover

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/shortdir"
)

func listenAt(t *testing.T, s *Store, address string) *net.TCPListener {
	t.Helper()
	l, err := s.ListenTCP(t.Context(), net.ListenConfig{}, "tcp4", address)
	check.Must(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

func TestStore_ClosesPorts(t *testing.T) {
	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	for name, c := range map[string]struct {
		next     func(*Store)
		wantOpen bool
	}{
		"the same port":           {func(s *Store) { s.Retain([]Port{PortOf("tcp", address)}) }, true},
		"another port":            {func(s *Store) { s.Retain([]Port{PortOf("tcp", "127.0.0.1:1")}) }, false},
		"a start that is retried": {func(s *Store) { listenAt(t, s, address).Close() }, true},
		"no server":               {(*Store).Settle, false},
		"a later stop": {func(s *Store) {
			defer listenAt(t, s, address).Close()
			s.Settle()
		}, false},
	} {
		s := new(Store)
		first := listenAt(t, s, address)
		s.Keep(Ports)
		first.Close()
		c.next(s)
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != c.wantOpen {
			t.Errorf("%s: dial: %v", name, err)
		}
		s.Close()
	}
}

func TestStore_CountsDropsOnce(t *testing.T) {
	s := new(Store)
	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	defer s.Close()
	first, err := s.ListenUDP("udp4", address)
	check.Must(t, err)
	check.Must(t, first.SetReadBuffer(1))
	overflows := func(c *UDPConn) func() bool {
		return func() bool {
			c.WriteTo(make([]byte, 1000), c.LocalAddr())
			return c.Drops() >= 100
		}
	}
	check.Eventually(t, "drops", overflows(first))
	s.Keep(Ports)
	first.Close()
	second, err := s.ListenUDP("udp4", address)
	check.Must(t, err)
	defer second.Close()
	if n := second.Drops(); n >= 100 {
		t.Errorf("the second server begins with %d drops", n)
	}
	check.Eventually(t, "new drops", overflows(second))
}

func TestParcel_ThroughHolder(t *testing.T) {
	const count = perMessage + 7
	old := new(Store)
	next := new(Store)
	path := filepath.Join(shortdir.New(t), "holder")
	l := listenAt(t, nil, "127.0.0.1:0")
	for i := range count {
		client, err := net.Dial("tcp", l.Addr().String())
		check.Must(t, err)
		fmt.Fprint(client, i)
		client.Close()
		conn, err := l.AcceptTCP()
		check.Must(t, err)
		old.KeepConn("port", conn, fmt.Append(nil, i))
		conn.Close()
	}
	release, err := Hold(path)
	check.Must(t, err)
	defer release()
	check.Must(t, old.Export(func(parcel *os.File) error {
		_, err := Swap(path, parcel)
		return err
	}))
	parcel, err := Swap(path, nil)
	check.Must(t, err)
	check.Must(t, next.Import(parcel))
	if flags, _ := unix.FcntlInt(uintptr(next.kept[0].fd), unix.F_GETFD, 0); flags&unix.FD_CLOEXEC == 0 {
		t.Error("child processes would inherit the sockets")
	}
	intact := 0
	check.Must(t, next.TakeConns("port", func(conn *net.TCPConn, state json.RawMessage) {
		defer conn.Close()
		if text, _ := io.ReadAll(conn); string(text) == string(state) {
			intact++
		}
	}))
	if intact != count {
		t.Errorf("%d of %d connections have arrived with their data", intact, count)
	}
}

func FuzzReadList(f *testing.F) {
	f.Add(`{"version":1,"sockets":[{"port":"tcp4 :1514","state":{}}]}`)
	f.Add(`{"version":1,"sockets":[{},{}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if sockets, err := readList(strings.NewReader(text), 1); err == nil && len(sockets) != 1 {
			t.Errorf("%d sockets for one descriptor", len(sockets))
		}
	})
}
