package list

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"net/netip"
	"slices"
	"sort"
	"strings"
)

// parseNetwork parses an address, or a network in CIDR notation. It converts IPv4-mapped forms to IPv4.
func parseNetwork(text string) (network netip.Prefix, ok bool) {
	if strings.Trim(text, "0123456789abcdefABCDEF.:/") != "" { // spares most keys the allocation of an error
		return network, false
	}
	if strings.Contains(text, "/") {
		network, _ = netip.ParsePrefix(text)
	} else if ip, err := netip.ParseAddr(text); err == nil {
		network = netip.PrefixFrom(ip, ip.BitLen())
	}
	network = network.Masked()
	if ip := network.Addr(); ip.Is4In6() {
		network = netip.PrefixFrom(ip.Unmap(), network.Bits()-96)
	}
	return network, network.IsValid()
}

// address is an IP address as a number. An IPv4 address takes the highest 32 bits.
type address struct{ high, low uint64 }

func addressOf(ip netip.Addr) address {
	b := ip.As16()
	high, low := binary.BigEndian.Uint64(b[:8]), binary.BigEndian.Uint64(b[8:])
	if ip.Is4() {
		return address{high: low << 32}
	}
	return address{high, low}
}

func (a address) less(b address) bool { return a.high < b.high || a.high == b.high && a.low < b.low }

// network is a list's entry whose key is a network.
type network struct {
	first  address
	entry  slot
	parent int32 // the index of the smallest network that contains this one, or -1
	bits   uint8
}

func (n *network) contains(a address) bool {
	common := bits.LeadingZeros64(n.first.high ^ a.high)
	if common == 64 {
		common += bits.LeadingZeros64(n.first.low ^ a.low)
	}
	return common >= int(n.bits)
}

// networks finds the longest matching prefix among the networks of one address family.
type networks struct {
	sorted []network // by first address, then the larger first
	// starts has the first address of each block of sorted. It fits into the processor's cache, so
	// only the last steps of a search wait for memory.
	starts []address
}

const blockSize = 16

// newNetworks sorts all in place, and keeps it. Of two spellings of a network, the earlier line counts.
func newNetworks(all []network) networks {
	slices.SortFunc(all, func(a, b network) int {
		if a.first.high != b.first.high {
			return cmp.Compare(a.first.high, b.first.high)
		}
		return cmp.Or(cmp.Compare(a.first.low, b.first.low), cmp.Compare(a.bits, b.bits), cmp.Compare(a.entry.start, b.entry.start))
	})
	isSame := func(a, b network) bool { return a.first == b.first && a.bits == b.bits }
	n := networks{sorted: slices.CompactFunc(all, isSame)}
	for i := range n.sorted {
		first := n.sorted[i].first
		n.sorted[i].parent = int32(n.climb(i-1, first))
		if i%blockSize == 0 {
			n.starts = append(n.starts, first)
		}
	}
	return n
}

// climb returns the index of the smallest network that contains a, or -1. at is the index of the last
// network that doesn't begin after a.
func (n *networks) climb(at int, a address) int {
	for at >= 0 && !n.sorted[at].contains(a) {
		at = int(n.sorted[at].parent)
	}
	return at
}

// find returns the smallest network that contains ip, or nil.
func (n *networks) find(ip netip.Addr) *network {
	a := addressOf(ip)
	blocks := sort.Search(len(n.starts), func(i int) bool { return a.less(n.starts[i]) })
	if blocks == 0 {
		return nil
	}
	at := (blocks - 1) * blockSize
	for at+1 < len(n.sorted) && !a.less(n.sorted[at+1].first) {
		at++
	}
	at = n.climb(at, a)
	if at < 0 {
		return nil
	}
	return &n.sorted[at]
}

func (n *networks) size() int { return 32*len(n.sorted) + 16*len(n.starts) }

// networkOf parses a key that belongs into the index. That excludes an IPv4 address, which has only
// one spelling and so is found as a text.
func networkOf(key string) (netip.Prefix, bool) {
	if !strings.Contains(key, "/") && !strings.Contains(key, ":") {
		return netip.Prefix{}, false
	}
	return parseNetwork(key)
}

// indexNetworks fills l.v4 and l.v6 from the keys that are networks.
func (l *List) indexNetworks() {
	all := make([]network, l.networkCount)
	v4, v6 := 0, len(all) // IPv4 fills all from the start, IPv6 from the end
	for at, s := range l.entries.slots {
		if v4 == v6 || !l.entries.isUsed(at) {
			continue
		}
		prefix, ok := networkOf(l.entries.keyOf(s))
		if !ok {
			continue
		}
		n := network{first: addressOf(prefix.Addr()), entry: s, bits: uint8(prefix.Bits())}
		if prefix.Addr().Is4() {
			all[v4] = n
			v4++
		} else {
			v6--
			all[v6] = n
		}
	}
	l.v4, l.v6 = newNetworks(all[:v4]), newNetworks(all[v6:])
}
