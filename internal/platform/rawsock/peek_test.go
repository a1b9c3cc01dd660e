package rawsock

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func TestDatagrams(t *testing.T) {
	for network, address := range map[string]string{"udp4": "127.0.0.1:0", "udp6": "[::1]:0"} {
		t.Run(network, func(t *testing.T) {
			if network == "udp6" {
				need.IPv6.Require(t)
			}
			socket, err := net.ListenPacket(network, address)
			check.Must(t, err)
			defer socket.Close()
			sender, err := net.Dial(network, socket.LocalAddr().String())
			check.Must(t, err)
			defer sender.Close()
			for _, text := range []string{"one", "", "too long", "last"} {
				_, err := sender.Write([]byte(text))
				check.Must(t, err)
			}
			d := NewDatagrams(socket.(*net.UDPConn), 4)
			expect := func(want string) {
				t.Helper()
				if got, err := d.Next(); string(got) != want || err != nil {
					t.Fatalf("got %q, %v, want %q", got, err, want)
				}
			}
			for _, want := range []string{"one", "", "too ", "last"} {
				expect(want)
			}
			if d.From().String() != sender.LocalAddr().String() {
				t.Errorf("from %v, want %v", d.From(), sender.LocalAddr())
			}
			d = NewDatagrams(socket.(*net.UDPConn), 4)
			check.Must(t, socket.SetReadDeadline(time.Now()))
			expect("last") // the first reader has left it in the socket, and it has arrived before the deadline
			if _, err := d.Next(); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("an empty socket: %v", err)
			}
		})
	}
}
