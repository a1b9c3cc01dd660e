package config

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// explainRemote calls add for the settings from the <remote> sections.
func (c *Config) explainRemote(add func(path, value string)) {
	if c.Remote.Secure != nil {
		add("remote.secure", c.Remote.Secure.describe())
	}
	for i := range c.Remote.Syslog {
		add("remote.syslog", c.Remote.Syslog[i].describe())
	}
	if len(c.Remote.Syslog) > 0 {
		add("remote.allowed-ips", networks(c.Remote.Allowed))
		add("remote.denied-ips", networks(c.Remote.Denied))
	}
}

// Protocols returns the port's protocols as Wazuh writes them, such as "TCP,UDP".
func (l *RemotePort) Protocols() string {
	switch {
	case l.TCP && l.UDP:
		return "TCP,UDP"
	case l.UDP:
		return "UDP"
	}
	return "TCP"
}

func (l *RemotePort) describe() string {
	words := []string{fmt.Sprintf("port %d/%s", l.Port, l.Protocols())}
	if l.LocalIP.IsValid() {
		words = append(words, "local_ip "+l.LocalIP.String())
	}
	if l.IPv6 {
		words = append(words, "ipv6")
	}
	if l.TLS.Enabled {
		words = append(words, "tls")
	}
	if l.TLS.ClientCA != "" {
		words = append(words, "tls_client_ca "+strconv.Quote(l.TLS.ClientCA))
	}
	if l.HigherVersions {
		words = append(words, "allow_higher_versions")
	}
	return strings.Join(append(words, "queue_size "+strconv.Itoa(l.QueueSize)), ", ")
}

func networks(list []netip.Prefix) string {
	texts := make([]string, len(list))
	for i, network := range list {
		texts[i] = network.String()
	}
	return strings.Join(texts, ", ")
}
