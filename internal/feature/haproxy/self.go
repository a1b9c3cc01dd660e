package haproxy

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/logging"
)

// This file recognises servers that are HAProxy itself. Such a server passes its checks, and
// one agent's connection loops until it has taken all of maxconn
// (docs/reference/haproxy.md#servers-that-would-be-haproxy-itself).
//
// A server is HAProxy itself if a frontend listens on the server's port, and the server's address is:
//   - the frontend's address, 0.0.0.0 or ::;
//   - for a frontend that binds all addresses, also loopback or an address that another frontend binds;
//   - for such a frontend, probably also an address of the API's machine (see isSelf).
//
// Names are resolved to compare them. The other addresses of another machine stay unknown.

const lookupTimeout = 3 * time.Second

// loopbackName matches the names and short forms that mean loopback on every machine.
var loopbackName = lazyregexp.New(`^(127(\.\d+)+|(.+\.)?localhost6?(\.localdomain6?)?|ip6-(localhost|loopback))$`)

// bind is an address and a range of ports on which a frontend listens.
type bind struct {
	Address  string
	Port     int
	LastPort int `json:"port-range-end"`
}

func (b bind) hasPort(port int) bool { return b.Port <= port && port <= max(b.Port, b.LastPort) }

// host is a name or an address, with the addresses that the master finds for it.
type host struct {
	name      string
	addresses []netip.Addr
	timedOut  bool // the lookup got no answer
}

func (a host) has(test func(netip.Addr) bool) bool { return slices.ContainsFunc(a.addresses, test) }

func (a host) overlaps(b host) bool {
	return a.name == b.name || a.has(func(x netip.Addr) bool { return slices.Contains(b.addresses, x) })
}

// machine holds the addresses and binds of HAProxy's machine, for one round.
type machine struct {
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	hosts  map[string]host // caches resolve
	api    string
	binds  []bind
	local  host // the master's machine, if the API seems to run there
}

func (h *Helper) newMachine(ctx context.Context, p proxy, port int) *machine {
	m := &machine{lookup: h.Lookup, hosts: map[string]host{}, api: h.Settings.Address, binds: p.binds}
	if !p.hasBind {
		m.binds = append(m.binds, bind{Port: port})
	}
	interfaces, _ := net.InterfaceAddrs() // on failure, only loopback is known to be local
	for _, a := range interfaces {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			m.local.addresses = append(m.local.addresses, prefix.Addr())
		}
	}
	if api := m.resolve(ctx, m.api); !api.overlaps(m.local) && !api.has(netip.Addr.IsLoopback) {
		m.local = host{}
	}
	clear(m.hosts) // resolve depends on m.local
	return m
}

func (m *machine) resolve(ctx context.Context, name string) host {
	h, known := m.hosts[name]
	if known {
		return h
	}
	h.name = strings.ToLower(strings.Trim(name[strings.LastIndex(name, "@")+1:], "[]."))
	switch a, err := netip.ParseAddr(h.name); {
	case err == nil:
		h.addresses = []netip.Addr{a.WithZone("").Unmap()}
	case h.name == "" || h.name == "*" || strings.Trim(h.name, "0.") == "":
		h.name, h.addresses = "*", []netip.Addr{netip.IPv4Unspecified()}
	case loopbackName.MatchString(h.name):
		h.addresses = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	default:
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		found, err := m.lookup(ctx, "ip", h.name) // after an error, compare only the name; HAProxy may have other resolvers
		h.timedOut = os.IsTimeout(err)
		for _, a := range found {
			// A machine often resolves its own name to 127.0.1.1, but HAProxy on another machine doesn't.
			if !a.IsLoopback() || m.local.addresses != nil {
				h.addresses = append(h.addresses, a.Unmap())
			}
		}
	}
	m.hosts[name] = h
	return h
}

