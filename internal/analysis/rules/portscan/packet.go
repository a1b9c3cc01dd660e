// Package portscan decides whether the packets that a firewall has blocked from one address are a
// scan (docs/reference/shipped-rules.md#scans).
//
// [Packet.Target] reduces a packet to three numbers, which a frequency rule remembers. A [Tally]
// counts their distinct ports and hosts.
//
// # Packets that count less
//
// A firewall also blocks ordinary traffic, which must not add up to a scan:
//
//   - Broadcasts, multicasts, and ICMP replies and errors don't count.
//   - Traceroute's UDP ports count as one port.
//   - A late packet has RST, or ACK with another flag. Only its port counts, and only below 1024.
//   - A reply goes to a port from 1024 on. It is a bare ACK, or anything but a SYN from a server's
//     port such as 53, 443 or 8443. Replies count for their hosts if they go to the same port. If most
//     go to ports below 10000, a scanner has forged them, and those count in full.
//   - Browsing goes from a private or IPv6 address to a public host's port 53, 80, 123, 443 or 853.
//     Its hosts count only within one /24 or /64.
package portscan

import (
	"encoding/binary"
	"math/bits"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/platform/fold"
)

// Packet holds the decoded fields of a blocked packet. A missing field is empty.
type Packet struct {
	Protocol         string // a name or a number
	SrcIP, DstIP     string // DstIP may be a host's name
	SrcPort, DstPort string
	TCPFlags         string // words as in "FIN ACK", or letters as in "FA"
	ICMPType         string // a number, or pf's word
}

// Target is the host and port that a packet was sent to.
type Target struct {
	Kind Kind
	Host uint64 // 32 bits for the network, then 32 of the address's hash; 0 if unknown
	Port uint64 // 0 if unknown
}

// Kind is a set of reasons why a packet may be harmless, such as being a reply. 0 means none.
type Kind uint64

// The reasons. They are stored in the rules' memory, so their values must stay.
const (
	late     Kind = 1 << iota // its TCP flags belong to a connection that was open
	reply                     // a server seems to answer a client's port
	browsing                  // a client seems to call a common service of the internet
)

const (
	// Clients don't choose ports below minClientPort, and few services have one above maxServicePort.
	minClientPort  = 1024
	maxServicePort = 9999

	// Traceroute takes the next UDP port for each packet.
	firstTraceroutePort = 33434
	lastTraceroutePort  = firstTraceroutePort + 255
)

var (
	// serverPorts lists the ports from minClientPort on from which servers commonly answer: VPNs,
	// databases, proxies, calls and push services.
	serverPorts = []uint64{
		1194, 1433, 3128, 3306, 3389, 3478, 3479, 3480, 3481, 4500, 5060, 5061, 5222, 5223, 5228, 5432, 6379,
		8080, 8443, 8801, 8883, 19302, 19305, 51820,
	}
	// browsingPorts lists the ports at which every client calls many hosts: DNS, the web and NTP.
	browsingPorts = []uint64{53, 80, 123, 443, 853}

	tcpNames  = []string{"tcp", "6"}
	icmpNames = []string{"icmp", "1", "icmp6", "icmpv6", "ipv6-icmp", "58"}
	// icmpRequests lists the types that ask for an echo, the time, information or the netmask.
	icmpRequests = []string{"8", "13", "15", "17", "128", "request", "tstamp"}
	flagWords    = []string{"syn", "ack", "fin", "rst", "psh", "push", "urg", "ece", "cwr"}
)

// Target returns the packet's target, with the given hash of texts. It returns false for a packet
// that no scan consists of: a broadcast, an ICMP reply or error, or one without a destination.
func (p *Packet) Target(hash func(string) uint64) (Target, bool) {
	protocol, _, _ := strings.Cut(p.Protocol, "/") // as in "tcp/https"
	isTCP := isOneOf(protocol, tcpNames)
	to := address(p.DstIP)
	if !isTCP && isBroadcast(to) {
		return Target{}, false
	}

	t := Target{Host: p.host(to, hash)}
	if isOneOf(protocol, icmpNames) { // some devices log its type and identifier as ports
		return t, t.Host != 0 && (p.ICMPType == "" || isOneOf(p.ICMPType, icmpRequests))
	}
	t.Port = port(p.DstPort)
	if !isTCP && t.Port >= firstTraceroutePort && t.Port <= lastTraceroutePort {
		t.Port = firstTraceroutePort
	}
	t.Kind = p.kind(to, t.Port)
	return t, t.Host != 0 || t.Port != 0
}

func (p *Packet) kind(to netip.Addr, toPort uint64) (k Kind) {
	flags := parseFlags(p.TCPFlags)
	isAnswer := flags&(ack|rst) != 0
	isOpening := !isAnswer && flags&syn != 0
	if isAnswer && flags != ack { // scanners find hosts with a bare ACK
		k |= late
	}
	if toPort >= minClientPort && !isOpening && (isAnswer || isServerPort(port(p.SrcPort))) {
		k |= reply
	}
	if slices.Contains(browsingPorts, toPort) && isOutbound(address(p.SrcIP), to) {
		k |= browsing
	}
	return k
}

// host returns Target.Host. A network is a /24 of IPv4, or a /64 of IPv6.
func (p *Packet) host(to netip.Addr, hash func(string) uint64) uint64 {
	if p.DstIP == "" {
		return 0
	}
	bytes := to.As16()
	network := binary.BigEndian.Uint32(bytes[:]) ^ bits.Reverse32(binary.BigEndian.Uint32(bytes[4:]))
	if to.Is4() {
		network = binary.BigEndian.Uint32(bytes[12:]) >> 8
	}
	return uint64(network)<<32 | hash(p.DstIP)>>32 | 1
}

func (t Target) network() uint64 { return t.Host >> 32 }

// tcpFlags is a set of TCP flags, with a bit for each initial.
type tcpFlags uint32

const (
	ack tcpFlags = 1
	rst tcpFlags = 1 << ('R' - 'A')
	syn tcpFlags = 1 << ('S' - 'A')
)

func parseFlags(text string) (flags tcpFlags) {
	for len(text) > 0 {
		if letter := text[0]&^('a'-'A') - 'A'; letter < 26 {
			flags |= 1 << letter
		}
		text = text[flagLength(text):]
	}
	return flags
}

// flagLength returns the length of the flag at the start of text: that of its word, or else 1.
func flagLength(text string) int {
	for _, word := range flagWords {
		if len(text) >= len(word) && fold.Equal(text[:len(word)], word) {
			return len(word)
		}
	}
	return 1
}

func isServerPort(port uint64) bool {
	return port != 0 && port < minClientPort || slices.Contains(serverPorts, port)
}

// isOutbound reports whether a packet may be leaving the site. With IPv6, clients have public addresses.
func isOutbound(from, to netip.Addr) bool {
	return to.IsGlobalUnicast() && !to.IsPrivate() && (from.IsPrivate() || from.Is6())
}

// isBroadcast reports whether an address stands for many hosts. The netmask is unknown, so it assumes
// a /24 or a larger network.
func isBroadcast(to netip.Addr) bool {
	return to.IsMulticast() || to.Is4() && to.As4()[3] == 255
}

func address(text string) netip.Addr {
	a, _ := netip.ParseAddr(text) // a name gives the zero value
	return a.Unmap()
}

// port returns the number of a port, or 0.
func port(text string) uint64 {
	if text == "" {
		return 0
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return n
}

func isOneOf(text string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return fold.Equal(text, name) })
}
