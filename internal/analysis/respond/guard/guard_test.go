package guard

import (
	"context"
	"encoding/json"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

func writeTrusted(t *testing.T, home, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Join(home, layout.ListsDir), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, layout.TrustedList), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestWhyProtected(t *testing.T) {
	home := t.TempDir()
	writeTrusted(t, home, "192.0.2.50\n2001:db8:7::/48\n")
	g := New(Config{
		Home:      home,
		WhiteList: func() []string { return []string{"10.9.0.0/16", "^gateway$"} },
		Machine: func(context.Context) firewall.Guard {
			return func(a netip.Addr) firewall.Protection {
				return firewall.Protection{Reason: map[string]string{"192.0.2.1": "it is a node"}[a.String()]}
			}
		},
	})
	for source, want := range map[string]string{
		"192.0.2.50":         "it is a trusted address",
		"::FFFF:c000:232":    "it is a trusted address",
		"0xc0.0.562":         "it is a trusted address",
		"2001:DB8:7:0::1%e0": "it is in the trusted network 2001:db8:7::/48",
		"10.9.1.1":           "it is in <white_list>",
		"gateway":            "it is in <white_list>",
		"127.1":              "it is a loopback address",
		"::ffff:192.0.2.1":   "it is a node",
		"192.0.2.51":         "",
		"stranger":           "",
	} {
		if got := g.WhyProtected(t.Context(), source); got != want {
			t.Errorf("%s: %q, want %q", source, got, want)
		}
	}
	writeTrusted(t, home, "192.0.2.51\n")
	if g.WhyProtected(t.Context(), "192.0.2.50") != "" || g.WhyProtected(t.Context(), "192.0.2.51") == "" {
		t.Error("a change of the list doesn't apply at once")
	}
}

func TestWhyProtected_UnreadableList(t *testing.T) {
	home := t.TempDir()
	writeTrusted(t, home, "192.0.2.50\n")
	running := New(Config{Home: home})
	running.WhyProtected(t.Context(), "192.0.2.50")
	writeTrusted(t, home, strings.Repeat("#", 2<<20))
	if running.WhyProtected(t.Context(), "192.0.2.50") == "" || running.WhyProtected(t.Context(), "192.0.2.51") != "" {
		t.Error("the last readable list isn't in use")
	}
	if got := New(Config{Home: home}).WhyProtected(t.Context(), "192.0.2.51"); !strings.Contains(got, "can't be read") {
		t.Errorf("without any list: %q", got)
	}
	if got := New(Config{Home: home}).WhyLift(t.Context(), "192.0.2.51"); got != "" {
		t.Errorf("without any list, a block is lifted because %s", got)
	}
	if running.WhyLift(t.Context(), "192.0.2.50") == "" {
		t.Error("the block of a trusted address stays")
	}
}

// rows answers every request with the same agents.
type rows []Agent

func (r rows) Query(context.Context, string) (string, error) {
	text, err := json.Marshal(r)
	return "ok " + string(text), err
}

func TestOwners(t *testing.T) {
	g := New(Config{
		Database: rows{
			{ID: 1, Reported: "2001:0DB8:0000:0000:0000:0000:0000:0001", Registered: "any"},
			{ID: 2, Reported: "10.0.0.2", Registered: "192.0.2.7/32"},
			{ID: 3, Registered: "192.0.2.0/24"},
			{ID: 4},
			{ID: 5},
		},
		ConnectsFrom: func(id agent.ID) netip.Addr {
			return map[agent.ID]netip.Addr{4: netip.MustParseAddr("::ffff:192.0.2.7")}[id]
		},
		Interfaces: func(_ context.Context, id agent.ID) ([]string, error) {
			return map[agent.ID][]string{3: {"nonsense"}, 5: {"10.0.0.5", "2001:db8::1%eth0"}}[id], nil
		},
	})
	got, err := g.Owners(t.Context(), []agent.ID{1, 2, 3, 4, 5}, "2001:db8::1", "::ffff:c000:207", "a-name")
	want := map[agent.ID]string{
		1: "it is the agent's own address",
		2: "the agent is registered with this address",
		4: "the agent connects from this address",
		5: "it is the address of one of the agent's interfaces",
	}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestOwnCheck_BoundsTheTimeForInventories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		g := New(Config{Interfaces: func(context.Context, agent.ID) ([]string, error) {
			reads++
			time.Sleep(inventoryTime / 10)
			return []string{"192.0.2.7"}, nil
		}})
		owners := func() (count int) {
			check := g.OwnCheck("192.0.2.7")
			for id := range 25 {
				if check.Why(t.Context(), Agent{ID: id}) != "" {
					count++
				}
			}
			return count
		}
		if got := []int{owners(), owners(), owners(), owners(), reads}; !cmp.Equal(got, []int{10, 20, 25, 25, 25}) {
			t.Errorf("owners in four checks, and reads: %v", got)
		}
		g.ForgetInterfaces(3)
		if owners() != 25 || reads != 26 {
			t.Errorf("%d reads after one change", reads)
		}
	})
}
