package failover

import (
	"log/slog"
	"net"
	"net/netip"
	"slices"

	"testudo/internal/installation/identity"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

// place records the network that a member had at its last start. It tells an address that the
// machine has lost from one that it never had, as behind NAT.
type place struct {
	Version int           `json:"version"`
	Bind    netip.Addr    `json:"bind,omitzero"` // zero if the member listens on all addresses
	Local   []interfaceIP `json:"local,omitempty"`
}

// interfaceIP is an address of the machine, with the length of its subnet.
type interfaceIP struct {
	Interface string       `json:"interface"`
	Prefix    netip.Prefix `json:"prefix"`
}

// placeFile is in the election's directory.
var placeFile = statefile.File[place]{Name: "place.json", Mode: 0o640, Version: 1, Newline: true}

// currentPlace returns the place of a member that listens on the host bind.
func currentPlace(bind string) place {
	p := place{Version: placeFile.Version}
	if ip, err := netip.ParseAddr(bind); err == nil && !ip.IsUnspecified() {
		p.Bind = ip
	}
	interfaces, _ := net.Interfaces() // after an error, the member keeps its address
	for _, i := range interfaces {
		addresses, _ := i.Addrs()
		for _, a := range addresses {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
				p.Local = append(p.Local, interfaceIP{i.Name, prefix})
			}
		}
	}
	return p
}

func (p place) index(ip netip.Addr) int {
	return slices.IndexFunc(p.Local, func(l interfaceIP) bool { return l.Prefix.Addr() == ip })
}

// listensOn reports whether connections to ip reach the member without translation.
func (p place) listensOn(ip netip.Addr) bool {
	return p.Bind == ip || !p.Bind.IsValid() && p.index(ip) >= 0
}

// successor returns the address that has replaced ip since the member was at last. That is the
// bound address, or else the only new one on the same interface or in the same subnet. Any other
// could belong to a network that has merely come up first.
func (p place) successor(ip netip.Addr, last place) (_ netip.Addr, found bool) {
	if p.Bind.IsValid() {
		return p.Bind, p.Bind.IsLoopback() == ip.IsLoopback()
	}
	i := last.index(ip)
	if i < 0 {
		return ip, false
	}
	var candidates []netip.Addr
	for _, l := range p.Local {
		next := l.Prefix.Addr()
		isSameNetwork := l.Interface == last.Local[i].Interface || l.Prefix.Contains(ip)
		if isSameNetwork && next.Is4() == ip.Is4() && last.index(next) < 0 {
			candidates = append(candidates, next)
		}
	}
	if len(candidates) != 1 {
		return ip, false
	}
	return candidates[0], true
}

// follow returns the address of the member whose state is in dir, and records the place. If the
// machine has replaced the IP address in saved, follow first passes the new address to save.
func (p place) follow(dir confine.Dir, saved string, log *slog.Logger, save func(address string) error) (string, error) {
	at, _ := netip.ParseAddrPort(saved)
	if !at.IsValid() { // a name follows the machine through DNS
		return saved, nil
	}
	address := saved
	last, _ := statefile.Load(dir, placeFile) // without the file, the address stays
	if last.listensOn(at.Addr()) && !p.listensOn(at.Addr()) {
		next, found := p.successor(at.Addr(), last)
		if !found {
			log.Warn("This node doesn't listen on its address " + saved + " at present. If it has moved, run 'testudo readdress --address ADDRESS'.")
			return saved, nil
		}
		address = netip.AddrPortFrom(next, at.Port()).String()
		if err := save(address); err != nil {
			return "", err
		}
		log.Info("This node has moved from " + saved + " to " + address + ".")
	}
	if p.Bind == last.Bind && slices.Equal(p.Local, last.Local) {
		return address, nil
	}
	if err := statefile.Save(dir, placeFile, p); err != nil {
		log.Warn("Can't record this machine's addresses; after a move, run 'testudo readdress --address ADDRESS'.",
			slog.Any("error", err))
	}
	return address, nil
}

// followMachine is place.follow for the current place. It creates dir if necessary.
func followMachine(dir, bind, saved string, log *slog.Logger, save func(address string) error) (string, error) {
	if err := fileowner.MkdirAll(dir, 0o750); err != nil {
		return "", err
	}
	root, err := confine.Open(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	return currentPlace(bind).follow(root, saved, logging.OrDiscard(log), save)
}

// readdressIdentity replaces the address in the node's identity, if that has one.
func readdressIdentity(holder *identity.Holder, address string) error {
	own, _ := holder.Identity()
	if own.Address == "" {
		return nil
	}
	own.Address = address
	return holder.Save(own)
}
