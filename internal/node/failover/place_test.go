package failover

import (
	"cmp"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

// placeOf parses words such as eth0=10.0.0.1/24 and bind=10.0.0.1.
func placeOf(text string) place {
	p := place{Version: placeFile.Version}
	for word := range strings.FieldsSeq(text) {
		if name, value, _ := strings.Cut(word, "="); name == "bind" {
			p.Bind = netip.MustParseAddr(value)
		} else {
			p.Local = append(p.Local, interfaceIP{name, netip.MustParsePrefix(value)})
		}
	}
	return p
}

func TestPlace_FollowsOnlyTheMachinesOwnAddress(t *testing.T) {
	const first = "10.0.0.1:1516"
	for name, tt := range map[string]struct{ starts, want string }{
		"a new lease":               {"eth0=10.0.0.1/24, eth0=10.9.0.2/24 eth0=2001:db8::1/64 br0=172.17.0.1/16", "10.9.0.2:1516"},
		"a renamed interface":       {"eth0=10.0.0.1/24, ens3=10.0.0.2/24", "10.0.0.2:1516"},
		"a new bind_addr":           {"bind=10.0.0.1, bind=10.0.0.2, bind=10.0.0.3", "10.0.0.3:1516"},
		"a start without a network": {"eth0=10.0.0.1/24, , eth0=10.0.0.2/24", "10.0.0.2:1516"},
		"NAT":                       {"eth0=172.17.0.2/16, eth0=172.17.0.3/16", ""},
		"a late tunnel":             {"wg0=10.0.0.1/24, eth0=192.0.2.1/24", ""},
		"a late second address":     {"eth0=10.0.0.1/24 eth0=10.0.0.2/24, eth0=10.0.0.2/24", ""},
		"two candidates":            {"eth0=10.0.0.1/24, eth0=10.0.0.2/24 eth0=10.0.0.3/24", ""},
		"a proxy in front":          {"bind=10.0.0.1, bind=127.0.0.1", ""},
	} {
		dir, err := confine.Open(t.TempDir())
		check.Must(t, err)
		saved, got := first, ""
		for start := range strings.SplitSeq(tt.starts, ",") {
			got, err = placeOf(start).follow(dir, saved, slog.New(slog.DiscardHandler), func(address string) error {
				saved = address
				return nil
			})
			check.Must(t, err)
		}
		check.Must(t, dir.Close())
		if want := cmp.Or(tt.want, first); got != want || saved != want {
			t.Errorf("%s: got %s and saved %s, want %s", name, got, saved, want)
		}
	}
}
