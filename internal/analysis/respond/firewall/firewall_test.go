package firewall

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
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

// Neither an unreadable file nor a doubt about the protected addresses ends a saved block.
func TestLoad_KeepsBlocksThroughReadErrors(t *testing.T) {
	doubted, trusted := netip.MustParseAddr("203.0.113.8"), netip.MustParseAddr("203.0.113.9")
	guard := func(a netip.Addr) Protection { return Protection{Reason: "a reason", IsDoubt: a == doubted} }
	c := Config{Home: t.TempDir(), Guard: func(context.Context) Guard { return guard }, Log: check.NewLog().Logger()}
	path := filepath.Join(c.Home, layout.FirewallBlocks)
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
	until := time.Now().Add(time.Hour)
	(&server{c: c, blocks: map[netip.Addr]time.Time{doubted: until, trusted: until}}).save()

	check.Must(t, os.Rename(path, path+".aside"), os.Symlink(path, path))
	s := &server{c: c, blocks: map[netip.Addr]time.Time{}}
	s.load(t.Context())
	if !s.isUnloaded {
		t.Fatal("the unreadable file counts as empty")
	}
	check.Must(t, os.Rename(path+".aside", path))
	s.save()
	s.load(t.Context())
	if len(s.blocks) != 1 || s.blocks[doubted].IsZero() || s.isUnloaded {
		t.Errorf("got the blocks %v", s.blocks)
	}
}
