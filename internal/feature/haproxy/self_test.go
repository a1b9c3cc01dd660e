package haproxy

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

func lookup(_ context.Context, _, name string) ([]netip.Addr, error) {
	if address, ok := map[string]string{"lb.example": "::ffff:10.0.0.9", "own-name": "127.0.1.1"}[name]; ok {
		return []netip.Addr{netip.MustParseAddr(address)}, nil
	}
	return nil, errors.New("no such host")
}

func TestIsSelf(t *testing.T) {
	wildcard, specific := []bind{{Port: 1514}, {Address: "10.0.0.77", Port: 443}}, []bind{{Address: "ipv4@10.0.0.9", Port: 1500, LastPort: 1514}}
	for _, tt := range []struct {
		binds       []bind
		port        int
		self, other string
	}{
		{wildcard, 1514, "127.0.0.1 127.9.9.9 127.1 ::1 [::1] ::ffff:127.0.0.1 0.0.0.0 0 :: LocalHost. a.localhost ip6-loopback 10.0.0.9 lb.example 10.0.0.77", "10.0.0.1 own-name 127.example unknown"},
		{wildcard, 1515, "", "127.0.0.1 10.0.0.9"},
		{specific, 1514, "10.0.0.9 LB.example 0.0.0.0", "127.0.0.1 localhost 10.0.0.8"},
		{[]bind{{Address: "::", Port: 1514}, {Address: "*", Port: 1514}}, 1514, "::1 10.0.0.9", "10.0.0.1"},
	} {
		h := New(Config{Settings: &config.HAProxy{Address: "lb.example"}, Lookup: lookup})
		m := h.newMachine(t.Context(), proxy{hasBind: true, binds: tt.binds}, 1514)
		for want, addresses := range map[bool]string{true: tt.self, false: tt.other} {
			for address := range strings.FieldsSeq(addresses) {
				if m.isSelf(t.Context(), address, tt.port, true) != want {
					t.Errorf("%s port %d with %v: want %v", address, tt.port, tt.binds, want)
				}
			}
		}
	}
}

func TestIsSelf_OnTheMastersMachine(t *testing.T) {
	m := New(Config{Settings: &config.HAProxy{Address: "localhost"}, Lookup: lookup}).newMachine(t.Context(), proxy{}, 1514)
	if !m.isSelf(t.Context(), "own-name", 1514, true) {
		t.Error("the machine's name isn't recognised")
	}
	interfaces, err := net.InterfaceAddrs()
	check.Must(t, err)
	for _, a := range interfaces {
		ip := a.(*net.IPNet).IP
		if !m.isSelf(t.Context(), ip.String(), 1514, true) || m.isSelf(t.Context(), ip.String(), 1514, false) != ip.IsLoopback() {
			t.Errorf("%v must get no new server, and lose an existing one only if it is loopback", ip)
		}
	}
}

func TestNoNewServerWhileDNSTimesOut(t *testing.T) {
	silent := func(context.Context, string, string) ([]netip.Addr, error) {
		return nil, &net.DNSError{IsTimeout: true}
	}
	h := New(Config{Settings: &config.HAProxy{Address: "10.0.0.9"}, Lookup: silent})
	p := proxy{servers: []Server{{Name: "old", Address: "old.example"}}}
	nodes, looping, err := h.avoidSelf(t.Context(), p, []Node{{"old", "old.example"}, {"new", "lb.example"}, {"plain", "192.0.2.77"}}, 1514)
	if len(nodes) != 2 || looping != nil || err == nil || !strings.Contains(err.Error(), "new (lb.example, until DNS answers)") {
		t.Errorf("servers for %v, removed %v, error %v", nodes, looping, err)
	}
}

func TestNoServerIsHAProxyItself(t *testing.T) {
	eachVersion(t, func(t *testing.T, major int) {
		w := newWorld(t, major)
		w.nodes = []Node{{"m", "127.0.0.1"}, {"moved", "localhost"}, {"gone", "::1"}}
		w.configure()
		w.nodes = []Node{{"m", "127.0.0.1"}, {"moved", "10.0.0.2"}, {"proxied", "10.0.0.9"}}
		w.start()
		w.want(3*time.Minute, "1 reloads map[moved:0]")
		w.wantCondition("no server for m (127.0.0.1), proxied (10.0.0.9)")
		w.after(0, func() {
			w.conf["backends/b/servers/m"] = object{"name": "m", "address": "127.0.0.1", "port": 1601}
			w.conf["backends/b/servers/proxied"] = object{"name": "proxied", "address": "10.0.0.3"}
		})
		w.want(3*time.Minute, "1 reloads map[m:0 moved:0 proxied:0]")
		w.wantCondition("")
	})
}

// HAProxy may run in a container on 10.0.0.9, where a node listens on the frontend's port.
func TestServerOnTheAPIsMachine_StaysUnlessItLoops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 3)
		w.nodes = []Node{{"m", "10.0.0.9"}}
		w.configure().start()
		w.want(10*time.Minute, "0 reloads map[m:0]")
		w.after(0, func() { w.connect("m", 30); w.silent = "m" })
		w.after(seconds(w.set.Frequency), func() { w.silent = "" }) // the node has reported its agents late
		w.want(10*time.Minute, "0 reloads map[m:30]")
		w.wantCondition("")

		w.after(0, func() { w.silent = "m" })
		w.want(3*time.Minute, "1 reloads map[]")
		w.wantCondition("no server for m (10.0.0.9)")
		w.after(0, func() { w.conf["backends/b/servers/m"] = object{"name": "m", "address": "10.0.0.9"} })
		w.want(10*time.Minute, "1 reloads map[m:0]")
		w.wantCondition("")
	})
}

func TestKeepsGlobalAndDefaults(t *testing.T) {
	eachVersion(t, func(t *testing.T, major int) {
		w := newWorld(t, major, "m")
		const sections = "defaults a\ndefaults z from a\nlisten stats from a\n"
		w.text += "\thard-stop-after 1s\n" + sections
		w.start()
		w.want(time.Minute, "1 reloads map[m:0]")
		if want := "# global\nglobal # of the site\n  hard-stop-after 120000ms\n  tune.bufsize 32768\n" + sections; w.text != want {
			t.Errorf("got %q, want %q", w.text, want)
		}
		if w.conf["backends/b"]["from"] != "z" || w.conf["frontends/b_front"]["from"] != "z" {
			t.Errorf("the new sections don't name their defaults: %v", w.conf)
		}
		if name := defaultsToName(sections + "frontend f\n"); name != "" {
			t.Errorf("a new section names %q, which another inherits silently", name)
		}
	})
}

func TestServersDontWaitForHardStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 3, "m")
		w.refuse = "POST configuration/raw"
		w.start()
		w.want(3*time.Minute, "1 reloads map[m:0]")
		w.wantCondition("POST configuration/raw")
	})
}

func FuzzWithHardStop(f *testing.F) {
	f.Add(globalText + "hard-stop-after 5\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		once, ok := withHardStop(text, time.Minute)
		if twice, _ := withHardStop(once, time.Minute); ok && twice != once {
			t.Errorf("%q became %q", once, twice)
		}
	})
}
