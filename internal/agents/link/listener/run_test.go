package listener

import (
	"net"
	"testing"

	"testudo/internal/testkit/check"
)

// The kernel picks a TCP port without regard to UDP. About one in sixty of its picks is
// among the ports that this test occupies.
func TestListen_PortZeroIsFreeForBothProtocols(t *testing.T) {
	for range 500 {
		other, err := net.ListenPacket("udp4", "127.0.0.1:0")
		check.Must(t, err)
		defer other.Close()
	}
	for range 500 {
		l := &Listener{c: Config{Address: "127.0.0.1:0", TCP: true, UDP: true}, kill: func() {}}
		check.Must(t, l.listen())
		if tcp, udp := l.tcp.Addr().String(), l.udp.conn.LocalAddr().String(); tcp != udp {
			t.Errorf("TCP is at %s, UDP at %s", tcp, udp)
		}
		l.Close()
	}
}
