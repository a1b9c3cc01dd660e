package config

import (
	"net"
	"slices"
	"strconv"
	"strings"
)

// maxAPIHosts bounds the list "host" in api.yaml.
const maxAPIHosts = 16

// allHosts returns the default of "host" for the Wazuh releases in which that setting is a
// list.
func allHosts() []string { return []string{"0.0.0.0", "::"} }

// APIPort is a network and address on which the API listens, as passed to net.Listen.
type APIPort struct{ Network, Address string }

// Ports returns the addresses on which the API listens; there is at least one.
func (c *APIConf) Ports() []APIPort {
	port := strconv.Itoa(c.Port)
	if slices.Contains(c.Hosts, "0.0.0.0") && slices.Contains(c.Hosts, "::") {
		return []APIPort{{"tcp", ":" + port}} // use one dual-stack listener, which also works on a machine without IPv6
	}
	var ports []APIPort
	for _, host := range c.hosts() {
		p := APIPort{"tcp", net.JoinHostPort(host, port)}
		if ip := net.ParseIP(host); ip.To4() != nil {
			p.Network = "tcp4" // otherwise 0.0.0.0 would accept IPv6 too
		} else if ip != nil && len(c.Hosts) > 0 {
			p.Network = "tcp6"
		}
		if !slices.Contains(ports, p) {
			ports = append(ports, p)
		}
	}
	return ports
}

func (c *APIConf) hosts() []string {
	if len(c.Hosts) > 0 {
		return c.Hosts
	}
	return []string{c.Host}
}

// host applies "host", which is one name or a list of names.
func (d *decoder) host(single *field, n *node) {
	api := &d.config.API
	hosts, isList := n.texts()
	api.Hosts = nil
	switch {
	case !isList:
		d.field(single, n)
	case len(hosts) == 0 || len(hosts) > maxAPIHosts:
		d.errorf(n.line, "host", "must list 1 to %d addresses", maxAPIHosts)
	default:
		for i, host := range hosts {
			if err := single.check(host); err != nil {
				d.errorf(n.list[i].line, "host", "%s", err)
				return
			}
			hosts[i] = strings.ToLower(host)
		}
		d.field(single, n.list[0])
		api.Hosts = hosts
	}
}
