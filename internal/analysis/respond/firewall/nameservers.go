package firewall

import (
	"io/fs"
	"net/netip"
	"strings"
)

// resolverFiles name a machine's name servers. A local cache, such as systemd-resolved, puts only its
// own address into the first, and its upstream servers into one of the others.
var resolverFiles = []string{
	"etc/resolv.conf",
	"run/systemd/resolve/resolv.conf",
	"etc/systemd/resolved.conf",
	"etc/systemd/resolved.conf.d/*.conf",
	"run/systemd/resolved.conf.d/*.conf",
	"run/NetworkManager/no-stub-resolv.conf",
	"run/dnsmasq/resolv.conf",
}

// NameServers returns the name servers of the machine with the file system root.
func NameServers(root fs.FS) (servers []netip.Addr) {
	for _, pattern := range resolverFiles {
		names, _ := fs.Glob(root, pattern) // the patterns are valid
		for _, name := range names {
			text, _ := fs.ReadFile(root, name) // it may be a link to a service that isn't running
			servers = append(servers, parseNameServers(string(text))...)
		}
	}
	return servers
}

// parseNameServers reads the formats of resolv.conf(5) and resolved.conf(5). The latter allows
// ADDRESS:PORT%INTERFACE#NAME.
func parseNameServers(text string) (servers []netip.Addr) {
	for line := range strings.Lines(text) {
		words := strings.Fields(strings.Replace(line, "=", " ", 1))
		if len(words) == 0 || words[0] != "nameserver" && words[0] != "DNS" && words[0] != "FallbackDNS" {
			continue
		}
		for _, word := range words[1:] {
			end := strings.IndexAny(word, "%#;")
			if end == 0 {
				break // a comment
			}
			if end > 0 {
				word = word[:end]
			}
			if withPort, err := netip.ParseAddrPort(word); err == nil {
				servers = append(servers, Plain(withPort.Addr()))
			} else if address, err := netip.ParseAddr(word); err == nil {
				servers = append(servers, Plain(address))
			}
		}
	}
	return servers
}