// isSelf reports whether a server's connections would arrive at one of HAProxy's frontends.
// If guess is set, the API's machine counts as HAProxy's. That is wrong if HAProxy runs in a
// container, or the API behind a tunnel.
func (m *machine) isSelf(ctx context.Context, address string, port int, guess bool) bool {
	server := m.resolve(ctx, address)
	isOnAPIMachine := guess && (server.overlaps(m.resolve(ctx, m.api)) || server.overlaps(m.local))
	bindsServer := func(b bind) bool { return b.Port != 0 && server.overlaps(m.resolve(ctx, b.Address)) }
	isOwn := server.has(netip.Addr.IsLoopback) || isOnAPIMachine || slices.ContainsFunc(m.binds, bindsServer)
	return slices.ContainsFunc(m.binds, func(b bind) bool {
		if !b.hasPort(port) {
			return false
		}
		// For HAProxy, an unspecified server is the address to which the agent has connected.
		at := m.resolve(ctx, b.Address)
		return server.has(netip.Addr.IsUnspecified) || server.overlaps(at) || isOwn && at.has(netip.Addr.IsUnspecified)
	})
}

// findLoops returns the names of the existing servers that are HAProxy itself. A server on the
// API's machine may work, so it counts only if it has far more connections than its node has
// agents. That must hold in two rounds in a row, because nodes report new agents with a delay.
func (h *Helper) findLoops(ctx context.Context, m *machine, servers []Server, port int) (looping []string) {
	agents := sync.OnceValues(func() (map[string][]string, error) { return h.Cluster.Agents(ctx) })
	var suspects []string
	for _, s := range servers {
		switch port := cmp.Or(s.port, port); {
		case m.isSelf(ctx, s.Address, port, false):
			looping = append(looping, s.Name)
		case s.Connections > 0 && m.isSelf(ctx, s.Address, port, true):
			if byNode, err := agents(); err != nil || s.Connections <= 2*len(byNode[s.Name]) {
				continue
			}
			suspects = append(suspects, s.Name)
			if slices.Contains(h.suspects, s.Name) {
				looping = append(looping, s.Name)
			}
		}
	}
	h.suspects = suspects
	return looping
}

// avoidSelf returns the nodes that can have a server, the names of the servers that are HAProxy
// itself, and the problem to report, if any. A node whose own address can't be used keeps a
// server that the operator has given it.
func (h *Helper) avoidSelf(ctx context.Context, p proxy, all []Node, port int) (nodes []Node, looping []string, _ error) {
	m := h.newMachine(ctx, p, port)
	looping = h.findLoops(ctx, m, p.servers, port)
	var skipped []string
	for _, n := range all {
		unresolved := m.resolve(ctx, n.Address).timedOut || m.resolve(ctx, m.api).timedOut
		switch i := slices.IndexFunc(p.servers, func(s Server) bool { return s.Name == n.Name }); {
		case !unresolved && !m.isSelf(ctx, n.Address, port, true):
			nodes = append(nodes, n)
		case i >= 0 && !slices.Contains(looping, n.Name):
			nodes = append(nodes, Node{n.Name, p.servers[i].Address})
		case unresolved:
			skipped = append(skipped, fmt.Sprintf("%s (%s, until DNS answers)", n.Name, n.Address))
		default:
			skipped = append(skipped, fmt.Sprintf("%s (%s)", n.Name, n.Address))
		}
	}
	if skipped == nil {
		return nodes, looping, nil
	}
	return nodes, looping, problem{
		0, fmt.Errorf("no server for %s: with port %d, a loopback address or an address of HAProxy's machine is HAProxy itself", logging.Cut(strings.Join(skipped, ", ")), port),
		"set the master's <node> in etc/ossec.conf to an address at which HAProxy reaches it, and let workers connect to that address directly; " +
			"for a node on HAProxy's machine, bind the frontend to another address or port than the node's; " +
			"or add a server with the node's name and an address and port that lead to it, or list the node in <excluded_nodes>",
	}
}
