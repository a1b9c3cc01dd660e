package firewall

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/fstest"
	"time"
)

func TestNameServers(t *testing.T) {
	got := fmt.Sprint(NameServers(fstest.MapFS{
		"etc/resolv.conf":                    {Data: []byte("# nameserver 192.0.2.9\nnameserver 127.0.0.53 # 192.0.2.9\nsortlist 192.0.2.9\n")},
		"run/systemd/resolve/resolv.conf":    {Data: []byte("nameserver\t::ffff:192.0.2.1\r\nnameserver fe80::1%2")},
		"etc/systemd/resolved.conf.d/a.conf": {Data: []byte("[Resolve]\nDNS = 192.0.2.2#dns.example [2001:db8::2]:853%eth0\n")},
	}))
	if want := "[127.0.0.53 192.0.2.1 fe80::1 192.0.2.2 2001:db8::2]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSavedBlocks_EndOnTime(t *testing.T) {
	address := netip.MustParseAddr("2001:db8::1")
	savedAt := time.Now()
	saved := savedBlocks{SavedAt: savedAt, Blocks: []Block{{address.WithZone("x"), savedAt.Add(time.Hour)}}}
	for later, want := range map[time.Duration]time.Duration{
		time.Minute: 59 * time.Minute, time.Hour: 0, -24 * time.Hour: time.Hour,
	} {
		now := savedAt.Add(later)
		if got := max(saved.inForce(now)[address].Sub(now), 0); got != want {
			t.Errorf("%v later, the block has %v left, want %v", later, got, want)
		}
	}
}
