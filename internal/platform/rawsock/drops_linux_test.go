package rawsock

import (
	"net"
	"testing"
)

func TestDrops(t *testing.T) {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if n := Drops(conn); n != 0 {
		t.Errorf("%d drops before the first datagram", n)
	}
	if err := conn.SetReadBuffer(1); err != nil { // the kernel raises this to its minimum
		t.Fatal(err)
	}
	sender, err := net.DialUDP("udp4", nil, conn.LocalAddr().(*net.UDPAddr))
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	const sent = 100
	for range sent {
		if _, err := sender.Write(make([]byte, 1000)); err != nil {
			t.Fatal(err)
		}
	}
	if n := Drops(conn); n == 0 || n >= sent {
		t.Errorf("%d drops of %d datagrams that nobody read", n, sent)
	}
}
