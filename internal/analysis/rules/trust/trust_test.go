package trust

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"testudo/internal/analysis/rules/list"
)

func TestParseNetwork(t *testing.T) {
	for text, want := range map[string]string{
		"192.0.2.50":           "192.0.2.50/32",
		"::ffff:192.0.2.0/120": "192.0.2.0/24",
		"2001:DB8::/32":        "2001:db8::/32",
		"10.0.0.0/8":           "10.0.0.0/8",
		"fd00::/8":             "fd00::/8",
		"0.0.0.0/0":            "too wide",
		"::/0":                 "too wide",
		"::ffff:0:0/96":        "too wide",
		"10.0.0.0/7":           "too wide",
		"198.0.0.0/8":          "too wide",
		"2000::/3":             "too wide",
		"10.1.2.3/8":           "write 10.1.2.3 for the address, or 10.0.0.0/8",
		"127.0.0.1":            "local proxy",
		"0.0.0.0":              "no machine's",
		"::/64":                "no machine's",
		"::ffff:0:0/90":        "no address or network",
		"fe80::1%eth0":         "no address or network",
		"scanner":              "no address or network",
	} {
		network, err := ParseNetwork(text)
		if err == nil && network.String() != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, %v; want %s", text, network, err, want)
		}
	}
}

func TestParse_LinesWrittenByHand(t *testing.T) {
	l := Parse("# ours\n192.0.2.50\n192.0.2.0/24:the office\n0.0.0.0/0:\n2001:db8::1\n2001:db8:1::/48:\n\"2001:db8::2\":x\n")
	for address, want := range map[string]string{
		"192.0.2.50": "192.0.2.50", "::ffff:192.0.2.9": "192.0.2.0/24", "2001:db8::1": "2001:db8::1",
		"2001:db8:1::9": "2001:db8:1::/48", "2001:db8::2": "2001:db8::2", "198.51.100.1": "", "2001:db8::3": "",
	} {
		e, isTrusted := l.Find(netip.MustParseAddr(address))
		if isTrusted != (want != "") || isTrusted && e.Address() != want {
			t.Errorf("%s: found %v, want %q", address, e, want)
		}
	}
	if len(l.Mistakes) != 1 || l.Mistakes[0].Line != 4 || l.Entries[1].Reason != "the office" {
		t.Errorf("mistakes %v, entries %v", l.Mistakes, l.Entries)
	}
}

func TestParse_Bound(t *testing.T) {
	var text strings.Builder
	for i := range 3 * MaxEntries {
		fmt.Fprintf(&text, "10.0.%d.%d\n", i/256, i%256)
	}
	if l := Parse(text.String()); len(l.Entries) != MaxEntries || len(l.Mistakes) != MaxEntries {
		t.Errorf("%d entries, %d mistakes", len(l.Entries), len(l.Mistakes))
	}
}

// FuzzWith checks that an entry survives any list and any texts, also for readers of CDB lists.
func FuzzWith(f *testing.F) {
	f.Add("", "alice", "Our scanner")
	f.Add("version:1\n\"2001:db8::/32\":\"x\"\n0.0.0.0/0", `a|"b`, "100% \"ours\"\n0.0.0.0/1:|x")
	f.Fuzz(func(t *testing.T, text, author, reason string) {
		if !utf8.ValidString(author) || !utf8.ValidString(reason) || len(text+author+reason) > 4096 {
			return
		}
		want := Entry{netip.MustParsePrefix("2001:db8::/32"), reason, author, time.Unix(1700000000, 0).UTC()}
		others := len(Parse(Without(text, want.Network)).Entries)
		entries := Parse(With(text, want)).Entries
		if len(entries) != others+1 || entries[others] != want {
			t.Errorf("entries %v, want %d and %v", entries, others, want)
		}
		if _, ok := list.Parse(With("", want)).GetAddress("2001:db8::1"); !ok {
			t.Errorf("%q is no CDB list", With("", want))
		}
	})
}
