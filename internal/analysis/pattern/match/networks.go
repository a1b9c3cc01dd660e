package match

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"net/netip"
	"strconv"
	"strings"
)

// Networks is the list of addresses and networks from a rule's srcip or dstip elements.
// It is safe for concurrent use.
type Networks struct {
	ipv4 []network
	ipv6 []netip.Prefix
}

// network is an IPv4 network. Its mask need not be contiguous.
type network struct{ address, mask uint32 }

// ParseNetworks parses elements of the form ADDRESS, ADDRESS/BITS or, for IPv4,
// ADDRESS/MASK. The element "any" matches all addresses. As in Wazuh, a leading ! and a
// trailing newline are ignored.
func ParseNetworks(elements ...string) (*Networks, error) {
	n := new(Networks)
	for _, text := range elements {
		if !n.add(strings.TrimSuffix(strings.TrimPrefix(text, "!"), "\n")) {
			return nil, fmt.Errorf("%q is not an IP address or network", text)
		}
	}
	return n, nil
}

// add adds an element. It returns false if the element is invalid.
func (n *Networks) add(text string) bool {
	if text == "any" {
		n.ipv4 = append(n.ipv4, network{})
		n.ipv6 = append(n.ipv6, netip.PrefixFrom(netip.IPv6Unspecified(), 0))
		return true
	}
	text = StripIPv4Mapping(text)
	address, length, hasLength := strings.Cut(text, "/")
	ip, err := netip.ParseAddr(address)
	if err != nil || ip.Zone() != "" {
		return false
	}
	if ip.Is4() {
		mask, ok := parseMask(length)
		n.ipv4 = append(n.ipv4, network{number(ip) & mask, mask})
		return ok || !hasLength
	}
	size := ip.BitLen()
	if hasLength {
		if size, err = strconv.Atoi(length); err != nil || len(length) > 3 || address == "::" {
			return false
		}
	}
	prefix, err := ip.Prefix(size)
	n.ipv6 = append(n.ipv6, prefix)
	return err == nil
}

// StripIPv4Mapping strips the prefix "::ffff:" from an IPv4-mapped address or network.
func StripIPv4Mapping(text string) string {
	const mapped = "::ffff:"
	if len(text) > len(mapped) && strings.EqualFold(text[:len(mapped)], mapped) && strings.Contains(text, ".") {
		return text[len(mapped):]
	}
	return text
}

// parseMask parses the prefix length or netmask of an IPv4 network. If text is neither,
// it returns a /32 mask and false.
func parseMask(text string) (mask uint32, ok bool) {
	if ip, err := netip.ParseAddr(text); err == nil && ip.Is4() {
		return number(ip), true
	}
	size, err := strconv.ParseUint(text, 10, 8)
	if err != nil || size > 32 || len(text) > 1 && text[0] == '0' {
		return 1<<32 - 1, false
	}
	return ^uint32(1<<(32-size) - 1), true
}

func number(ip netip.Addr) uint32 {
	bytes := ip.As4()
	return binary.BigEndian.Uint32(bytes[:])
}

// Contains reports whether text is an address in one of the networks. An IPv4-mapped
// IPv6 address doesn't match IPv4 networks.
func (n *Networks) Contains(text string) bool {
	ip, err := netip.ParseAddr(text)
	if err != nil {
		return false
	}
	if ip.Is4() {
		address := number(ip)
		for _, network := range n.ipv4 {
			if address&network.mask == network.address {
				return true
			}
		}
		return false
	}
	for _, p := range n.ipv6 {
		if p.Contains(ip) {
			return true
		}
	}
	return false
}

// Prefixes returns the networks, or nil if a mask isn't contiguous.
func (n *Networks) Prefixes() []netip.Prefix {
	var prefixes []netip.Prefix
	for _, network := range n.ipv4 {
		size := bits.OnesCount32(network.mask)
		if size != bits.LeadingZeros32(^network.mask) {
			return nil
		}
		var address [4]byte
		binary.BigEndian.PutUint32(address[:], network.address)
		prefixes = append(prefixes, netip.PrefixFrom(netip.AddrFrom4(address), size))
	}
	return append(prefixes, n.ipv6...)
}
