package enrolment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// AnyAddress is the address of an agent that may connect from anywhere.
const AnyAddress = "any"

// ErrAddress is returned for a text that isn't a valid agent address.
var ErrAddress = errors.New("an agent's address is \"any\", an address, or a network with prefix length or netmask")

// Address is the address or network that an agent may connect from, in its three
// textual forms (docs/internals/enrolment-messages.md#ids-keys-and-addresses). For
// "any", all three are AnyAddress.
type Address struct {
	Requested string // form used in replies: IPv6 expanded, IPv4 as the agent wrote it
	Stored    string // form written to client.keys
	Bare      string // form without prefix length, used in the database and to find duplicates
}

// ParseAddress parses an address from a request or from client.keys. It drops a leading
// '!'. The error is ErrAddress.
func ParseAddress(text string) (Address, error) {
	text = strings.TrimPrefix(text, "!")
	if text == AnyAddress {
		return Address{AnyAddress, AnyAddress, AnyAddress}, nil
	}
	// An address counts as IPv4-mapped only if it is "::ffff:" plus a dotted quad.
	if v4 := text[min(len(text), len("::ffff:")):]; strings.EqualFold(text[:len(text)-len(v4)], "::ffff:") && strings.Contains(v4, ".") {
		text = v4
	}
	bare, mask, isNet := strings.Cut(text, "/")
	ip, err := netip.ParseAddr(bare)
	switch {
	case err != nil:
		return Address{}, ErrAddress
	case ip.Is4():
		return address4(text, ip, mask, isNet)
	case strings.ContainsAny(bare, ".%"), isNet && bare == "::": // like Wazuh, reject ::/64 but accept 0::/64
		return Address{}, ErrAddress
	default:
		return address6(ip, mask, isNet)
	}
}

func address4(text string, ip netip.Addr, mask string, isNet bool) (Address, error) {
	a := Address{Requested: text, Stored: ip.String(), Bare: ip.String()}
	if !isNet {
		return a, nil
	}
	length, ok := prefixLength(mask)
	if !ok || length > ip.BitLen() {
		netmask, err := netip.ParseAddr(mask)
		if err != nil || !netmask.Is4() {
			return Address{}, ErrAddress
		}
		if length, ok = maskLength(netmask.As4()); !ok {
			return a, nil // like Wazuh, ignore a netmask that isn't contiguous
		}
	}
	if length < ip.BitLen() {
		a.Stored += "/" + strconv.Itoa(length)
	}
	return a, nil
}

// prefixLength parses one or two digits without a leading zero.
func prefixLength(text string) (length int, ok bool) {
	if text == "" || len(text) > 2 || len(text) == 2 && text[0] == '0' {
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 8)
	return int(n), err == nil
}

// maskLength returns the number of leading ones in mask. ok is false if the mask isn't
// contiguous.
func maskLength(mask [4]byte) (length int, ok bool) {
	m := binary.BigEndian.Uint32(mask[:])
	length = bits.LeadingZeros32(^m)
	return length, m<<length == 0
}

func address6(ip netip.Addr, mask string, isNet bool) (Address, error) {
	full := expanded(ip)
	a := Address{full, full, full}
	if !isNet {
		return a, nil
	}
	length, err := strconv.ParseUint(mask, 10, 8)
	if err != nil || len(mask) > 3 || len(mask) == 3 && mask[0] == '0' || int(length) > ip.BitLen() {
		return Address{}, ErrAddress
	}
	if length == 0 {
		return a, nil // like Wazuh, ignore a prefix length of 0
	}
	a.Requested += "/" + strconv.Itoa(int(length))
	if int(length) < ip.BitLen() {
		a.Stored = a.Requested
	}
	return a, nil
}

// expanded formats ip as eight groups of four upper-case hexadecimal digits.
func expanded(ip netip.Addr) string {
	b := ip.As16()
	var groups []string
	for pair := range slices.Chunk(b[:], 2) {
		groups = append(groups, fmt.Sprintf("%04X", binary.BigEndian.Uint16(pair)))
	}
	return strings.Join(groups, ":")
}

// PeerAddress formats the remote address of a connection as an agent address.
func PeerAddress(peer netip.Addr) string {
	if peer = peer.Unmap().WithZone(""); peer.Is6() {
		return expanded(peer)
	}
	return peer.String()
}
