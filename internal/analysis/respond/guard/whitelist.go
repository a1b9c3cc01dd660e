package guard

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/respond/firewall"
)

// WhiteList holds the entries of <white_list>.
type WhiteList struct {
	networks []*match.Networks
	hosts    []*match.Pattern // the entries that aren't addresses
}

// NewWhiteList compiles the entries. It skips invalid ones, and returns an error for each.
func NewWhiteList(entries []string) (w *WhiteList, invalid []error) {
	w = new(WhiteList)
	for _, entry := range entries {
		if err := w.allow(entry); err != nil {
			invalid = append(invalid, err)
		}
	}
	return w, invalid
}

// allow adds an entry to the white list. An IPv6 address or network is added both as a
// network and as a host name pattern, because Wazuh treats everything but IPv4 as a
// pattern.
func (w *WhiteList) allow(entry string) error {
	networks, err := match.ParseNetworks(entry)
	looksLikeIPv4 := strings.Trim(entry, "0123456789./") == "" && strings.Count(entry, ".") >= 3 && !strings.HasSuffix(entry, ".")
	if err == nil && entry != "any" {
		w.networks = append(w.networks, networks)
		if !strings.Contains(entry, ":") {
			return nil
		}
	} else if looksLikeIPv4 {
		return err
	}
	pattern, err := match.Compile(match.OSMatch, entry)
	if err != nil {
		return fmt.Errorf("%.64q: %w", entry, err)
	}
	w.hosts = append(w.hosts, pattern)
	return nil
}

// Contains reports whether an address or host name is on the white list. The loopback
// addresses and their names are always on it.
func (w *WhiteList) Contains(source string) bool {
	if ip, ok := ParseAddress(source); ok {
		if ip.IsLoopback() || slices.ContainsFunc(w.networks, func(n *match.Networks) bool { return n.Contains(ip.String()) }) {
			return true
		}
	}
	switch strings.ToLower(strings.TrimSuffix(source, ".")) {
	case "localhost", "localhost.localdomain":
		return true
	}
	return slices.ContainsFunc(w.hosts, func(p *match.Pattern) bool {
		return p.Match(source) || p.Match(strings.TrimPrefix(source, "::ffff:"))
	})
}

// ParseAddress parses an address as leniently as a response's program would. It accepts
// IPv4-mapped addresses and the forms of inet_aton(3), such as 127.1 or 0177.0.0.1.
// Otherwise a forged log line could use such a spelling to get a white-listed address
// blocked.
func ParseAddress(text string) (ip netip.Addr, ok bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return firewall.Plain(ip), true
	}
	parts := strings.SplitN(text, ".", 4)
	var address uint64
	for i, part := range parts {
		bits := 8
		if i == len(parts)-1 {
			bits = 32 - 8*i // the last part fills all remaining bytes, as in 127.1
		}
		n, err := strconv.ParseUint(part, 0, bits)
		if err != nil {
			return ip, false
		}
		address = address<<bits | n
	}
	return netip.AddrFromSlice(binary.BigEndian.AppendUint64(nil, address)[4:])
}

// compiledWhiteList is a WhiteList with the entries from which it was made.
type compiledWhiteList struct {
	*WhiteList
	entries []string
}

// currentWhiteList compiles the white list again if the settings have changed.
func (g *Guard) currentWhiteList() *WhiteList {
	var entries []string
	if g.c.WhiteList != nil {
		entries = g.c.WhiteList()
	}
	if compiled := g.whiteList.Load(); compiled != nil && slices.Equal(compiled.entries, entries) {
		return compiled.WhiteList
	}
	w, _ := NewWhiteList(entries) // the sender of responses logs invalid entries
	g.whiteList.Store(&compiledWhiteList{w, entries})
	return w
}
