package list

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
)

func TestRead_Blocklists(t *testing.T) {
	for _, test := range []struct{ text, keys, says string }{
		{
			"; Updated: today\n192.0.2.0/25 ; see: x\n  2001:db8::/32\t# v6\n::1\n198.51.100.7\t9\n",
			"192.0.2.0/25 198.51.100.7 2001:db8::/32 ::1", "",
		},
		{"# From: x\nbad.example\n" + strings.Repeat("a", 32), strings.Repeat("a", 32) + " bad.example", ""},
		{"a:1\n192.0.2.1\n2001:db8::/32:lab\n2001:db8::1:\n", "192.0.2.1 2001:db8::/32 2001:db8::1 a", ""},
		{"192.0.2.1 - 192.0.2.9\n0.0.0.0 bad.example\n192.0.2.300\nForbidden\n", "", "4 such lines"},
		{"192.0.2.0/33:\n", "192.0.2.0/33", "no valid network"},
		{"a:1\n2001:db8::1:bad\n", "2001:db8::1:bad a", "counts as an IPv6 address"},
		// Lists in Wazuh's form keep their keys.
		{"#a:1\n;b:2\nc:3\nbad.example\n", "#a ;b c", "left out"},
		{"#a:1\n", "#a", ""},
		{"192.0.2.1#53:dns\n192.0.2.2:80\n", "192.0.2.1#53 192.0.2.2", ""},
	} {
		l, problems := Read("f", []byte(test.text))
		hasWrongProblems := !strings.Contains(fmt.Sprint(problems), test.says) || test.says == "" && problems != nil
		if strings.Join(l.Keys(), " ") != test.keys || hasWrongProblems {
			t.Errorf("%q: got %q, %v", test.text, l.Keys(), problems)
		}
	}
}

func TestGetAddress_Spellings(t *testing.T) {
	l := Parse("10.1.:dotted\n10.1.2.77/25:small\n10.1.2.0/25:later\n10.1.2.3:one\n::/0:all\n\"2001:DB8:0::1\":six\n::ffff:192.0.2.0/120:mapped\n")
	for address, want := range map[string]string{
		"10.1.2.127": "small", "10.1.2.128": "dotted", "::ffff:10.1.2.3": "one", "192.0.2.9": "mapped",
		"2001:db8::1": "six", "fe80::1%eth0": "all", "11.0.0.1": "", "name": "",
	} {
		if got, ok := l.GetAddress(address); got != want || ok != (want != "") {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}

// FuzzGetAddress compares the index with a linear search. Each three bytes make a network.
func FuzzGetAddress(f *testing.F) {
	seed := make([]byte, 900)
	rand.NewChaCha8([32]byte{}).Read(seed)
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		var all []netip.Prefix
		var text strings.Builder
		for ; len(data) >= 3 && len(all) < 1000; data = data[3:] {
			all = append(all, netip.PrefixFrom(netip.AddrFrom4([4]byte{data[0], data[1]}), int(data[2]%17)),
				netip.PrefixFrom(netip.AddrFrom16([16]byte{7: data[0], 8: data[1]}), 60+int(data[2]%13)))
		}
		for _, p := range all[:len(all)/2] {
			fmt.Fprintf(&text, "%s:%s\n", p, p.Masked())
		}
		l := Parse(text.String())
		for _, asked := range all {
			var want netip.Prefix
			for _, p := range all[:len(all)/2] {
				if p.Contains(asked.Addr()) && p.Bits() > want.Bits() {
					want = p.Masked()
				}
			}
			if got, ok := l.GetAddress(asked.Addr().String()); ok != want.IsValid() || ok && got != want.String() {
				t.Fatalf("%s: got %q, want %s", asked.Addr(), got, want)
			}
		}
	})
}

// BenchmarkMillionNetworks looks up two million addresses in turn, half of which are listed.
func BenchmarkMillionNetworks(b *testing.B) {
	for name, size := range map[string]int{"IPv4": 4, "IPv6": 16} {
		b.Run(name, func(b *testing.B) {
			var text strings.Builder
			random := rand.NewChaCha8([32]byte{})
			raw := make([]byte, size)
			addresses := make([]string, 2_000_000)
			for i := range addresses {
				random.Read(raw)
				ip, _ := netip.AddrFromSlice(raw)
				addresses[i] = ip.String()
				if i%2 == 0 {
					text.WriteString(netip.PrefixFrom(ip, 16+2*size+i%7).Masked().String() + "\n")
				}
			}
			l := Parse(text.String())
			for i := 0; b.Loop(); i++ {
				if _, ok := l.GetAddress(addresses[i%len(addresses)]); !ok && i%2 == 0 {
					b.Fatal("a listed address isn't found")
				}
			}
			b.ReportMetric(float64(l.Size()>>20), "MiB")
		})
	}
}
